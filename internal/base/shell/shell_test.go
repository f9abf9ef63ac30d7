package shell

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/repo/seed"
)

func TestLine(t *testing.T) {
	for want, words := range map[string][]string{
		"solotick --table locks why nightly-report":       {"solotick", "--table", "locks", "why", "nightly-report"},
		"why 'cache refresh'":                             {"why", "cache refresh"},
		`'Lohn & Gehalt' 'jane'\''s' ''`:                  {"Lohn & Gehalt", "jane's", ""},
		"'夜間\u3000集計' 'nuit\u00a0!' 'می\u200cروم'":        {"夜間\u3000集計", "nuit\u00a0!", "می\u200cروم"},
		"'=report' a=b '~' '#1' '%1' '*'":                 {"=report", "a=b", "~", "#1", "%1", "*"},
		`$'a\033[2J\012it\047s\041\134' $'\342\200\256x'`: {"a\x1b[2J\nit's!\\", "\u202ex"},
	} {
		if got := Line(words...); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// The test uses sh, and also bash and zsh if installed. Plain sh cannot quote unprintable
// characters.
func TestQuoteRoundTrip(t *testing.T) {
	odd := []rune("aZ09 -=~!#%&*?[]{}()<>|;$`\"'\\^:,.\u00a0\u3000\u200c\u200d日é😀\u202e\x1b\t\n\u009b\u2028")
	for _, name := range []string{"sh", "bash", "zsh"} {
		path, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		t.Run(name, func(t *testing.T) {
			seed.Check(t, func(r *rapid.T) {
				words := rapid.SliceOfN(rapid.StringOfN(rapid.RuneFrom(odd), 0, 12, -1), 30, 30).Draw(r, "words")
				if name == "sh" {
					words = slices.DeleteFunc(words, func(w string) bool { return strings.ContainsFunc(w, Hidden) })
				}
				out, err := exec.CommandContext(t.Context(), path, "-c", `printf '%s\0' `+Line(words...)).Output()
				if got := strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"); err != nil || len(words) > 0 && !slices.Equal(got, words) {
					r.Fatalf("got %q, %v, want %q", got, err, words)
				}
			})
		})
	}
}
