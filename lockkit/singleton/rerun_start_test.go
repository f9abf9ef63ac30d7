package singleton_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

const restartID = itemloop.RestartPrefix + "1"

func failsAtOnce(context.Context, *singleton.Run) error { return err503 }

// failEarly delivers an event whose handler fails immediately. It records the number of transactions, and the job's
// rerun as the handler finds it.
func (y *story) failEarly(tick events.Tick) {
	before := len(y.Requests())
	y.once(shortJob, tick, calling(func() error {
		y.noteRerun()
		return err503
	}))

	writes := 0
	for _, r := range y.Requests()[before:] {
		if r.Operation == transaction {
			writes++
		}
	}
	y.do("writes:", writes)
}

func (y *story) noteRerun() {
	if r := y.look("job").Rerun; r != nil {
		y.do("rerun(", r.ID, ",", r.Cursor, ")")
	}
}

// leaveRerun leaves the rerun r1 of January 1 unfinished at cursor 1.
func (y *story) leaveRerun() {
	y.once(shortJob, forcedOn(1, "r1"), y.pages(3, 0, y.failsOnce(1, err503)))
}

func TestRerunRecordsStart(t *testing.T) {
	playStories(t, map[string]loopStory{
		"with an ID": {
			play:     func(y *story) { y.failEarly(forcedOn(1, "r1")) },
			outcomes: "failed", effects: "rerun(r1,) writes:1", state: "done 1",
		},
		"over the position of its tick": {
			play: func(y *story) {
				y.leaveRerun()
				y.failEarly(forcedOn(1, "r2"))
			},
			outcomes: "failed", effects: "p0 rerun(r2,) writes:1", state: "done 1",
		},
		"without an ID, over a position in another interval": {
			play: func(y *story) {
				y.leaveRerun()
				shorter := forcedOn(1, "")
				shorter.Since = shorter.Time.Add(-time.Hour)
				y.failEarly(shorter)
			},
			outcomes: "failed", effects: "p0 rerun(,) writes:1", state: "done 1",
		},
		"in the redo list, if another tick has a position": {
			play: func(y *story) {
				y.once(shortJob, dueOn(2), returnsNil)
				y.leaveRerun()
				y.failEarly(forcedOn(2, "r2"))
			},
			outcomes: "completed failed", effects: "p0 rerun(r1,1) writes:1", state: "done 2, cursor 1, redo 2",
		},
		"gives up the position of its gap, but not that of another tick's rerun": {
			play: func(y *story) {
				y.deliver(shortJob, dueOn(2), y.leavesLoop())
				y.leaveRerun()
				y.failEarly(forcedOn(2, restartID))
			},
			outcomes: "out_of_time completed+gap failed", effects: "p0 p0 rerun(r1,1) writes:1", state: "done 2, cursor 1, gap 1-2, undone 1-2, redo 2",
		},
	})
}

// A rule fires at any second, so a rerun can name its tick with that second or with second 0.
func TestRerunOfSameMinute(t *testing.T) {
	late := january(2).Add(7 * time.Second)
	forcedLate := forcedOn(2, "r1")
	forcedLate.Time = late

	playStories(t, map[string]loopStory{
		"gives up the position of the due time's rerun": {
			play: func(y *story) {
				y.once(shortJob, singletontest.At(late), returnsNil)
				y.once(shortJob, forcedLate, y.pages(3, 0, y.failsOnce(1, err503)))
				y.failEarly(forcedOn(2, "r2"))
			},
			outcomes: "completed failed", effects: "p0 rerun(r2,) writes:1", state: "done 2",
		},
		"gives up the position of the due time's gap": {
			play: func(y *story) {
				y.deliver(shortJob, singletontest.At(late), y.leavesLoop())
				y.failEarly(forcedOn(2, "r2"))
			},
			outcomes: "out_of_time completed+gap failed", effects: "p0 rerun(r2,) writes:1", state: "done 2, gap 1-2, undone 1-2",
		},
		"keeps the whole interval of the due time's gap": {
			play: func(y *story) {
				y.deliver(shortJob, singletontest.At(late), y.leavesLoop())
				y.once(shortJob, forcedOn(2, "r2"), y.pages(1, 0))
			},
			outcomes: "out_of_time completed+gap completed+committed", effects: "p0 p0", state: "done 2, gap 1-2, undone 1-2",
		},
		"keeps the position and the entry of ticks with separate intervals": {
			play: func(y *story) {
				manual := forcedLate
				manual.Since = january(2)
				y.once(shortJob, singletontest.At(late), returnsNil)
				y.once(shortJob, forcedOn(2, "r2"), y.pages(2, 0, y.failsOnce(1, err503)))
				y.failEarly(manual)
				y.once(shortJob, forcedOn(2, "r2"), y.pages(2, 0))
			},
			outcomes: "completed failed completed+committed", effects: "p0 rerun(r2,1) writes:1 p1", state: "done 2, redo 2",
		},
		"keeps the position of a tick with another exact second": {
			play: func(y *story) {
				manual := forcedOn(2, "r2")
				manual.Time = late.Add(30 * time.Second)
				y.once(shortJob, singletontest.At(manual.Time), returnsNil)
				y.once(shortJob, forcedLate, y.pages(3, 0, y.failsOnce(1, err503)))
				y.failEarly(manual)
			},
			outcomes: "completed failed", effects: "p0 rerun(r1,1) writes:1", state: "done 2, cursor 1, redo 2",
		},
	})
}

