package singleton

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
)

// Run is what a work is told about its run, and how it protects its writes. Its
// methods are safe for concurrent use. After the run has ended it keeps its
// token, so that a late write is refused where the token is checked.
type Run struct {
	// Tick is when the job was due, in UTC; zero for a manual run without a tick.
	// It is usually the delivered tick. If an unfinished run left a cursor, it is that
	// run's tick, and a newer delivered tick follows in a second call. Under the policy
	// Queue it may be a newer tick that waited on the lock's item.
	Tick time.Time
	// Since is where the run's interval begins: the work is for the time after
	// Since up to and including Tick. It is the last completed tick, however long ago
	// that was; Tick less CatchUp, if the spec sets that and it lies further back. If no
	// tick is completed yet, it is the first attempted tick minus CatchUp or three times
	// ExpectedInterval, or zero without both. Only CatchUp moves it forward, and reports a gap.
	//
	// A forced run of a done tick gets what [events.Tick] says, or
	// Tick less ExpectedInterval, or zero. It is zero for a run without a tick.
	Since time.Time
	// Cursor is the position that the last Checkpoint of this interval stored, or "".
	// A run that resumes a cursor has the same Since and Tick as the run that stored it.
	// CursorTick equals Tick if there is a cursor, and is zero otherwise.
	Cursor     string
	CursorTick time.Time
	// Attempt is Scheduler's count of deliveries of this tick, from 1; 0 where
	// nobody counts. Above 1, an earlier delivery may have done part of the work.
	Attempt int
	// RequestID is the id of the Lambda invocation; "" outside Lambda.
	RequestID string

	lease        *lockkit.Lease
	transactions *transactions
	maxCursor    int
	counts       counts
}

// newRun makes what the work is given.
func (inv *invocation) newRun(lease *lockkit.Lease, c interval) *Run {
	return &Run{
		Tick: c.tick, Since: c.since, Cursor: c.cursor.Data, CursorTick: c.cursor.Tick,
		Attempt: inv.tick.Attempt, RequestID: inv.res.RequestID,
		lease: lease, transactions: inv.ext.transactions, maxCursor: inv.spec.MaxCursor,
	}
}

// Token returns the run's fencing token: higher than that of every run before
// it. Send it with every write to a resource that can refuse a lower one. Code that is
// not handed the run gets it from the work's ctx with [lockkit.LeaseFromContext].
func (r *Run) Token() int64 { return r.lease.Token() }

// ConditionCheck returns an action for TransactWriteItems that lets the
// transaction commit only while this run holds the job's lock. See
// [lockkit.Lease.ConditionCheck]. Code that is not handed the run gets the same
// from the work's ctx with [lockkit.ConditionCheckFromContext].
func (r *Run) ConditionCheck() types.TransactWriteItem { return r.lease.ConditionCheck() }

// Write sends the items in one transaction with the held check, so that they are
// written only while this run holds the job's lock. It completes nothing. See
// [lockkit.Lease.Write] for what is tried again and what the errors mean.
func (r *Run) Write(ctx context.Context, items ...types.TransactWriteItem) error {
	return r.lease.Write(ctx, items...)
}

// Renew renews the lease now, before a step that must not start on a short one.
// The heartbeat needs no help with anything else. The error is a
// [lockkit.EndedError] when the lease is lost; any other error leaves it to the
// heartbeat. See [lockkit.Lease.Renew].
func (r *Run) Renew(ctx context.Context) error { return r.lease.Renew(ctx) }

