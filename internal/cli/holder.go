package cli

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/change"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// howToStop says how an operator can end the live holder of a lock.
func (t *target) howToStop(name string, lock control.State) string {
	stop := t.commandLine("stop", name)
	if lock.Run == nil {
		return fmt.Sprintf("terminate its process (it is not a job, so it ignores `%s`)", stop)
	}
	return fmt.Sprintf("stop it with `%s`", stop)
}

// changeHolder implements the stop and release commands. For each job, it calls pick to select the
// lock to change, if any. It then calls apply with each selected lock and a description of the
// lock's holder. It fails if no lock is selected.
func (t *target) changeHolder(cmd *cobra.Command, args []string, pick func(control.State) (control.State, bool, error),
	apply func(client *operator.Client, j catalog.Job, state control.State, holder string) (change.Changed, error),
) error {
	client, jobs, err := t.jobs(cmd, args)
	if err != nil {
		return err
	}

	var state control.State
	states := map[string]control.State{}
	for _, j := range jobs {
		if state, err = client.Look(cmd.Context(), j.Spec.Name); err != nil {
			return err
		}
		lock, picked, err := pick(state)
		if err != nil {
			return err
		}
		if picked {
			states[j.Spec.Name] = lock
		}
	}

	jobs = slices.DeleteFunc(slices.Clone(jobs), func(j catalog.Job) bool { return !states[j.Spec.Name].Exists })
	if len(jobs) == 0 {
		similar := client.Suggest.For(cmd.Context(), state)
		text := fmt.Sprintf("the lock of %s is not held: there is nothing to %s", args[0], cmd.Name())
		if hint := client.Suggest.NoLock(similar); hint != "" {
			text += ". " + hint
		}
		return t.unchanged(cmd, change.Changed{Job: args[0], Text: text, Near: similar})
	}

	return t.change(jobs, func(j catalog.Job) (change.Changed, error) {
		state := states[j.Spec.Name]
		return apply(client, j, state, show.In(operator.Zone(j)).Holder(state))
	})
}

// unchanged reports that a command changed nothing, as JSON with --json and as an error
// otherwise.
func (t *target) unchanged(cmd *cobra.Command, c change.Changed) error {
	if !t.json {
		return &exitError{exitFailed, errors.New(c.Text)}
	}
	c.Control = events.Control(cmd.Name())
	return errors.Join(&exitError{code: exitFailed}, show.JSON(t.Out, map[string]any{"jobs": []change.Changed{c}}))
}
