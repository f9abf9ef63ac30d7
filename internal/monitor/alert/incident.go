package alert

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/contract/overdue"
)

const (
	// maxUnsent keeps a job's events within one PutEvents request, and its item small.
	maxUnsent = 10
	// eventSpacing separates a delayed trigger or resolve from the next one, because EventBridge may
	// reorder events that are published together.
	eventSpacing = 30 * time.Second
	// keepIdle is how long a closed incident still rejects the changes of a stale check.
	keepIdle = time.Hour
	// testDuration is how long the incident of a test alert stays open.
	testDuration = 5 * time.Minute
)

// Incident is the state of a job's events. It is stored separately from the job's [Record], so that
// SNS and EventBridge can fail independently. Fields may be added but never changed.
type Incident struct {
	// Record is the job's record at its latest trigger. Only its Job is set before the first one.
	Record   Record  `json:"record"`
	Function string  `json:"function,omitempty"`
	Open     bool    `json:"open,omitempty"` // a trigger was queued, and its resolve was not
	Unsent   []Event `json:"unsent,omitempty"`
	// Last identifies the latest queued change. Each check finds it again until SNS accepts it.
	Last string `json:"last,omitempty"`
	// Tag is the tag of the first trigger until its resolve is published, and nil otherwise. The
	// resolve then takes the trigger's route, even if the function has changed or is gone.
	Tag *string `json:"tag,omitempty"`

	// The times are in Unix milliseconds.
	Changed   int64 `json:"changed,omitempty"`    // the latest check that found a change
	Hold      int64 `json:"hold,omitempty"`       // no trigger or resolve is published earlier
	TagFailed int64 `json:"tag_failed,omitempty"` // the first failure to read the tag for Unsent

	Version string `json:"version"` // changes with every write
}

// Update is what a check found about one job.
type Update struct {
	Before, After Record
	Alerts        bool // After must be published
	Observation   Observation
	Function      string
	At            time.Time
}

// Apply queues the event for an update, if there is one. It also opens or resolves an incident that disagrees
// with the job's health, as after an upgrade or a lost write. It ignores an update that is older than the
// incident's last change. It reports whether the incident has changed and must be stored.
//
// A reminder has no event, which would page again if an operator had resolved the pager's incident.
func (o Origin) Apply(in Incident, u Update) (Incident, bool) {
	u = u.withoutReminder()
	staleCheck := u.At.UnixMilli() < in.Changed
	if staleCheck {
		return in, false
	}

	record := u.After
	id := "" // identifies the alert; stays empty if the event only repairs the incident
	page, hasPaged := u.repeatedPage()
	switch {
	case u.Alerts:
		id = u.changeID()
	case !in.Open && u.hasProblem():
		// The job has a problem but no incident, so queue the missing trigger below.
	case !in.Open && hasPaged:
		record = page
	case in.Open && record.State == Healthy && !record.awaitsRepair():
		// The job is healthy but its incident is open, so queue the missing resolve below.
		record = in.advancedRecord(u)
		if record.State != Healthy || record.awaitsRepair() { // the job has not recovered from the problem that opened the incident
			return in, false
		}
	default: // the incident agrees with the job's health
		// The alert is no longer pending, so the same change may be queued again in the future.
		hadPendingAlert := in.Last != ""
		in.Last = ""
		return in, hadPendingAlert
	}

	in.Changed = u.At.UnixMilli()
	in.Function = cmp.Or(u.Function, in.Function)
	in.Record.Job = record.Job

	alreadyQueued := id != "" && id == in.Last // by an earlier check that found the same alert
	if alreadyQueued {
		return in, true
	}

	in.Last = id
	return o.queue(in, record, u), true
}

// hasProblem reports whether the job's state needs an open incident. It is false if the stored state may be out of
// date: the job is paused, could not be read, or has a trigger that works again. The message about that trigger
// can still be unsent after the resolve event.
func (u Update) hasProblem() bool {
	r := u.After
	o := u.Observation
	triggerIsBack := r.triggerWasOff() && r.LostAt == 0 && !o.NotFiring && o.Trigger == "" // a lost job has no observation
	return r.State != Healthy && r.State != Disappeared && !o.Paused && !o.readFailed() && !triggerIsBack
}

