package install

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	stacktypes "github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	iamtypes "github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// install adds an email address to the options if a new installation asks for one.
func (f *fake) install(ctx context.Context, o Options) error {
	p, err := f.account.Plan(ctx, o)
	if errors.Is(err, errNoRecipient) {
		settings := map[string]string{installation.AlertEmail: "oncall@example.com"}
		maps.Copy(settings, o.Settings)
		o.Settings = settings
		p, err = f.account.Plan(ctx, o)
	}
	if err == nil {
		_, err = f.account.Apply(ctx, p, Code{layer: []byte(o.Version), version: o.Version})
	}
	return err
}

func (f *fake) uninstall() error {
	return f.account.Uninstall(f.Context(), func(string) error { return nil })
}

// wantInstalled checks that the installation is the only stack, and that the given stack parameter
// equals want.
func (f *fake) wantInstalled(parameter, want string) {
	f.Helper()
	s := f.stacks[installation.Name]
	if s == nil || len(f.stacks) != 1 || s.StackStatus != "CREATE_COMPLETE" && s.StackStatus != "UPDATE_COMPLETE" {
		f.Fatalf("got stacks %v, want only a complete installation", f.stacks)
	}
	if got := values(s.Parameters)[parameter]; got != want {
		f.Errorf("%s = %q, want %q", parameter, got, want)
	}
}

func setting(name, value string) Options { return Options{Settings: map[string]string{name: value}} }

func TestInstallResumesAfterEveryInterruption(t *testing.T) {
	for point, finished := 1, false; !finished; point++ {
		withFake(t, func(f *fake) {
			ctx, cancel := context.WithCancel(f.Context())
			defer cancel()
			calls := 0
			f.onCall = func() {
				if calls++; calls == point {
					cancel()
				}
			}
			if err := f.install(ctx, Options{}); !errors.Is(err, context.Canceled) {
				finished = true
				f.check(err)
			}
			f.check(f.install(f.Context(), Options{}))
			f.wantInstalled(installation.ExistingTable, "false")
		})
	}
}

func TestInstallPublishesOnlyAVerifiedPolicy(t *testing.T) {
	for name, c := range map[string]struct {
		allows func(string) bool
		want   error
	}{
		"correct":         {ownOnly, nil},
		"never allowed":   {func(string) bool { return false }, ErrPolicy},
		"no trigger lock": {func(key string) bool { return key == "LOCK#"+probeARN }, ErrPolicy},
		"name prefix":     {func(key string) bool { return strings.HasPrefix(key, "LOCK#"+probeARN) }, ErrPolicy},
	} {
		withFake(t, func(f *fake) {
			propagated := time.Now().Add(5 * time.Minute)
			f.allows = func(key string) bool { return time.Now().After(propagated) && c.allows(key) }
			err := f.install(f.Context(), Options{})
			if !errors.Is(err, c.want) {
				f.Fatalf("%s: got %v, want %v", name, err, c.want)
			}
			if err == nil {
				f.wantInstalled(installation.LockAccess, "function")
				return
			}
			if len(f.stacks) > 0 || !strings.Contains(err.Error(), "--lock-access table") {
				f.Errorf("%s: got stacks %v and %q, want no stacks and a hint to use --lock-access table", name, f.stacks, err)
			}
			f.check(f.install(f.Context(), setting(installation.LockAccess, "table")))
			if err := f.install(f.Context(), setting(installation.LockAccess, "function")); !errors.Is(err, ErrPolicy) {
				f.Errorf("%s: narrowing returned %v, want ErrPolicy", name, err)
			}
			f.wantInstalled(installation.LockAccess, "table")
		})
	}
}

func TestVerifyOnlyLeavesNoStack(t *testing.T) {
	withFake(t, func(f *fake) {
		if err := f.install(f.Context(), Options{VerifyOnly: true}); err != nil || len(f.stacks) > 0 {
			f.Errorf("got %v and stacks %v, want no error and no stacks", err, f.stacks)
		}
	})
}

