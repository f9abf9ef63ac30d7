package change

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// move is the change to the lock whose progress a job copies. That lock loses its start, so that the old job
// repeats nothing if it returns.
type move struct {
	source *operator.Client
	old    control.State
	to     control.Moved
	// active means that the old job is deployed and not paused. It keeps its start, because it goes on working.
	active  bool
	restore string // the command that gives the old lock its start back
}

// planMove decides what a copy does to the old lock. If the source is only a table, which does not show whether
// the job is deployed, the lock loses its start: a job that wrongly waits pages, but a repeat is silent.
func (e Edit) planMove(ctx context.Context, c, source *operator.Client, old control.State) (move, error) {
	m := move{source: source, old: old, to: control.Moved{To: e.Seen.Job}}
	if old.Table != e.Seen.Table {
		m.to.Stack = c.Stack
	}
	if err := e.checkNotMoved(m); err != nil {
		return move{}, err
	}

	j, deployed, err := source.JobOfLock(ctx, old.Job)
	if err != nil {
		return move{}, fmt.Errorf("cannot tell whether %s is still deployed: %w", old.Job, err)
	}
	triggered := deployed && !j.Disabled && (j.Found == nil || j.HasTrigger())
	m.active = triggered && !old.PauseInEffect && old.Moved == nil

	restore := []string{"progress", old.Job, "--start-from", old.Tick.Format(time.RFC3339Nano), "--reason", "restore"}
	if !deployed || source != c {
		restore = append(restore, "--table", old.Table)
	}
	m.restore = e.FormatCommand(restore...)
	return m, nil
}

// checkNotMoved rejects an old lock whose progress a third job has taken over, because its tick is outdated.
func (e Edit) checkNotMoved(m move) error {
	moved := m.old.Moved
	if moved == nil || (moved.To == m.to.To && moved.Stack == m.to.Stack) {
		return nil
	}

	name := e.Seen.Job
	successor := []string{"progress", name, "--start-from", moved.To, "--reason", e.Reason}
	if moved.Stack != "" {
		successor = append(successor, "--from-stack", moved.Stack)
	} else if m.old.Table != e.Seen.Table {
		successor = append(successor, "--from-stack", m.source.Stack)
	}
	steps := []health.Step{
		{Text: fmt.Sprintf("If %s replaces %s, copy that job's progress:", name, moved.To), Args: successor},
		{
			Text: fmt.Sprintf("If it takes over a part of the work of %s that no job has done since, state that job's last completed tick:", m.old.Job),
			Args: []string{"progress", name, "--start-from", m.old.Tick.Format(time.RFC3339Nano), "--reason", e.Reason},
		},
	}
	problem := fmt.Sprintf("the progress of %s moved to %s at %s, so a copy could repeat that job's work", m.old.Job, moved.To, e.moment(moved.At.Truncate(time.Second)))
	return operator.WithSteps(problem, steps, e.FormatCommand)
}

// describeMove returns sentences about the old job, each with its leading period.
func (e Edit) describeMove(m move) string {
	name := m.old.Job
	if m.active {
		return fmt.Sprintf(". %s is still deployed and is not paused, so both jobs can do the same work. If %s replaces it, pause it first", name, e.Seen.Job)
	}

	text := fmt.Sprintf(". %s then has no start, so that it repeats nothing if it runs again", name)
	if m.old.Moved != nil {
		text += fmt.Sprintf(". An earlier command began this copy at %s. If %s has run since then and has lost its lock, this copy repeats that work",
			e.moment(m.old.Moved.At.Truncate(time.Second)), e.Seen.Job)
	}
	if m.source.Stack == "" && !m.old.PauseInEffect {
		text += fmt.Sprintf(". If %s is still deployed, pause it first, or both jobs can do the same work", name)
	}
	return text
}

// takeStart marks the old lock as moved, unless its job is active. It fails if that job has run since its progress
// was read. The warning is not fatal.
func (e Edit) takeStart(ctx context.Context, m move) (warning string, _ error) {
	ranAgain := fmt.Errorf("job %s ran again after this command read its progress: pause that job and retry", show.Quote(m.old.Job))
	if m.active {
		current, err := m.source.Look(ctx, m.old.Job)
		if err == nil && current.Token != m.old.Token {
			err = ranAgain
		}
		return "", err
	}

	m.to.At = m.source.Now()
	err := m.source.Controls.MarkMoved(ctx, m.old, m.to)
	switch {
	case errors.Is(err, control.ErrNoAnswer):
		return "", m.interrupted(m.source.ExplainUpdate(err))
	case errors.Is(err, control.ErrChanged):
		return "", ranAgain
	case err != nil:
		return "", m.source.ExplainUpdate(err)
	}

	header := events.Header{Job: m.old.Job, Tick: m.old.Tick, At: m.to.At}
	change := events.ControlChanged{Header: header, Control: events.ControlMove, By: e.By, Why: operator.WithFlag("to "+show.Short(m.to.To, 200), e.Reason)}
	if err := addToHistory(context.WithoutCancel(ctx), m.source, []events.Detail{change}); err != nil {
		return fmt.Sprintf("the move is missing from the history of %s: %v", m.old.Job, err), nil
	}
	return "", nil
}

// interrupted adds the ways out to an error that may have left both jobs without a start.
func (m move) interrupted(err error) error {
	if m.active {
		return err
	}
	return fmt.Errorf("%w. %s may have lost its start: repeat this command, or give the start back with `%s`", err, m.old.Job, m.restore)
}
