package why

import (
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// delivery is how long a tick may take from its due time to a run that says
// something: Scheduler is precise to the minute, and a cold start takes its time.
const delivery = 90 * time.Second

// ahead: the time in question has not come.
func ahead(f *Facts) *Answer {
	if !f.Tick.After(f.Now) {
		return nil
	}
	a := &Answer{
		Reason: NotDue, Text: fmt.Sprintf("%s is not due yet: %s lies ahead.", f.Spec.Name, f.words.Tick(f.Tick)),
		Next: "To run now what is due:", Command: f.toRun("--tick", "now"),
	}
	if !f.Deployed {
		a.Next, a.Command = "To run it now, without a tick:", f.rerun(false)
	}
	if !f.NextTick.IsZero() && !f.NextTick.Equal(f.Tick) {
		a.Next = fmt.Sprintf("It is due next at %s. %s", f.words.Tick(f.NextTick), a.Next)
	}
	return a
}

// beforeAnyTick: no job takes such a tick, so the year is mistyped.
func beforeAnyTick(f *Facts) *Answer {
	if f.Tick.IsZero() || f.Tick.UnixMilli() > 0 {
		return nil
	}
	return &Answer{
		Reason: NotDue, Text: fmt.Sprintf("%s was not due at %s: there are no ticks before 1970.", f.Spec.Name, f.words.Tick(f.Tick)),
		Next: "Check the year, or ask for the last time that it was due:", Command: f.typed("why"),
	}
}

// notDue: the schedule has no such time.
func notDue(f *Facts) *Answer {
	if f.Tick.IsZero() || f.Due || f.Before.IsZero() && f.Next.IsZero() {
		return nil
	}
	schedule := f.Spec.Schedule
	if f.Spec.TimeZone != "" {
		schedule += " in " + f.Spec.TimeZone
	}
	a := &Answer{Reason: NotDue, Text: fmt.Sprintf("%s is not due at %s: its schedule is %s.", f.Spec.Name, f.words.Tick(f.Tick), schedule)}
	if f.Before.IsZero() {
		a.Next = fmt.Sprintf("It is due for the first time at %s.", f.words.Tick(f.Next))
		return a
	}
	a.Next = fmt.Sprintf("Ask for the last time before, %s:", f.words.Tick(f.Before))
	a.Command = f.typed("why", "--at", f.Before.UTC().Format(time.RFC3339))
	return a
}

// disabled: nobody has sent the tick.
func disabled(f *Facts) *Answer {
	if !f.Disabled || f.superseded() {
		return nil
	}
	return &Answer{
		Reason: Disabled, Text: fmt.Sprintf("%s was not delivered: the stack deploys the schedule of %s disabled.", f.name(), f.Spec.Name),
		Next: "Deploy it enabled. To run it now:", Command: f.rerun(false),
	}
}

// justDue: it is too early for a run to have said something.
func justDue(f *Facts) *Answer {
	contends := f.Spec.Contend()
	if f.State.Held() { // perhaps with a longer lease, or the job's policy is to wait
		contends = max(contends, f.Spec.Timeout)
	}
	if !f.Due || f.superseded() || f.Now.Sub(f.Tick) > delivery+contends {
		return nil
	}
	so := "no run has said anything yet"
	if f.State.Held() {
		so = "may be waiting for the lock, which is held by " + f.words.Holder(f.State)
	}
	return &Answer{
		Reason: JustDue, Text: fmt.Sprintf("%s was due %s, and %s.", f.name(), show.Ago(f.Now, f.Tick), so),
		Next: "Wait a minute, and watch:", Command: f.typed("watch"),
	}
}

// unread: without the history nobody can tell.
func unread(f *Facts) *Answer {
	if len(f.Unread) == 0 || f.superseded() {
		return nil
	}
	return &Answer{
		Reason: Unknown, Text: fmt.Sprintf("%s is not completed, and what would say why could not be read.", f.name()),
		Next: "What is missing is named below: get it, and ask again; or run it:", Command: f.rerun(false),
	}
}

// covered: a later run did its work.
func covered(f *Facts) *Answer {
	if !f.superseded() {
		return nil
	}
	return &Answer{Reason: Covered, Text: fmt.Sprintf("%s has no run of its own on record.", f.name())}
}

// noTrace: the tick was due, and nothing anywhere knows of it.
func noTrace(f *Facts) *Answer {
	if !f.Due {
		return nil
	}
	a := &Answer{
		Reason: NoTrace, Text: fmt.Sprintf("%s left no trace: it was never delivered, its function did not start, or its event was lost.", f.name()),
		Next: "Run it:", Command: f.rerun(false),
	}
	if f.Logs != "" {
		a.Next = fmt.Sprintf("See what its log says, %s, and run it:", f.Logs)
	}
	return a
}

// neverRun is for a job of which no schedule is known, and no run that would tell.
func neverRun(f *Facts) *Answer {
	a := &Answer{Reason: Unknown, Next: "To run it now:", Command: f.rerun(false)}
	switch {
	case !f.State.Exists:
		a.Reason, a.Text = NoTrace, fmt.Sprintf("%s has never run: its lock has no item.", f.Spec.Name)
		a.Next, a.Command = "See which schedule or program should start it.", Command{}
	case !f.Tick.IsZero():
		a.Text = fmt.Sprintf("%s has no run on record.", f.name())
	default:
		a.Text = fmt.Sprintf("Nothing keeps %s from running: its lock is free and the job is not paused.", f.Spec.Name)
	}
	return a
}
