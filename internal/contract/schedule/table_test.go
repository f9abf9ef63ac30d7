package schedule

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Each row gives an expression and EventBridge's verdict: "ok" with up to five due times,
// "refused" for invalid syntax, or "never" for no future due time. \t is a tab.
func TestParseMatchesEventBridge(t *testing.T) {
	raw, err := os.ReadFile("testdata/schedules.tsv")
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(raw)), "\n")[1:]
	if len(lines) != 105 {
		t.Fatalf("the table has %d cases, want 105", len(lines))
	}
	for _, line := range lines {
		c := strings.Split(line, "\t")
		t.Run(c[5], func(t *testing.T) {
			s, err := Parse(strings.ReplaceAll(c[0], `\t`, "\t"), c[1])
			if (err != nil) != (c[3] == "refused") {
				t.Fatalf("%s: got %v, want %s", c[0], err, c[3])
			}
			if err != nil {
				return
			}
			// Spec.Validate must accept every schedule that EventBridge accepts.
			if err := (job.Spec{Name: "j", Schedule: strings.ReplaceAll(c[0], `\t`, "\t"), TimeZone: c[1]}).Validate(); err != nil {
				t.Error(err)
			}
			now := at(t, c[2])
			warning, err := s.Check(now)
			if over := c[4] == ""; over != (warning != "" || err != nil) {
				t.Errorf("%s: warning %q, error %v", c[0], warning, err)
			}
			var due []string
			for next := s.Next(now); !next.IsZero() && len(due) < 5; next = s.Next(next) {
				due = append(due, next.Format(time.RFC3339))
			}
			if got := strings.Join(due, ","); got != c[4] {
				t.Errorf("%s is due at\n%s, want\n%s", c[0], got, c[4])
			}
		})
	}
}
