//go:build integration

package integration

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

const itself = "github.com/solotick/solotick"

// raised are the modules that a program may get in another version because it takes in
// the lock kit. Go takes the higher of two requirements, so each of the others is listed in
// go.mod in a version that programs have had for a year.
var raised = []string{itself, "github.com/aws/aws-sdk-go-v2", "github.com/aws/smithy-go"}

// aYearOld is moved on when a requirement needs a version that is newer, and never to less
// than a year ago.
var aYearOld = time.Date(2025, time.December, 20, 0, 0, 0, 0, time.UTC)

func mayRise(path string) bool {
	return slices.ContainsFunc(raised, func(m string) bool { return path == m || strings.HasPrefix(path, m+"/") })
}

// requirement is a line of a go.mod, as the go command writes it in JSON.
type requirement struct {
	Path, Version string
	Time          time.Time // of `go list` only
}

func TestModuleRequiresWhatProgramsHave(t *testing.T) {
	var mod struct{ Require []requirement }
	if err := json.Unmarshal([]byte(goCommand(t, "..", nil, "mod", "edit", "-json")), &mod); err != nil {
		t.Fatal(err)
	}
	list := []string{"list", "-m", "-json"}
	for _, r := range mod.Require {
		if !mayRise(r.Path) {
			list = append(list, r.Path+"@"+r.Version)
		}
	}
	for d := json.NewDecoder(strings.NewReader(goCommand(t, "..", nil, list...))); ; {
		var r requirement
		if err := d.Decode(&r); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			t.Fatal(err)
		}
		if r.Time.IsZero() || r.Time.After(aYearOld) {
			t.Errorf("go.mod requires %s %s, which is of %s: programs that add lockkit get it in place of their own; require the oldest version that works, of before %s",
				r.Path, r.Version, r.Time.Format(time.DateOnly), aYearOld.Format(time.DateOnly))
		}
	}
}

// A program that adds the lock kit keeps the modules that it has.
func TestModuleLeavesAProgramItsVersions(t *testing.T) {
	const version = "v0.0.1"
	dir, served := t.TempDir(), t.TempDir()
	serveModule(t, served, version)
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	proxy := strings.TrimSpace(goCommand(t, "..", nil, "env", "GOPROXY"))
	cache := strings.TrimSpace(goCommand(t, "..", nil, "env", "GOMODCACHE"))
	// What this machine has is not fetched again. The cache is the test's own, because
	// another checkout's module has the same version there.
	env := []string{
		"GOPROXY=file://" + served + ",file://" + filepath.Join(cache, "cache", "download") + "," + proxy,
		"GONOSUMDB=" + itself, "GOMODCACHE=" + t.TempDir(), "GOFLAGS=-modcacherw", "GOWORK=off",
	}
	const imports = "package main\n\nimport (\n\t_ \"github.com/google/uuid\"\n\t_ \"github.com/jackc/pgx/v5\"\n\t_ \"github.com/lib/pq\"\n\t_ \"github.com/spf13/cobra\"\n)\n\nfunc main() {}\n"
	write("main.go", imports)
	write("go.mod", "module example.com/acme\n\ngo 1.26.0\n\nrequire (\n\tgithub.com/google/uuid v1.3.0\n\tgithub.com/lib/pq v1.10.0\n\tgithub.com/jackc/pgx/v5 v5.7.6\n\tgithub.com/spf13/cobra v1.10.2\n)\n")
	goCommand(t, dir, env, "mod", "tidy")
	before, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	if err != nil {
		t.Fatal(err)
	}
	write("main.go", strings.Replace(imports, "import (", "import (\n\t_ \""+itself+"/lockkit\"", 1))
	goCommand(t, dir, env, "get", itself+"/lockkit@"+version)
	goCommand(t, dir, env, "mod", "tidy")
	goCommand(t, dir, env, "list", "-deps", ".")
	write("before", string(before))
	diff := exec.CommandContext(t.Context(), "git", "diff", "--no-index", "--unified=0", "before", "go.mod")
	diff.Dir = dir
	out, err := diff.Output()
	if diff.ProcessState == nil || diff.ProcessState.ExitCode() != 1 {
		t.Fatalf("git diff: %v\n%s", err, out)
	}
	t.Logf("%s", out)
	lines := regexp.MustCompile(`(?m)^[-+]\s+(\S+) v\S+`).FindAllSubmatch(out, -1)
	if len(lines) < len(raised) {
		t.Errorf("the program has %d lines of go.mod changed, expected one at least for each of %v", len(lines), raised)
	}
	for _, line := range lines {
		if !mayRise(string(line[1])) {
			t.Errorf("lockkit changes the program's %s", line[1])
		}
	}
}

// serveModule writes this module into a folder, in the form of a module proxy.
func serveModule(t *testing.T, folder, version string) {
	t.Helper()
	at := filepath.Join(folder, filepath.FromSlash(itself), "@v")
	mod, err := os.ReadFile("../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	err = filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == ".." {
			return err
		}
		if d.IsDir() {
			// A folder with a go.mod is another module.
			if _, err := os.Stat(filepath.Join(path, "go.mod")); err == nil || strings.HasPrefix(d.Name(), ".") || slices.Contains([]string{"node_modules", "dist", "build"}, d.Name()) {
				return fs.SkipDir
			}
			return nil
		}
		if !d.Type().IsRegular() {
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		file, err := archive.Create(itself + "@" + version + "/" + filepath.ToSlash(strings.TrimPrefix(path, ".."+string(filepath.Separator))))
		if err != nil {
			return err
		}
		_, err = file.Write(text)
		return err
	})
	if err := errors.Join(err, archive.Close(), os.MkdirAll(at, 0o755)); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{
		version + ".zip": packed.Bytes(), version + ".mod": mod, version + ".info": []byte(`{"Version":"` + version + `"}`), "list": []byte(version + "\n"),
	} {
		if err := os.WriteFile(filepath.Join(at, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// goCommand runs the go command in a folder and returns what it writes.
func goCommand(t *testing.T, dir string, env []string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", args...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stderr = dir, append(os.Environ(), env...), &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, stderr.Bytes())
	}
	return string(out)
}
