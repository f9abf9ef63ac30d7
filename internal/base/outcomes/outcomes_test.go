package outcomes

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func read(t *testing.T, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(text)
	}
	return all.String()
}

// find returns the first submatch of each match, sorted.
func find(pattern, text string) (found []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	slices.Sort(found)
	return found
}

func TestEveryOutcomeIsListedAndExported(t *testing.T) {
	source := read(t, "outcomes.go")
	if got, want := slices.Sorted(slices.Values(All())), find(`= "(\w+)"`, source); !slices.Equal(got, want) {
		t.Errorf("All() = %q, want %q", got, want)
	}

	// Package singleton repeats the values, so that its reference shows them.
	declared := strings.Join(strings.Fields(read(t, "../../../lockkit/singleton/result.go")), " ")
	got := find(`(\w+ = "\w+") //`, strings.ReplaceAll(declared, " Outcome = ", " = "))
	if want := find(`(\w+ = "\w+")`, strings.Join(strings.Fields(source), " ")); !slices.Equal(got, want) {
		t.Errorf("singleton.Outcome has the constants %q, want %q", got, want)
	}
}

func TestEveryOutcomeIsDocumented(t *testing.T) {
	_, section, _ := strings.Cut(read(t, "../../../docs/concepts.md"), "\n## Outcomes\n")
	section, _, _ = strings.Cut(section, "\n#")
	if got, want := find("(?m)^\\| `(\\w+)` \\| \\S", section), slices.Sorted(slices.Values(All())); !slices.Equal(got, want) {
		t.Errorf("docs/concepts.md describes the outcomes %q, want %q", got, want)
	}
}