func TestUpgradeKeepsSettingsAndRejectsDowngrade(t *testing.T) {
	withFake(t, func(f *fake) {
		f.check(f.install(f.Context(), setting(installation.AlertEmail, "a@example.com")))
		f.check(f.install(f.Context(), Options{Version: "v1.10.0"}))
		f.wantInstalled(installation.AlertEmail, "a@example.com")
		f.wantInstalled(installation.ExistingTable, "false")
		for _, version := range []string{"v1.9.0", ""} {
			if err := f.install(f.Context(), Options{Version: version}); !errors.Is(err, errDowngrade) {
				f.Errorf("version %q: got %v, want errDowngrade", version, err)
			}
		}
		f.check(f.install(f.Context(), Options{Version: "v1.9.0", Downgrade: true}))
		f.check(f.install(f.Context(), Options{Version: "v1.9.0", Settings: map[string]string{installation.AlertEmail: ""}}))
		f.wantInstalled(installation.AlertEmail, "")
	})
}

func TestStalePlanDoesNotWidenThePolicy(t *testing.T) {
	withFake(t, func(f *fake) {
		f.check(f.install(f.Context(), setting(installation.LockAccess, "table")))
		stale, err := f.account.Plan(f.Context(), Options{})
		f.check(err)
		f.check(f.install(f.Context(), setting(installation.LockAccess, "function")))
		if _, err := f.account.Apply(f.Context(), stale, Code{}); !errors.Is(err, errChanged) {
			f.Errorf("got %v, want errChanged", err)
		}
		f.wantInstalled(installation.LockAccess, "function")
	})
}

func TestInstallRecoversFromRollback(t *testing.T) {
	withFake(t, func(f *fake) {
		for _, version := range []string{"v1.0.0", "v1.1.0"} { // a creation, then an update
			f.failDeploy = true
			if err := f.install(f.Context(), Options{Version: version}); err == nil || !strings.Contains(err.Error(), "Culprit") {
				f.Errorf("got %v, want the first failed resource", err)
			}
			f.failDeploy = false
			f.check(f.install(f.Context(), Options{Version: version}))
			f.wantInstalled(installation.ExistingTable, "true")
		}
	})
}

func TestInstallToleratesTransientErrors(t *testing.T) {
	for _, c := range []struct {
		input, code string
		lasts       time.Duration
		fails       bool
	}{
		{"*s3.CreateBucketInput", "OperationAborted", time.Minute, false},
		{"*s3.PutObjectInput", "NoSuchBucket", time.Minute, false},
		{"*s3.PutObjectInput", "NoSuchBucket", time.Hour, true},
		{"*s3.PutObjectInput", "AccessDenied", time.Second, true},
		{"*cloudformation.CreateStackInput", "TokenAlreadyExistsException", time.Hour, false},
	} {
		withFake(t, func(f *fake) {
			start, injected := time.Now(), false
			f.fail = func(input any) error {
				if fmt.Sprintf("%T", input) != c.input || time.Since(start) > c.lasts {
					return nil
				}
				injected = true
				return apiError(c.code, "")
			}
			if err := f.install(f.Context(), Options{}); !injected || awserr.HasCode(err, c.code) != c.fails {
				f.Fatalf("%+v: got %v, injected %t", c, err, injected)
			}
			if !c.fails {
				f.wantInstalled(installation.ExistingTable, "false")
			}
		})
	}
}

func TestPlanNamesRemedyForStuckStack(t *testing.T) {
	withFake(t, func(f *fake) {
		f.check(f.install(f.Context(), Options{}))
		for status, want := range map[stacktypes.StackStatus]string{
			"CREATE_FAILED":          "solotick uninstall --region eu-west-1",
			"DELETE_FAILED":          "solotick uninstall --region eu-west-1",
			"UPDATE_FAILED":          "rollback-stack --stack-name solotick --region eu-west-1",
			"UPDATE_ROLLBACK_FAILED": "continue-update-rollback --stack-name solotick --region eu-west-1",
			"REVIEW_IN_PROGRESS":     errInReview.Error(),
		} {
			f.stacks[installation.Name].result = status
			if _, err := f.account.Plan(f.Context(), Options{}); err == nil || !strings.HasSuffix(err.Error(), want) {
				f.Errorf("%s: got %v, want %q", status, err, want)
			}
		}
	})
}

