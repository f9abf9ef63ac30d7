package why

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// Remember adds what a run left on the lock's item, if it was one of the tick and the
// history does not have as much of it: events come late, or not at all.
func (f *Facts) Remember(r *control.Record) {
	if r == nil || !r.Tick.Equal(f.Tick) {
		return
	}
	h := events.Header{Job: f.Spec.Name, Tick: r.Tick, RequestID: r.RequestID, At: cmp.Or(r.Ended, r.Started)}
	var source events.Kind
	for i, d := range f.Runs {
		of := d.About()
		if of.RequestID != r.RequestID || of.At.Before(r.Started) { // another run
			continue
		}
		if !of.At.Before(h.At) {
			return
		}
		if began, is := d.(events.RunStarted); is { // its own
			source = began.TickSource
			f.Runs = slices.Delete(f.Runs, i, i+1)
			break
		}
	}
	if r.Ended.IsZero() {
		f.Runs = append(f.Runs, events.RunStarted{Header: h, Began: r.Started, LogStream: r.LogStream})
	} else {
		f.Runs = append(f.Runs, events.RunEnded{
			Header: h, Began: r.Started, Outcome: r.Outcome, Error: r.Err, TickSource: source, LogStream: r.LogStream, WorkedMS: r.Ended.Sub(r.Started).Milliseconds(),
		})
	}
	f.SortRuns()
}

// SortRuns puts the newest run first.
func (f *Facts) SortRuns() {
	slices.SortStableFunc(f.Runs, func(a, b events.Detail) int { return b.About().At.Compare(a.About().At) })
}

// completed: the item says so, or the run itself does.
func completed(f *Facts) *Answer {
	done := f.State.Tick.Equal(f.Tick)
	for _, d := range f.Runs {
		r, is := d.(events.RunEnded)
		done = done || is && r.DoneTick.Equal(f.Tick) // by a run that is not on record
		if is && r.Outcome == "completed" {
			text := fmt.Sprintf("It did run: %s was completed at %s, after %s of work.", f.name(), f.words.Time(r.At), worked(r))
			return &Answer{Reason: Completed, Text: text, Next: f.nothingToDo() + "."}
		}
	}
	if !done || f.Tick.IsZero() {
		return nil
	}
	return &Answer{Reason: Completed, Text: fmt.Sprintf("It did run: %s is completed.", f.name()), Next: f.nothingToDo() + "."}
}

func worked(r events.RunEnded) string { return show.Span(time.Duration(r.WorkedMS) * time.Millisecond) }

// lastRun: no due time is in question, so it is how the last run ended, which had none.
func lastRun(f *Facts) *Answer {
	if !f.Tick.IsZero() {
		return nil
	}
	f.Remember(f.State.Prev)
	return cmp.Or(completed(f), ended(f))
}

// ended: a run of the tick is on record.
func ended(f *Facts) *Answer {
	var r events.RunEnded
	switch d := f.mostTelling().(type) {
	case nil:
		return nil
	case events.RunStarted:
		return f.died(d)
	case events.RunEnded:
		r = d
	}
	outcome := singleton.Outcome(r.Outcome)
	became, because := f.words.Outcome(show.Result(r))
	a := &Answer{Reason: Reason(r.Outcome), Next: f.nextCovers(), Command: f.rerun(false)}
	switch outcome {
	case singleton.Queued: // and not any more
		a.Reason = Skipped
	case singleton.Superseded:
		a.Reason = Covered
	case singleton.Paused:
		if f.State.Rests {
			a.Next, a.Command = f.endOfPause()
		}
	case singleton.Expired:
		because = fmt.Sprintf("it came %s late, and the job takes none that is older than %s", show.Between(f.Tick, r.At, 0), show.Span(f.Spec.MaxAge))
	default:
	}
	a.Text = f.name() + " " + became
	if because != "" {
		a.Text += " because " + because + "."
		return a
	}
	a.Text += " at " + f.words.Time(r.At)
	if outcome != show.Released {
		a.Text += ", after " + worked(r) + " of work"
	}
	if r.Error != "" && r.StoppedBy == "" && r.StoppedFor.IsZero() { // who asked it to stop has been named
		a.Text += ": " + r.Error
	}
	a.Text += "."
	if outcome != singleton.Stopped {
		a.Next, a.Command = f.afterFailure(r)
	}
	return a
}

// mostTelling returns what says most about the tick: its newest run, but a delivery that
// only found it done or begun says less than any other. It is nil without a run.
func (f *Facts) mostTelling() (found events.Detail) {
	for _, d := range f.Runs {
		r, ended := d.(events.RunEnded)
		if !ended || r.Outcome != "duplicate" && r.Outcome != "superseded" {
			return d
		}
		if found == nil {
			found = d
		}
	}
	return found
}

// retriesBegin is when Lambda's retries, after one minute and two more, have begun.
const retriesBegin = 4 * time.Minute

// afterFailure says what to do after a run that Lambda was told has failed, or whose lock
// was freed. Lambda tries nothing again that a person invoked and waited for.
func (f *Facts) afterFailure(r events.RunEnded) (next string, command Command) {
	scheduled := r.TickSource == events.KindSchedule || r.TickSource == events.KindRule
	tries := 0 // of one delivery: a retry has the same request id
	for _, d := range f.Runs {
		if d.About().RequestID == r.RequestID {
			tries++
		}
	}
	if scheduled && Reason(r.Outcome) != Released && tries <= f.Spec.Retries && f.Now.Sub(r.At) < retriesBegin {
		return fmt.Sprintf("Lambda tries it again within minutes (%d of %d tries so far). To watch:", tries, f.Spec.Retries+1), f.typed("watch")
	}
	return f.logOf(r.LogStream) + "Mend the cause, then run it again:", f.rerun(false)
}

// logOf says where the log of a run is, if that is known.
func (f *Facts) logOf(stream string) string {
	if f.Logs == "" || stream == "" {
		return ""
	}
	return fmt.Sprintf("Its log is in %s, stream %s. ", f.Logs, stream)
}

// died: a run began, and nothing ended it.
func (f *Facts) died(r events.RunStarted) *Answer {
	a := &Answer{
		Reason: Died, Text: fmt.Sprintf("%s began at %s and never said how it ended: killed, out of memory or cut off by the function's timeout.", f.name(), f.words.Time(r.Began)),
		Next: f.nextCovers(), Command: f.rerun(false),
	}
	if log := f.logOf(r.LogStream); log != "" {
		a.Next = log + "To run it again:"
	}
	return a
}

// deadLetter: the tick was given up.
func deadLetter(f *Facts) *Answer {
	l := f.Letter
	if l == nil {
		return nil
	}
	a := &Answer{Reason: DeadLetter, Next: "Mend the cause, then run it again:", Command: f.rerun(false)}
	how := fmt.Sprintf("failed at every try, %d in all,", l.Tries)
	switch {
	case l.Undelivered:
		a.Reason, how = Undelivered, "could not be handed to Lambda"
	case l.Condition == "EventAgeExceeded":
		how = "waited for longer than its age limit"
	case l.Condition == "ZeroReservedConcurrency": // as when the table is restored
		how = "was not tried, because its function has a reserved concurrency of 0,"
		if f.Start != "" {
			a.Next, a.Command = "If nobody is restoring the lock table, let the function start again; the next tick covers what was due:", Command{line: f.Start}
		}
	case l.Tries == 1:
		how = "failed at its only try"
	}
	a.Text = f.name() + " " + how + " and lies in the dead-letter queue"
	if l.Error != "" {
		a.Text += ": " + l.Error
	}
	a.Text += "."
	return a
}
