package why_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/runner/control"
)

// A job that failed before the observer saw it has the same facts as a new job, so the causes and the command stay.
func TestAdviceWarnsThatTickMayPrecedeStackJob(t *testing.T) {
	for afterTick, want := range map[time.Duration]bool{time.Minute: true, -time.Minute: false} {
		f := facts()
		f.State = control.State{}
		f.Latest = true
		f.AdoptedBy = f.Tick.Add(afterTick)
		f.Health.Since = f.AdoptedBy

		d := why.Decide(f)

		warns := strings.Contains(d.Next, "wait for its next tick")
		if warns != want || d.Command.String() == "" || !strings.Contains(d.Text, "did not start") {
			t.Errorf("deployed %s after the tick: got %s %s %s", afterTick, d.Text, d.Next, d.Command)
		}
	}
}
