package observer

import (
	"cmp"
	"context"
	"time"

	"github.com/solotick/solotick/internal/base/instant"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/history"
)

// This file decides whether a paused job's trigger runs it without the lock, after its function has lost solotick.

// recordDelay is how long a run can take to appear in the history, after its due time and its flexible window.
const recordDelay = 5 * time.Minute

// withoutSolotick returns a clause if a job's own trigger still invokes its function, although no version of
// that function has solotick. Otherwise it returns "". Such a function can still take the lock; see
// [Observer.lockEvidence].
func (c *check) withoutSolotick(job alert.Record) string {
	target := c.outsiders.Target(job.Name(), job.Trigger)
	outsideDates := job.OutsideSince != 0 || (job.Ends != 0 && job.Ends < c.began.UnixMilli())
	if target == nil || outsideDates {
		return ""
	}
	return job.Trigger + " still invokes " + target.Target() + ", which lacks solotick or its variables"
}

// pausedToEndBypass reports whether an operator has paused a job's lock after its function lost solotick, and before
// any alert. That takes the lock's name, so the operator knows of the loss. The job must be [check.withoutSolotick].
func (c *check) pausedToEndBypass(l lostJob) bool {
	target := c.outsiders.Target(l.record.Name(), l.record.Trigger)
	if target.Qualifier != "" || target.Modified.IsZero() { // Lambda does not say when an alias moved
		return false
	}

	pause := l.Lock.Paused
	return pause != nil && pause.At.After(target.Modified) && l.record.State != alert.Bypassed
}

// lockEvidence is what the runs of a job show about a function whose configuration lacks solotick.
type lockEvidence int

const (
	takesNoLock lockEvidence = iota
	awaitsTick
	stillLocks
)

// lockEvidence reads the history of a job that is [check.withoutSolotick]. A function that calls solotick.Wrap still
// locks without SOLOTICK_SPEC, although its configuration is the same as after an uninstall. Only its next tick shows
// the difference, because the lock records a run even during a pause.
//
// The result is takesNoLock if no evidence can arrive, or if the job has already paged.
func (o *Observer) lockEvidence(ctx context.Context, c *check, l lostJob) (lockEvidence, error) {
	target := c.outsiders.Target(l.record.Name(), l.record.Trigger)
	watch, invalidSchedule := l.record.Job.Watch()
	if !target.MayStillLock(l.record.Job.Name, l.record.Trigger) || invalidSchedule != nil || l.record.State == alert.Bypassed {
		return takesNoLock, nil
	}

	entries, err := o.History.List(ctx, l.record.Job.Name, history.Query{Limit: 20})
	if err != nil {
		return takesNoLock, err
	}
	var lastRun time.Time
	for _, run := range history.Runs(entries) {
		lastRun = instant.Latest(lastRun, cmp.Or(run.Began, run.At))
	}

	watch.Since = instant.Latest(lastRun, cmp.Or(target.Modified, l.Since))
	watch.Grace = watch.Window + recordDelay
	switch {
	case watch.Overdue(c.began):
		return takesNoLock, nil
	case lastRun.After(instant.Latest(l.Since, target.Modified)): // an alias can move to a version with an old Modified
		return stillLocks, nil
	}
	return awaitsTick, nil
}
