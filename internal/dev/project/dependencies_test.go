package project

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/base/version"
	"github.com/solotick/solotick/internal/repo/slow"
)

// workspace is a repository whose functions A and B are in separate modules. Only A imports the module shared.
type workspace struct {
	*testing.T
	root, bin string
	project   *Project
}

const embeddingSource = `package shared

import "embed"

//go:embed mails/*.txt
var mails embed.FS

func Text() string { text, _ := mails.ReadFile("mails/first.txt"); return "one" + string(text) }
`

// printing returns a job that uses the function Text of a package.
func printing(importPath string) string {
	return "package main\n\nimport \"example.com/shop/start\"\nimport p \"" + importPath + "\"\n\n" +
		"func main() { println(p.Text()); start.Start(`{\"version\": 1, \"adopted\": true}`) }\n"
}

func textPackage(text string) string {
	return "package text\n\nfunc Text() string { return `" + text + "` }\n"
}

func newWorkspace(t *testing.T) *workspace {
	t.Helper()
	w := &workspace{T: t, root: t.TempDir(), bin: t.TempDir()}
	files := map[string]string{
		"go.work":                "go 1.26\n\nuse (\n\t./a\n\t./b\n\t./shared\n\t./shop\n)\n",
		"shop/go.mod":            "module example.com/shop\n\ngo 1.26\n",
		"shop/start/start.go":    start,
		"shared/go.mod":          "module example.com/shared\n\ngo 1.26\n",
		"shared/shared.go":       embeddingSource,
		"shared/mails/first.txt": "Dear Ann",
		"shared/mails/last.txt":  "Goodbye",
		"shared/other/other.go":  textPackage("other"),
		"a/main.go":              printing("example.com/shared"),
		"b/main.go":              mainSource("", `{"version": 1, "adopted": true}`),
		"template.yaml":          "Resources:",
	}
	for _, name := range []string{"a", "b"} {
		files[name+"/go.mod"] = "module example.com/" + name + " // uses " + version.Module + "\n\ngo 1.26\n"
		files["template.yaml"] += "\n  " + strings.ToUpper(name) + `:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: provided.al2023
      CodeUri: ` + name + `
      Timeout: 60
      Events: {Tick: {Type: Schedule, Properties: {Schedule: rate(1 hour)}}}`
	}
	write(t, w.root, files)

	// The go command is wrapped, so that a test can record it or interfere with it.
	tool, err := exec.LookPath("go")
	w.must(err)
	script := "#!/bin/sh\n. " + shell.Line(filepath.Join(w.bin, "hook")) + "\nexec " + shell.Line(tool) + " \"$@\"\n"
	w.must(os.WriteFile(filepath.Join(w.bin, "go"), []byte(script), 0o755))
	w.beforeGo("")

	for name, value := range map[string]string{"GOFLAGS": "", "GOPROXY": "off", "GOWORK": "", "PATH": w.bin + ":" + os.Getenv("PATH")} {
		t.Setenv(name, value)
	}
	t.Chdir(w.root)
	return w
}

func (w *workspace) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// beforeGo sets a shell script that precedes each go command, and receives its arguments.
func (w *workspace) beforeGo(script string) {
	w.Helper()
	write(w.T, w.bin, map[string]string{"hook": script})
}

func (w *workspace) load(o Options) {
	w.Helper()
	var err error
	w.project, err = load(w.T, o)
	w.must(err)
}

// save edits a file after the listing of the dependencies, as if up were idle.
func (w *workspace) save(path, text string) {
	w.Helper()
	w.project.loader.watchDependencies(w.Context())
	write(w.T, w.root, map[string]string{path: text})
}

// wantRenewed waits for a rebuild that renews exactly the given jobs.
func (w *workspace) wantRenewed(step string, jobs ...string) Change {
	w.Helper()
	ctx, cancel := context.WithTimeout(w.Context(), 2*time.Minute)
	defer cancel()

	c, err := w.project.Rebuild(ctx)
	if err != nil {
		w.Fatalf("%s: no rebuild: %v", step, err)
	}
	if !slices.Equal(c.Renewed, jobs) {
		w.Fatalf("%s: renewed %q, want %q; problems: %q", step, c.Renewed, jobs, c.Problems)
	}
	return c
}

