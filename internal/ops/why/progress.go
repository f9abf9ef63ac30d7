package why

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// BetterTick returns the tick that the job's last run left unfinished, if that tick explains the
// job's state better than diagnosis a does. Otherwise it returns the zero time.
func (f *Facts) BetterTick(a Diagnosis) time.Time {
	s := f.State
	if f.Latest && s.Chain != nil && !s.Chain.Tick.Equal(f.Tick) {
		return s.Chain.Tick
	}
	last := cmp.Or(s.Run, s.Prev)
	if !f.Latest || last == nil || !last.Tick.After(s.Tick) || last.Tick.Equal(f.Tick) || s.Held() && !f.holderDied() {
		return time.Time{}
	}
	// If f.Tick became due after the last run started and has no record, keep explaining f.Tick,
	// because it is the more recent problem.
	missing := slices.Contains([]Reason{NoTrace, Unknown, Disabled}, a.Reason)
	if last.Tick.After(f.Tick) || a.Reason == JustDue || a.Reason == NotDue || missing && !last.Started.Before(f.Tick) {
		return last.Tick
	}
	return time.Time{}
}

// leadWithFailure handles a failure that followed a completed tick, such as a failed forced rerun.
// It makes the failure the main text of the diagnosis, and moves the text about the completed tick
// to the notes. The reason code does not change.
func (f *Facts) leadWithFailure(a *Diagnosis) {
	if !f.Latest || f.Tick.IsZero() || f.State.Tick.Before(f.Tick) || a.Reason == Gap {
		return
	}
	failure := f.lastFailure(a.Reason)
	var lead *Diagnosis
	switch {
	case f.holderDied():
		lead = holding(f.forRun(f.State.Run))
	case failure != "" && !f.State.Held():
		r := f.State.Prev
		lead = &Diagnosis{Text: failure, Next: f.logHint(r.LogStream) + fixAndRerun, Command: f.forRun(r).repeatRun()}
	default:
		return
	}
	a.Notes = append(a.Notes, a.Text)
	a.Text, a.Next, a.Command = lead.Text, lead.Next, lead.Command
}

// InStoredGap reports whether the tick is in the unprocessed interval (gap) stored in the lock
// item.
func (f *Facts) InStoredGap() bool {
	g := f.State.Gap
	// The stored bounds are rounded outward to whole seconds.
	return g != nil && !g.From.IsZero() && f.Tick.Truncate(time.Second).After(g.From) && !f.Tick.After(g.To) && !f.Tick.After(f.State.Tick)
}

// skippedByOperator diagnoses a tick that an operator skipped with `solotick progress --skip`,
// unless a run has processed the tick's work since.
func skippedByOperator(f *Facts) *Diagnosis {
	_, gap, _ := f.coverage()
	// A gap from --skip ends exactly at gap.Tick. A gap that ends earlier was caused by the CatchUp
	// limit, not by an operator.
	if gap == nil || !gap.Tick.Equal(gap.To) && f.superseded() {
		return nil
	}
	by := "an operator"
	for _, d := range f.Since {
		if skip, is := d.(events.ControlChanged); is && skip.Control == events.ControlSkip && skip.Tick.Equal(gap.To) {
			by = fmt.Sprintf("%s at %s: %s", skip.By, f.words.Time(skip.At), skip.Why)
		}
	}
	return &Diagnosis{Reason: Gap, Text: fmt.Sprintf("%s was skipped by %s.", f.name(), by), Next: f.uncovered(gap), Command: f.rerun(true)}
}

func (f *Facts) uncovered(gap *events.Gap) string {
	return "No run covered " + f.words.Interval("the time from ", gap.From, gap.To) + ". To run this tick:"
}

// addCursor adds the job's saved cursor to the diagnosis. If the last run failed, it also suggests
// changing the cursor, in case a bad item at that position makes every run fail.
func (f *Facts) addCursor(a *Diagnosis) {
	s := f.State
	if s.Cursor == "" {
		return
	}
	a.Cursor, a.CursorTick = s.Cursor, s.CursorTick
	if !s.CursorTick.After(s.Tick) || itemloop.IsMark(s.Cursor) { // see addRerun and addLoops
		return
	}
	a.Notes = append(a.Notes, fmt.Sprintf("Tick %s is unfinished at cursor %s. Later ticks wait until it is finished.", f.words.Tick(s.CursorTick), show.Quote(s.Cursor)))
	if loopsOverItems(s.Cursor) { // see addFailedItems
		return
	}
	if f.holderDied() || !s.Held() && s.Prev != nil && slices.Contains([]Reason{Failed, Released}, Reason(s.Prev.Outcome)) {
		a.Also = append(a.Also, Step{
			"If every run fails at this cursor, set a new cursor (or use --clear-cursor or --skip instead):",
			f.command("progress", "--set-cursor", "CURSOR", "--reason", "..."),
		})
	}
}

// addRerun adds an unfinished forced rerun to the diagnosis.
func (f *Facts) addRerun(a *Diagnosis) {
	text, flags := f.words.Rerun(f.State, f.Now)
	if text == "" {
		return
	}
	a.Rerun, a.Notes = f.State.Rerun, append(a.Notes, "The "+text+".")
	if resume := f.runCommand(flags...); flags != nil && f.deployed() && resume != a.Command {
		a.Also = append(a.Also, Step{"Only an operator continues a forced rerun. To resume it:", resume})
	}
}

// yielded reports whether a run ran out of time and left a cursor for the next run.
func (f *Facts) yielded(outcome string) bool {
	return (Reason(outcome) == OutOfTime || Reason(outcome) == Continued) && f.State.Cursor != "" && f.State.CursorTick.After(f.State.Tick)
}
