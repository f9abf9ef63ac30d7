package why

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func clockAt(hour int) time.Time { return time.Date(2030, 1, 1, hour, 0, 0, 0, time.UTC) }

// A factsCase changes one fact about a failed tick, and says whether a rule applies afterwards.
type factsCase struct {
	name string
	edit func(*Facts)
	want bool
}

// checkRule applies each case to a job whose tick 2 has failed at a cursor, after tick 1 was completed.
func checkRule(t *testing.T, applies func(*Facts) bool, cases []factsCase) {
	t.Helper()
	for _, c := range cases {
		f := &Facts{
			Now: clockAt(5), Tick: clockAt(2), Zone: time.UTC, words: show.In(time.UTC),
			FormatCommand: func(args ...string) string { return strings.Join(args, " ") },
			State: control.State{
				Tick: clockAt(1), Cursor: "page 7", CursorTick: clockAt(2), Lease: time.Minute, Renewed: clockAt(5),
				Prev: &control.Record{Tick: clockAt(2), Outcome: string(Failed), Err: "timeout"},
			},
		}
		c.edit(f)
		if got := applies(f); got != c.want {
			t.Errorf("%s: the rule applies = %t, want %t", c.name, got, c.want)
		}
	}
}

func TestLastRunOfNewerUnfinishedTickIsBetterTick(t *testing.T) {
	applies := func(f *Facts) bool {
		f.Latest = true
		return !f.BetterTick(Diagnosis{Reason: JustDue}).IsZero()
	}
	checkRule(t, applies, []factsCase{
		{"same tick", func(*Facts) {}, false},
		{"newer tick", func(f *Facts) { f.State.Prev.Tick = clockAt(3) }, true},
		{"no run", func(f *Facts) { f.State.Prev = nil }, false},
		{"completed tick", func(f *Facts) { f.State.Prev.Tick = clockAt(1) }, false},
		{"running", func(f *Facts) {
			f.State.Owner = "owner"
			f.State.Run = &control.Record{Tick: clockAt(3)}
		}, false},
	})
}

func TestCoveringRunIsBetterTick(t *testing.T) {
	applies := func(f *Facts) bool {
		f.Latest = true
		f.Tick = f.Tick.Add(-90 * time.Minute)
		return f.BetterTick(Diagnosis{Reason: Covered}).Equal(f.State.Tick)
	}
	checkRule(t, applies, []factsCase{
		{"last run has another tick", func(*Facts) {}, false},
		{"last run covered the tick", func(f *Facts) { f.State.Prev.Tick = clockAt(1) }, true},
		{"last run preceded the tick", func(f *Facts) {
			f.State.Prev.Tick = clockAt(1)
			f.Tick = clockAt(4)
		}, false},
	})
}

func TestEarlierTickIsNotReplacedUnlessCovered(t *testing.T) {
	f := &Facts{Latest: true, Tick: clockAt(1), State: control.State{Tick: clockAt(2), Prev: &control.Record{Tick: clockAt(2)}}}
	if got := f.BetterTick(Diagnosis{Reason: Failed}); !got.IsZero() {
		t.Errorf("BetterTick = %s, want none", got)
	}
}
