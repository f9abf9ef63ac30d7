package observer

import (
	"context"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
)

// applyToLedger updates a job's ledger with an event that shows lost or completed work. It ignores any
// other event, and a healthy tick costs at most one read of the monitoring state.
//
// It returns the error of a failed request, so that Lambda retries the event. An invalid lock item is
// not an error, because a retry would not repair it.
func (o *Observer) applyToLedger(ctx context.Context, event events.Detail) error {
	change, relevant := health.LedgerEventOf(event)
	if !relevant {
		return nil
	}

	var watched history.Watched
	// The jobs of a stack catch up and miss no ticks, so their monitoring state is not needed.
	if _, stackOnly := o.Jobs.(*stackJobs); !stackOnly {
		var err error
		watched, err = o.History.Watched(ctx, change.Job)
		if err != nil {
			return err
		}
	}

	now := time.Now()
	if !change.Matters(watched, now) {
		return nil
	}

	tracksMissed := !watched.Tracked.IsZero()
	stored, err := o.Records.Ledger(ctx, change.Job, tracksMissed)
	if err != nil {
		return err
	}

	var found health.Records
	found.Lock, err = o.controls.Look(ctx, change.Job)
	if err != nil && isOutage(err) {
		return err
	}

	// Any other error is about this job's item, which a full check reports. Continue with what was read.
	found.History, err = o.History.Collect(ctx, change.Job, change.Queries(stored, watched, now))
	if err != nil {
		return err
	}

	return o.Records.UpdateLedger(ctx, change.Job, stored, func(l health.EncodedLedger) health.EncodedLedger { return change.Apply(l, watched, found, now) })
}

// withLostWork assesses a job again with its stored evidence of lost work, in a full check, and updates the ledger.
// If the job does not track missed ticks, it also looks for an unreported gap. It reads nothing in another check, or
// if p.err is already set. A failed request sets the result's err.
func (o *Observer) withLostWork(ctx context.Context, c *check, p polledJob) polledJob {
	p.Full = c.full
	if !c.full || p.err != nil {
		return p
	}
	in := p.input
	var historyErr error
	in.Evidence, historyErr = o.Records.ReadForCheck(ctx, in, c.mayHaveLostWork(p))
	p.Report = health.Assess(in)
	if historyErr != nil {
		p.Report = p.WithMissingHistory()
	}

	switch {
	case p.MissedUnread != nil:
		p.err = p.MissedUnread
	case p.TracksMissed():
		p.err = o.recordCheck(ctx, p, in.Evidence.Ledger)
	default:
		p.Gap, p.err = o.unreportedGap(ctx, c, p, in.Watched)
		if p.err == nil {
			afterCheck := func(l health.EncodedLedger) health.EncodedLedger { return p.LedgerAfterCheck(l, nil) }
			p.err = o.Records.UpdateLedger(ctx, p.job.Spec.Name, in.Evidence.Ledger, afterCheck)
		}
	}
	if p.err == nil {
		p.Outage, p.err = c.known[p.job.Spec.Name].UnreportedOutage(ctx, o.History, p.job, p.Observation)
	}
	return p
}

// mayHaveLostWork reports whether a job has ever skipped an item, ignored an error or missed a tick. The lock item forgets
// those, so the check must then read the ledger, even if the job catches up.
func (c *check) mayHaveLostWork(p polledJob) bool {
	reported := c.known[p.job.Spec.Name]
	onLock := p.Lock.Ignored != nil || p.Lock.SkippedTotal > 0
	return onLock || reported.Ignored != 0 || reported.Unrepaired != 0 || reported.SkipsReported != 0 || reported.Missed != 0
}

// listOutage adds the lost ticks that an alert has named to the job's ledger. Call it before saving the alert's
// record, so that the next check repeats both steps after a failure.
func (o *Observer) listOutage(ctx context.Context, r alert.Record) error {
	outage := r.NamedOutage()
	if !outage.HasLostTicks() {
		return nil
	}

	stored, err := o.Records.Ledger(ctx, r.Job.Name, true)
	if err != nil {
		return err
	}
	now := time.Now()
	return o.Records.UpdateLedger(ctx, r.Job.Name, stored, func(l health.EncodedLedger) health.EncodedLedger { return outage.AddTo(l, now) })
}

// withUnreportedOutage sets a job's Outage in a check of unfinished ticks. A full check may have left the outage's
// message unsent, and any other change of the job's state would then lose its commands.
func (o *Observer) withUnreportedOutage(ctx context.Context, c *check, p polledJob) polledJob {
	record := c.known[p.job.Spec.Name]
	if _, ended := record.EndedOutage(p.Observation, p.job.Entry()); !ended || p.err != nil {
		return p
	}

	in := p.input
	in.Evidence, _ = o.Records.ReadForCheck(ctx, in, false) // UnreportedOutage reads the history too, and returns its error
	withEvidence := p.Observation
	withEvidence.Report = health.Assess(in)
	p.err = withEvidence.MissedUnread
	if p.err == nil {
		p.Outage, p.err = record.UnreportedOutage(ctx, o.History, p.job, withEvidence)
	}
	return p
}

// unreportedGap describes the gap that the job's next alert may report. It returns nil if no gap awaits
// an alert, or if an operator caused the gap. It also returns nil for a job that is paused or has After.
func (o *Observer) unreportedGap(ctx context.Context, c *check, p polledJob, w history.Watched) (gap *health.Notice, _ error) {
	name := p.job.Spec.Name
	queries := health.GapQueries(p.Lock, p.at)
	mayAlert := o.Alerts != nil && !p.Paused
	hasUnexplainedGap := queries != nil
	hasOwnGap := hasUnexplainedGap && p.job.Spec.After == "" // see [health.Report.CatchUpNotice]
	if mayAlert && hasOwnGap && c.known[name].AwaitsGap(p.Observation, p.at) {
		entries, err := o.History.Collect(ctx, name, queries)
		if err != nil {
			return nil, err
		}
		if n, found := health.GapNotice(p.Lock, w, entries); found {
			gap = &n
		}
	}
	return gap, nil
}

// recordCheck updates the job's ledger after a full check. It adds the newly missed ticks, and reads the
// history for their causes. After a schedule edit, it also adds the ticks that failed before a check saw the edit.
func (o *Observer) recordCheck(ctx context.Context, p polledJob, stored health.EncodedLedger) error {
	name := p.job.Spec.Name
	entries, err := o.History.Collect(ctx, name, p.CheckQueries())
	if err != nil {
		return err
	}
	beforeEdit, err := o.History.Collect(ctx, name, p.ReplayQueries())
	if err != nil {
		return err
	}
	return o.Records.UpdateLedger(ctx, name, stored, func(l health.EncodedLedger) health.EncodedLedger {
		l = p.LedgerAfterCheck(l, entries)
		return p.LedgerAfterReplay(l, beforeEdit)
	})
}
