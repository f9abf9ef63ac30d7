package install

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	stacktypes "github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/slow"
)

const (
	keyA = "arn:aws:kms:eu-west-1:" + owner + ":key/aaaa"
	keyB = "arn:aws:kms:eu-west-1:444455556666:key/bbbb"
)

// encryption is the fake's state of the lock table's key.
type encryption struct {
	key, previousKey string
	keyReady         time.Time // when the last change finishes
	keyChanges       int
	granted          time.Time // when the stack's policies began to grant a key
	deniedKey        string    // a key that the probe cannot use
	rejectChange     error
}

func (f *fake) changeKey(key string) {
	if key != "" && time.Since(f.granted) < grantDelay {
		f.Errorf("the table uses %s before IAM has applied the grant", key)
	}
	f.previousKey, f.key, f.keyReady = f.key, key, time.Now().Add(20*time.Second)
	f.keyChanges++
}

// deployKey applies a deployment's parameters as the template does.
func (f *fake) deployKey(before, after map[string]string) {
	if _, granted := before[installation.TableKey]; !granted && len(before) > 0 {
		f.granted = time.Now()
	}
	if key := after[installation.TableKey]; key != before[installation.TableKey] && after[installation.ExistingTable] == "false" {
		f.changeKey(key)
	}
}

func (f *fake) keyDenial() string {
	if f.deniedKey == "" || values(f.stacks[probeStack].Parameters)[installation.TableKey] != f.deniedKey {
		return ""
	}
	return "AccessDeniedException: KMS key access denied error: com.amazonaws.services.kms.model.AWSKMSException"
}

// withKeys adds encryption settings to the DynamoDB emulator.
func (f *fake) withKeys(client *dynamodb.Client) *dynamodb.Client {
	keys := middleware.InitializeMiddlewareFunc("keys", func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
		if update, ok := in.Parameters.(*dynamodb.UpdateTableInput); ok {
			if f.rejectChange == nil {
				f.changeKey(aws.ToString(update.SSESpecification.KMSMasterKeyId))
			}
			return middleware.InitializeOutput{Result: &dynamodb.UpdateTableOutput{}}, middleware.Metadata{}, f.rejectChange
		}
		out, metadata, err := next.HandleInitialize(ctx, in)
		if described, ok := out.Result.(*dynamodb.DescribeTableOutput); ok && err == nil {
			if time.Now().Before(f.keyReady) {
				described.Table.SSEDescription = &types.SSEDescription{Status: types.SSEStatusUpdating, KMSMasterKeyArn: &f.previousKey}
			} else if f.key != "" {
				described.Table.SSEDescription = &types.SSEDescription{Status: types.SSEStatusEnabled, KMSMasterKeyArn: &f.key}
			}
		}
		return out, metadata, err
	})
	return dynamodb.New(client.Options(), func(o *dynamodb.Options) {
		o.APIOptions = append(o.APIOptions, func(s *middleware.Stack) error { return s.Initialize.Add(keys, middleware.Before) })
	})
}

func (f *fake) wantKey(key string) {
	f.Helper()
	f.wantInstalled(installation.TableKey, key)
	if f.key != key || time.Now().Before(f.keyReady) {
		f.Errorf("the table has key %q from %s, want %q now", f.key, f.keyReady, key)
	}
}

// installReleased creates a stack that has no key parameter. If reused is true, the stack does not
// manage its table.
func (f *fake) installReleased(reused bool) {
	f.Helper()
	f.check(f.install(f.Context(), Options{}))
	if reused {
		f.check(f.uninstall())
		f.check(f.install(f.Context(), Options{}))
	}
	s := f.stacks[installation.Name]
	s.Parameters = slices.DeleteFunc(s.Parameters, func(p stacktypes.Parameter) bool {
		return *p.ParameterKey == installation.TableKey || *p.ParameterKey == installation.AlertTopic
	})
}

func (f *fake) plan(o Options) string {
	f.Helper()
	p, err := f.account.Plan(f.Context(), o)
	f.check(err)
	return p.String()
}

func TestKeyIsAddedKeptChangedAndRemoved(t *testing.T) {
	for _, reused := range []bool{false, true} {
		withFake(t, func(f *fake) {
			f.installReleased(reused)
			for _, key := range []string{keyA, keyB, ""} {
				if warns := strings.Contains(f.plan(setting(installation.TableKey, key)), keyWarning); warns != (key != "") {
					f.Errorf("key %q: the plan warns about other roles: %t", key, warns)
				}
				f.check(f.install(f.Context(), setting(installation.TableKey, key)))
				f.wantKey(key)
				f.check(f.install(f.Context(), Options{}))
				f.wantKey(key)
			}
			if f.keyChanges != 3 {
				f.Errorf("reused %t: got %d key changes, want 3", reused, f.keyChanges)
			}
		})
	}
}

func TestKeyChangeResumesAfterEveryInterruption(t *testing.T) {
	slow.SkipIfShort(t)
	for point, finished := 1, false; !finished; point++ {
		withFake(t, func(f *fake) {
			f.installReleased(true) // a reused table needs the most steps
			ctx, cancel := context.WithCancel(f.Context())
			defer cancel()
			calls := 0
			f.onCall = func() {
				if calls++; calls == point {
					cancel()
				}
			}
			finished = !errors.Is(f.install(ctx, setting(installation.TableKey, keyA)), context.Canceled)
			f.check(f.install(f.Context(), setting(installation.TableKey, keyA)))
			f.wantKey(keyA)
		})
	}
}

