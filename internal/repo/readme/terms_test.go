package readme

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// retiredNames maps a pattern for former names to their replacement. The patterns also match across a
// line break in a comment. Each starts with a literal, which keeps the search fast.
var retiredNames = map[*regexp.Regexp]string{
	regexp.MustCompile(`shared[\s/#]+(stack|installation|observer)\b`): "the installation",
	regexp.MustCompile(`wrapper[\s/#]+layer\b`):                        "the layer, or the wrapper",
}

func TestRetiredNamesAreNotUsed(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	// The changelog and the recordings of releases keep their words.
	skipped := []string{"node_modules", "build", "dist", "cdk.out", "compat", "CHANGELOG.md"}
	checked := []string{".go", ".md", ".txt", ".golden", ".html", ".js", ".mjs", ".ts", ".py", ".yaml", ".tf"}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == root {
			return err
		}
		skip := strings.HasPrefix(d.Name(), ".") || slices.Contains(skipped, d.Name())
		if skip && d.IsDir() {
			return fs.SkipDir
		}
		if skip || !d.Type().IsRegular() || !slices.Contains(checked, filepath.Ext(path)) {
			return nil
		}
		text, err := os.ReadFile(path)
		lower := strings.ToLower(string(text))
		for pattern, name := range retiredNames {
			if found := pattern.FindString(lower); found != "" {
				t.Errorf("%s says %q: write %s, as in docs/concepts.md", path, found, name)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestManualStaysWithinWordBudget(t *testing.T) {
	const budget = 25000
	words := func(patterns ...string) int { return len(strings.Fields(readAll(t, patterns...))) }
	if n := words("README.md", "docs/*.md") - words("docs/commands.md"); n > budget {
		t.Errorf("README.md and docs/ have %d words without commands.md, want at most %d: move rare details to help, godoc or examples/", n, budget)
	}
}