func TestRunWritesNothingEarly(t *testing.T) {
	playStories(t, map[string]loopStory{
		"scheduled tick": {
			play:     func(y *story) { y.failEarly(dueOn(2)) },
			outcomes: "failed", effects: "writes:0", state: "done 1",
		},
		"rerun without an ID": {
			play:     func(y *story) { y.failEarly(forcedOn(1, "")) },
			outcomes: "failed", effects: "writes:0", state: "done 1",
		},
		"retry of skipped items": {
			play:     func(y *story) { y.failEarly(forcedOn(1, itemloop.RetryPrefix+"1")) },
			outcomes: "failed", effects: "writes:0", state: "done 1",
		},
		"resumed rerun": {
			play: func(y *story) {
				y.leaveRerun()
				y.failEarly(forcedOn(1, "r1"))
			},
			outcomes: "failed", effects: "p0 rerun(r1,1) writes:0", state: "done 1, cursor 1",
		},
		"resumed gap": {
			play: func(y *story) {
				y.deliver(shortJob, dueOn(2), y.leavesLoop())
				y.failEarly(forcedOn(2, "r1"))
			},
			outcomes: "out_of_time completed+gap failed", effects: "p0 writes:0", state: "done 2, gap 1-2, undone 1-2 from 1",
		},
	})
}

func TestRerunStartsOnlyAfterItsRecord(t *testing.T) {
	restartWith := func(fault dynamotest.Fault) func(*story) {
		return func(y *story) {
			y.leaveRerun()
			y.effects, y.outcomes = nil, nil

			fault.Operation = transaction
			y.DB.Inject(fault)
			y.once(shortJob, forcedOn(1, restartID), y.pages(3, time.Second, y.failsOnce(2, err503)))
		}
	}
	playStories(t, map[string]loopStory{
		"denied": {
			play:     restartWith(dynamotest.Fault{Kind: dynamotest.FaultError, Code: "AccessDeniedException"}),
			outcomes: "failed", state: "done 1, cursor 1",
		},
		"no response": {
			play:     restartWith(dynamotest.Fault{Kind: dynamotest.FaultBlackHole, Count: -1}),
			outcomes: "out_of_time", state: "done 1, cursor 1",
		},
		"lost response": {
			play:     restartWith(dynamotest.Fault{Kind: dynamotest.FaultDropAnswer}),
			outcomes: "failed", effects: "p0 p1", state: "done 1, cursor 2",
		},
		"late copy": {
			play:     restartWith(dynamotest.Fault{Kind: dynamotest.FaultLate, Wait: 1500 * time.Millisecond}),
			outcomes: "failed", effects: "p0 p1", state: "done 1, cursor 2",
		},
	})
}

func TestDismissRerun(t *testing.T) {
	playStories(t, map[string]loopStory{
		"keeps a scheduled tick's cursor, and can be repeated": {
			play: func(y *story) {
				y.once(shortJob, forcedOn(1, "r1"), failsAtOnce)
				y.once(shortJob, dueOn(2), y.pages(3, 0, y.failsOnce(1, err503)))

				seen := y.look("job")
				y.must(y.controls.DismissRerun(y.T.Context(), seen))
				y.must(y.controls.DismissRerun(y.T.Context(), seen))
				y.noteRerun()
			},
			outcomes: "failed", effects: "p0", state: "done 1, cursor 1",
		},
		"keeps a position": {
			play: func(y *story) {
				y.once(shortJob, forcedOn(1, "r1"), failsAtOnce)
				outdated := y.look("job")
				y.leaveRerun()

				err := y.controls.DismissRerun(y.T.Context(), outdated)
				if _, changed := errors.AsType[*control.ChangedError](err); !changed {
					y.T.Errorf("with an outdated state: got %v, want a ChangedError", err)
				}
				if err := y.controls.DismissRerun(y.T.Context(), y.look("job")); !errors.Is(err, control.ErrInvalidEdit) {
					y.T.Errorf("with the current state: got %v, want ErrInvalidEdit", err)
				}
			},
			outcomes: "failed", effects: "p0", state: "done 1, cursor 1",
		},
	})
}
