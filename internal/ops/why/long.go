package why

import (
	"fmt"
	"strconv"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// unfinished diagnoses a job with FinishWithin that has started a tick but not finished it. The
// unfinished tick is either f.Tick or an earlier tick that f.Tick is waiting for.
func unfinished(f *Facts) *Diagnosis {
	c := f.State.Chain
	if c == nil || !f.Tick.After(f.State.Tick) {
		return nil
	}
	started := f.forRun(&control.Record{Tick: c.Tick})
	a := started.explainChain()
	if f.Tick.After(c.Tick) {
		a.Reason, a.Text = Queued, f.name()+" is waiting for an earlier tick. "+a.Text
	}
	return a
}

func (f *Facts) explainChain() *Diagnosis {
	s := f.State
	a := &Diagnosis{Reason: Continued, Text: f.name() + " is in progress.", Next: "Wait for it, or watch it:", Command: f.command("watch")}
	report := health.Assess(f.Job, s, history.Watched{}, time.Time{}, f.Now) // a started tick depends only on the lock
	if s.Held() {
		a.Reason = Running
	}
	failing, waitEnd := f.explainFailure(a), health.WaitUntil(s, f.Now)
	halted := func(reason Reason, text string) {
		if failing {
			a.Notes = append([]string{a.Text}, a.Notes...)
		}
		a.Reason, a.Text, a.Command = reason, f.name()+" "+text+".", f.command("resume")
	}
	switch c := s.Chain; {
	case c.Skipping:
		halted(Stopped, "is being skipped")
		a.Next, a.Command = "If the command that skips the tick was interrupted, run that command again:", f.command("progress", "--skip", "--reason", "...")
	case f.deployed() && f.Spec.Partitions == 0 && len(s.Partitions) > 0:
		halted(Blocked, "has unfinished partitions, but the job no longer sets Partitions")
		a.Next, a.Command = "Deploy the job with Partitions until the tick is completed, or skip the tick:", f.command("progress", "--skip", "--reason", "...")
	case s.Rests:
		text := "is suspended because the job is paused"
		if s.Paused != nil {
			text += " " + f.words.Pause(*s.Paused)
		}
		halted(Paused, text)
		a.Next, a.Command = f.endOfPause()
	case c.StoppedBy != "":
		halted(Stopped, "was stopped by "+c.StoppedBy)
		if a.Next = "The work continues at the next tick. To continue now:"; f.Disabled {
			a.Next = "To continue:"
		}
	case !report.Overdue.IsZero():
		halted(Overdue, "is overdue: "+report.Cause)
		a.Next = "To continue now, with a new deadline:"
		if !failing && !waitEnd.IsZero() {
			a.Next = "To end the wait now:"
		} else if !failing && health.Resumes(s, f.Now) && !report.Neglected(f.Now) {
			a.Next, a.Command = "If the cursor does not approach the end of the data, pause the job:", f.command("pause", "--reason", "...")
		}
	case !failing && !waitEnd.IsZero() && report.Phase == phase.Delayed:
		halted(Continued, "is waiting: "+show.Wait(waitEnd, f.Zone))
		if a.Next = "The observer continues the tick after the wait. To end the wait now:"; !health.Resumes(s, f.Now) {
			a.Next = "The FinishWithin period ends first, so the work continues at the first tick after the wait. To end the wait now:"
		}
	}
	return a
}

// explainFailure reports whether the job or one of its partitions is failing. If so, it describes
// the failure in the diagnosis.
func (f *Facts) explainFailure(a *Diagnosis) bool {
	worst, subject := health.Worst(f.State, f.Now), f.name()
	lock := worst.State
	if len(f.State.Partitions) > 0 {
		subject += ": the final step"
	}
	if p := worst.Partition; p != nil {
		subject = fmt.Sprintf("%s: partition %d", f.name(), p.Index)
		if p.Status == control.PartitionFailed && p.State.Cursor != "" && health.LoopState(p.State.Cursor) == "" && !loopsOverItems(p.State.Cursor) {
			a.Also = append(a.Also, Step{
				"If every run fails at cursor " + show.Quote(p.State.Cursor) + ", move the cursor:",
				f.command("progress", "--partition", strconv.Itoa(p.Index), "--set-cursor", "CURSOR", "--reason", "..."),
			})
		}
	}
	failure, log := show.Failure(lock, f.Now), ""
	switch {
	case f.Dead && f.State.Held():
		a.Reason, failure = DeadHolder, "has died"
	case failure != "" && lock.Held():
		a.Reason = DeadHolder
	case failure != "":
		a.Reason, log = Reason(lock.Prev.Outcome), f.logHint(lock.Prev.LogStream)
	case worst.Stuck(f.Now):
		a.Reason, failure = NoTrace, fmt.Sprintf("was invoked %d times without progress: the function may be throttled or fail during init", worst.Attempts)
	default:
		return false
	}
	a.Text = subject + " " + failure + "."
	a.Next, a.Command = log+"The observer will retry it. To retry without a delay:", f.command("resume")
	if !health.Resumes(f.State, f.Now) {
		a.Next = log + "The FinishWithin period allows no further attempt, so the next tick retries it. To retry now:"
	}
	return true
}

// addProgress adds the progress of the job's unfinished tick to the diagnosis.
func (f *Facts) addProgress(a *Diagnosis) {
	if s := f.State; s.Chain != nil {
		a.Chain, a.Partitions = s.Chain, s.Partitions
		a.Notes = append([]string{fmt.Sprintf("Progress of tick %s: %s.", f.words.Tick(s.Chain.Tick), show.Chain(s, f.Now))}, a.Notes...)
	}
}

// totalWork formats the total running time of a completed tick, summed over all of its invocations.
func (f *Facts) totalWork(last events.RunEnded) string {
	n := 1
	for _, d := range f.Runs {
		if r, is := d.(events.RunEnded); is && !last.Forced && r.Outcome == string(singleton.Continued) {
			n++
			last.WorkedMS += r.WorkedMS
		}
	}
	if n == 1 {
		return worked(last)
	}
	return worked(last) + ", summed over " + show.Invocations(n)
}
