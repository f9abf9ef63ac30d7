package app_test

import (
	"encoding/json"
	"os"
	"path/filepath"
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

	// The CDK runs the app in the directory of cdk.json, and a user's Entry is relative to that directory.
	if err := os.Chdir("../.."); err != nil {
		panic(err)
	}

	code := m.Run()
	jsii.Close()
	os.Exit(code)
}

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

// stubWrapper returns a directory with a stub of the wrapper.
func stubWrapper(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := writeExecutable(filepath.Join(dir, "solotick"), []byte("#!/bin/sh\n")); err != nil {
		t.Fatal(err)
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

// stack returns the stack without a user's additions. Its jobs default to the samples.
func stack(t *testing.T, props app.Props) awscdk.Stack {
	t.Helper()
	return stackIn(t, newApp(t, false), "solotick-test", props)
}

// stackIn is like [stack], with the caller's app and stack ID.
func stackIn(t *testing.T, a awscdk.App, id string, props app.Props) awscdk.Stack {
	t.Helper()
	if props.Jobs == nil {
		props.Jobs = samples.Jobs()
	}
	props.Functions = stubFunctions(t, props.Jobs)
	s, err := app.NewStack(a, id, props)
	if err != nil {
		t.Fatal(err)
	}

	if usersFunctions() != nil { // otherwise the tests cover every construct
		removeUsersConstructs(s)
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