// advancedRecord returns the incident's copy of the record, advanced by this check. The copy dates from the
// incident's latest trigger, and is used after the job's own record has become healthy. The result is Healthy
// if an operator has closed the incident since that trigger, or if the check shows a recovery. The caller then
// resolves the incident.
func (in Incident) advancedRecord(u Update) Record {
	closedSinceTrigger := u.After.Closed > in.Record.Closed
	if closedSinceTrigger {
		return in.Record.dismiss(u.After.Reason).withRepair(u.Observation, in.Record.State)
	}
	return in.Record.nextState(u.Observation, u.At).withRepair(u.Observation, in.Record.State)
}

// action returns Trigger for an alert about a problem, and Resolve for a recovery, a closure, or the removal of a
// job with an open incident. It returns Notice for any other alert, such as skipped items of a job that is still
// failing, or a recovery that leaves an entry that has paged.
func (in Incident) action(r Record) string {
	subject := r.alertSubject()
	onlyNews := subject != r.State // such as skipped items
	removedWithoutIncident := r.State == Disappeared && !in.Open
	switch {
	case r.notices.pages():
		return Trigger
	case r.awaitsRepair() && r.State == Healthy:
		return Notice
	case subject == closed:
		return Resolve
	case onlyNews, removedWithoutIncident:
		return Notice
	case r.State == Healthy, r.State == Disappeared: // a removed job cannot recover
		return Resolve
	}
	return Trigger
}

// queue adds the event for a record's alert to Unsent. A trigger opens the incident, and a resolve
// closes it. If a recovery leaves unexpected missed ticks, a notice about them follows the resolve.
func (o Origin) queue(in Incident, r Record, u Update) Incident {
	action := in.action(r)
	in.Unsent = enqueue(in.Unsent, o.event(r, action, in.Function, u.At))
	switch action {
	case Trigger:
		in.Open = true
		in.Record = r
		// advancedRecord uses this copy to decide whether the job has recovered. Later checks do not update
		// the copy, so turn off both delays of a recovery: the job's own record has already waited.
		in.Record.Recovered = 0                                  // the job does not count as flapping
		in.Record.QuietSince = u.At.Add(-missedWait).UnixMilli() // the wait for missed ticks is already over
		in.Record.SkippedKeys = ""                               // large, and not needed for a recovery
	case Resolve:
		in.Open = false
		if notice, found := r.missedNotice(u.Observation); found { // a pager shows no text of a resolve
			in.Unsent = enqueue(in.Unsent, o.event(notice, Notice, in.Function, u.At))
		}
	}
	return in
}

// changeID returns a hash that is equal in all checks that find the same change. It covers the previous record, the
// alert's subject and, for news, the reason. It omits the reason for a state, which can differ between checks.
func (u Update) changeID() string {
	subject, reason := u.After.Change()
	reportsState := subject == u.After.State // and not news, such as skipped items
	if reportsState {
		reason = ""
	}
	before := u.Before.frozenText()
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, before, subject, reason)))[:32]
}

// frozenText returns a fixed list of the record's values, in braces. Queued changes are stored under a hash of this
// text, so do not change it, even if [Record] or its Job gains or loses a field.
func (r Record) frozenText() string {
	braced := func(values []any) string {
		list := fmt.Sprint(values)
		return "{" + list[1:len(list)-1] + "}" // instead of the slice's brackets
	}
	j := r.Job
	job := braced([]any{
		j.Name, j.Schedule, j.TimeZone, j.Takes, j.Disabled, j.Label, j.Tickless, 0, 0, j.MaxAge,
		j.FinishWithin, j.Lease, j.Window, j.After, j.Due, j.CatchUp, j.Problem,
	})
	const unexportedFields = "false <nil> <nil> false false <nil>" // always zero in a stored record
	return braced([]any{
		job, r.State, r.Reason, r.LastRun, r.LastTick, r.QuietSince, r.Recovered, r.Rerun, r.Off,
		r.Skipped, r.SkippedThrough, r.SkippedKeys, r.SkipsReported, r.SkippedAgain, r.Undone, r.Ignored,
		r.Gap, r.GapReported, r.Missed, r.MissedReported, r.Cause, r.CauseTick, r.Paused, unexportedFields,
	})
}

