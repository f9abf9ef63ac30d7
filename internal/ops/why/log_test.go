package why_test

import (
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

func TestFirstFailureShowsLogIfLockHasDroppedStream(t *testing.T) {
	tick := time.Date(2026, 12, 17, 2, 0, 0, 0, time.UTC)
	retry := tick.Add(time.Minute)
	failure := func(at time.Time, stream string) events.Detail {
		return events.RunEnded{Header: events.Header{Tick: tick, RequestID: "id", At: at}, Began: at, Outcome: "failed", LogStream: stream}
	}

	got := why.Decide(why.Facts{
		Job: catalog.FromTable("export"), Now: retry, Tick: tick, Latest: true,
		State: control.State{
			Chain: &control.Chain{Tick: tick},
			Prev:  &control.Record{Tick: tick, RequestID: "id", Started: retry, Ended: retry, Outcome: "failed", Err: "denied"},
		},
		Runs:          []events.Detail{failure(tick, "earlier"), failure(retry, "latest")},
		FormatCommand: func(args ...string) string { return args[0] },
		LogCommand:    func(stream string, _ time.Time) string { return "tail " + stream },
	})
	if !slices.ContainsFunc(got.Also, func(step why.Step) bool { return step.Command.String() == "tail latest" }) {
		t.Errorf("no step reads the run's log: %+v", got)
	}
}
