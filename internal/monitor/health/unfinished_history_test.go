package health

import (
	"testing"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

func TestIgnoredErrorNeedsCompletedTickWithoutRerun(t *testing.T) {
	run := events.RunEnded{Header: events.Header{Tick: clockAt(2), At: clockAt(2)}, Outcome: "completed", Ignored: &events.IgnoredError{Error: "timeout"}}
	rerun := &control.Record{Tick: clockAt(2), Started: clockAt(3), Outcome: "completed"}
	for _, c := range []struct {
		name string
		lock control.State
		want bool
	}{
		{"completed", control.State{Tick: clockAt(2)}, true},
		{"unfinished", control.State{Tick: clockAt(1)}, false},
		{"rerun", control.State{Tick: clockAt(2), Prev: rerun}, false},
	} {
		r := Report{Lock: c.lock}.WithRuns([]history.Entry{{Detail: run}})
		if got := r.past.ignored != nil; got != c.want {
			t.Errorf("%s: has ignored error = %t, want %t", c.name, got, c.want)
		}
	}
}