// wantProblem waits for a rebuild that fails with only the given cause.
func (w *workspace) wantProblem(step, cause string) Change {
	w.Helper()
	c := w.wantRenewed(step)
	if len(c.Problems) != 1 || !strings.Contains(c.Problems[0], cause) {
		w.Fatalf("%s: got the problems %q, want one with %q", step, c.Problems, cause)
	}
	return c
}

func (w *workspace) wantNoRebuild() {
	w.Helper()
	w.project.loader.watchDependencies(w.Context())
	ctx, cancel := context.WithTimeout(w.Context(), 2*pollInterval+10*settleTime)
	defer cancel()

	if err := w.project.loader.awaitChange(ctx); !errors.Is(err, context.DeadlineExceeded) {
		w.Errorf("found a change without an edit: %v", err)
	}
}

func TestRebuildBuildsOnlyDependentModules(t *testing.T) {
	slow.SkipIfShort(t)
	w := newWorkspace(t)
	w.load(Options{})

	w.save("shared/mails/first.txt", "Dear Bob")
	log := filepath.Join(w.bin, "log")
	w.beforeGo(`basename "$PWD" >>` + shell.Line(log))
	w.wantRenewed("embedded file", "A")

	if dirs := strings.Fields(readAll(log)); slices.Contains(dirs, "b") || !slices.Contains(dirs, "a") {
		t.Errorf("the go command ran in %q, want a but not b", dirs)
	}
}

func TestRebuildFollowsDependencies(t *testing.T) {
	slow.SkipIfShort(t)
	for name, c := range map[string]struct {
		dir string
		Options
	}{
		"root":              {".", Options{}},
		"function's module": {"a", Options{Schemas: []string{"../template.yaml"}}},
		"all modules":       {".", Options{Packages: []string{"work"}, Schemas: []string{"template.yaml"}}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			t.Chdir(c.dir)
			w.load(c.Options)

			w.save("shared/shared.go", strings.Replace(embeddingSource, "one", "second", 1))
			w.wantRenewed("shared package", "A")
			w.save("shared/mails/new.txt", "Welcome")
			w.wantRenewed("new embedded file", "A")

			w.save("b/main.go", printing("example.com/shared/other"))
			w.wantRenewed("new import", "B")
			w.save("shared/other/other.go", textPackage("edited"))
			w.wantRenewed("newly imported package", "B")

			w.save("b/main.go", printing("example.com/shared/later"))
			w.wantProblem("missing package", "example.com/shared/later")
			w.save("shared/later/later.go", textPackage("later"))
			w.wantRenewed("created package", "B")

			w.save("shared/later/later.go", "package text\n\nfunc Text() string { return nonsense }\n")
			w.wantProblem("compiler error", "undefined: nonsense")
			w.save("shared/later/later.go", textPackage("fixed"))
			w.wantRenewed("fixed package", "B")

			w.wantNoRebuild()
		})
	}
}

func TestRebuildFollowsModuleFiles(t *testing.T) {
	slow.SkipIfShort(t)
	w := newWorkspace(t)
	write(t, w.root, map[string]string{"fork/go.mod": "module example.com/shared\n\ngo 1.26\n", "fork/fork.go": textPackage("fork")})
	w.load(Options{})

	w.save("go.work", strings.Replace(readAll("go.work"), "./shared", "./fork", 1))
	w.wantRenewed("go.work", "A")

	// An edit during a failed listing must be built after the repair.
	w.save("fork/go.mod", "nonsense\n")
	w.wantProblem("invalid go.mod", "go.mod")
	w.save("fork/fork.go", textPackage("edited"))
	w.wantProblem("edit with an invalid go.mod", "go.mod")
	w.save("fork/go.mod", "module example.com/shared\n\ngo 1.26\n")
	w.wantRenewed("repaired go.mod", "A")
}

