package why

import (
	"fmt"
	"slices"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/installation"
)

// considerOutage names an outage of the lock table as the cause of a tick that never acquired the
// lock. Without evidence, it only offers the command that recovers from an outage.
func (f *Facts) considerOutage(a *Diagnosis) {
	if f.Found == nil || f.Replaced != nil || !a.Command.runs || slices.ContainsFunc(f.Runs, func(run events.Detail) bool { return run.About().Token > 0 }) {
		return
	}
	step := Step{"If an outage of the lock table dropped this tick, run the newest due tick of every job:", Command{line: f.FormatCommand("run", "", "--due")}}
	failed := !f.TableFailed.IsZero()
	if failed {
		cause := fmt.Sprintf("The lock table %s was failing at %s, and no run starts without its lock.", installation.Name, f.words.Time(f.TableFailed))
		if a.Reason == NoTrace {
			a.Text, a.Next = f.name()+" has no recorded run.", "To run it now:"
		}
		a.Text, step.Text = a.Text+" "+cause, "To run the newest due tick of every job that the outage affected:"
	}
	unexplained := a.Reason == NoTrace || (a.Reason == Blocked && !f.State.Held())
	if (failed || (unexplained && f.Due)) && !f.superseded() {
		a.Also = append(a.Also, step)
	}
}
