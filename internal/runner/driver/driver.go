// Package driver finishes one job's tick for `solotick invoke`, simulated dates and the test kit. Unlike
// the observer, it waits for each invocation, so it can tell when the last one has ended.
package driver

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/runner/reconcile"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

// Driver continues a job until Idle returns false. R is the result of an invocation.
type Driver[R any] struct {
	Locks  *lockkit.LockTable
	Job    reconcile.Job
	Period time.Duration // see [reconcile.New]
	Missed time.Time     // see [reconcile.Reconciler.Check]
	Serial bool          // runs one invocation at a time, in a repeatable order

	// Invoke runs an invocation in a separate goroutine. Ended then gets its result in the goroutine of
	// Run, and returns what the run reported to the observer, which may be the zero value.
	Invoke func(events.Tick) R
	Ended  func(R) (singleton.Result, error)
	// Idle is called if nothing is running or due. It waits for the next check, or returns false.
	Idle   func() (bool, error)
	Checks <-chan time.Time // if set, prompts checks while invocations are running
	Log    func(error)      // if set, receives the reconciler's errors, which then do not end Run

	Observed bool // set by the first check or event
	due      []func() R
}

// Add queues an invocation that the reconciler has not requested. Call it before Run or, if
// Serial is set and Checks is not, in Invoke.
func (d *Driver[R]) Add(invoke func() R) { d.due = append(d.due, invoke) }

// Run starts the queued invocations and those that follow. After an error, it starts no more and
// waits for those in progress.
func (d *Driver[R]) Run(ctx context.Context) (err error) {
	results := make(chan R)
	running := 0
	hasRoom := func() bool { return !d.Serial || running == 0 }

	for {
		for err == nil && hasRoom() && len(d.due) > 0 {
			invoke := d.due[0]
			d.due = d.due[1:]
			go func() { results <- invoke() }()
			running++
		}

		var event events.Detail
		if running > 0 {
			select {
			case <-d.Checks:
			case result := <-results:
				running--
				r, failed := d.Ended(result)
				err = cmp.Or(err, failed)
				if r.Outcome == "" {
					continue
				}
				event = events.RunEnded{Outcome: string(r.Outcome), Partition: r.Partition}
			}
		} else if err != nil {
			return err
		} else if again, err := d.Idle(); err != nil || !again {
			return err
		}

		ticks, failed := d.Reconcile(ctx, event)
		for _, tick := range ticks {
			d.Add(func() R { return d.Invoke(tick) })
		}
		err = cmp.Or(err, failed)
	}
}

// Reconcile passes an event to the reconciler, or runs a check if the event is nil. It returns the
// requested ticks in the order of their partitions.
func (d *Driver[R]) Reconcile(ctx context.Context, event events.Detail) (ticks []events.Tick, err error) {
	var mu sync.Mutex
	r := reconcile.New(d.Locks, reconcile.InvokerFunc(func(_ context.Context, _ string, tick events.Tick) error {
		mu.Lock()
		defer mu.Unlock()
		ticks = append(ticks, tick)
		return nil
	}), d.Period)
	d.Observed = true
	if event == nil {
		err = r.Check(ctx, d.Job, d.Missed)
	} else {
		err = r.OnEvent(ctx, d.Job, event)
	}
	slices.SortFunc(ticks, func(a, b events.Tick) int { return a.Partition - b.Partition })
	if err != nil && d.Log != nil {
		d.Log(err)
		return ticks, nil
	}
	return ticks, err
}
