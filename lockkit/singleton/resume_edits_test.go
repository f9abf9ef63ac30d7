package singleton_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func (y *story) showsInterval(_ context.Context, run *singleton.Run) error {
	y.do(runtest.Since(run).Day(), "-", run.Tick.Day())
	return nil
}

func TestClearCursorRestartsSameTick(t *testing.T) {
	blockAndClear := func(y *story, day int) {
		y.once(shortJob, dueOn(day), y.pages(3, 0, y.failsOnce(1, err503)))
		y.clearCursor()
		y.effects = nil
	}
	playCases(t, map[string]resumeCase{
		"later tick": {want: "[1-2 <> 2-3 <> 3-4 <>]", play: func(y *story) any {
			blockAndClear(y, 2)
			for _, day := range []int{3, 4} {
				y.deliver(shortJob, dueOn(day), inOrder(y.showsInterval, y.showsCursor))
			}
			return y.effects
		}},
		"earlier tick": {want: "[1-3]", play: func(y *story) any {
			blockAndClear(y, 3)
			y.deliver(shortJob, dueOn(2), y.showsInterval)
			return y.effects
		}},
		"next command selects the tick": {want: `"" 2`, play: func(y *story) any {
			y.once(longJob, dueOn(2), y.pages(3, 0, y.failsOnce(1, err503)))
			y.once(longJob, dueOn(3), calling(y.upload))
			y.clearCursor()
			s := y.look("job")
			return fmt.Sprintf("%q %d", s.Cursor, s.Unfinished().Day())
		}},
		"then a skip": {want: "[2-3]", play: func(y *story) any {
			blockAndClear(y, 2)
			y.skip(2)
			y.deliver(shortJob, dueOn(3), y.showsInterval)
			return y.effects
		}},
		"then a rename": {want: "[1-2 2-3]", play: func(y *story) any {
			renamed := shortJob
			renamed.Name = "new"
			y.once(renamed, dueOn(2), y.pages(3, 0, y.failsOnce(1, err503)))
			y.must(y.controls.ClearCursor(y.T.Context(), y.look("new")))
			y.must(y.controls.StartFrom(y.T.Context(), y.look("new"), y.look("job")))
			y.effects = nil
			y.deliver(renamed, dueOn(3), y.showsInterval)
			return y.effects
		}},
	})
}

// days returns a handler whose loop has an effect for each day of its interval. It then returns err.
func (y *story) days(err error) singleton.Work {
	loop := func(ctx context.Context, run *singleton.Run) error {
		return singleton.Pages(ctx, run, func(context.Context, int) ([]types.TransactWriteItem, int, error) {
			for day := runtest.Since(run).Day() + 1; day <= run.Tick.Day(); day++ {
				y.do("day", day)
			}
			return nil, 0, nil
		})
	}
	return inOrder(loop, calling(func() error { return err }))
}

// coverAll forces every undone tick and gap, and returns the state before that and all effects.
func (y *story) coverAll() any {
	before := y.state("job")
	for n := range 5 {
		s, tick := y.look("job"), forcedOn(0, fmt.Sprint("r", n))
		switch {
		case len(s.Undone) > 0:
			tick.Since, tick.Time = s.Undone[0].Since, s.Undone[0].Tick
		case s.Gap != nil && !s.Gap.From.IsZero():
			tick.Since, tick.Time = s.Gap.From, s.Gap.To
		default:
			return before + "; " + strings.Join(y.effects, " ")
		}
		y.deliver(shortJob, tick, y.days(nil))
	}
	return "work remains: " + y.state("job")
}

