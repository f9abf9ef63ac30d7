package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/internal/toolkit/when"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

func newRun(t *target) *cobra.Command {
	var tick, from, to, reason string
	var force, yes bool
	cmd := &cobra.Command{
		Use:   "run JOB",
		Short: "run a job's deployed function now, for a tick or a range of them",
		Long: `Runs the deployed function of a job and waits for its end. It is a run like any
other: it contends for the lock, honours a pause, and runs no tick that is
done.

With --tick it runs that tick. "--tick now" runs what is due: its tick is the
present minute, or the second in it at which a rate was due. With --from and
--to it runs each tick of the schedule between them, both included, in order and
one at a time, and ends with the first that does not complete. A run covers all
that was due since the last completed tick, so one tick is mostly enough.

Without any of these the job is given no tick, which is the zero time in Go and
null elsewhere, and no tick counts as done. A job that does what was due up to
its tick finds nothing to do then, or fails.

The history has who ran it, when, and what came of it.

Exit code 1 means that a run did not complete.`,
		Example: "  solotick run nightly-report --tick 02:00\n  solotick run nightly-report --from '2026-12-01 02:00' --to '2026-12-07 02:00' --force",
		Args:    oneJob, ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			client, jobs, err := t.jobs(cmd, args)
			if err != nil {
				return err
			}
			ticks, err := ticks(cmd, client, jobs[0], tick, from, to)
			if err != nil {
				return err
			}
			if force {
				if ticks[0].IsZero() {
					return errors.New("--force runs a tick again, and none is named: add --tick TIME, such as --tick 02:00")
				}
				if err := t.confirm(cmd.Context(), fmt.Sprintf("This runs %s for %s, done or not: what was done happens again", args[0], describeTicks(ticks, operator.Zone(jobs[0]))), yes); err != nil {
					return err
				}
			}
			for i, at := range ticks {
				if from != "" && !t.json {
					t.screen().Say(fmt.Sprintf("%d of %d: %s", i+1, len(ticks), show.Moment(at, operator.Zone(jobs[0]))))
				}
				if err := t.invoke(cmd, client, jobs[0], at, force, reason); err != nil {
					return err
				}
			}
			return nil
		},
	}
	flags := cmd.Flags()
	timeFlag(flags, &tick, "tick", "the due `time`, such as 02:00, yesterday or now")
	timeFlag(flags, &from, "from", "first due `time` of a range")
	timeFlag(flags, &to, "to", "last due `time` of a range; a day counts as a whole (default: now)")
	flags.BoolVar(&force, "force", false, "run ticks that are done again")
	flags.StringVar(&reason, "reason", "", "`text` for the history, beside your name")
	flags.BoolVar(&yes, "yes", false, "do not ask")
	cmd.MarkFlagsMutuallyExclusive("tick", "from")
	cmd.MarkFlagsMutuallyExclusive("tick", "to")
	return cmd
}

// describeTicks names ticks with their dates: who typed 12:00 may have meant another day.
func describeTicks(ticks []time.Time, zone *time.Location) string {
	first, last := show.Moment(ticks[0], zone), show.Moment(ticks[len(ticks)-1], zone)
	if len(ticks) == 1 {
		return "the tick of " + first
	}
	return fmt.Sprintf("%d ticks from %s to %s", len(ticks), first, last)
}

// ticks returns what the flags name; the zero time is a run without a tick.
func ticks(cmd *cobra.Command, client *operator.Client, j manifest.Job, tick, from, to string) ([]time.Time, error) {
	if from == "" {
		if to != "" {
			return nil, errors.New("--to needs --from")
		}
		at, err := tickOf(cmd.Context(), client, j, tick)
		return []time.Time{at}, err
	}
	zone := operator.Zone(j)
	first, last, err := when.Range(from, to, zone, time.Now())
	if err != nil {
		return nil, err
	}
	now := time.Now()
	if first.After(now) {
		return nil, fmt.Errorf("--from is %s, which lies ahead: what is due then runs by itself", show.Moment(first, zone))
	}
	if last.IsZero() || last.After(now) {
		last = now // likewise
	}
	list, err := client.Ticks(cmd.Context(), j, first, last)
	if err == nil && len(list) == 0 {
		err = fmt.Errorf("%s was not due from %s to %s: nothing is run", j.Spec.Name, show.Moment(first, zone), show.Moment(last, zone))
	}
	return list, err
}

// tickOf reads --tick; zero where that is not set.
func tickOf(ctx context.Context, client *operator.Client, j manifest.Job, text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	at, err := client.Tick(ctx, j, text)
	if err != nil {
		return at, fmt.Errorf("--tick: %w", err)
	}
	if now := client.Now(); at.Sub(now) > maxEarly {
		return at, fmt.Errorf("--tick is %s, which lies %s ahead: run before its time it would be done when that comes, and what arrives until then would be in no run; to run %s now, type --tick now",
			show.Moment(at, operator.Zone(j)), show.Between(now, at, 0), show.Quote(j.Spec.Name))
	}
	return at, nil
}

// maxEarly is how early a tick may be run: the run waits until it is due.
const maxEarly = 5 * time.Second

// invoke runs one tick and says what became of it.
func (t *target) invoke(cmd *cobra.Command, client *operator.Client, j manifest.Job, tick time.Time, force bool, reason string) error {
	if t.Interactive && !t.json {
		fmt.Fprintf(t.Err, "Waiting for its end, which takes %s at most. Ctrl-C ends the waiting, not the run.\n", show.Span(j.Spec.Timeout))
	}
	ran, err := client.Invoke(cmd.Context(), j, tick, force, t.who(), reason)
	t.warn(ran.Warning)
	if errors.Is(err, context.Canceled) && cmd.Context().Err() != nil {
		return &exitError{exitInterrupt, fmt.Errorf("interrupted; the function goes on, and `%s` shows it", t.typed("status", j.Spec.Name))}
	}
	if err != nil {
		return err
	}
	if !ran.Done() {
		ran.Why = client.WhyHeld(cmd.Context(), j, ran.RequestID, t.typed)
	}
	if t.json {
		if err := show.JSONLine(t.Out, ran); err != nil {
			return err
		}
	} else {
		if tick.IsZero() && (ran.Done() || ran.Error != "") {
			t.screen().Say("This run had no interval, so it completed no tick. To process what is due, add --tick now.")
		}
		zone := operator.Zone(j)
		t.screen().Say(strings.TrimSpace(ran.Text(zone) + " " + furtherRun(ran, zone)))
		if ran.Why != nil {
			ran.Why.Print(t.screen())
		}
	}
	if !ran.Done() {
		return &exitError{code: exitFailed}
	}
	return nil
}

// furtherRun says how to run what is due after a run that did not do that.
func furtherRun(ran operator.Ran, zone *time.Location) string {
	if ran.Result != nil && !ran.Result.DoneTick.IsZero() {
		text := "--force runs it all the same."
		if next := ran.Result.DoneTick.Truncate(time.Minute).Add(time.Minute); next.After(time.Now()) { // until then, now is no newer tick
			text += fmt.Sprintf(" From %s on, --tick now runs what is due since.", show.Moment(next, zone))
		}
		return text
	}
	return ""
}
