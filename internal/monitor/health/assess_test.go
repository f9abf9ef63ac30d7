package health

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/runner/control"
)

func TestSkipEndsFailureOfIdleJob(t *testing.T) {
	for _, c := range []struct {
		name string
		edit func(*Report)
		want bool
	}{
		{"skip not yet recorded", func(*Report) {}, true},
		{"skip after the run", func(r *Report) { r.watched.Edited = clockAt(6) }, true},
		{"run after the skip", func(r *Report) { r.watched.Edited = clockAt(4) }, false},
		{"held", func(r *Report) { r.Lock.Owner = "owner" }, false},
		{"paused", func(r *Report) { r.Lock.PauseInEffect = true }, false},
		{"unfinished tick", func(r *Report) { r.Lock.Chain = &control.Chain{} }, false},
		{"no run", func(r *Report) { r.Lock.Prev = nil }, false},
		{"gap without a start", func(r *Report) { r.Lock.Gap.From = time.Time{} }, false},
		{"gap is work left", func(r *Report) { r.Lock.Undone = []control.Undone{{Tick: clockAt(3)}} }, false},
		{"later tick completed", func(r *Report) { r.Lock.Tick = clockAt(4) }, false},
		{"run before the gap", func(r *Report) { r.Lock.Prev.Tick = clockAt(1) }, false},
		{"run after the gap", func(r *Report) { r.Lock.Prev.Tick = clockAt(4) }, false},
	} {
		r := Report{Lock: control.State{
			Tick: clockAt(3),
			Gap:  &control.Gap{From: clockAt(1), To: clockAt(3)},
			Prev: &control.Record{Tick: clockAt(2), Started: clockAt(5)},
		}}
		c.edit(&r)
		if got := r.failureSkipped(); got != c.want {
			t.Errorf("%s: failureSkipped = %t, want %t", c.name, got, c.want)
		}
	}
}
