package suggest

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/repo/seed"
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
		if got := Closest(name, names); !slices.Equal(got, want) || got == nil {
			t.Errorf("%q: got %#v, want %q", name, got, want)
		}
	}
	if long := strings.Repeat("x", 2000); len(Closest(long, []string{long[:1990]})) > 0 {
		t.Error("ten edits were accepted as a typo")
	}
}

func TestClosestFindsSingleTypo(t *testing.T) {
	seed.Check(t, func(r *rapid.T) {
		name := []rune(rapid.StringOfN(rapid.RuneFrom([]rune("abcdé-7")), 4, 20, -1).Draw(r, "name"))
		at := rapid.IntRange(0, len(name)-2).Draw(r, "at")
		input := slices.Clone(name)
		switch rapid.IntRange(0, 3).Draw(r, "error") {
		case 0:
			input[at] = 'x'
		case 1:
			input = slices.Delete(input, at, at+1)
		case 2:
			input = slices.Insert(input, at, 'x')
		default:
			input[at], input[at+1] = input[at+1], input[at]
		}
		if string(input) == string(name) {
			return
		}
		if got := Closest(string(input), []string{"else", string(name)}); !slices.Contains(got, string(name)) {
			r.Fatalf("%q for %q: got %q", string(input), string(name), got)
		}
		if forward, back := distance(name, input, 3), distance(input, name, 3); forward != 1 || back != 1 {
			r.Fatalf("%q and %q: distances %d and %d", string(input), string(name), forward, back)
		}
	})
}
