package cdk_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"

	"github.com/solotick/solotick/infra/cdk"
)

func TestObserverBuildsForJobArchitecture(t *testing.T) {
	w := newWorld(t)
	t.Chdir(t.TempDir()) // the CDK CLI may run outside the app's module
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
	_, err := cdk.BuildProgram("github.com/solotick/solotick/cmd/nobody", awslambda.Architecture_ARM_64())
	here, _ := filepath.Abs("..")
	for _, want := range []string{"cmd/nobody", here + ":", "go mod tidy", "GOARCH=arm64", "as Code"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q in it", err, want)
		}
	}
}
