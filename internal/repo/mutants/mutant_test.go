package mutants

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// mutant is one planted bug.
type mutant struct {
	name  string
	edits []edit
}

// edit replaces text that occurs exactly once in a file of lockkit, or of a
// package below it.
type edit struct{ file, old, replacement string }

// apply returns the changed text of each file that the mutant touches, by its
// path below the module's root.
func (m mutant) apply(root string) (map[string]string, error) {
	changed := map[string]string{}
	for _, e := range m.edits {
		file := "lockkit/" + e.file
		text, there := changed[file]
		if !there {
			b, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file)))
			if err != nil {
				return nil, fmt.Errorf("mutant %q: %w", m.name, err)
			}
			text = string(b)
		}
		if n := strings.Count(text, e.old); n != 1 {
			return nil, fmt.Errorf("mutant %q: its text occurs %d times in %s, expected once: the code has changed, adapt the mutant:\n%s", m.name, n, file, e.old)
		}
		changed[file] = strings.Replace(text, e.old, e.replacement, 1)
	}
	return changed, nil
}

// one is a mutant of a single edit.
func one(name, file, old, replacement string) mutant {
	return mutant{name, []edit{{file, old, replacement}}}
}

func mutants() []mutant {
	return slices.Concat(holderMutants(), contenderMutants(), jobMutants())
}

// Code that changes must take its mutants along: each has its place, once.
func TestEveryMutantHasItsPlace(t *testing.T) {
	names := map[string]bool{}
	for _, m := range mutants() {
		if names[m.name] {
			t.Errorf("two mutants are called %q", m.name)
		}
		names[m.name] = true
		if _, err := m.apply(filepath.Join("..", "..", "..")); err != nil {
			t.Error(err)
		}
	}
}

func TestApplyRefusesTextThatIsNotThereOnce(t *testing.T) {
	root := t.TempDir()
	if err := os.Mkdir(filepath.Join(root, "lockkit"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(root, "lockkit", "a.go"), []byte("one two two"), 0o600); err != nil {
		t.Fatal(err)
	}
	changed, err := one("good", "a.go", "one", "1").apply(root)
	if err != nil || changed["lockkit/a.go"] != "1 two two" {
		t.Errorf("%v, %v", changed, err)
	}
	for old, want := range map[string]string{"two": "2 times", "three": "0 times"} {
		if _, err := one("bad", "a.go", old, "").apply(root); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", old, err, want)
		}
	}
}
