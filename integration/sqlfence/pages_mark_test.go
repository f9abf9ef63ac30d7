package sqlfence_test

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// then returns the job's program with a step after its loop.
func (c counter) then(step singleton.Work) singletontest.Program {
	return func(p *singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *singleton.Run) error {
			if err := c.failingAt(-1)(p)(ctx, run); err != nil {
				return err
			}
			return step(ctx, run)
		}
	}
}

func (c counter) want(outcome singleton.Outcome, program singletontest.Program, tick events.Tick) {
	c.T.Helper()
	if e := c.Deliver(billing, program, tick); e.Result.Outcome != outcome {
		c.T.Fatalf("got %s, want %s", e, outcome)
	}
}

func failingStep(context.Context, *singleton.Run) error { return errors.New("upload failed") }

func withoutLoop(*singletontest.Process) singleton.Work {
	return func(context.Context, *singleton.Run) error { return nil }
}

func TestSQLPagesChecksItsFinishedMark(t *testing.T) {
	for name, tc := range map[string]struct {
		restore []string
		outcome singleton.Outcome
		want    string
	}{
		"intact":                   {nil, singleton.Completed, "0123456789"},
		"restored before the tick": {[]string{"DELETE FROM written", "DELETE FROM solotick_progress"}, singleton.Failed, ""},
		"restored within the tick": {
			[]string{"DELETE FROM written WHERE n > 3", "UPDATE solotick_progress SET pages = 4, copied = 4, next_cursor = '4', done = false WHERE slot = '0'"},
			singleton.Completed, "0123 456789",
		},
	} {
		t.Run(name, func(t *testing.T) {
			withCounter(t, func(c counter) {
				c.want(singleton.Failed, c.then(failingStep), singletontest.At(firstTick))
				if cursor := c.look(billing.Name).Cursor; itemloop.SQLID(cursor) == "" {
					c.T.Errorf("cursor %q has no SQL ID", cursor)
				}
				for _, statement := range tc.restore {
					execute(c.T, c.db, statement)
				}
				c.want(tc.outcome, c.failingAt(-1), singletontest.At(firstTick))
				c.wantWritten(tc.want)
			})
		})
	}
}

func TestSQLPagesThenItemsFails(t *testing.T) {
	withCounter(t, func(c counter) {
		receipts := func(ctx context.Context, run *singleton.Run) error {
			_ = singleton.Items(ctx, run, singleton.Loop[string]{})
			return nil
		}
		for range 2 {
			c.want(singleton.Failed, c.then(receipts), singletontest.At(firstTick))
		}
		if s := c.look(billing.Name); !itemloop.IsRefused(s.Cursor) || !s.Tick.IsZero() {
			c.T.Errorf("cursor %q, completed tick %s", s.Cursor, s.Tick)
		}
		c.wantWritten("0123456789")
	})
}

// After a crash, the position on the lock item is older than the database's. The next tick then reuses
// the database's row.
func TestSQLPagesResumesUndoneTickExactly(t *testing.T) {
	crash := func(c counter) { c.crash(4) }
	for name, tc := range map[string]struct {
		interrupt func(c counter)
		next      job.Spec
		want      string
	}{
		"crash":                  {crash, billing, "0123 0123456789 456789"},
		"crash, then partitions": {crash, withPartitions(billing, 1), "0123 0123456789 456789"},
		"finished loop": {
			func(c counter) { c.want(singleton.Failed, c.then(failingStep), singletontest.At(firstTick)) },
			billing, "0123456789 0123456789",
		},
	} {
		t.Run(name, func(t *testing.T) {
			withCounter(t, func(c counter) {
				tc.interrupt(c)
				c.want(singleton.Completed, withoutLoop, singletontest.At(firstTick))
				c.Finish(tc.next, c.failingAt(-1), singletontest.At(firstTick.Add(time.Hour)))
				c.want(singleton.Completed, c.failingAt(-1), events.Tick{Time: firstTick, Force: true, Rerun: "r1"})
				c.wantWritten(tc.want)
			})
		})
	}
}

func TestSQLPagesKeepsFinishedLoopAfterSkip(t *testing.T) {
	withCounter(t, func(c counter) {
		c.want(singleton.Failed, c.then(failingStep), singletontest.At(firstTick))
		_, err := c.controls.Skip(c.T.Context(), c.look(billing.Name), firstTick)
		c.must(err)
		c.Finish(billing, c.failingAt(-1), singletontest.At(firstTick.Add(time.Hour)))
		parsesCursor := func(_ context.Context, run *singleton.Run) error {
			return json.Unmarshal([]byte(run.Cursor), new(map[string]any))
		}
		c.want(singleton.Completed, c.then(parsesCursor), events.Tick{Time: firstTick, Force: true, Rerun: "r1"})
		c.wantWritten("0123456789 0123456789")
	})
}

// The final handler uses the row of the main handler before the lock item lists the tick as undone.
func TestSQLPagesInFinalHandlerKeepsUndonePosition(t *testing.T) {
	withCounter(t, func(c counter) {
		summary := singleton.WithFinal(func(ctx context.Context, run *singleton.Run) error {
			return singleton.SQLPages(ctx, run, c.db, func(context.Context, *sql.Tx, int) (int, bool, error) { return 0, false, nil })
		})
		rerun := events.Tick{Time: firstTick, Force: true, Rerun: "r1"}
		c.want(singleton.Completed, withoutLoop, singletontest.At(firstTick))
		c.want(singleton.Failed, c.failingAt(4), rerun)
		ctx, cancel := context.WithTimeout(c.T.Context(), time.Minute)
		defer cancel()
		p := c.Process()
		if res, err := singleton.Do(ctx, p.Locks(), withPartitions(billing, 1), rerun, withoutLoop(p), summary); res.Gap == nil || err != nil {
			c.T.Fatalf("got %s, %v, want a gap", res.Outcome, err)
		}
		rerun.Rerun = "r2"
		c.want(singleton.Completed, c.failingAt(-1), rerun)
		c.wantWritten("0123 456789")
	})
}