func TestDeniedKeyChangesNothing(t *testing.T) {
	for _, access := range []string{installation.FunctionAccess, installation.TableAccess} {
		withFake(t, func(f *fake) {
			f.check(f.install(f.Context(), Options{Settings: map[string]string{installation.LockAccess: access, installation.TableKey: keyA}}))
			f.deniedKey = keyB
			for _, verifyOnly := range []bool{false, true} {
				start := time.Now()
				err := f.install(f.Context(), Options{VerifyOnly: verifyOnly, Settings: map[string]string{installation.LockAccess: access, installation.TableKey: keyB}})
				if !errors.Is(err, ErrKey) || strings.Contains(err.Error(), "--lock-access") || time.Since(start) > 2*optionalTimeout {
					f.Errorf("%s access: got %v after %s, want only ErrKey", access, err, time.Since(start))
				}
				f.wantKey(keyA)
			}
		})
	}
}

func TestKeyTestAllowsTableAccess(t *testing.T) {
	withFake(t, func(f *fake) {
		f.allows = func(string) bool { return true }
		f.check(f.install(f.Context(), Options{Settings: map[string]string{installation.LockAccess: "table", installation.TableKey: keyA}}))
		f.wantKey(keyA)
		if err := f.install(f.Context(), Options{VerifyOnly: true}); !errors.Is(err, ErrPolicy) {
			f.Errorf("got %v, want --verify-only to test the per-function policy", err)
		}
	})
}

func TestReinstallKeepsAndTestsTheTablesKey(t *testing.T) {
	withFake(t, func(f *fake) {
		f.check(f.install(f.Context(), setting(installation.TableKey, keyA)))
		f.check(f.uninstall())
		f.deniedKey = keyA
		if err := f.install(f.Context(), Options{}); !errors.Is(err, ErrKey) {
			f.Errorf("got %v, want ErrKey", err)
		}
		f.deniedKey = ""
		f.check(f.install(f.Context(), Options{}))
		f.wantKey(keyA)
	})
}

func TestUpgradeLeavesManualKey(t *testing.T) {
	withFake(t, func(f *fake) {
		f.installReleased(true)
		f.key = keyA
		f.check(f.install(f.Context(), Options{}))
		if f.key != keyA {
			f.Errorf("got key %q, want %s", f.key, keyA)
		}
	})
}

func TestRejectedKeyChangeIsReportedAndRetried(t *testing.T) {
	withFake(t, func(f *fake) {
		f.installReleased(true)
		f.rejectChange = apiError("LimitExceededException", "Encryption mode changes are limited")
		if err := f.install(f.Context(), setting(installation.TableKey, keyA)); !awserr.HasCode(err, "LimitExceededException") {
			f.Errorf("got %v, want DynamoDB's error", err)
		}
		f.rejectChange = nil
		f.check(f.install(f.Context(), Options{}))
		f.wantKey(keyA)
	})
}

func TestVerifyOnlyWarnsIfTheStackCannotApplyTheKey(t *testing.T) {
	for _, reused := range []bool{false, true} {
		withFake(t, func(f *fake) {
			o := Options{VerifyOnly: true, Settings: map[string]string{installation.TableKey: keyA}}
			before := f.plan(o)
			f.installReleased(reused)
			command := "update-table --table-name solotick --sse-specification Enabled=true,SSEType=KMS,KMSMasterKeyId=" + keyA
			if after := f.plan(o); strings.Contains(before, command) || strings.Contains(after, command) != reused {
				f.Errorf("reused %t: got plans:\n%s\n%s", reused, before, after)
			}
		})
	}
}

func TestUpgradesKeepKeyTopicAndEmail(t *testing.T) {
	for name, value := range map[string]string{installation.TableKey: keyA, installation.AlertTopic: topicA, installation.AlertEmail: "a@example.com"} {
		withFake(t, func(f *fake) {
			f.check(f.install(f.Context(), setting(name, value)))
			for _, version := range []string{"", "v0.0.0-20270101000000-abcdefabcdef", "v0.1.0"} {
				f.check(f.install(f.Context(), Options{Version: version}))
			}
			f.wantInstalled(name, value)
		})
	}
}

func TestInvalidKeyOrTopicIsRejectedBeforeAnyChange(t *testing.T) {
	for name, invalid := range map[string][]string{
		installation.TableKey:   {"alias/locks", "aaaa", "arn:aws:kms:eu-west-1:" + owner + ":alias/locks", topicA, keyA + "\n", strings.Replace(keyA, "eu-west-1", "us-east-1", 1)},
		installation.AlertTopic: {"alerts", topicA + ".fifo", topicA + ":subscription", keyA, strings.Replace(topicA, "eu-west-1", "us-east-1", 1)},
	} {
		for _, value := range invalid {
			withFake(t, func(f *fake) {
				err := setting(name, value).Validate()
				if err == nil {
					err = f.install(f.Context(), setting(name, value))
				}
				if err == nil || !strings.Contains(err.Error(), fmt.Sprintf("%q", value)) || f.bucket {
					f.Errorf("%s: got %v, want an error with the value", value, err)
				}
			})
		}
	}
}

func TestWrittenCommandsTestKeyAndTopicFirst(t *testing.T) {
	o := Options{Settings: map[string]string{installation.LockAccess: "table", installation.TableKey: keyA, installation.AlertTopic: topicA}}
	commands, err := new(Code).Write(t.TempDir(), o.Settings)
	if err != nil || !strings.HasSuffix(commands[0], "--verify-only --yes --bucket BUCKET --lock-access table --kms-key "+keyA+" --topic "+topicA) {
		t.Errorf("got %v and commands %q", err, commands)
	}
	if got := o.Warnings(); !strings.Contains(got, keyWarning) || !strings.Contains(got, topicWarning) {
		t.Errorf("got warnings %q, want one for the key and one for the topic", got)
	}
}
