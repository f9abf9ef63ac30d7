package singleton_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// listFirstTick completes January 2, and leaves January 1 in the redo list.
func (y *story) listFirstTick() {
	y.once(shortJob, dueOn(2), returnsNil)
	y.once(shortJob, forcedOn(1, "r1"), failsAtOnce)
	y.once(shortJob, forcedOn(2, "r2"), returnsNil)
	y.outcomes = nil
}

func TestRedoEntryStays(t *testing.T) {
	playStories(t, map[string]loopStory{
		"after a scheduled tick": {
			play: func(y *story) {
				y.listFirstTick()
				y.once(shortJob, dueOn(3), returnsNil)
			},
			outcomes: "completed", state: "done 3, redo 1",
		},
		"after a retry of the tick's skipped items": {
			play: func(y *story) {
				y.listFirstTick()
				y.once(shortJob, forcedOn(1, itemloop.RetryPrefix+"1"), returnsNil)
			},
			outcomes: "completed", state: "done 2, redo 1",
		},
		"after a skip": {
			play: func(y *story) {
				y.listFirstTick()
				y.once(shortJob, dueOn(3), failsAtOnce)
				_, err := y.controls.Skip(y.T.Context(), y.look("job"), january(3))
				y.must(err)
			},
			outcomes: "failed", state: "done 3, gap 2-3, redo 1",
		},
		"after the removal of another tick's cursor": {
			play: func(y *story) {
				y.listFirstTick()
				y.once(shortJob, forcedOn(2, "r3"), y.pages(3, 0, y.failsOnce(1, err503)))
				y.must(y.controls.ClearCursor(y.T.Context(), y.look("job")))
			},
			outcomes: "failed", effects: "p0", state: "done 2, redo 1",
		},
		"only in the old job after StartFrom": {
			play: func(y *story) {
				y.listFirstTick()
				y.must(y.controls.StartFrom(y.T.Context(), y.look("renamed"), y.look("job")))
				y.do(y.state("renamed"))
			},
			effects: "done 2", state: "done 2, redo 1",
		},
	})
}

func TestRedoEntryEnds(t *testing.T) {
	playStories(t, map[string]loopStory{
		"with a rerun of another second of its minute": {
			play: func(y *story) {
				y.listFirstTick()
				late := forcedOn(1, "r3")
				late.Time = late.Time.Add(23 * time.Second)
				y.once(shortJob, late, returnsNil)
			},
			outcomes: "completed", state: "done 2",
		},
		"with the run that added it, if that run takes over the replaced tick": {
			play: func(y *story) {
				y.once(shortJob, dueOn(2), returnsNil)
				y.leaveRerun()
				both := forcedOn(2, "r2")
				both.Since = january(0)
				y.once(shortJob, both, returnsNil)

				y.once(shortJob, forcedOn(1, "r3"), returnsNil) // State.Redo omits the tick of the latest rerun
			},
			outcomes: "completed failed completed", effects: "p0", state: "done 2",
		},
	})
}

// A closure hides only older entries, so an entry must not get the time of its replacement.
func TestRedoEntryHasTimeOfItsRerun(t *testing.T) {
	failsAfter := func(main singleton.Work) resumeCase {
		return resumeCase{
			want: "1h0m0s",
			final: func(*story) singleton.Work {
				return func(_ context.Context, run *singleton.Run) error {
					if run.Tick.Equal(january(2)) {
						return err503
					}
					return nil
				}
			},
			play: func(y *story) any {
				y.deliver(splitJob, dueOn(3), returnsNil)
				y.once(splitJob, forcedOn(2, "r1"), main)

				time.Sleep(time.Hour)
				y.once(splitJob, forcedOn(1, "r2"), returnsNil)
				return time.Since(y.look("job").Redo[0].At).Round(time.Minute)
			},
		}
	}
	playCases(t, map[string]resumeCase{
		"main handler fails":   failsAfter(failsAtOnce),
		"main handler returns": failsAfter(returnsNil),
		"main handler commits": failsAfter(func(ctx context.Context, run *singleton.Run) error { return run.Commit(ctx) }),
	})
}

func TestRedoListKeepsNewestFiftyTicks(t *testing.T) {
	minute := func(n int) time.Time { return january(1).Add(time.Duration(n-60) * time.Minute) }
	force := func(y *story, n int) {
		tick := forcedOn(1, fmt.Sprint("r", n))
		tick.Time = minute(n)
		tick.Since = minute(n - 1)
		y.once(shortJob, tick, failsAtOnce)
	}

	singletontest.Test(t, func(w *singletontest.World) {
		y := &story{World: w, controls: control.New(w.Process().Locks())}
		y.once(shortJob, dueOn(1), returnsNil)
		for n := 1; n <= 52; n++ {
			force(y, n)
		}
		force(y, 52) // repeating the latest rerun displaces no entry

		if list := y.look("job").Redo; len(list) != 50 || !list[0].Tick.Equal(minute(2)) {
			w.T.Errorf("got the list %v, want 50 ticks from %v", list, minute(2))
		}
	})
}