// Commit writes the items and completes the tick, in one transaction: both
// happen while this run holds the job's lock, or neither does. So what a tick
// writes with Commit it writes exactly once, whatever crashes and however often
// the tick is delivered.
//
// From the moment it is called, only a Commit that succeeded completes the tick:
// a work that ignores the error and returns nil does not. After one that
// succeeded the outcome is completed, and what the work still returns is
// reported and not tried again. A run has one Commit; a second is an error, and
// so are Checkpoint and Yield after it. One that was refused before it was sent
// may be corrected and called again.
//
// It takes up to 99 items (none: it only completes the tick), of the same account
// and Region, in any tables, but none on the lock's own item, which is in the
// transaction already: no held check is needed. What is wrong with the items is
// an error before any request.
//
// Conflicts, throttling and lost answers are tried again until ctx or the lease
// ends; a renewal does not collide with it. When one of the items' own conditions
// failed, the error has DynamoDB's TransactionCanceledException, where the items'
// reasons begin at index 1. When the lease was lost, it is a
// [lockkit.EndedError]. When the answer never came, it matches
// [lockkit.ErrUnknownOutcome]; return then: the run looks once more, and is
// completed if the transaction turns out to have been applied.
//
// Once the run has been asked to stop, a Commit is refused before any request,
// whatever ctx it is given, with an error that matches [ErrStopped]; one that was
// sent before goes on.
//
// In a run without a tick the items are written all the same, under the lock, and
// complete nothing. A forced run of a tick that is done leaves it as it is.
func (r *Run) Commit(ctx context.Context, items ...types.TransactWriteItem) error {
	return r.transactions.send(ctx, r, &transaction{commit: true}, items)
}

// Checkpoint stores how far a long job has come, and writes the items, such as
// what the page just read leads to, in the same transaction: a page whose cursor
// is stored has been written exactly once. It follows the rules of [Run.Commit],
// but for one: a run makes as many checkpoints as it likes, and returning nil
// still completes the tick, unless the last Checkpoint failed: a work that ignores
// its error and returns nil would complete the tick without that page. One that
// failed may be corrected and called again, which is an error if a late copy of it was
// applied meanwhile: return then, too.
//
// The first Checkpoint fixes the interval. If this run does not complete it, the next
// run gets the same Since and Tick, with [Run.Cursor]. Completing the tick removes the cursor.
//
// The cursor is text of 1 byte up to the spec's MaxCursor, for this package
// without a meaning; a longer one is an error before any request. It costs 2
// write units for each KB of the lock's item, and 2 for each KB of each item.
//
// After one whose answer never came ([lockkit.ErrUnknownOutcome]) every further
// Checkpoint or Commit of the run is an error, because the same page could be
// written twice: return, and the next run begins where the stored cursor is.
//
// In a run without a tick, and in a forced run of a done tick while a later
// tick's cursor is stored, the items are written and the cursor is not kept.
func (r *Run) Checkpoint(ctx context.Context, cursor string, items ...types.TransactWriteItem) error {
	return r.transactions.send(ctx, r, &transaction{cursor: cursor}, items)
}

// Yield ends the run before the tick is done, for example because the next page
// may not fit in the time that is left: write "return run.Yield()". The outcome
// is out_of_time, the tick is not completed, and the cursor of the last
// Checkpoint stays. The job goes on with Lambda's next try of the same event,
// after one and after two minutes, if its spec has Retries; after that with the
// next tick, which finishes this interval first.
//
// It sends nothing. A run that has called it completes nothing, also if the work
// returns nil after all. A second call does the same as the first. After a
// Commit, which has ended the tick, it is another error and changes nothing.
func (r *Run) Yield() error {
	if err := r.transactions.yield(); err != nil {
		return fmt.Errorf("singleton: yield of job %q: %w", r.lease.Name(), err)
	}
	return errYielded
}

// counts are what a work counted, for the run's result.
type counts struct {
	mu sync.Mutex
	of map[string]int64
}

// Count adds n to a count of the run's result, such as the orders closed. The
// counts appear in the log line and in the answer to the invocation, whatever
// the outcome. Names are code constants in snake_case; a run keeps up to 20, and
// drops what comes beyond.
func (r *Run) Count(name string, n int) {
	r.counts.mu.Lock()
	defer r.counts.mu.Unlock()
	if r.counts.of == nil {
		r.counts.of = map[string]int64{}
	}
	if _, known := r.counts.of[name]; !known && len(r.counts.of) == maxCounts {
		return
	}
	r.counts.of[name] += int64(n)
}

const maxCounts = 20

// copy returns the counts so far, nil without any; a work that was given up may
// still be counting.
func (c *counts) copy() map[string]int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.of)
}
