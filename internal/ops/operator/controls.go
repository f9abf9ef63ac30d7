package operator

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// Changed says what an operator's command did to a job, for programs: field names
// stay.
type Changed struct {
	Job     string         `json:"job" doc:"name"`
	Control events.Control `json:"control" doc:"pause, resume, stop, release, set_cursor, clear_cursor, skip or start_from"`
	Changed bool           `json:"changed" doc:"false: it was so already"`
	Text    string         `json:"text" doc:"what was done"`
	Warning string         `json:"warning,omitempty" doc:"such as an event that was not published"`
	Near    []string       `json:"near,omitzero" doc:"with --table, where no lock of that name was there: those with a similar name; else absent"`
}

// Pause pauses a job. One that is paused already stays as it is, which is an error,
// unless its pause is to be replaced.
func (c *Client) Pause(ctx context.Context, j manifest.Job, as control.Pause, replace bool) (Changed, error) {
	name := j.Spec.Name
	similar := c.SimilarTo(ctx, name) // before the pause makes an item of that name
	made, err := c.controls.Pause(ctx, name, as)
	if there, paused := errors.AsType[*control.PausedError](err); paused {
		if !replace {
			return Changed{}, fmt.Errorf("%s is paused already %s: --replace puts yours in its place", name, show.In(Zone(j)).Pause(there.Pause))
		}
		made, err = c.controls.Replace(ctx, name, there.Pause.ID, as)
	}
	if err != nil {
		return Changed{}, c.explainUpdate(err)
	}
	until := ""
	if !made.Until.IsZero() {
		until = " until " + show.Moment(made.Until, Zone(j))
	}
	text := fmt.Sprintf("%s is paused%s. A run that works already goes on; `stop` ends it.", name, until)
	if similar != nil {
		text = fmt.Sprintf("%s is paused%s, before its first run. %s", name, until, c.NoLock(similar))
	}
	return c.publish(ctx, Changed{Text: text, Near: similar}, events.ControlChanged{
		Header: events.Header{Job: name}, Control: events.ControlPause, ControlID: made.ID, By: made.By, Why: made.Why, Until: made.Until,
	}), nil
}

// Resume ends the pause of a job, whoever made it. With a reason it ends only one that
// was made for that.
func (c *Client) Resume(ctx context.Context, j manifest.Job, by, reason string) (Changed, error) {
	name := j.Spec.Name
	s, err := c.Look(ctx, name)
	if err != nil {
		return Changed{}, err
	}
	switch {
	case s.Paused != nil && !s.Rests:
		text := fmt.Sprintf("%s was not paused any more: its pause ended at %s.", name, show.Moment(s.Paused.Until, Zone(j)))
		return Changed{Job: name, Control: events.ControlResume, Text: text}, nil
	case s.Paused != nil && reason != "" && !copied(reason, s.Paused.Why):
		text := fmt.Sprintf("%s stays paused, for another reason: %s.", name, show.In(Zone(j)).Pause(*s.Paused))
		return Changed{Job: name, Control: events.ControlResume, Text: text}, nil
	case s.Paused != nil:
	case s.Rests:
		return Changed{}, fmt.Errorf("the pause of %s cannot be read: pause it anew, which puts a whole one in its place, and resume it then", name)
	default:
		similar := c.Similar(ctx, s)
		text := strings.TrimSpace(name + " was not paused. " + c.NoLock(similar))
		return Changed{Job: name, Control: events.ControlResume, Text: text, Near: similar}, nil
	}
	if err := c.controls.Resume(ctx, name, s.Paused.ID); err != nil {
		return Changed{}, c.explainUpdate(err)
	}
	due, _ := c.dueTimes(ctx, j, s) // without it the text says less
	text := fmt.Sprintf("%s is resumed; %s. It was paused %s.", name, why.NextCovers(s, due.nextSince(j, s, c.Now()), Zone(j)), show.In(Zone(j)).Pause(*s.Paused))
	return c.publish(ctx, Changed{Text: text}, events.ControlChanged{
		Header: events.Header{Job: name}, Control: events.ControlResume, ControlID: s.Paused.ID, By: by, Why: s.Paused.Why,
	}), nil
}

