package cdk_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// leaveModule changes to a directory outside the app's module, where the CDK CLI may run. An app
// that is built with -trimpath cannot locate its source, so it must run in the module's root.
func leaveModule(t *testing.T) {
	t.Helper()
	if _, source, _, _ := runtime.Caller(0); filepath.IsAbs(source) {
		t.Chdir(t.TempDir())
	} else {
		t.Chdir("..")
	}
}

// A project's own build script can rebuild with the user's umask before each deployment.
func TestModeRemedySurvivesRebuild(t *testing.T) {
	w := newWorld(t)
	run := func(script string) {
		sh := exec.CommandContext(t.Context(), "sh", "-ec", "umask 027; "+script)
		sh.Dir = w.code
		if out, err := sh.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
	}
	const rebuild = "cp bootstrap new; mv new bootstrap"

	run(rebuild)
	_, err := cdk.NewSingletonJob(w.stack, "Strict", &cdk.SingletonJobProps{
		Spec: job.Spec{Name: "strict", Schedule: "rate(1 hour)"}, Locks: w.locks, Code: w.code,
	})
	_, remedy, found := strings.Cut(fmt.Sprint(err), "run: ")
	if !found {
		t.Fatalf("got %v, want an error with a command", err)
	}

	run(remedy + "; " + rebuild)
	w.job(cdk.SingletonJobProps{}) // fails the test if the mode is still wrong
}

func TestObserverBuildsForJobArchitecture(t *testing.T) {
	w := newWorld(t)
	leaveModule(t)
	program, err := cdk.BuildProgram(cdk.ObserverProgram, awslambda.Architecture_X86_64())
	if err != nil {
		t.Fatal(err)
	}
	w.code = program
	if _, err := cdk.NewObserver(w.stack, "Observer", &cdk.ObserverProps{Locks: w.locks, Jobs: []*cdk.SingletonJob{w.job(cdk.SingletonJobProps{})}}); err != nil {
		t.Fatal(err)
	}
	functions := w.resources("AWS::Lambda::Function")
	for id, f := range functions {
		if got := f["Properties"].(map[string]any)["Architectures"]; !reflect.DeepEqual(got, []any{"x86_64"}) {
			t.Errorf("%s: architectures = %v, want x86_64", id, got)
		}
	}
	if len(functions) != 2 {
		t.Errorf("%d functions, want the job's and the observer's", len(functions))
	}
}

func TestBuildIsReproducible(t *testing.T) {
	var programs []string
	for range 2 {
		dir, err := cdk.BuildProgram(cdk.ObserverProgram, awslambda.Architecture_ARM_64())
		if err != nil {
			t.Fatal(err)
		}
		built, err := os.ReadFile(filepath.Join(dir, "bootstrap"))
		if err != nil {
			t.Fatal(err)
		}
		programs = append(programs, string(built))
	}
	if programs[0] != programs[1] {
		t.Error("the second build differs from the first, so each deploy would replace the function")
	}
}

func TestBuildErrorIncludesDirectoryAndRemedy(t *testing.T) {
	here, _ := filepath.Abs("..")
	leaveModule(t)
	_, err := cdk.BuildProgram("github.com/solotick/solotick/cmd/nobody", awslambda.Architecture_ARM_64())
	for _, want := range []string{"cmd/nobody", here + ":", "go mod tidy", "GOARCH=arm64", "as Code"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q in it", err, want)
		}
	}
}