func TestSkipKeepsFinishedLoop(t *testing.T) {
	blocks := func(y *story, day int) { y.once(shortJob, dueOn(day), y.days(err503)) }
	skips := func(y *story, day int) {
		time.Sleep(time.Until(january(day)))
		y.skip(day)
	}
	playCases(t, map[string]resumeCase{
		"its own tick": {want: "done 2, gap 1-2, undone 1-2 from finished; day2", play: func(y *story) any {
			blocks(y, 2)
			skips(y, 2)
			return y.coverAll()
		}},
		"a later tick": {want: "done 4, gap 2-4, undone 1-2 from finished; day2 day3 day4", play: func(y *story) any {
			blocks(y, 2)
			skips(y, 4)
			return y.coverAll()
		}},
		"two loops": {want: "done 3, gap 2-3, undone 1-2 from finished, undone 2-3 from finished; day2 day3", play: func(y *story) any {
			for _, day := range []int{2, 3} {
				blocks(y, day)
				skips(y, day)
			}
			return y.coverAll()
		}},
		"before another skip": {want: "done 3, gap 2-3, undone 1-2 from finished; day2 day3", play: func(y *story) any {
			blocks(y, 2)
			skips(y, 2)
			skips(y, 3)
			return y.coverAll()
		}},
		"after another skip": {want: "done 3, gap 1-2, undone 2-3 from finished; day3 day2", play: func(y *story) any {
			skips(y, 2)
			blocks(y, 3)
			skips(y, 3)
			return y.coverAll()
		}},
		"between two gaps": {want: "done 4, gap 3-4, undone 1-2, undone 2-3 from finished; day3 day2 day4", play: func(y *story) any {
			skips(y, 2)
			blocks(y, 3)
			skips(y, 4)
			return y.coverAll()
		}},
		"with an upstream gap": {want: "finished; done 3, gap 1-3", play: func(y *story) any {
			upstream := job.Spec{Name: "import"}
			y.deliver(upstream, dueOn(1), returnsNil)
			time.Sleep(time.Until(january(2)))
			_, err := y.controls.Skip(y.T.Context(), y.look("import"), january(2))
			y.must(err)
			y.deliver(upstream, dueOn(3), returnsNil)
			y.deliver(job.Spec{Name: "job", After: "import", FinishWithin: time.Hour}, dueOn(3), y.days(err503))
			cursor := cursorName(y.look("job").Cursor)
			skips(y, 3)
			return cursor + "; " + y.state("job")
		}},
		"in a partition": {want: "done 2, gap 1-2", play: func(y *story) any {
			y.deliver(splitJob, dueOn(2), y.days(err503))
			skips(y, 2)
			return y.state("job")
		}},
	})
}

func TestDiscardedRerunWithdrawsKeptPosition(t *testing.T) {
	const withdrawn = "done 2, gap 1-2, undone 1-2"
	discards := func(want string, failsAt int, discard func(y *story)) resumeCase {
		return resumeCase{want: want, play: func(y *story) any {
			y.deliver(longJob, dueOn(2), y.leavesLoop())
			y.once(longJob, forcedOn(2, "r1"), y.pages(5, 0, y.failsOnce(failsAt, err503)))
			discard(y)
			return y.state("job")
		}}
	}
	otherRerun := func(work func(y *story) singleton.Work) func(y *story) {
		return func(y *story) { y.deliver(longJob, forcedOn(1, "r2"), work(y)) }
	}
	withLoop := otherRerun(func(y *story) singleton.Work { return y.pages(2, 0) })
	playCases(t, map[string]resumeCase{
		"rerun with a loop":    discards(withdrawn+", redo 2", 3, withLoop),
		"rerun without a loop": discards(withdrawn+", redo 2", 3, otherRerun(func(*story) singleton.Work { return returnsNil })),
		"cleared cursor":       discards(withdrawn, 3, (*story).clearCursor),
		"rerun wrote no page":  discards(withdrawn+" from 1", 1, withLoop),
		"rerun crashes after its first checkpoint": discards("done 2, cursor 1, gap 1-2, undone 1-2, redo 2", 3, func(y *story) {
			y.once(longJob, forcedOn(1, "r2"), y.pages(2, 0, y.failsOnce(1, err503)))
		}),
	})
}
