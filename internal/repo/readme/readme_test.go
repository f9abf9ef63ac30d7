package readme

import (
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/describe"
)

// blocks are the Go blocks of a Markdown text.
func blocks(markdown string) []string {
	var all []string
	for _, block := range strings.Split(markdown, "```go\n")[1:] {
		code, _, _ := strings.Cut(block, "```")
		all = append(all, code)
	}
	return all
}

// pages are those whose Go blocks are whole programs.
var pages = []string{"README.md", "docs/jobs.md", "docs/lock.md"}

// The programs in the pages compile as they stand, and their jobs are jobs: asked what they
// are, they have numbers that fit together. The programs are laid over the tree, which stays
// as it is.
func TestTheProgramsWork(t *testing.T) {
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	var programs []string
	for _, page := range pages {
		text, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(page)))
		if err != nil {
			t.Fatal(err)
		}
		found := blocks(string(text))
		if len(found) == 0 {
			t.Errorf("%s has no program", page)
		}
		programs = append(programs, found...)
	}
	dir := t.TempDir()
	replace := map[string]string{}
	for i, code := range programs {
		file := filepath.Join(dir, strconv.Itoa(i)+".go")
		if err := os.WriteFile(file, []byte(code), 0o600); err != nil {
			t.Fatal(err)
		}
		replace[filepath.Join(root, "functions", "readme"+strconv.Itoa(i), "main.go")] = file
	}
	overlay := filepath.Join(dir, "overlay.json")
	content, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(overlay, content, 0o600); err != nil {
		t.Fatal(err)
	}
	// In one command, so that they are linked side by side.
	args := slices.Concat([]string{"build", "-overlay", overlay, "-ldflags=-s -w", "-o", dir + string(filepath.Separator)}, flags)
	for i := range programs {
		args = append(args, "./functions/readme"+strconv.Itoa(i))
	}
	build := exec.CommandContext(t.Context(), "go", args...)
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	jobs := 0
	for i, code := range programs {
		if !strings.Contains(code, "solotick.Start(") {
			continue
		}
		jobs++
		program := filepath.Join(dir, "readme"+strconv.Itoa(i))
		ask := exec.CommandContext(t.Context(), program)
		ask.Env = []string{describe.File + "=" + program + ".json"}
		if out, err := ask.CombinedOutput(); err != nil {
			t.Errorf("program %d: %v\n%s", i, err, out)
		}
		if said, err := os.ReadFile(program + ".json"); err != nil || !strings.Contains(string(said), `"Schedule"`) {
			t.Errorf("program %d says %s, %v", i, said, err)
		}
	}
	if jobs != 2 || len(programs) != 3 {
		t.Errorf("%d programs with %d jobs, expected 3 with 2", len(programs), jobs)
	}
}

// Every test that a document names exists.
func TestNamedTestsExist(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	known := map[string]bool{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && (d.Name() == "node_modules" || d.Name() == ".git") {
			return fs.SkipDir
		}
		if err != nil || d.IsDir() || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, m := range testFunc.FindAllStringSubmatch(string(text), -1) {
			known[m[1]] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	documents, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	if err != nil || len(documents) == 0 {
		t.Fatalf("no documents: %v", err)
	}
	for _, path := range append(documents, filepath.Join(root, "README.md"), filepath.Join(root, "doc.go"), filepath.Join(root, "lockkit", "doc.go"), filepath.Join(root, "lockkit", "fence", "doc.go"), filepath.Join(root, "lockkit", "singleton", "doc.go"), filepath.Join(root, "lockkit", "singleton", "control", "doc.go")) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range testName.FindAllString(string(text), -1) {
			if !known[name] {
				t.Errorf("%s names %s, which does not exist", path, name)
			}
		}
	}
}

var (
	testFunc = regexp.MustCompile(`(?m)^func (Test[A-Z]\w+)\(t \*testing\.T\)`)
	testName = regexp.MustCompile(`\bTest[A-Z]\w+`)
)

var variable = regexp.MustCompile(`"((?:SOLOTICK|AWS|DYNAMODB)_[A-Z_]+)"`)

// Every variable that a function or the command reads is in the operator's
// handbook, and it names no other.
func TestTheHandbookHasEveryVariable(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	text, err := os.ReadFile(filepath.Join(root, "docs", "operations.md"))
	if err != nil {
		t.Fatal(err)
	}
	read := map[string]bool{}
	for _, folder := range []string{"functions", "cmd", "internal/deployed/wiring", "internal/describe"} {
		err := filepath.WalkDir(filepath.Join(root, folder), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			code, err := os.ReadFile(path)
			for _, m := range variable.FindAllStringSubmatch(string(code), -1) {
				read[m[1]] = true
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	documented := map[string]bool{}
	for _, name := range regexp.MustCompile("`((?:SOLOTICK|AWS|DYNAMODB)_[A-Z_]+)`").FindAllStringSubmatch(string(text), -1) {
		documented[name[1]] = true
		if !read[name[1]] {
			t.Errorf("docs/operations.md has %s, which nothing reads", name[1])
		}
	}
	for name := range read {
		if !documented[name] {
			t.Errorf("docs/operations.md lacks %s", name)
		}
	}
}
