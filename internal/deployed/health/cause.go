package health

import (
	"cmp"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/solotick/solotick/internal/base/errtext"
	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// heartbeatGrace allows for clock skew before a single dead holder makes a job failing.
const heartbeatGrace = time.Minute

const invalidPause = "its pause record is invalid"

// failure returns [Report.Failure].
func failure(j Job, s control.State, now time.Time) string {
	switch {
	case s.Rests:
		return invalidPause
	case s.Chain != nil:
		if u := Worst(s, now); u.Failing {
			return u.problem(now)
		}
		return ""
	case j.Spec.FinishWithin > 0: // the observer does not retry a forced rerun or a run without a tick
		return ""
	case Expired(s, now.Add(-heartbeatGrace)):
		return crashed(s)
	}
	return failedRun(s.Prev)
}

func crashed(s control.State) string {
	return "a run crashed or timed out; its last heartbeat was at " + formatTime(s.Renewed)
}

// failedRun describes a run that failed, or returns "".
func failedRun(r *control.Record) string {
	switch {
	case r == nil:
		return ""
	case r.Ended.IsZero():
		return fmt.Sprintf("the run that started at %s crashed or timed out", formatTime(r.Started))
	case singleton.Outcome(r.Outcome).Err():
		return fmt.Sprintf("the run that started at %s ended with outcome %s: %s", formatTime(r.Started), r.Outcome, errtext.Plain(excerpt(r.Err)))
	}
	return ""
}

// problem describes why a unit of an unfinished tick makes no progress, or returns "".
func (u Unit) problem(now time.Time) (text string) {
	s := u.State
	switch {
	case !u.Failing && !u.Stuck(now):
		return ""
	case Holder(s, now) == phase.Dead && s.Run != nil && !s.Run.Tick.After(s.Tick):
		// The holder died during other work, and no attempt has taken over.
	case Holder(s, now) == phase.Dead:
		text = crashed(s)
	case s.Prev != nil && s.Prev.Tick.After(s.Tick):
		text = failedRun(s.Prev)
	}
	switch {
	case u.Attempts > 1:
		text = fmt.Sprintf("%d attempts made no progress: %s", u.ended(), cmp.Or(text, "no run recorded an error, so the function may be throttled or fail during init"))
	case text == "":
		return ""
	}
	if loop := LoopState(s.Cursor); loop != "" {
		text += "; " + loop
	}
	if u.Partition != nil {
		text = fmt.Sprintf("partition %d: %s", u.Partition.Index, text)
	}
	return text
}

// ended returns the number of attempts without progress that are no longer running.
func (u Unit) ended() int {
	if u.Phase == phase.Running {
		return u.Attempts - 1
	}
	return u.Attempts
}

// cause returns [Report.Cause].
func cause(r Report, now time.Time) string {
	s := r.Lock
	last := LastRun(s)
	holder := Holder(s, now)
	idleSinceDue := holder == phase.Free && last.Started.Before(r.Overdue)
	diedBeforeDue := holder == phase.Dead && s.Renewed.Before(r.Overdue)
	switch {
	case s.Rests:
		return invalidPause
	case len(s.Faults) > 0:
		return s.Faults[0]
	case s.Chain != nil:
		return unfinishedCause(r, now)
	case idleSinceDue, diedBeforeDue:
		return "no run has started since it was due: the tick was never delivered, or the function cannot start or cannot acquire its lock"
	case holder == phase.Dead:
		return crashed(s)
	case holder != phase.Free && r.Failure != "": // the holder is a later run, which may fail too
		return r.Failure
	case holder != phase.Free:
		return "the lock is still held by " + cmp.Or(s.Holder, "a client without a label")
	}
	return cmp.Or(failedRun(&last), fmt.Sprintf("the last run started at %s and ended with outcome %s, but did not complete this tick", formatTime(last.Started), last.Outcome))
}

// unfinishedCause says why a started tick is overdue, and what happens next.
func unfinishedCause(r Report, now time.Time) string {
	c := r.Lock.Chain
	problem := Worst(r.Lock, now).problem(now)
	resumes := "it resumes at the next tick"
	if r.Disabled {
		resumes = "its schedule is off, so it waits for `solotick resume`"
	}
	ends := "its FinishWithin period has ended, and " + resumes
	if r.Phase != phase.OutOfTime {
		ends = "its FinishWithin period allows no further attempt, and " + resumes
	}
	wait := WaitUntil(r.Lock, now)
	continues := Resumes(r.Lock, now)
	switch {
	case c.Skipping:
		return "the command that skips the tick has not finished"
	case c.StoppedBy != "":
		return "it was stopped by " + c.StoppedBy + "; " + resumes
	case problem != "" && !continues:
		return ends + "; " + problem
	case problem != "":
		return "the observer is still retrying it; " + problem
	case !wait.IsZero() && !continues: // the function or the observer does not extend the period
		return "its handler asked to wait until " + formatTime(wait) + ", which is after its FinishWithin period; " + resumes + " after that time"
	case !wait.IsZero():
		return "its handler asked to wait until " + formatTime(wait) + ", and the observer continues it then"
	case !continues:
		return ends
	case c.Invocations == 0:
		return "it is queued, but the observer has not invoked the job"
	case r.Neglected(now):
		return "the observer has not invoked the job to continue it"
	}
	return fmt.Sprintf("it is still running after %d invocations, because each new tick or wait grants more time; if its cursor never ends, it runs until an operator pauses the job", c.Invocations)
}

// Neglected reports whether the observer should have continued the unfinished tick by now. That is so if
// every awaited unit has been ready for longer than observerLag.
func (r Report) Neglected(now time.Time) bool {
	for _, u := range awaited(r.Lock, now) {
		lastActive := latest(LastRun(u.State).Ended, u.State.Renewed, LastRun(r.Lock).Ended)
		readySince := later(lastActive, u.next)
		if u.Phase != phase.Ready || now.Sub(readySince) <= observerLag {
			return false
		}
	}
	return true
}

// excerpt appends "..." to an error that the lock item may have truncated.
func excerpt(text string) string {
	const storedBytes = 120
	if len(text) > storedBytes-utf8.UTFMax && !strings.Contains(text, "…") { // only earlier releases omit the mark
		return text + "..."
	}
	return text
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
