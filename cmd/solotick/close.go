package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/ops/change"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/internal/toolkit/when"
)

// closeWork implements progress --close.
func (t *target) closeWork(ctx context.Context, client *operator.Client, j health.Job, f progressFlags) (change.Changed, error) {
	name := j.Spec.Name
	state, err := client.Look(ctx, name)
	if err != nil {
		return change.Changed{}, err
	}
	edit := t.newEdit(ctx, j, state, f)
	if f.tick == "" {
		return change.Changed{}, fmt.Errorf("--close requires --tick TIME or --tick FIRST..LAST: `%s` lists the unfinished work", t.commandLine("why", name))
	}
	first, last, err := ticksToClose(ctx, client, j, f.tick)
	if err != nil {
		return change.Changed{}, fmt.Errorf("--tick: %w", err)
	}
	done, err := change.Close(ctx, client, edit, first, last)
	switch {
	case errors.Is(err, health.ErrUseSkip):
		if unfinished := state.Unfinished(); unfinished.Truncate(time.Minute).Equal(last.Truncate(time.Minute)) {
			last = unfinished // a rule's tick includes a second
		}
		skip := t.commandLine("progress", name, "--skip", "--tick", last.UTC().Format(time.RFC3339Nano), "--reason", f.reason)
		err = fmt.Errorf("%w. To skip all work up to that tick, run `%s`", err, skip)
	case errors.Is(err, health.ErrNothingToClose):
		err = fmt.Errorf("%w, or only for a longer period, which you must close as a whole: see `%s`", err, t.commandLine("why", name))
	}
	return done, err
}

// ticksToClose parses one tick, or an inclusive range of the form FIRST..LAST.
func ticksToClose(ctx context.Context, client *operator.Client, j health.Job, text string) (first, last time.Time, err error) {
	zone, now := operator.Zone(j), client.Now()
	if strings.Contains(text, when.SpanSeparator) {
		first, last, err = when.Span(text, zone, now)
	} else {
		first, err = client.Tick(ctx, j, text)
		last = first
	}
	if err == nil && first.After(now) {
		err = fmt.Errorf("%s is in the future: must be a tick that was due", show.Moment(first, zone))
	}
	if last.After(now) {
		last = now
	}
	return first.UTC(), last.UTC(), err
}
