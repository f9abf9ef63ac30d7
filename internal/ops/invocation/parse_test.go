package invocation

import (
	"errors"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton"
)

// The handler's error text may itself look like an outcome, which must not confuse the parser.
func TestOutcomeOfSplitsErrorMessage(t *testing.T) {
	const cause = "save: failed: disk: lost: full"
	for _, outcome := range []singleton.Outcome{singleton.Failed, singleton.Lost, singleton.OutOfTime, singleton.Blocked} {
		for _, name := range []string{"report", `a "b": failed: c`} {
			for _, tick := range []time.Time{{}, time.Unix(1_796_090_400, 5)} {
				err := &singleton.OutcomeError{Job: name, Tick: tick, Outcome: outcome, Err: errors.New(cause)}
				if got, why := OutcomeOf(err.Error()); got != string(outcome) || why != cause {
					t.Errorf("%s\nis %s, %s", err, got, why)
				}
			}
		}
	}
	for _, message := range []string{"", "disk full", "singleton: job ", `singleton: job "report": failed`, `singleton: job "report": the event: no tick`} {
		if got, why := OutcomeOf(message); got != NoOutcome || why != message {
			t.Errorf("%q is %s, %s", message, got, why)
		}
	}
}
