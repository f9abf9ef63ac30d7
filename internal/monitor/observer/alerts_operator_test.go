package observer_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/internal/runner/control"
)

func TestFailureAfterCursorEditAlertsAgain(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	simulation.Run(t, simulation.Options{}, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "export", Spec: `{"finishWithin":"3h"}`, Schedule: nightlyCron, Fails: true})
		s.Until(night.Add(30 * minute))
		s.WantMessages("export is failing")

		lock, controls := s.Job("export").Spec.Name, control.New(s.Locks)
		seen, err := controls.Look(s.Context(), lock)
		s.Must(err)
		tick := night.Add(s.RuleSecond)
		s.Must(controls.SetCursor(s.Context(), seen, tick, "7"))
		s.Must(s.Publish(s.Context(), events.ControlChanged{Header: events.Header{Job: lock, Tick: tick, At: time.Now()}, Control: events.ControlSetCursor}))
		s.Until(night.Add(2 * hour))
		s.WantMessages("export is failing")
	})
}
