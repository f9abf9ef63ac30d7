package why

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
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

func TestMoveCursorNeedsFailureAtHandlerCursor(t *testing.T) {
	checkRule(t, func(f *Facts) bool { return moveCursor(f) != nil }, []factsCase{
		{"failed", func(*Facts) {}, true},
		{"released", func(f *Facts) { f.State.Prev.Outcome = string(Released) }, true},
		{"continued", func(f *Facts) { f.State.Prev.Outcome = "continued" }, false},
		{"no run", func(f *Facts) { f.State.Prev = nil }, false},
		{"running again", func(f *Facts) { f.State.Owner = "owner" }, false},
		{"holder died", func(f *Facts) {
			f.State.Owner = "owner"
			f.Dead = true
		}, true},
		{"finished loop", func(f *Facts) { f.State.Cursor = itemloop.Finished }, false},
		{"item cursor", func(f *Facts) { f.State.Cursor = itemloop.Cursor{After: "a"}.String() }, false},
	})
}

func TestRestartOfListNeedsFailureAtPageToken(t *testing.T) {
	applies := func(f *Facts) bool {
		f.State.Cursor = itemloop.Cursor{Paged: true, Token: "7"}.String()
		return unblockLists(f) != nil
	}
	checkRule(t, applies, []factsCase{
		{"failed", func(*Facts) {}, true},
		{"continued", func(f *Facts) { f.State.Prev.Outcome = "continued" }, false},
		{"no run", func(f *Facts) { f.State.Prev = nil }, false},
		{"running again", func(f *Facts) { f.State.Owner = "owner" }, false},
		{"a rerun failed", func(f *Facts) { f.State.Rerun = &control.Rerun{Tick: clockAt(2)} }, false},
	})
}

func TestQueuedTickIsPendingAndNotStarted(t *testing.T) {
	applies := func(f *Facts) bool {
		f.State.Pending = clockAt(2)
		return queued(f) != nil
	}
	checkRule(t, applies, []factsCase{
		{"started", func(*Facts) {}, false},
		{"not started", func(f *Facts) { f.State.CursorTick = time.Time{} }, true},
		{"lock is held", func(f *Facts) { f.State.Owner = "owner" }, true},
		{"other tick", func(f *Facts) { f.Tick = clockAt(3) }, false},
		{"completed", func(f *Facts) { f.State = control.State{Tick: clockAt(2)} }, false},
	})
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

func TestWholeErrorIsShownForItsTick(t *testing.T) {
	applies := func(f *Facts) bool {
		f.WholeError = "timeout of the API"
		tick := &finding{reason: Failed}
		return errorNote(f, story{tick: tick, lead: tick}) != nil
	}
	checkRule(t, applies, []factsCase{
		{"same tick", func(*Facts) {}, true},
		{"no run", func(f *Facts) { f.State.Prev = nil }, false},
		{"other tick", func(f *Facts) { f.Tick = clockAt(3) }, false},
		{"latest tick", func(f *Facts) {
			f.Tick = clockAt(3)
			f.Latest = true
		}, true},
	})
}

func TestCompletionWithoutItsEvent(t *testing.T) {
	checkRule(t, func(f *Facts) bool { return completed(f) != nil }, []factsCase{
		{"failed", func(*Facts) {}, false},
		{"in the lock item", func(f *Facts) { f.Tick = clockAt(1) }, true},
		{"seen by a later run", func(f *Facts) { f.Runs = []events.Detail{events.RunEnded{DoneTick: f.Tick}} }, true},
		{"job without ticks", func(f *Facts) {
			f.Tick = time.Time{}
			f.State = control.State{}
		}, false},
	})
}

func TestEarlierTickIsNotReplacedUnlessCovered(t *testing.T) {
	f := &Facts{Latest: true, Tick: clockAt(1), State: control.State{Tick: clockAt(2), Prev: &control.Record{Tick: clockAt(2)}}}
	if got := f.BetterTick(Diagnosis{Reason: Failed}); !got.IsZero() {
		t.Errorf("BetterTick = %s, want none", got)
	}
}

func TestTotalWorkOmitsEarlierRunsForRerun(t *testing.T) {
	f := &Facts{Runs: []events.Detail{events.RunEnded{Outcome: "continued", WorkedMS: 1000}}}
	for forced, want := range map[bool]bool{false: true, true: false} {
		last := events.RunEnded{Forced: forced, WorkedMS: 1000}
		if summed := totalWork(f, last) != workTime(last); summed != want {
			t.Errorf("forced = %t: summed = %t, want %t", forced, summed, want)
		}
	}
}

func TestListRestartNeedsItemCursor(t *testing.T) {
	applies := func(f *Facts) bool {
		f.State.Prev.Err = itemloop.RepeatedKey
		return unblockLists(f) != nil
	}
	checkRule(t, applies, []factsCase{
		{"item cursor", func(f *Facts) { f.State.Cursor = itemloop.Cursor{After: "a"}.String() }, true},
		{"handler's cursor", func(*Facts) {}, false},
		{"no cursor", func(f *Facts) { f.State.Cursor = "" }, false},
	})
}

func TestSkipIsRecognizedAfterLaterTicks(t *testing.T) {
	skip := func(tick int) func(*Facts) {
		return func(f *Facts) {
			f.State.Tick = clockAt(4)
			f.Since = []events.Detail{events.Gap{Header: events.Header{Tick: clockAt(tick)}, From: clockAt(1), To: clockAt(3)}}
		}
	}
	checkRule(t, func(f *Facts) bool { return skippedByOperator(f) != nil }, []factsCase{
		{"gap ends at its event's tick", skip(3), true},
		{"gap was cut off by a later run", skip(4), false},
	})
}

func TestListedRemedyReplacesOnlyOutdatedSuggestion(t *testing.T) {
	for _, c := range []struct {
		name                            string
		suggests, superseded, otherLead bool
		want                            bool
	}{
		{name: "no suggestion", want: true},
		{name: "current suggestion", suggests: true},
		{name: "outdated suggestion", suggests: true, superseded: true, want: true},
		{name: "suggestion for another problem", suggests: true, superseded: true, otherLead: true},
	} {
		applies := func(f *Facts) bool {
			remedy := health.Remedy{Action: health.ForceTick, First: f.Tick, Last: f.Tick}
			f.shownWork.Entries = []health.Entry{{Kind: health.KindIgnoredError, First: f.Tick, Last: f.Tick, Count: 1, Remedy: remedy}}
			lead := &finding{reason: Failed}
			if c.suggests {
				lead.next.Command = f.command("check")
			}
			s := story{tick: lead, lead: lead}
			if c.otherLead {
				s.tick = &finding{reason: Failed}
			}
			return followList(f, s) != nil
		}
		edit := func(f *Facts) {
			if c.superseded {
				f.State.Tick = clockAt(3)
			}
		}
		checkRule(t, applies, []factsCase{{c.name, edit, c.want}})
	}
}

func TestWholeErrorOfPartitionIsShownDespiteLastFailureOfJob(t *testing.T) {
	applies := func(f *Facts) bool {
		f.WholeError = "timeout of the API"
		f.State.Prev.Started = clockAt(3)
		tick := &finding{reason: Completed}
		return errorNote(f, story{tick: tick, lead: tick}) != nil
	}
	checkRule(t, applies, []factsCase{
		{"error of the job", func(*Facts) {}, false},
		{"error of a partition", func(f *Facts) {
			failed := *f.State.Prev
			f.State.Chain = &control.Chain{Tick: f.Tick}
			f.State.Partitions = []control.Partition{{State: control.State{Prev: &failed}}}
		}, true},
	})
}
