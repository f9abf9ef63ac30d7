package cdk_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestSynthesisReportsExecutableWithoutSolotick(t *testing.T) {
	entryModule(t)
	if err := os.Mkdir("converted", 0o755); err != nil {
		t.Fatal(err)
	}
	for path, text := range map[string]string{ // the directory text holds a fake library
		"go.mod":            "module shop\n\ngo 1.26\n\nrequire github.com/solotick/solotick v0.0.0\n\nreplace github.com/solotick/solotick => ./text\n",
		"text/go.mod":       "module github.com/solotick/solotick\n",
		"report/main.go":    "package main\n\nfunc main() {}\n",
		"converted/main.go": "package main\n\nimport _ \"github.com/solotick/solotick\"\n\nfunc main() {}\n",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for pkg, want := range map[string]bool{
		"./report":          true,
		"./converted":       false,
		"converted/main.go": false,
		"report/main.go":    false, // this build records no modules, so nothing is known
	} {
		w := newWorld(t)
		w.code = t.TempDir()
		build := exec.CommandContext(t.Context(), "go", "build", "-o", filepath.Join(w.code, "bootstrap"), pkg)
		if output, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		w.job(cdk.SingletonJobProps{Function: w.goFunction("Mine", awslambda.FunctionProps{})})

		infos := strings.Join(w.synthesizedInfos(), "\n")
		if got := strings.Contains(infos, "built without solotick"); got != want {
			t.Errorf("%s: reported %t, want %t; the infos are %q", pkg, got, want, infos)
		}
	}
}

func TestSynthesisReportsEntryWithoutSolotickInStage(t *testing.T) {
	entryModule(t)
	stage := awscdk.NewStage(awscdk.Stage_Of(newWorld(t).stack), new("prod"), nil)
	stack := awscdk.NewStack(stage, new("shop"), nil)
	locks, err := cdk.NewLockTable(stack, "Locks", nil)
	if err != nil {
		t.Fatal(err)
	}

	hourly := job.Spec{Name: "report", Schedule: "rate(1 hour)"}
	if _, err := cdk.NewSingletonJob(stack, "Report", &cdk.SingletonJobProps{Spec: hourly, Locks: locks, Entry: "report"}); err != nil {
		t.Fatal(err)
	}

	golden.Text(t, strings.Join(annotations(stack, "info"), "\n"))
	if warnings := annotations(stack, "warning"); warnings != nil {
		t.Errorf("cdk deploy --strict would fail: %q", warnings)
	}
}

func TestSynthesisAcceptsUnreadableExecutable(t *testing.T) {
	assetWith := func(name, content string) string {
		dir := t.TempDir()
		if err := writeExecutable(filepath.Join(dir, name), []byte(content)); err != nil {
			t.Fatal(err)
		}
		return dir
	}

	w := newWorld(t)
	for name, code := range map[string]awslambda.Code{
		"truncated": awslambda.Code_FromAsset(new(assetWith("bootstrap", "\x7fELF\x02\x01\x01"+strings.Repeat("\xff", 64))), nil),
		"missing":   awslambda.Code_FromAsset(new(assetWith("main", "")), nil),
		"zip":       awslambda.Code_FromAsset(new(filepath.Join(assetWith("code.zip", "PK"), "code.zip")), nil),
		"s3":        awslambda.Code_FromCfnParameters(nil),
	} {
		f := awslambda.NewFunction(w.stack, new(name+"Function"), &awslambda.FunctionProps{
			Runtime: awslambda.Runtime_PROVIDED_AL2023(),
			Handler: new("bootstrap"),
			Code:    code,
			Timeout: awscdk.Duration_Minutes(new(5.0)),
		})
		w.job(cdk.SingletonJobProps{Spec: job.Spec{Name: name, Schedule: "rate(1 hour)"}, Function: f})
	}

	if infos := w.synthesizedInfos(); infos != nil {
		t.Errorf("got the infos %q, want none", infos)
	}
}
