package acceptance

// Each test in this file asserts a wrong result that the manual admits. If it fails because the result
// is now right, make it an ordinary test, and remove its sentence from the manual.

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
)

// TestAdviceProperties/22 found this. The rejected retry becomes the tick's latest run, and it lists no skipped
// items. The next completion then drops the lock item's copy of the list.
//
// limits.md: After a rejected retry, a later retry can find no items if they are over a day old.
func TestKnownDefectRejectedRetryHidesSkippedItems(t *testing.T) {
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	simulate(t, func(s *simulation.Installation) {
		i := newIncident(s, incidentPlan{Kind: "partitioned", Schedule: "cron(0 2 3 * ? *)"})
		i.PassTicks(i.job, 2)
		i.inject(plannedFault{Cause: "bad item", Ticks: 1})
		i.inject(plannedFault{Cause: "kill", Ticks: 1, Lasts: true})
		i.Pass(12 * time.Minute)

		const retry = "run report --tick 2000-03-03T02:00:07Z --skipped"
		s.Want(exitFailed, retry) // the unfinished tick blocks it
		s.Want(exitOK, "resume report")
		s.Pass(12 * time.Minute)

		out := s.Want(exitFailed, retry) // the right result is exitOK
		if !strings.Contains(out.Stderr, "no skipped items") {
			s.Errorf("the retry failed for another reason: %s", out)
		}
	})
}
