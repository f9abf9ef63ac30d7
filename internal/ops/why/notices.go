package why

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// affects reports whether a notice is about the tick, or about an interval that includes it.
func (f *Facts) affects(n health.Notice) bool {
	return f.Tick.Equal(n.Tick) || (n.Kind == health.WorkLeft && f.Tick.After(n.Since) && f.Tick.Before(n.Tick))
}

// noticeStep returns the advice for a notice. It has no command if the job's function is unknown.
func (f *Facts) noticeStep(n health.Notice) Step {
	if !f.deployed() {
		return Step{n.Advice, Command{line: f.FormatCommand(append([]string{"run", f.Spec.Name}, n.Flags...)...) + " # with --stack instead of --table"}}
	}
	return Step{n.Advice, f.runCommand(n.Flags...)}
}

// leftWork diagnoses a tick that completed as a gap, because its handler did not call its loop.
func leftWork(f *Facts) *Diagnosis {
	for _, n := range health.Notices(f.State) {
		if n.Kind == health.WorkLeft && f.affects(n) {
			step := f.noticeStep(n)
			return &Diagnosis{Reason: Gap, Text: fmt.Sprintf("%s: %s.", f.Spec.Name, n.Text), Next: step.Text, Command: step.Command, final: true}
		}
	}
	return nil
}

// addNotices lists the work that the tick may lack. If the operator asked about the job's current
// state, it includes earlier ticks, because an alert may be about one of them.
func (f *Facts) addNotices(a *Diagnosis) {
	var steps []Step
	for _, n := range slices.Backward(health.Notices(f.State)) {
		if !f.Latest && !f.affects(n) {
			continue
		}
		a.Notices = append(a.Notices, n)
		if step := f.noticeStep(n); step.Command != a.Command || !a.final {
			steps = append(steps, Step{sentence(n.Text) + " " + step.Text, step.Command})
		}
	}
	if g := f.State.Gap; f.Latest && f.Spec.After != "" && g != nil && !g.From.IsZero() && len(f.State.Undone) == 0 && a.Reason != Gap && !f.InStoredGap() {
		text := "No run covered " + f.words.Interval("the time from ", g.From, g.To) + ". After any rerun of the upstream jobs, cover it:"
		steps = append(steps, Step{text, f.forRun(&control.Record{Tick: g.To}).rerun(true)})
	}
	if len(steps) > 0 && (a.Reason == Completed || a.Reason == Covered) && a.Command == (Command{}) {
		a.Next, a.Command, a.final, steps = steps[0].Text, steps[0].Command, true, steps[1:]
	}
	a.Also = append(a.Also, steps...)
}

// addLoops explains each cursor that marks the end of a loop.
func (f *Facts) addLoops(a *Diagnosis) {
	s := f.State
	add := func(subject, cursor string, restart Command, flags ...string) {
		switch {
		case itemloop.IsFinished(cursor):
			a.Notes = append(a.Notes, fmt.Sprintf("%s: %s. Do not clear the cursor, because the whole loop would run again.", subject, health.LoopState(cursor)))
		case itemloop.IsRefused(cursor):
			a.Notes = append(a.Notes, fmt.Sprintf("%s: %s. First deploy a handler with one loop over all sources, or move the second loop to a job with After.", subject, health.LoopState(cursor)))
			a.Also = append(a.Also,
				Step{"If the new loop covers all sources, restart it, which repeats the pages of the first loop:", restart},
				Step{"If the new handler has only the first loop, accept that loop as finished:", f.command("progress", append(flags, "--set-cursor", itemloop.Finished, "--reason", "...")...)})
		}
	}
	if s.CursorTick.After(s.Tick) {
		add("Tick "+f.words.Tick(s.CursorTick), s.Cursor, f.command("progress", "--clear-cursor", "--reason", "..."))
	}
	for _, p := range s.Partitions {
		if index := strconv.Itoa(p.Index); p.Status != control.PartitionDone && p.State.CursorTick.Equal(s.CursorTick) {
			add("Partition "+index, p.State.Cursor, f.command("progress", "--partition", index, "--clear-cursor", "--reason", "..."), "--partition", index)
		}
	}
	if r := s.Rerun; r != nil && !r.Done {
		tick := r.Tick.UTC().Format(time.RFC3339Nano)
		add("The rerun of "+f.words.Tick(r.Tick), r.Cursor, f.runCommand("--tick", tick, "--force", "--restart"), "--tick", tick)
	}
}