func TestRebuildRetriesAfterFailedSearch(t *testing.T) {
	slow.SkipIfShort(t)
	w := newWorkspace(t)
	w.load(Options{})

	w.save("shared/mails/first.txt", "Dear Bob")
	w.beforeGo("echo killed >&2; exit 1")
	w.wantProblem("failed go command", "killed")

	w.beforeGo("")
	w.save("b/main.go", printing("example.com/shared/other"))
	w.wantRenewed("unrelated edit", "A", "B")
}

func TestRebuildSeesEditBeforeFirstListing(t *testing.T) {
	slow.SkipIfShort(t)
	for name, edit := range map[string]func() error{
		"edited file":  func() error { return os.WriteFile("shared/mails/first.txt", []byte("Dear Bob"), 0o600) },
		"removed file": func() error { return os.Remove("shared/mails/last.txt") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			w.load(Options{})

			w.must(edit())
			w.wantRenewed(name, "A")
			w.wantNoRebuild()
		})
	}
}

func TestRebuildSeesTemplateEditDuringLoad(t *testing.T) {
	slow.SkipIfShort(t)
	w := newWorkspace(t)
	write(t, w.root, map[string]string{"next": strings.ReplaceAll(readAll("template.yaml"), "1 hour", "2 hours")})
	w.beforeGo("[ ! -f next ] || { cat next >template.yaml; rm next; }")
	w.load(Options{})

	if c := w.wantRenewed("template"); c.Functions[0].Spec.Schedule != "rate(2 hours)" {
		t.Errorf("got the schedule %s, want the edited schedule", c.Functions[0].Spec.Schedule)
	}
}

func TestRebuildReportsFailedListing(t *testing.T) {
	slow.SkipIfShort(t)
	w := newWorkspace(t)
	w.load(Options{})

	w.beforeGo(`case "$*" in *-deps*) echo killed >&2; exit 1; esac`)
	write(t, w.root, map[string]string{"shared/mails/first.txt": "Dear Bob"})
	c := w.wantRenewed("failed listing", "A")
	if notes := strings.Join(c.Notes, "\n"); !strings.Contains(notes, "cannot list the dependencies") || !strings.Contains(notes, "killed") {
		t.Errorf("got the notes %q, want a warning with the cause", notes)
	}

	write(t, w.root, map[string]string{"b/main.go": printing("example.com/shared/other")})
	if c := w.wantRenewed("same failure", "B"); c.Notes != nil {
		t.Errorf("the warning is repeated: %q", c.Notes)
	}
}

func TestRebuildDoesNotWarnIfEditBreaksListing(t *testing.T) {
	slow.SkipIfShort(t)
	for name, c := range map[string]struct{ path, text, cause string }{
		"unfinished import": {"b/main.go", printing("example.com/shared/lat"), "example.com/shared/lat"},
		"shared package":    {"shared/new.go", "package shared\n\nimport _ \"example.com/shared/lat\"\n", "example.com/shared/lat"},
		"invalid go.mod":    {"shared/go.mod", "nonsense\n", "go.mod"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			w.load(Options{})

			write(t, w.root, map[string]string{c.path: c.text})
			if notes := w.wantProblem(name, c.cause).Notes; notes != nil {
				t.Errorf("got the notes %q, want only the build's error", notes)
			}
		})
	}
}

func TestRebuildFollowsMakefile(t *testing.T) {
	slow.SkipIfShort(t)
	w := newWorkspace(t)
	write(t, w.root, map[string]string{
		"a/next/main.go": printing("example.com/shared/other"),
		"a/Makefile":     "build-A:\n\tgo build .\n",
		"template.yaml":  strings.Replace(readAll("template.yaml"), "  A:\n", "  A:\n    Metadata: {BuildMethod: makefile}\n", 1),
	})
	w.load(Options{})

	w.save("a/Makefile", "build-A:\n\tgo build ./next\n")
	c := w.wantRenewed("Makefile")
	if got := filepath.Base(c.Functions[0].Bootstrap); got != "next" {
		t.Errorf("A runs the package %s, want next", got)
	}
}
