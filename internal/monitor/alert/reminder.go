package alert

import (
	"time"

	"github.com/solotick/solotick/internal/contract/overdue"
)

// These subjects of reminders are never stored, and have no [Event].
const (
	stillFailing State = "still failing"
	stillOverdue State = "still overdue"
)

// Reminders come daily until a problem is three days old, and then weekly, because a monthly job's failed tick
// can wait for weeks.
const (
	dailyReminder = 25 * time.Hour // a daily job's next tick can end the incident first
	weeklyAfter   = 3 * 24 * time.Hour
	// reminderSlack keeps the jobs of one summary together, although each check starts at a different second.
	reminderSlack = overdue.Every / 2
)

// WithReminder adds a reminder with the current cause, if a job is still failing or overdue long after its last
// page. An open incident hides new errors, so that page may name a cause that is already fixed. Call it after
// [Record.Next]. The alerts argument reports that the job already alerts in this check.
//
// A page restarts the wait for the first reminder. So do the end of a pause and a record without RemindAt, which
// an earlier release has written. An upgrade therefore sends no reminder.
func (r Record) WithReminder(o Observation, alerts bool, now time.Time) Record {
	if o.Paused || !r.State.hasReminders() {
		r.RemindAt = 0
		return r
	}

	pages := alerts && r.alertSubject() == r.State
	if pages || r.RemindAt == 0 {
		r.RemindAt = now.Add(dailyReminder).UnixMilli()
		return r
	}

	due := now.Add(reminderSlack).UnixMilli() >= r.RemindAt
	if !due || alerts || !o.Full || o.readFailed() {
		return r
	}

	found, reason := r.problemToReport(o, now)
	awaitsRecovery := r.QuietSince != 0
	if awaitsRecovery || !found.hasReminders() {
		return r
	}

	return r.remind(found, reason, now)
}

// remind makes a reminder the record's only news, and schedules the next reminder.
func (r Record) remind(found State, reason string, now time.Time) Record {
	onset := time.UnixMilli(r.Cause)
	reminder := notice{subject: stillFailing, text: "reminder of a problem since " + formatTime(onset) + ": " + reason}
	if found == Overdue {
		reminder.subject = stillOverdue
	}
	r.notices = &noticeNews{list: []notice{reminder}, only: true}

	wait := dailyReminder
	if now.Sub(onset) >= weeklyAfter {
		wait = remindEvery
	}
	r.RemindAt = now.Add(wait).UnixMilli()
	return r
}

// hasReminders is false for a disabled trigger and a bypass, because their cause cannot go out of date.
func (s State) hasReminders() bool { return s == Failing || s == Overdue }

func (r Record) isReminder() bool {
	subject := r.alertSubject()
	return subject == stillFailing || subject == stillOverdue
}

// HasEvent reports whether the update has an alert other than a reminder.
func (u Update) HasEvent() bool { return u.withoutReminder().Alerts }

// withoutReminder returns the update as if no reminder were due.
func (u Update) withoutReminder() Update {
	if u.After.isReminder() {
		u.After.notices = nil
		u.Alerts = false
	}
	return u
}