// enqueue returns a copy of unsent with the event at the end. A trigger replaces the unsent triggers and resolves,
// so that a backlog cannot delay a current problem. A resolve replaces an unsent resolve, and a notice replaces
// nothing. If the list then exceeds maxUnsent, the oldest notice is dropped.
//
// For example, adding a trigger to [trigger, notice, resolve] gives [notice, new trigger].
func enqueue(unsent []Event, added Event) []Event {
	replaced := func(old Event) bool {
		return old.Action != Notice && (added.Action == Trigger || added.Action == old.Action)
	}
	unsent = slices.DeleteFunc(slices.Clone(unsent), replaced)
	unsent = append(unsent, added)
	if len(unsent) > maxUnsent {
		oldestNotice := slices.IndexFunc(unsent, func(e Event) bool { return e.Action == Notice })
		return slices.Delete(unsent, oldestNotice, oldestNotice+1)
	}
	return unsent
}

// Due returns the events to publish now: all notices, and the oldest trigger or resolve unless Hold is
// in the future.
//
// For example, of [trigger, resolve, notice], it returns the trigger and the notice. Before Hold, it returns only
// the notice.
func (in Incident) Due(now time.Time) (due []Event) {
	onlyNotices := now.UnixMilli() < in.Hold
	for _, event := range in.Unsent {
		if event.Action == Notice || !onlyNotices {
			due = append(due, event)
		}
		if event.Action != Notice {
			onlyNotices = true // any later trigger or resolve waits for this one
		}
	}
	return due
}

// Attempted records an attempt to publish an event from [Incident.Due] with a tag. A trigger stores the tag,
// even if the attempt failed.
//
// An accepted event leaves Unsent, and an accepted resolve clears the tag. If an accepted trigger or resolve
// was late, or leaves other events unsent, the next trigger or resolve must wait for eventSpacing.
func (in Incident) Attempted(event Event, tag string, accepted bool, now time.Time) Incident {
	in.TagFailed = 0             // the wait for the tag is over
	if event.Action == Trigger { // even a failed request may have published the event
		in.Tag = &tag
	}
	if !accepted {
		return in
	}
	in.Unsent = slices.DeleteFunc(slices.Clone(in.Unsent), func(unsent Event) bool { return unsent == event })
	if event.Action == Resolve {
		in.Tag = nil
	}
	wasLate := now.Sub(event.At) > eventSpacing
	backlog := len(in.Unsent) > 0 || wasLate
	if event.Action != Notice && backlog {
		in.Hold = now.Add(eventSpacing).UnixMilli()
	}
	return in
}

// Idle reports whether the incident can be deleted: it is closed, has no unsent events, and has been
// inactive for keepIdle.
func (in Incident) Idle(now time.Time) bool {
	lastActive := time.UnixMilli(max(in.Changed, in.Hold))
	return !in.Open && len(in.Unsent) == 0 && now.Sub(lastActive) > keepIdle
}

// Test returns a test alert for a job's route, its trigger, and an incident that resolves the trigger
// later. Each test has a new key, so it never affects the job's own incident.
// An empty job tests the route of untagged jobs.
func (o Origin) Test(job, function, tag string, now time.Time) (Record, Event, Incident) {
	r := Record{
		Job:    overdue.JobEntry{Name: "test/" + rand.Text(), Label: cmp.Or(job, "untagged jobs")},
		Reason: "no action is needed; the tag is " + cmp.Or(tag, "missing"),
		test:   true,
	}
	trigger := o.event(r, Trigger, function, now)
	resolve := trigger
	resolve.Action = Resolve
	resolveAt := now.Add(testDuration)
	incident := Incident{Record: r, Function: function, Unsent: []Event{resolve}, Tag: &tag, Hold: resolveAt.UnixMilli()}
	return r, trigger, incident
}
