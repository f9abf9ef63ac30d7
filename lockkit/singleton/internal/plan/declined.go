package plan

import (
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/base/outcomes"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// DeclinedError means that a run has nothing to do. It is not a failure.
type DeclinedError struct {
	Outcome string
	reason  string

	Done    time.Time    // the last completed tick, for a duplicate or superseded tick
	Item    lockkit.Item // the item that shows Done, if any
	Pause   *wire.Pause
	Stopped *wire.Stop
}

func (d *DeclinedError) Error() string { return "singleton: " + d.reason }

// AlreadyDone declines a tick that is not newer than the last completed tick. An older tick is
// superseded and not a duplicate, because it may never have run.
func AlreadyDone(tick, done time.Time, item lockkit.Item) *DeclinedError {
	d := &DeclinedError{Outcome: outcomes.Superseded, Done: done, Item: item}
	if tick.Equal(done) {
		d.Outcome = outcomes.Duplicate
	}
	d.reason = fmt.Sprintf("tick %s is not newer than the last completed tick, %s", tick.Format(time.RFC3339Nano), done.Format(time.RFC3339Nano))
	return d
}

// LeftToOthers declines a run of a job with FinishWithin whose work is finished, or is left to
// other invocations. A continuation is skipped, and a delivered tick is queued.
func (c Claim) LeftToOthers() *DeclinedError {
	d := &DeclinedError{Outcome: outcomes.Queued, reason: "nothing to continue"}
	if c.Continuation() {
		d.Outcome = outcomes.Skipped
	}
	return d
}

func stopped(s wire.Stop) *DeclinedError {
	return &DeclinedError{Outcome: outcomes.Stopped, Stopped: &s, reason: fmt.Sprintf("the tick was stopped by %q", s.By)}
}

func paused(p wire.Pause) *DeclinedError {
	return &DeclinedError{Outcome: outcomes.Paused, Pause: &p, reason: fmt.Sprintf("the job is paused by %q (%.64q): %q", p.By, p.ID, p.Why)}
}

// CheckPaused returns an error if item has an active or malformed pause. It mirrors
// [wire.Addition.RequireNotPaused].
func CheckPaused(item lockkit.Item, now time.Time) error {
	p, active, err := wire.Paused(item[lockitem.AttrPaused], now)
	if err != nil {
		return fmt.Errorf("singleton: %w", err)
	}
	if active {
		return paused(p)
	}
	return nil
}

// CheckTickStopped returns an error if an operator has stopped the unfinished tick of a job with
// FinishWithin.
func CheckTickStopped(item lockkit.Item) error {
	if by := wire.ReadChain(item).StoppedBy; by != "" {
		return stopped(wire.Stop{By: by})
	}
	return nil
}

// CheckHolderStopped returns an error if item has a stop request for the holder of the token. A
// request stays on the item until the next acquire, so it can be meant for an earlier holder.
func CheckHolderStopped(item lockkit.Item, token int64) error {
	if stop, err := wire.ReadStop(item[lockitem.AttrStop]); err == nil && stop.Token == token {
		return stopped(stop)
	}
	return nil
}

// aheadOfUpstream rejects a tick that the observer has not given to a job with After.
func aheadOfUpstream(spec job.Spec, tick time.Time) error {
	return fmt.Errorf("singleton: job %q: %w", spec.Name, &events.InputError{
		Got:  "the tick is " + tick.Format(time.RFC3339Nano),
		Want: fmt.Sprintf("a tick that the observer has recorded, because the job runs after %q", spec.After),
		Fix:  "run or skip the upstream jobs, and the observer starts this job; it must have no trigger of its own",
	})
}

func unknownStart(spec job.Spec) error {
	return fmt.Errorf("singleton: job %q: %w", spec.Name, &events.InputError{
		Got:  `"force" is set without "since"`,
		Want: "the start of the interval, because the job takes its ticks from other jobs",
		Fix:  "add \"since\", or use `solotick run --force`, which reads the schedule of the upstream jobs",
	})
}

// ErrTickOpen means that a partitioned tick is unfinished.
var ErrTickOpen = errors.New("a partitioned tick is unfinished")

func tickOpenError(open wire.Cursor, spec job.Spec) error {
	fix := "wait until it is completed"
	if spec.Partitions == 0 {
		fix = "redeploy the job with Partitions to finish it"
	}
	return fmt.Errorf("%w: %s, or skip it with `solotick progress --skip` (tick %s, %d partitions)", ErrTickOpen, fix, open.Tick.Format(time.RFC3339Nano), open.Open.Count)
}

// DoneTick returns the last completed tick, or zero if there is none.
func DoneTick(item lockkit.Item) (time.Time, error) {
	done, err := wire.DoneTick(item)
	if err != nil {
		return time.Time{}, fmt.Errorf("singleton: %w", err)
	}
	return done, nil
}

// PendingTick is like [wire.PendingTick], but also rejects a tick too far in the future.
func PendingTick(item lockkit.Item, now time.Time) (time.Time, error) {
	at, err := wire.PendingTick(item)
	if err != nil {
		return time.Time{}, fmt.Errorf("singleton: %w", err)
	}
	return at, checkAhead(lockitem.AttrPending, at, now, "correct it, or remove it to drop the queued tick")
}

// checkAhead returns an error if a tick stored on the lock item is too far in the future. If a
// run completed that tick, every scheduled tick before it would be skipped as superseded.
func checkAhead(attr string, tick, now time.Time, fix string) error {
	if tick.Sub(now) <= events.MaxAhead {
		return nil
	}
	return fmt.Errorf("singleton: invalid lock attribute %q: tick %s is more than %s in the future; %s",
		attr, tick.Format(time.RFC3339Nano), events.MaxAhead, fix)
}
