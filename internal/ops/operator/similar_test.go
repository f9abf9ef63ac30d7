package operator

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestSimilarNames(t *testing.T) {
	names := []string{"backup", "backup-eu", "nightly-report", "Sweeper", "a", "job-1", "job-2", "job-3", "job-4"}
	for name, want := range map[string][]string{
		"bakcup":        {"backup"},
		"backup_eu":     {"backup-eu"},
		"nigtly-repotr": {"nightly-report"},
		"sweeper":       {"Sweeper"},
		"job-5":         {"job-1", "job-2", "job-3"}, // limited to maxSimilar
		"b":             {},
		"restore":       {},
		"":              {},
	} {
		if got := similarTo(name, names); !slices.Equal(got, want) || got == nil {
			t.Errorf("%q: got %#v, expected %q", name, got, want)
		}
	}
	if long := strings.Repeat("x", 2000); len(similarTo(long, []string{long[:1990]})) > 0 {
		t.Error("ten edits were accepted as a typo")
	}
}

func TestSimilarToFindsSingleTypo(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		name := []rune(rapid.StringOfN(rapid.RuneFrom([]rune("abcdé-7")), 4, 20, -1).Draw(r, "name"))
		at := rapid.IntRange(0, len(name)-2).Draw(r, "at")
		wrote := slices.Clone(name)
		switch rapid.IntRange(0, 3).Draw(r, "error") {
		case 0:
			wrote[at] = 'x'
		case 1:
			wrote = slices.Delete(wrote, at, at+1)
		case 2:
			wrote = slices.Insert(wrote, at, 'x')
		default:
			wrote[at], wrote[at+1] = wrote[at+1], wrote[at]
		}
		if string(wrote) == string(name) {
			return
		}
		if got := similarTo(string(wrote), []string{"else", string(name)}); !slices.Contains(got, string(name)) {
			r.Fatalf("%q for %q: got %q", string(wrote), string(name), got)
		}
		if there, back := distance(name, wrote, 3), distance(wrote, name, 3); there != 1 || back != 1 {
			r.Fatalf("%q and %q: distances %d and %d", string(wrote), string(name), there, back)
		}
	})
}
