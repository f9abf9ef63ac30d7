package sqlfence_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/fence"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// interrupted returns the job's program. Each action runs once, before the page with its number, while
// no transaction is open.
func (c counter) interrupted(actions map[int]func()) singletontest.Program {
	return c.program(func(_ *singletontest.Process, n int) error {
		action, found := actions[n]
		if !found {
			return nil
		}

		delete(actions, n)
		time.AfterFunc(time.Second, action)
		return singleton.RetryAfter(2 * time.Second)
	})
}

// losing returns a program whose database loses the pages from first up to, but not including, next.
func (c counter) losing(first, next int) singletontest.Program {
	restores := make(chan func(), 1)
	return c.interrupted(map[int]func(){
		first: func() { restores <- c.backUp() },
		next:  func() { (<-restores)() },
	})
}

// withFault returns the counter with new connections, which call fault at each step. Close its db.
func (c counter) withFault(fault func(faultPoint) error) counter {
	connector := &faultyDB{writer: make(chan struct{}, 1), fault: fault}
	c.must(c.db.QueryRowContext(c.T.Context(), "SELECT file FROM pragma_database_list").Scan(&connector.file))
	c.db = sql.OpenDB(connector)
	return c
}

func wantLostCommits(t *testing.T, err error) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), "lost commits") {
		t.Errorf("got %v, want an error about lost commits", err)
	}
	if errors.Is(err, fence.ErrStale) {
		t.Error("the error blames a newer holder")
	}
}

func TestSQLPagesRepeatsPagesLostWithinRun(t *testing.T) {
	tick := singletontest.At(firstTick)
	for name, tc := range map[string]struct {
		partitions int
		tick       events.Tick
		prepare    func(counter)
	}{
		"tick":    {0, tick, counter.completeEarlierTick},
		"resumed": {0, tick, func(c counter) { c.run(billing, 2) }},
		"edited": {0, tick, func(c counter) {
			c.run(billing, 2)
			c.setCursor("2")
		}},
		"rerun": {0, events.Tick{Time: firstTick.Add(-time.Hour), Force: true, Rerun: "r"}, counter.completeEarlierTick},
		"rerun of a gap": {0, events.Tick{Time: firstTick, Force: true, Rerun: "r"}, func(c counter) {
			c.run(billing, 2)
			c.want(singleton.Completed, withoutLoop, tick)
		}},
		"partition": {2, events.Tick{Time: firstTick, Source: events.KindContinuation, Partitioned: true, Partition: 1}, func(c counter) {
			c.must(c.Deliver(withPartitions(billing, 2), c.failingAt(-1), tick).Err) // opens the tick
		}},
	} {
		for _, next := range []int{4, 9} {
			t.Run(fmt.Sprintf("%s, before page %d", name, next), func(t *testing.T) {
				withCounter(t, func(c counter) {
					tc.prepare(c)
					spec := withPartitions(billing, tc.partitions)

					wantLostCommits(c.T, c.Deliver(spec, c.losing(3, next), tc.tick).Err)
					c.wantWritten("012")

					c.must(c.Deliver(spec, c.failingAt(-1), tc.tick).Err)
					c.wantWritten("0123456789")
				})
			})
		}
	}
}

// The row has the previous run's token again, which does not make this run stale.
func TestSQLPagesRepeatsPagesLostWithClaim(t *testing.T) {
	withCounter(t, func(c counter) {
		c.run(billing, 2)
		program := c.interrupted(map[int]func(){6: c.backUp()})
		wantLostCommits(c.T, c.Deliver(billing, program, singletontest.At(firstTick)).Err)

		c.run(billing, -1)
		c.wantWritten("0123456789")
	})
}

func TestSQLPagesReportsRestoreAfterLosingWholePass(t *testing.T) {
	withCounter(t, func(c counter) {
		c.completeEarlierTick()
		program := c.interrupted(map[int]func(){6: c.backUp()})
		wantLostCommits(c.T, c.Deliver(billing, program, singletontest.At(firstTick)).Err)

		c.wantRestoreError("retry", c.Deliver(billing, program, singletontest.At(firstTick)), "--clear-cursor")
		c.wantWritten("")
	})
}

// One invocation finishes an older tick and starts the next, so both passes have the same token and row.
func TestSQLPagesDetectsRowOfPreviousPass(t *testing.T) {
	withCounter(t, func(c counter) {
		c.run(billing, 8)
		program := func(p *singletontest.Process) singleton.Work {
			return func(ctx context.Context, run *singleton.Run) error {
				if run.Tick.Equal(firstTick) {
					return c.failingAt(-1)(p)(ctx, run)
				}
				return c.interrupted(map[int]func(){3: c.backUp()})(p)(ctx, run) //nolint:contextcheck // the restore is not part of the run
			}
		}

		wantLostCommits(c.T, c.Deliver(billing, program, singletontest.At(firstTick.Add(time.Hour))).Err)
		c.wantWritten("0123456789")
	})
}

func TestSQLPagesRejectsRetryWithinRunAfterLostPages(t *testing.T) {
	withCounter(t, func(c counter) {
		retrying := func(p *singletontest.Process) singleton.Work {
			return func(ctx context.Context, run *singleton.Run) error {
				wantLostCommits(c.T, c.losing(3, 6)(p)(ctx, run)) //nolint:contextcheck // the restore is not part of the run
				return c.failingAt(-1)(p)(ctx, run)
			}
		}
		c.want(singleton.Failed, retrying, singletontest.At(firstTick))

		c.run(billing, -1)
		c.wantWritten("0123456789")
	})
}

// A failover breaks a page's connection, so only the cleanup after that page can notice the loss.
func TestSQLPagesReportsPagesLostWithFailedPage(t *testing.T) {
	withCounter(t, func(c counter) {
		c.run(billing, 2)
		restore := sync.OnceFunc(c.backUp())
		failedOver := false
		faulty := c.withFault(func(faultPoint) error {
			if failedOver {
				restore()
			}
			return nil
		})
		defer faulty.db.Close()

		program := faulty.program(func(_ *singletontest.Process, n int) error {
			failedOver = n == 5 // the lock item lacks the previous page, so the cleanup copies it
			if failedOver {
				return errConnection
			}
			return nil
		})
		wantLostCommits(c.T, c.Deliver(billing, program, singletontest.At(firstTick)).Err)

		c.run(billing, -1)
		c.wantWritten("0123456789")
	})
}

// Each step of the run that repeats the lost pages fails in turn. That includes commits that are applied.
func TestSQLPagesSurvivesFaultWhileRepeatingLostPages(t *testing.T) {
	const steps = 12 // three for each transaction: the claim, its copy and two pages
	for failing := range steps {
		t.Run(fmt.Sprint("step ", failing), func(t *testing.T) {
			withCounter(t, func(c counter) {
				c.run(billing, 3)
				restore := c.backUp()
				c.run(billing, 8)
				restore()

				step := -1
				faulty := c.withFault(func(faultPoint) error {
					step++
					if step == failing {
						return errConnection
					}
					return nil
				})
				defer faulty.db.Close()
				c.want(singleton.Failed, faulty.failingAt(-1), singletontest.At(firstTick))

				c.run(billing, -1)
				c.wantWritten("0123456789")
			})
		})
	}
}
