package health

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

// lockWithCutOffGap returns the lock of a job whose CatchUp of one hour has cut off an interval.
func lockWithCutOffGap() control.State {
	return control.State{Tick: clockAt(4), Gap: &control.Gap{From: clockAt(1), To: clockAt(3)}}
}

func TestGapQueriesOmitExplainedGaps(t *testing.T) {
	for _, c := range []struct {
		name string
		edit func(*Report)
		want bool
	}{
		{"cut off", func(*Report) {}, true},
		{"no gap", func(r *Report) { r.Lock.Gap = nil }, false},
		{"no start", func(r *Report) { r.Lock.Gap.From = time.Time{} }, false},
		{"skipped", func(r *Report) { r.Lock.Tick = clockAt(3) }, false},
		{"history expired", func(r *Report) { r.at = r.at.Add(history.Retention) }, false},
		{"work left", func(r *Report) { r.Lock.Undone = []control.Undone{{Tick: clockAt(3)}} }, false},
	} {
		r := Report{Lock: lockWithCutOffGap(), at: clockAt(5)}
		c.edit(&r)
		if got := GapQueries(r.Lock, r.at) != nil; got != c.want {
			t.Errorf("%s: has queries = %t, want %t", c.name, got, c.want)
		}
	}
}

func TestGapHasDueTimeWithoutSchedule(t *testing.T) {
	if (Report{}).GapHasDueTime() {
		t.Error("a job without a gap has a due time in it")
	}
	if !(Report{Lock: lockWithCutOffGap()}).GapHasDueTime() {
		t.Error("a gap with an unknown schedule has no due time")
	}
}

func TestGapBetweenDueTimesHasNone(t *testing.T) {
	var j catalog.Job
	j.Spec.Schedule = "cron(0 12 * * ? *)"
	if (Report{Lock: lockWithCutOffGap(), times: dueTimes(j, time.Time{})}).GapHasDueTime() {
		t.Error("a gap at night has a due time of a job that runs at noon")
	}
}

func TestGapAfterResumeNeedsFailureInsideIt(t *testing.T) {
	for _, c := range []struct {
		outcome string
		tick    int
		want    bool
	}{
		{"failed", 2, true},
		{"failed", 1, false},
		{"failed", 4, false},
		{"paused", 2, false},
	} {
		run := events.RunEnded{Header: events.Header{Tick: clockAt(c.tick)}, Outcome: c.outcome}
		_, got := GapNotice(lockWithCutOffGap(), history.Watched{Since: clockAt(2)}, []history.Entry{{Detail: run}})
		if got != c.want {
			t.Errorf("tick %d %s: has notice = %t, want %t", c.tick, c.outcome, got, c.want)
		}
	}
}
