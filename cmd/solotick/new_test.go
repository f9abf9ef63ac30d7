package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/dev/starter"
)

// What a program that was built in a checkout writes needs a module that no go.mod can name,
// so it says how to get that. The released one is in TestTheWayOfTheReadme.
func TestNewSaysWhatToTypeNext(t *testing.T) {
	parent := filepath.Join(t.TempDir(), "my jobs")
	if err := os.Mkdir(parent, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Chdir(parent)
	var stdout, stderr bytes.Buffer
	if code := run(t.Context(), []string{"new", "letters"}, console{Getenv: os.Getenv, Out: &stdout, Err: &stderr}); code != exitOK {
		t.Fatalf("%d: %s", code, &stderr)
	}
	for _, want := range []string{"  letters/functions/letters/main.go\n", "  cd letters\n  go mod edit -replace=github.com/solotick/solotick=", "\n  go mod tidy\n  solotick up\n"} {
		if !strings.Contains(stdout.String(), want) {
			t.Errorf("%q is missing in:\n%s", want, &stdout)
		}
	}
	t.Chdir(filepath.Join("letters", "functions"))
	stderr.Reset()
	if code := run(t.Context(), []string{"new", "invoices"}, console{Getenv: os.Getenv, Out: &stdout, Err: &stderr}); code != exitCannot || !strings.Contains(stderr.String(), "my jobs/letters' first to add a job to it") {
		t.Errorf("below the module's folder it says %d: %s", code, &stderr)
	}
}

// The CDK app of a repository is a module of its own, where a job would be lost.
func TestNewAddsNoJobToTheModuleThatDeploysThem(t *testing.T) {
	parent := t.TempDir()
	t.Chdir(parent)
	typed := func(folder string, args ...string) (code int, said string) {
		t.Chdir(filepath.Join(parent, folder))
		var stdout, stderr bytes.Buffer
		code = run(t.Context(), args, console{Getenv: os.Getenv, Out: &stdout, Err: &stderr})
		return code, stderr.String()
	}
	if code, said := typed("", "new", "letters"); code != exitOK {
		t.Fatalf("%d: %s", code, said)
	}
	if err := os.Mkdir(filepath.Join("letters", "infra", "lib"), 0o755); err != nil {
		t.Fatal(err)
	}
	root := filepath.Join(parent, "letters")
	for _, folder := range []string{"letters/infra", "letters/infra/lib"} {
		for _, args := range [][]string{{"new", "invoices"}, {"up"}} {
			if code, said := typed(folder, args...); code != exitCannot || !strings.Contains(said, "type cd "+root+" first") {
				t.Errorf("%v in %s: %d, %s", args, folder, code, said)
			}
		}
		if _, err := os.Stat("functions"); err == nil {
			t.Errorf("a job is in %s", folder)
		}
	}
	if code, said := typed("letters", "new", "invoices"); code != exitOK {
		t.Errorf("in the right folder: %d, %s", code, said)
	}
}

func TestWhatFollowsNew(t *testing.T) {
	for _, c := range []struct {
		made    starter.Made
		release string
		want    []string
	}{
		{starter.Made{Folder: "letters", Requires: true, Deploy: true}, "v0.9.0", []string{"cd letters", "solotick up"}},
		{starter.Made{Requires: true}, "v0.9.0", []string{"go mod tidy", "solotick up"}},
		{starter.Made{}, "v0.9.0", []string{"go get github.com/solotick/solotick@v0.9.0", "go mod tidy", "solotick up"}},
		{starter.Made{Requires: true}, "", []string{"go mod tidy", "solotick up"}},
	} {
		if got := next(&c.made, c.release); !slices.Equal(got, c.want) {
			t.Errorf("%+v, %q: %q, expected %q", c.made, c.release, got, c.want)
		}
	}
}
