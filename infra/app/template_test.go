package app_test

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/assertions"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/app"
	"github.com/solotick/solotick/internal/repo/awsenv"
	"github.com/solotick/solotick/internal/repo/samples"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// TestMain stops jsii's Node.js process, which would otherwise outlive the tests.
func TestMain(m *testing.M) {
	awsenv.ClearLocal()
	if err := os.Chdir("../.."); err != nil { // the CDK runs the app beside cdk.json
		panic(err)
	}
	code := m.Run()
	jsii.Close()
	os.Exit(code)
}

// sampleID matches the logical IDs of the samples' resources, and their paths without separators.
var sampleID = regexp.MustCompile(`^(Locks|Observer|Monitoring|Manifest|CheckRole|job\d|ordersweeper|nightlyreport|cacherefresh|maildigest|ordersexport|` +
	`(Orders|Reports|Exports|Bus|Alarms)(Policy)?([0-9A-F]{8}|Resource)$)`)

// usersFunctions returns the names of the functions that a user added to this clone.
var usersFunctions = sync.OnceValue(func() (names []string) {
	programs, _ := filepath.Glob("functions/*/main.go")
	for _, path := range programs {
		if samples.AddedByUser(filepath.ToSlash(path)) {
			names = append(names, filepath.Base(filepath.Dir(path)))
		}
	}
	return names
})

// isUsers reports whether a user added a resource. In a clone that has only the samples, the tests cover every resource.
func isUsers(id string) bool { return usersFunctions() != nil && !sampleID.MatchString(id) }

// stubFunctions returns a directory with a stub executable for every function.
func stubFunctions(t *testing.T, jobs []job.Spec) string {
	t.Helper()
	dir := t.TempDir()
	names := append([]string{"observer"}, usersFunctions()...)
	for _, j := range jobs {
		names = append(names, j.Name)
	}
	for _, name := range names {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := writeExecutable(filepath.Join(dir, name, "bootstrap"), []byte("#!/bin/sh\necho "+name)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// context returns the context from cdk.json.
func context(t *testing.T) *map[string]any {
	t.Helper()
	raw, err := os.ReadFile("cdk.json")
	if err != nil {
		t.Fatal(err)
	}
	var c struct{ Context map[string]any }
	if err := json.Unmarshal(raw, &c); err != nil {
		t.Fatal(err)
	}
	return &c.Context
}

func newApp(t *testing.T, validate bool) awscdk.App {
	t.Helper()
	return awscdk.NewApp(&awscdk.AppProps{Outdir: jsii.String(t.TempDir()), Context: context(t), BuiltinCloudFormationValidation: jsii.Bool(validate)})
}

// stack returns a stack whose jobs default to the samples.
func stack(t *testing.T, props app.Props) awscdk.Stack {
	t.Helper()
	if props.Jobs == nil {
		props.Jobs = samples.Jobs()
	}
	props.Functions = stubFunctions(t, props.Jobs)
	s, err := app.NewStack(newApp(t, false), "solotick-test", props)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

type resource struct {
	Type, DeletionPolicy string
	Properties           map[string]any
}

// template synthesizes a stack.
func template(t *testing.T, s awscdk.Stack) []byte {
	t.Helper()
	raw, err := json.Marshal(*assertions.Template_FromStack(s, nil).ToJSON())
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func resources(t *testing.T, template []byte) map[string]resource {
	t.Helper()
	var parsed struct{ Resources map[string]resource }
	if err := json.Unmarshal(template, &parsed); err != nil {
		t.Fatal(err)
	}
	maps.DeleteFunc(parsed.Resources, func(id string, _ resource) bool { return isUsers(id) })
	return parsed.Resources
}

var dev struct {
	once     sync.Once
	template []byte
}

// devTemplate returns the default dev template. It is cached because synthesis takes seconds.
func devTemplate(t *testing.T) []byte {
	t.Helper()
	dev.once.Do(func() { dev.template = template(t, stack(t, app.Props{})) })
	return dev.template
}

// writeExecutable writes a file with the mode that Lambda needs, whatever the umask.
func writeExecutable(path string, content []byte) error {
	if err := os.WriteFile(path, content, 0o600); err != nil {
		return err
	}
	return os.Chmod(path, 0o755)
}
