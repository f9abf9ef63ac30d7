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

const modulePath = "github.com/solotick/solotick"

// upgradable lists the modules that adding lockkit may upgrade in a user's program. Go selects the
// highest required version, so all other requirements in go.mod must be at least a year old.
var upgradable = []string{modulePath, "github.com/aws/aws-sdk-go-v2", "github.com/aws/smithy-go"}

// versionCutoff is the latest release date allowed for the dependency versions in go.mod, except
// for the modules in upgradable. Advance it only when needed, and keep it at least a year in the
// past.
var versionCutoff = time.Date(2025, time.December, 20, 0, 0, 0, 0, time.UTC)

func mayUpgrade(path string) bool {
	return slices.ContainsFunc(upgradable, func(m string) bool { return path == m || strings.HasPrefix(path, m+"/") })
}

// requirement is a go.mod requirement in the go command's JSON output.
type requirement struct {
	Path, Version string
	Time          time.Time // set only by `go list`
}

func TestModuleRequiresOldVersions(t *testing.T) {
	var mod struct{ Require []requirement }
	if err := json.Unmarshal([]byte(goCommand(t, "..", nil, "mod", "edit", "-json")), &mod); err != nil {
		t.Fatal(err)
	}
	list := []string{"list", "-m", "-json"}
	for _, r := range mod.Require {
		if !mayUpgrade(r.Path) {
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
		if r.Time.IsZero() || r.Time.After(versionCutoff) {
			t.Errorf("go.mod requires %s %s, released %s, which forces users to upgrade; require the oldest working version, released before %s",
				r.Path, r.Version, r.Time.Format(time.DateOnly), versionCutoff.Format(time.DateOnly))
		}
	}
}

// Adding lockkit must not upgrade a program's unrelated dependencies.
func TestModulePreservesUserDependencyVersions(t *testing.T) {
	const version = "v0.0.1"
	dir, served := t.TempDir(), t.TempDir()
	serveModule(t, served, version)
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	const imports = "package main\n\nimport (\n\t_ \"github.com/google/uuid\"\n\t_ \"github.com/jackc/pgx/v5\"\n\t_ \"github.com/lib/pq\"\n\t_ \"github.com/spf13/cobra\"\n)\n\nfunc main() {}\n"
	write("main.go", imports)
	write("go.mod", "module example.com/acme\n\ngo 1.26.0\n\nrequire (\n\tgithub.com/google/uuid v1.3.0\n\tgithub.com/lib/pq v1.10.0\n\tgithub.com/jackc/pgx/v5 v5.7.6\n\tgithub.com/spf13/cobra v1.10.2\n)\n")
	goCommand(t, dir, []string{"GOWORK=off"}, "mod", "tidy")
	goCommand(t, dir, []string{"GOWORK=off"}, "mod", "download") // also caches the .info files that go list reads
	before, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	if err != nil {
		t.Fatal(err)
	}

	// Add lockkit in a separate module cache, because other checkouts publish different code under
	// the same version. The usual cache supplies the other modules, so a repeated run needs no network.
	// Nothing in the separate cache is compiled, so the checksum database is not needed either.
	proxy := strings.TrimSpace(goCommand(t, "..", nil, "env", "GOPROXY"))
	cache := strings.TrimSpace(goCommand(t, "..", nil, "env", "GOMODCACHE"))
	env := []string{
		"GOPROXY=file://" + served + ",file://" + filepath.Join(cache, "cache", "download") + "," + proxy,
		"GOSUMDB=off", "GOMODCACHE=" + t.TempDir(), "GOFLAGS=-modcacherw", "GOWORK=off",
	}
	write("main.go", strings.Replace(imports, "import (", "import (\n\t_ \""+modulePath+"/lockkit\"", 1))
	goCommand(t, dir, env, "get", modulePath+"/lockkit@"+version)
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
	if len(lines) < len(upgradable) {
		t.Errorf("%d lines of go.mod changed, want at least one for each of %v", len(lines), upgradable)
	}
	for _, line := range lines {
		if !mayUpgrade(string(line[1])) {
			t.Errorf("lockkit changes the program's %s", line[1])
		}
	}
}

// serveModule writes this module to a directory in the module proxy layout.
func serveModule(t *testing.T, dir, version string) {
	t.Helper()
	at := filepath.Join(dir, filepath.FromSlash(modulePath), "@v")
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
			// A directory with a go.mod is another module.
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
		file, err := archive.Create(modulePath + "@" + version + "/" + filepath.ToSlash(strings.TrimPrefix(path, ".."+string(filepath.Separator))))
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

// goCommand runs the go command in dir and returns its output.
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
