package cdk_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"

	"github.com/solotick/solotick/infra/cdk"
)

func TestSynthesisReportsExecutableWithoutSolotick(t *testing.T) {
	entryModule(t)
	if err := os.Mkdir("converted", 0o755); err != nil {
		t.Fatal(err)
	}
	for path, text := range map[string]string{ // the directory text stands in for the library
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
