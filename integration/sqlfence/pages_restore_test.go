package sqlfence_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// backUp copies the database, and returns a function that restores it.
func (c counter) backUp() (restore func()) {
	execute(c.T, c.db, "CREATE TABLE old_written AS SELECT * FROM written; CREATE TABLE old_progress AS SELECT * FROM solotick_progress")
	return func() {
		execute(c.T, c.db, "DELETE FROM written; INSERT INTO written SELECT * FROM old_written; DELETE FROM solotick_progress; INSERT INTO solotick_progress SELECT * FROM old_progress")
	}
}

// completeEarlierTick leaves a finished pass in the progress table, and no written pages.
func (c counter) completeEarlierTick() {
	c.must(c.Deliver(billing, c.failingAt(-1), singletontest.At(firstTick.Add(-time.Hour))).Err)
	execute(c.T, c.db, "DELETE FROM written")
}

// failAfterLoop delivers the first tick, which finishes its loop and then fails.
func (c counter) failAfterLoop() {
	e := c.Deliver(billing, func(p *singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *singleton.Run) error {
			return errors.Join(c.failingAt(-1)(p)(ctx, run), errPage)
		}
	}, singletontest.At(firstTick))
	if !itemloop.IsFinished(c.look(billing.Name).Cursor) {
		c.T.Fatalf("%s, want a finished mark", e)
	}
}

func (c counter) wantRestoreError(step string, e singletontest.Ended, advice ...string) {
	c.T.Helper()
	for _, want := range append(advice, "restored") {
		if e.Result.Outcome != singleton.Failed || !strings.Contains(e.Err.Error(), want) {
			c.T.Fatalf("%s: %s, want a failure with %q", step, e, want)
		}
	}
}

func TestSQLPagesDetectsRestoreToBeforeTick(t *testing.T) {
	sameCursor := func(c counter) { c.setCursor(c.look(billing.Name).Cursor) }
	clearCursor := func(c counter) { c.must(c.controls.ClearCursor(c.T.Context(), c.look(billing.Name))) }
	earlierRelease := func(c counter) { // its edit drops the fields that it does not know
		item := c.Lock(billing.Name)
		delete(item[lockitem.AttrCursor].(*types.AttributeValueMemberM).Value, "loop")
		c.Put("locks", item)
	}
	for name, tc := range map[string]struct {
		finished bool
		choose   func(counter)
		want     string
	}{
		"clear":                        {false, clearCursor, "0123456789"},
		"plain cursor":                 {false, func(c counter) { c.setCursor("4") }, "456789"},
		"same cursor":                  {false, sameCursor, "456789"},
		"same cursor, earlier release": {false, earlierRelease, "456789"},
		"mark, clear":                  {true, clearCursor, "0123456789"},
		"plain mark":                   {true, func(c counter) { c.setCursor(itemloop.Finished) }, ""},
		"same mark":                    {true, sameCursor, ""},
		"same mark, earlier release":   {true, earlierRelease, ""},
	} {
		t.Run(name, func(t *testing.T) {
			withCounter(t, func(c counter) {
				c.completeEarlierTick()
				restore, accept := c.backUp(), "--set-cursor 4 "
				if tc.finished {
					c.failAfterLoop()
					accept = itemloop.Finished
				} else {
					c.run(billing, 4)
				}
				restore()
				for _, attempt := range []string{"first run", "retry"} {
					c.wantRestoreError(attempt, c.Deliver(billing, c.failingAt(-1), singletontest.At(firstTick)), "--clear-cursor", accept)
				}
				tc.choose(c)
				c.run(billing, -1)
				c.wantWritten(tc.want)
			})
		})
	}
}

// An edit excuses only the cursor that the operator set, and not the pages that follow it.
func TestSQLPagesDetectsRestoreAfterEdit(t *testing.T) {
	withCounter(t, func(c counter) {
		c.run(billing, 2)
		restore := c.backUp()
		c.setCursor("5")
		c.run(billing, 8)
		restore()
		c.wantRestoreError("tick", c.Deliver(billing, c.failingAt(-1), singletontest.At(firstTick)), "--set-cursor 8 ")
	})
}

func TestSQLPagesDetectsRestoreInRerunAndPartition(t *testing.T) {
	for name, tc := range map[string]struct {
		partitions int
		tick       events.Tick
		advice     string
	}{
		"rerun":     {0, events.Tick{Time: firstTick.Add(-time.Hour), Force: true, Rerun: "r"}, "--restart"},
		"partition": {2, events.Tick{Time: firstTick, Source: events.KindContinuation, Partitioned: true, Partition: 1}, "--partition 1"},
	} {
		t.Run(name, func(t *testing.T) {
			withCounter(t, func(c counter) {
				c.completeEarlierTick()
				restore, spec := c.backUp(), withPartitions(billing, tc.partitions)
				if tc.partitions > 0 {
					c.must(c.Deliver(spec, c.failingAt(-1), singletontest.At(firstTick)).Err) // opens the tick
				}
				c.Deliver(spec, c.failingAt(4), tc.tick)
				restore()
				c.wantRestoreError(name, c.Deliver(spec, c.failingAt(-1), tc.tick), tc.advice)
			})
		})
	}
}

func TestSQLPagesRepeatsPagesLostWithinTick(t *testing.T) {
	for name, proceed := range map[string]func(counter){"unfinished": func(c counter) { c.run(billing, 8) }, "finished": counter.failAfterLoop} {
		t.Run(name, func(t *testing.T) {
			withCounter(t, func(c counter) {
				c.run(billing, 3)
				restore := c.backUp()
				proceed(c)
				restore()
				c.run(billing, 6)
				c.run(billing, -1)
				c.wantWritten("0123456789")
			})
		})
	}
}