// copied reports whether a text is another one, perhaps as a screen showed it: with line
// breaks of its own, with other spaces, and with escapes for what it cannot show.
func copied(text, from string) bool {
	words := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	return words(text) == words(from) || words(text) == words(show.Clean(from))
}

// Stop asks the run that was seen to stop.
func (c *Client) Stop(ctx context.Context, seen control.State, by string) (Changed, error) {
	if err := c.controls.Stop(ctx, seen.Job, seen.Token, by); err != nil {
		return Changed{}, c.explainUpdate(err)
	}
	text := fmt.Sprintf("The run of %s with token %d is asked to stop, and told within %s. A tick that is not done by then stays undone.", seen.Job, seen.Token, (seen.Lease / 3).Round(time.Second))
	if show.HealthOf(seen, c.Now()).SeemsDead() {
		text = fmt.Sprintf("The run of %s with token %d is asked to stop, but seems dead: it was last heard of %s. `release` frees its lock.", seen.Job, seen.Token, show.Ago(c.Now(), seen.Renewed))
	}
	return c.publish(ctx, Changed{Text: text}, events.ControlChanged{
		Header: events.Header{Job: seen.Job, Token: seen.Token, Holder: seen.Holder}, Control: events.ControlStop, By: by,
	}), nil
}

// Release frees the lock of the dead holder that was seen.
func (c *Client) Release(ctx context.Context, seen control.State, by, reason string) (Changed, error) {
	err := c.controls.Release(ctx, seen, by, reason)
	if changed, is := errors.AsType[*control.ChangedError](err); is && changed.Now.Owner == seen.Owner {
		return Changed{}, fmt.Errorf("the holder of %s lives: it has renewed its lease meanwhile. Nothing was done", seen.Job)
	}
	if err != nil {
		return Changed{}, c.explainUpdate(err)
	}
	text := fmt.Sprintf("The lock of %s is free. The next run covers what was due", seen.Job)
	if c.stack != "" { // a table knows no functions
		text += "; `run` with --tick now begins it at once"
	}
	return c.publish(ctx, Changed{Text: text + "."}, events.ControlChanged{
		Header: events.Header{Job: seen.Job, Token: seen.Token, Holder: seen.Holder}, Control: events.ControlRelease, By: by, Why: reason,
	}), nil
}

// longestWatch bounds how long a holder is watched for a renewal.
const longestWatch = 30 * time.Second

// Lives says in a few words why the holder that was seen may live; "" for one that
// seems dead, because it should have renewed its lease since. One without a time stamp
// is watched for as long as that takes, if it is not too long for somebody who waits.
func (c *Client) Lives(ctx context.Context, seen control.State) (string, error) {
	const lives = "gives signs of life"
	switch health := show.HealthOf(seen, c.Now()); {
	case health == show.Live:
		return lives, nil
	case health.SeemsDead():
		return "", nil
	case seen.Lease/2 > longestWatch:
		return "may live: it does not say when it renews its lease of " + show.Span(seen.Lease), nil
	case !wait.For(ctx, seen.Lease/2):
		return "", ctx.Err()
	}
	now, err := c.Look(ctx, seen.Job)
	if err == nil && now.Version != seen.Version {
		return lives, nil
	}
	return "", err
}

// explainUpdate explains the error of a change of the item. It keeps [control.ErrNoAnswer].
func (c *Client) explainUpdate(err error) error {
	said := c.aws.explain(err, "dynamodb:UpdateItem", c.table())
	if _, reworded := errors.AsType[*ServiceError](said); reworded && errors.Is(err, control.ErrNoAnswer) {
		return fmt.Errorf("%w: %w", control.ErrNoAnswer, said)
	}
	return said
}

// publish tells of a change, which the lock's item has already.
func (c *Client) publish(ctx context.Context, done Changed, change events.ControlChanged) Changed {
	done.Job, done.Control, done.Changed = change.Job, change.Control, true
	change.At = c.Now()
	if err := c.record(ctx, change); err != nil {
		done.Warning = "it is done, but missing in the history: " + err.Error()
	}
	return done
}

// record sends what an operator did to the stack's bus, by which it gets into the history.
func (c *Client) record(ctx context.Context, details ...events.Detail) error {
	if c.bus == nil {
		return nil
	}
	return c.aws.explain(c.bus.Publish(context.WithoutCancel(ctx), details...), "events:PutEvents", "the event bus "+c.manifest.Bus)
}