func TestLoadCodeRejectsChangedClone(t *testing.T) {
	changed := t.TempDir()
	file := filepath.Join(changed, templateSource)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte("{}"), 0o600)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // skips the build
	for dir, want := range map[string]error{changed: errStale, "../../..": context.Canceled} {
		if _, err := LoadCode(ctx, dir, "", io.Discard); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", dir, err, want)
		}
	}
}

func TestUnrelatedResourcesAreNotChanged(t *testing.T) {
	for _, key := range []string{"id", "pk"} { // the first table has the wrong key; the second has no TTL
		withFake(t, func(f *fake) {
			f.check(dynamotest.CreateTable(f.Context(), f.account.tables, installation.Name, key, "sk"))
			if err := f.install(f.Context(), Options{}); !errors.Is(err, errTable) || f.bucket {
				f.Errorf("got %v, want errTable before any change", err)
			}
		})
	}
	for _, name := range []string{installation.Name, probeStack} {
		withFake(t, func(f *fake) {
			f.create(name, `{"Description": "solotick: runs an existing function"}`, nil)
			for _, err := range []error{f.install(f.Context(), Options{}), f.uninstall()} {
				if !errors.Is(err, errForeignStack) || f.bucket {
					f.Errorf("got %v, want errForeignStack before any change", err)
				}
			}
		})
	}
}

func TestUninstallIsRejectedWhileInUse(t *testing.T) {
	function := func(name, version, layer string) types.FunctionConfiguration {
		return types.FunctionConfiguration{FunctionName: &name, Version: &version, Layers: []types.Layer{{Arn: aws.String("arn:aws:lambda:eu-west-1:" + owner + ":layer:" + layer)}}}
	}
	withFake(t, func(f *fake) {
		f.check(f.install(f.Context(), Options{}))
		f.functions.Functions = []types.FunctionConfiguration{function("a", "$LATEST", "solotick:1"), function("b", "7", "solotick:2"), function("c", "$LATEST", "solotick-2:1")}
		f.aliases.Aliases = []types.AliasConfiguration{
			{Name: aws.String("new"), FunctionVersion: aws.String("8")},
			{Name: aws.String("live"), FunctionVersion: aws.String("7")},
			{Name: aws.String("canary"), FunctionVersion: aws.String("8"), RoutingConfig: &types.AliasRoutingConfiguration{AdditionalVersionWeights: map[string]float64{"7": 0.1}}},
		}
		f.roles.PolicyRoles = []iamtypes.PolicyRole{{RoleName: aws.String("image")}}
		f.roles.PolicyUsers = []iamtypes.PolicyUser{{UserName: aws.String("ci")}}
		f.roles.PolicyGroups = []iamtypes.PolicyGroup{{GroupName: aws.String("ops")}}
		err := f.uninstall()
		if used, ok := errors.AsType[*inUseError](err); !ok || !slices.Equal(used.users, []string{"a", "b:canary", "b:live", "role image", "user ci", "group ops"}) {
			f.Fatalf("got %v, want an inUseError that lists every user of the layer and policy", err)
		}
		f.functions.Functions, f.aliases.Aliases, f.roles = f.functions.Functions[1:], f.aliases.Aliases[:1], iam.ListEntitiesForPolicyOutput{}
		declined := errors.New("declined")
		if err := f.account.Uninstall(f.Context(), func(string) error { return declined }); !errors.Is(err, declined) {
			f.Fatalf("got %v, want %v", err, declined)
		}
		f.wantInstalled(installation.ExistingTable, "false")
		if err := f.uninstall(); err != nil || len(f.stacks) > 0 || f.bucket {
			f.Fatalf("got %v, stacks %v, bucket %t; want everything deleted", err, f.stacks, f.bucket)
		}
		f.check(f.install(f.Context(), Options{}))
		f.wantInstalled(installation.ExistingTable, "true")
	})
}

