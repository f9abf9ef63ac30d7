package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/overdue"
)

const (
	// maxOutage limits how far back an outage names its ticks. It equals the history's retention.
	maxOutage = 90 * 24 * time.Hour
	// maxOutageRanges limits the ranges that one alert names.
	maxOutageRanges = 5
)

// An Outage is a period in which a job's trigger was off or bypassed the lock. The list of unfinished work omits
// its ticks, so only an alert names them.
type Outage struct {
	// The caller sets these fields.
	Done     time.Time // the last completed tick before the outage, or zero
	After    time.Time // the due times up to this time need no report
	Bypassed bool      // the trigger bypassed the lock for the whole period
	Mixed    bool      // it did so for a part of the period, so only some of the ticks have run

	// Ticks holds the due times that no run has completed, oldest first.
	Ticks []MissedTicks
	// Pending reports that the restored trigger may still deliver the newest of them.
	Pending bool

	job        catalog.Job
	mayHaveRun bool
	edited     bool // Done does not fit the current schedule, which the ticks come from
}

// OutageQuery returns the history that [Report.OutageTicks] needs. It reports false if no tick was due in the outage.
func (r Report) OutageQuery(o Outage) (_ history.Query, needed bool) {
	ticks := r.dueInOutage(o)
	if len(ticks) == 0 {
		return history.Query{}, false
	}
	return history.Query{From: ticks[0].due.Add(-time.Minute), To: r.changed.Add(lateRule), Limit: MaxBackfill}, true
}

// dueInOutage returns the due times from the start of an outage to the check that found the trigger restored.
func (r Report) dueInOutage(o Outage) tickList {
	known := cmp.Or(o.Done, r.watched.Tracked)
	if known.IsZero() { // the job may not have existed at earlier due times
		return nil
	}
	times := r.timetable().from(known)
	after := latest(o.Done, o.After)
	if r.job.CatchesUp() { // a completed tick covers all earlier ones
		after = latest(after, r.Done)
	}
	after = latest(after.Add(times.earlyMargin()), r.watched.Tracked, r.at.Add(-maxOutage))
	return times.between(after, r.changed)
}

// OutageTicks completes the outage of a job whose trigger works again. It omits the ticks that are completed, running,
// listed or closed. The report needs [Input.Evidence].
func (r Report) OutageTicks(o Outage, entries []history.Entry) Outage {
	o.job = r.job
	ticks := r.dueInOutage(o).without(r.Done)
	if run := r.Lock.Run; run != nil {
		ticks = ticks.without(cmp.Or(run.Tick, run.Started))
	}
	for _, run := range endedRuns(entries) {
		if completes(run) {
			ticks = ticks.without(cmp.Or(run.RunsTick, run.Tick, run.Began))
		}
	}
	ticks = slices.DeleteFunc(ticks, func(m missedTick) bool {
		_, closed := r.Closures.Of(m.due)
		return closed || r.missed.indexOfSameDue(m) >= 0
	})
	if len(ticks) == 0 {
		return o
	}
	o.Ticks = ticks.ranges()
	first, last := ticks[0].due, ticks[len(ticks)-1].due
	o.Pending = r.at.Sub(last) < r.job.Window+missedDelay
	// The lock item proves nothing about a tick before its completed tick, or about a run without the lock.
	mayBeDelivered := r.changed.Sub(last) < overdue.Every+r.job.Window
	o.mayHaveRun = o.Mixed || mayBeDelivered || r.Done.After(first) || r.job.Deployed.After(first)
	o.edited = !o.Done.IsZero() && !r.timetable().explains(o.Done)
	return o
}

// Lost reports whether the outage has ticks whose work no run has done or will do.
func (o Outage) Lost() bool { return len(o.Ticks) > 0 && !o.Bypassed && !o.job.CatchesUp() }

// Text names the outage's ticks, and says what became of them. Ticks must not be empty.
func (o Outage) Text() string {
	named := o.Ticks[:min(len(o.Ticks), maxOutageRanges)]
	var spans []string
	for _, m := range named {
		spans = append(spans, m.span())
	}
	if others, _ := CountMissed(o.Ticks[len(named):]); others > 0 {
		spans = append(spans, fmt.Sprintf("and %d more", others))
	}
	subject := "1 tick was"
	if all, _ := CountMissed(o.Ticks); all > 1 {
		subject = fmt.Sprintf("%d ticks were", all)
	}
	fate := "while the trigger was off, and did not complete"
	switch {
	case o.Bypassed:
		fate = "during the bypass, and ran without the lock"
	case o.job.CatchesUp():
		fate = "while the trigger was off, and the next run catches up"
	case o.Mixed:
		fate = "while the trigger was off or bypassed the lock, and may not have run"
	}
	return subject + " due " + fate + ": " + strings.Join(spans, ", ")
}

// Steps returns the commands that run the lost ticks of a plain function. A constant input has no tick to run.
func (o Outage) Steps() (steps []Step) {
	if !o.Lost() || o.job.Tickless {
		return nil
	}
	for _, m := range o.Ticks[:min(len(o.Ticks), maxOutageRanges)] {
		text := "Running " + m.object() + " " + NeedsEventTime + ":"
		if o.mayHaveRun {
			text = "Check the log first, because the command repeats any work that ran without a record. " + text
		}
		if o.edited {
			text = "If you edited the schedule, the command can repeat work that ran on the earlier schedule. " + text
		}
		steps = append(steps, Step{Text: text, Args: append([]string{"run", o.job.Name()}, m.remedy().Flags()...)})
	}
	return steps
}
