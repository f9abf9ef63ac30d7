package main

import (
	"bytes"
	"crypto/sha256"
	"debug/elf"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/workdir"
)

// checkout copies the working tree to a temporary directory, without build output. It links to
// node_modules instead of copying the CDK CLI.
func checkout(t *testing.T, name string) string {
	t.Helper()
	const root = ".."
	dir := workdir.Empty(t, name)
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, err := filepath.Rel(root, path)
		if err != nil {
			return err
		}
		if slices.Contains([]string{".git", ".cache", "dist", "build", "cdk.out", "node_modules"}, name) {
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if d.IsDir() {
			return os.MkdirAll(filepath.Join(dir, name), 0o755)
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o755); err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		return os.Chtimes(filepath.Join(dir, name), time.Time{}, info.ModTime()) // make compares modification times
	})
	if err != nil {
		t.Fatal(err)
	}
	modules, err := filepath.Abs(filepath.Join(root, "node_modules"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(modules, filepath.Join(dir, "node_modules")); err != nil {
		t.Fatal(err)
	}
	return dir
}

// build runs a make target without credentials.
func build(t *testing.T, dir, target string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "make", target)
	cmd.Dir = dir
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "AWS_") || strings.HasPrefix(v, "MAKE") })
	cmd.Env = append(cmd.Env, "AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null", "AWS_EC2_METADATA_DISABLED=true")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("make %s: %v\n%s", target, err, out)
	}
}

// digest returns a checksum for each file in a directory, ignoring CDK timestamps.
func digest(t *testing.T, dir string) map[string]string {
	t.Helper()
	sums := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || path == "performance-counters.json" {
			return err
		}
		raw, err := os.ReadFile(filepath.Join(dir, path))
		sums[path] = fmt.Sprintf("%x", sha256.Sum256(raw))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return sums
}

func differences(a, b map[string]string) (names []string) {
	for name := range maps.Keys(a) {
		if a[name] != b[name] {
			names = append(names, name)
		}
	}
	for name := range maps.Keys(b) {
		if _, there := a[name]; !there {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// The cloud assembly must be identical wherever the repository is checked out. A change to the
// library must change the code of every function.
func TestAssemblyDependsOnlyOnSource(t *testing.T) {
	here, there := checkout(t, "assembly-here"), checkout(t, "assembly-there")
	for _, dir := range []string{here, there} {
		build(t, dir, "synth")
	}
	assembly, functions := filepath.Join(here, "cdk.out"), filepath.Join(there, "dist", "lambda")
	if d := differences(digest(t, assembly), digest(t, filepath.Join(there, "cdk.out"))); len(d) > 0 {
		t.Errorf("assemblies from two directories differ in %v", d)
	}
	t.Run("functions", func(t *testing.T) { checkAssets(t, assembly) })

	// Change one byte of an error message in lockkit.
	before, changed := digest(t, functions), filepath.Join(there, "lockkit", "table.go")
	raw, err := os.ReadFile(changed)
	if err != nil {
		t.Fatal(err)
	}
	other := bytes.Replace(raw, []byte("lockkit: new lock table"), []byte("lockkit: New lock table"), 1)
	if bytes.Equal(raw, other) {
		t.Fatalf("%s no longer contains the message that this test edits", changed)
	}
	if err := os.WriteFile(changed, other, 0o600); err != nil {
		t.Fatal(err)
	}
	build(t, there, "functions")
	if d := differences(before, digest(t, functions)); len(d) != len(before) {
		t.Errorf("want all %d functions to change with lockkit, got %v", len(before), d)
	}
}

type function struct{ asset, architecture string }

// functionsOf reads the functions of an assembly, by logical id.
func functionsOf(t *testing.T, assembly string) map[string]function {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(assembly, "solotick-dev.template.json"))
	if err != nil {
		t.Fatal(err)
	}
	var template struct {
		Resources map[string]struct {
			Type       string
			Properties struct {
				Architectures []string
				Code          struct{ S3Key string }
			}
		}
	}
	if err := json.Unmarshal(raw, &template); err != nil {
		t.Fatal(err)
	}
	all := map[string]function{}
	for id, r := range template.Resources {
		if r.Type == "AWS::Lambda::Function" {
			all[id] = function{asset: "asset." + strings.TrimSuffix(r.Properties.Code.S3Key, ".zip"), architecture: r.Properties.Architectures[0]}
		}
	}
	if len(all) == 0 {
		t.Fatal("the template has no function")
	}
	return all
}

// checkAssets verifies the contents and file modes of each function's asset.
func checkAssets(t *testing.T, assembly string) {
	t.Helper()
	for id, f := range functionsOf(t, assembly) {
		dir := filepath.Join(assembly, f.asset)
		files, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		if len(files) != 1 || files[0].Name() != "bootstrap" {
			t.Errorf("%s has the files %v, want one named bootstrap", id, files)
			continue
		}
		file := filepath.Join(dir, "bootstrap")
		if info, err := os.Stat(file); err != nil || info.Mode() != 0o755 {
			t.Errorf("%s: mode %v (%v), want 0755", id, info.Mode(), err)
		}
		program, err := elf.Open(file)
		if err != nil {
			t.Fatal(err)
		}
		defer program.Close()
		if want := map[string]elf.Machine{"arm64": elf.EM_AARCH64, "x86_64": elf.EM_X86_64}[f.architecture]; program.Machine != want {
			t.Errorf("%s runs on %s and is built for %s", id, f.architecture, program.Machine)
		}
		if slices.ContainsFunc(program.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
			t.Errorf("%s is not static", id)
		}
	}
}