func TestUninstallPrintsHowToDeleteTable(t *testing.T) {
	withFake(t, func(f *fake) {
		f.check(f.install(f.Context(), Options{}))
		var log strings.Builder
		f.account.log = &log
		f.account.tables = dynamodb.New(f.account.tables.Options(), func(o *dynamodb.Options) { o.BaseEndpoint = new("http://127.0.0.1") })

		f.check(f.uninstall())
		for _, want := range []string{"--no-deletion-protection-enabled", "delete-table --table-name arn:aws:dynamodb:", ":table/solotick --region eu-west-1 --endpoint-url http://127.0.0.1"} {
			if !strings.Contains(log.String(), want) {
				f.Errorf("the output lacks %q:\n%s", want, &log)
			}
		}
	})
}

func TestUninstallWithoutStackDeletesLeftovers(t *testing.T) {
	withFake(t, func(f *fake) {
		f.check(f.install(f.Context(), Options{VerifyOnly: true}))
		if err := f.uninstall(); !errors.Is(err, ErrNotInstalled) || f.bucket {
			f.Errorf("got %v and bucket %t, want ErrNotInstalled and no bucket", err, f.bucket)
		}
	})
}

func TestUpgradeAcceptsStackWithoutDescription(t *testing.T) {
	withFake(t, func(f *fake) {
		f.check(f.install(f.Context(), Options{}))
		f.stacks[installation.Name].Description = nil
		f.check(f.install(f.Context(), setting(installation.LockAccess, "table")))
		f.wantInstalled(installation.LockAccess, "table")
	})
}

func TestWrittenCommandsIncludeSettings(t *testing.T) {
	for access, verifies := range map[string]bool{"function": true, "table": false} {
		commands, err := new(Code).Write(t.TempDir(), map[string]string{"CodeBucket": "code", "LockAccess": access, "PermissionsBoundary": "limits"})
		all := strings.Join(commands, "\n")
		if err != nil || strings.Contains(all, "BUCKET") || strings.Contains(all, "--bucket code --permissions-boundary limits") != verifies ||
			!strings.HasSuffix(all, "CodeBucket=code LockAccess="+access+" PermissionsBoundary=limits") {
			t.Errorf("%s access: got %v and commands:\n%s", access, err, all)
		}
	}
}

func TestValidateRejectsInvalidSettings(t *testing.T) {
	for name, value := range map[string]string{
		installation.LockAccess: "all", installation.CodeBucket: "s3://code", installation.AlertEmail: "Ops <ops@example.com>", installation.PermissionsBoundary: "arn:aws:iam::111122223333:role/limits",
	} {
		if err := setting(name, value).Validate(); err == nil || !strings.Contains(err.Error(), value) {
			t.Errorf("%s: got %v, want an error with the value", name, err)
		}
	}
}

func TestWrittenTemplateRefersToWrittenCode(t *testing.T) {
	dir, keys := t.TempDir(), map[string]bool{}
	for _, layer := range []string{"old", "new"} {
		code := Code{layer: []byte(layer), observer: []byte("observer"), version: "v1.0.0"}
		if _, err := code.Write(dir, nil); err != nil {
			t.Fatal(err)
		}
		template, err := os.ReadFile(filepath.Join(dir, "solotick.template.json"))
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`"S3Key": "(.*)"`).FindAllStringSubmatch(string(template), -1) {
			keys[m[1]] = true
			if _, err := os.Stat(filepath.Join(dir, m[1])); err != nil {
				t.Error(err)
			}
		}
	}
	if len(keys) != 3 {
		t.Errorf("got keys %v, want two layers and one observer", keys)
	}
}
