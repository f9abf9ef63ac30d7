package why_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/toolkit/show"
)

var coverageClaim = regexp.MustCompile(`will cover|covers th|Nothing to do.*covered`)

// checkCaveat checks that an output which claims coverage has the caveat once.
func checkCaveat(t *testing.T, out string) {
	t.Helper()
	if n := strings.Count(out, health.CoverageCaveat); coverageClaim.MatchString(out) && n != 1 {
		t.Errorf("got %d caveats, want 1:\n%s", n, out)
	}
}

func printed(f why.Facts) string {
	var out strings.Builder
	why.Decide(f).Print(show.Screen{To: &out})
	return out.String()
}

func TestPurgeOfCoveredTickIsConditional(t *testing.T) {
	earlier := tick2AM.Add(-24 * time.Hour)
	for name, c := range map[string]struct {
		queue why.Queue
		want  int
	}{
		"covered tick":    {why.Queue{Oldest: earlier, Newest: earlier}, 1},
		"unread messages": {why.Queue{Oldest: tick2AM, Newest: tick2AM, More: true}, 1},
		"completed tick":  {why.Queue{Oldest: tick2AM, Newest: tick2AM}, 0},
	} {
		f := facts()
		f.State.Tick = tick2AM
		c.queue.PurgeCommand = "aws sqs purge-queue"
		f.Queues = []why.Queue{c.queue}

		out := printed(f)
		for _, text := range []string{health.CoverageCaveat, "only if the work"} {
			if got := strings.Count(out, text); got != c.want {
				t.Errorf("%s: got %q %d times, want %d:\n%s", name, text, got, c.want, out)
			}
		}
	}
}

func TestThrottledPlainFunctionGetsNoPromiseOfCoverage(t *testing.T) {
	f := facts()
	f.Origin = catalog.Installation
	f.UnthrottleCommand = "aws lambda delete-function-concurrency"
	f.Letter = &why.Letter{Tick: tick2AM, Condition: "ZeroReservedConcurrency"}

	if out := printed(f); coverageClaim.MatchString(out) {
		t.Error(out)
	}
}
