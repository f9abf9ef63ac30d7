package why

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// BetterTick returns a more relevant tick to explain, or the zero time. A tick is more
// relevant if the job's last run left it unfinished and the diagnosis does not mention that.
func (f *Facts) BetterTick(a Diagnosis) time.Time {
	s := f.State
	if f.Latest && s.Chain != nil && !s.Chain.Tick.Equal(f.Tick) {
		return s.Chain.Tick
	}
	last := cmp.Or(s.Run, s.Prev)
	if !f.Latest || last == nil || !last.Tick.After(s.Tick) || last.Tick.Equal(f.Tick) || s.Held() && !f.holderDied() {
		return time.Time{}
	}
	// A tick that went missing after the failure is the more recent problem.
	missing := slices.Contains([]Reason{NoTrace, Unknown, Disabled}, a.Reason)
	if last.Tick.After(f.Tick) || a.Reason == JustDue || a.Reason == NotDue || missing && !last.Started.Before(f.Tick) {
		return last.Tick
	}
	return time.Time{}
}

// leadWithFailure puts a failed rerun, or a failed run without a tick, before the statement
// that the tick is done. The reason code still describes the tick.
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
		lead = &Diagnosis{Text: failure, Next: f.logHint(r.LogStream) + fixAndRerun, Command: f.forRun(r).rerun(!r.Tick.IsZero() && !r.Tick.After(f.State.Tick))}
	default:
		return
	}
	a.Notes = append(a.Notes, a.Text)
	a.Text, a.Next, a.Command = lead.Text, lead.Next, lead.Command
}

// InStoredGap reports whether the tick is in the gap that the lock item records.
func (f *Facts) InStoredGap() bool {
	g := f.State.Gap
	// The stored bounds are rounded outward to whole seconds.
	return g != nil && !g.From.IsZero() && f.Tick.Truncate(time.Second).After(g.From) && !f.Tick.After(g.To) && !f.Tick.After(f.State.Tick)
}

// skippedByOperator applies if an operator marked the tick as done and no run has covered it since.
func skippedByOperator(f *Facts) *Diagnosis {
	_, gap, _ := f.coverage()
	if gap == nil || !gap.Tick.Equal(gap.To) && f.superseded() { // A gap caused by CatchUp ends before the tick that recorded it.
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
	return fmt.Sprintf("No run covered the time from %s to %s. To run this tick:", f.words.Tick(gap.From), f.words.Tick(gap.To))
}

// addCursor reports the stored cursor. If the run failed, it adds the ways to get past the cursor.
func (f *Facts) addCursor(a *Diagnosis) {
	s := f.State
	if s.Cursor == "" {
		return
	}
	a.Cursor, a.CursorTick = s.Cursor, s.CursorTick
	if !s.CursorTick.After(s.Tick) {
		a.Notes = append(a.Notes, fmt.Sprintf("The forced rerun of %s is unfinished at cursor %s. The next tick discards that cursor.", f.words.Tick(s.CursorTick), show.Quote(s.Cursor)))
		return
	}
	a.Notes = append(a.Notes, fmt.Sprintf("Tick %s is unfinished at cursor %s. Later ticks wait until it is finished.", f.words.Tick(s.CursorTick), show.Quote(s.Cursor)))
	if f.holderDied() || !s.Held() && s.Prev != nil && slices.Contains([]Reason{Failed, Released}, Reason(s.Prev.Outcome)) {
		a.Also = append(a.Also, Step{
			"If every run fails at this cursor, move it, or use --clear-cursor or --skip:",
			f.command("progress", "--set-cursor", "CURSOR", "--reason", "..."),
		})
	}
}

// yielded reports whether a run ran out of time and left a cursor for the next run.
func (f *Facts) yielded(outcome string) bool {
	return (Reason(outcome) == OutOfTime || Reason(outcome) == Continued) && f.State.Cursor != "" && f.State.CursorTick.After(f.State.Tick)
}
