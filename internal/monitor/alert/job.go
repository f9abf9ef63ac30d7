package alert

import (
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
)

// WithJob stores the job's current settings and trigger, and clears LostAt because the job was found.
// Call it before [Record.Next]. Pass the same time for all jobs of a check.
func (r Record) WithJob(j catalog.Job, checked time.Time) Record {
	hasRecord := r.Job.Name != ""
	hasLabel := j.Label != "" // the short name of a discovered job
	gainedTrigger := j.HasTrigger() && hasLabel && !r.HadTrigger()
	if gainedTrigger {
		r.Seen = checked.UnixMilli() // the first check that found the trigger
	}
	// Invalid settings can hide the trigger, so keep the stored trigger until they are corrected.
	mayHideTrigger := j.Problem != "" && !j.HasTrigger()
	discovered := j.Found != nil
	if discovered && !mayHideTrigger {
		r.Trigger = j.Trigger.Name()
		r.Ends = max(j.Ends.UnixMilli(), 0) // 0 without an end date
	}
	wasNotRunning := !hasRecord || r.Job.Disabled
	if j.OutsideDates && wasNotRunning && r.OutsideSince == 0 {
		r.OutsideSince = notRunning // the dates did not stop a running job, so no notice is due
	}
	// Earlier releases did not set Blocked for a job that could not run, so derive it from the stored job.
	couldNotRun := r.Job.Problem != "" // at the previous check
	if couldNotRun && r.State != Healthy && r.Blocked == 0 {
		r.Blocked = max(r.Cause, 1) // the problem's onset, or 1 if that is unknown
	}
	if r.triggerWasOff() && r.LostAt != 0 { // the recovery can come at a later check; see [Record.outageSeen]
		r.Cause = r.LostAt
	}

	r.LostAt = 0
	r.Job = j.Entry()
	return r
}

// HadTrigger reports whether a rule, a schedule or an upstream job started the job at its last check.
func (r Record) HadTrigger() bool { return r.Job.Schedule != "" || r.Trigger != "" }

// notRunning is the value of [Record.OutsideSince] if no notice is needed, or if it was sent.
const notRunning = -1

// withDates makes the alert say that the job is off, if a running job's schedule is outside its dates at two full
// checks. It does so only once. One check is not enough, because each update of a schedule with a start date must
// move that date ahead.
//
// OutsideSince goes from 0 to the time of the first such check, then to notRunning when the notice is sent,
// and back to 0 when the schedule is within its dates. The before argument is the job's last reported record.
func (r Record) withDates(o Observation, before Record, now time.Time) Record {
	switch {
	case !o.Full || o.readFailed(): // the dates are unknown, so nothing changes
	case !o.OutsideDates:
		r.OutsideSince = 0
	case r.OutsideSince == 0: // the first check outside the dates
		r.OutsideSince = now.UnixMilli()
	case r.OutsideSince == notRunning: // no notice is due
	case o.Paused, r.NeedsAlert(before): // the notice waits for a check without a pause or another alert
	case now.Sub(time.UnixMilli(r.OutsideSince)) >= NextCheck: // a later check is still outside the dates
		r.OutsideSince = notRunning // so that the notice is sent only once
		r.subject = off
	}
	return r
}

const outsideDates = "its schedule is outside its start and end dates, so no new tick starts"

// WithDates returns a job that discovery could not read, with the dates of its schedule restored from the record.
// The job counts as outside its dates only if it is disabled, and an earlier check found it outside them.
func (r Record) WithDates(j catalog.Job) catalog.Job {
	wasOutsideDates := r.OutsideSince != 0
	j.OutsideDates = j.Disabled && wasOutsideDates
	if r.Ends != 0 {
		j.Ends = time.UnixMilli(r.Ends)
	}
	return j
}
