package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/dev/invoke"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/internal/toolkit/when"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const aboutInvoke = `solotick invoke runs a job's function once, on this machine, behind a local
Lambda and with a DynamoDB of its own, in memory or at DYNAMODB_ENDPOINT. What
the function says goes to standard error, and its answer to standard output.

A word is the name of a job in this module; ./x or example.com/x is its package.
` + aboutRepository + `

EVENT is JSON, the path of a file, or the name of a sample in events/testdata.
The tick of a sample becomes the time when the job was due last, and without an
EVENT the job gets what its schedule sent then.

With --from and --to it gets what its schedule has between these times, also
where they are still to come: one tick after another, with the intervals that
they would have, until a run does not complete.
With --crash it is run for each of its writes to a table, and killed right after
that. The exit code is 1 where the run that takes over leaves other tables than
one that nothing disturbs.
With --debug the work begins when a debugger is attached to the process.

With --stack on the command line it is the deployed function that gets the
event, and the last 4 KB of its log are shown.`

func newInvoke(t *target) *cobra.Command {
	var timeout time.Duration
	var dates playground.Dates
	var crash bool
	r := &repository{console: t.console}
	cmd := &cobra.Command{
		Use:     "invoke JOB|PACKAGE [EVENT]",
		Short:   "run a job's function once",
		Long:    aboutInvoke,
		Example: "  solotick invoke invoice-reminder\n  solotick invoke ./functions/report '{\"tick\": \"2026-12-01T01:00:00Z\"}'\n  solotick invoke invoice-reminder --from 2026-01-01 --to 2026-12-31\n  solotick invoke invoice-reminder --crash",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) < 1 || len(args) > 2 {
				return fmt.Errorf("expected a job and, perhaps, one event, got %d arguments: put JSON into single quotes", len(args))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			event := ""
			if len(args) > 1 {
				event = args[1]
			}
			if err := checkDates(cmd, &dates, args); err != nil {
				return err
			}
			if err := r.checkCrash(cmd, crash); err != nil {
				return err
			}
			if cmd.Flags().Changed("stack") {
				return t.send(cmd, args[0], event)
			}
			if err := errors.Join(supported(runtime.GOOS, os.Args), r.check(cmd)); err != nil {
				return err
			}
			if (timeout != 0 || cmd.Flags().Changed("timeout")) && (timeout < job.MinTimeout || timeout > job.MaxTimeout) {
				return fmt.Errorf("--timeout is %s: Lambda takes %s to %s", timeout, job.MinTimeout, job.MaxTimeout)
			}
			if r.project.Debug && !playground.CanDebug {
				return fmt.Errorf("--debug waits for a debugger, which solotick sees on Linux only: leave it away, and attach to a process of `solotick up --debug`")
			}
			if isPackage(args[0]) {
				r.project.Packages = args[:1]
			} else {
				r.project.Only = args[0]
			}
			o, err := r.load(cmd.Context())
			if err != nil {
				return err
			}
			if len(o.Functions) > 1 {
				return errors.Join(fmt.Errorf("%s has %d jobs: name one of them", args[0], len(o.Functions)), o.Close())
			}
			if r := o.Functions[0].Runtime; r != nil && o.Debug {
				return errors.Join(fmt.Errorf("--debug is for jobs in Go, and this one is in %s: leave it away, and use the debugger of the language", r.Language), o.Close())
			}
			o.AwaitDebugger = o.Debug
			o.Functions[0].Spec.Timeout, o.Out = cmp.Or(timeout, o.Functions[0].Spec.Timeout), t.Err
			options := invoke.Options{Options: o, Event: event, Log: t.Err, Answer: t.Out}
			var ok bool
			switch {
			case crash:
				ok, err = invoke.Crashes(cmd.Context(), options)
			case dates.From != "":
				ok, err = invoke.Dates(cmd.Context(), options, dates)
			default:
				ok, err = invoke.Local(cmd.Context(), options)
			}
			return verdict(cmd.Context(), ok, errors.Join(err, o.Close()))
		},
	}
	r.bind(cmd)
	lengthFlag(cmd.Flags(), &timeout, "timeout", 0, "`time` that the function has, in the place of the job's own")
	timeFlag(cmd.Flags(), &dates.From, "from", "`time` from which on the job's ticks are run, such as 2026-01-01")
	timeFlag(cmd.Flags(), &dates.To, "to", "`time` of the last tick, a day as a whole (default: today)")
	cmd.Flags().BoolVar(&crash, "crash", false, "run it once for each of its writes, kill it right after that, and see whether the next run leaves the same")
	return cmd
}

// checkCrash refuses what does not go with --crash: it runs the work many times, on new tables.
// A takeover comes a lease after each crash, so it is a short one unless the user names it.
func (r *repository) checkCrash(cmd *cobra.Command, crash bool) error {
	if !crash {
		return nil
	}
	for _, other := range []string{"from", "to", "stack", "profile", "debug"} {
		if cmd.Flags().Changed(other) {
			return fmt.Errorf("--crash and --%s do not go together: leave one away", other)
		}
	}
	if r.Getenv("DYNAMODB_ENDPOINT") != "" {
		return errors.New("--crash needs new tables for each run, and DYNAMODB_ENDPOINT names a DynamoDB that keeps them: unset it")
	}
	r.project.Lease = cmp.Or(r.project.Lease, 3*time.Second)
	return nil
}

// checkDates refuses dates that cannot be played, before anything is built.
func checkDates(cmd *cobra.Command, dates *playground.Dates, args []string) error {
	switch {
	case dates.From == "" && dates.To == "":
		return nil
	case dates.From == "":
		return errors.New("--to needs --from")
	case len(args) > 1:
		return fmt.Errorf("there are dates and an event, %s: leave one away", args[1])
	case cmd.Flags().Changed("stack"):
		return fmt.Errorf("dates are played on this machine only: `solotick run %s --from` is for what a deployed job has missed", args[0])
	case cmd.Flags().Changed("profile"):
		return playground.ErrDatesReachAccount
	}
	// Until the job's zone is known, only the forms can be checked.
	first, _, err := when.Range(dates.From, "", time.Local, time.Now())
	_, _, toErr := when.Range("", dates.To, time.Local, time.Now())
	if err = errors.Join(err, toErr); err == nil && dates.To == "" && first.After(time.Now()) {
		err = fmt.Errorf("--from is %s, which is still to come: say with --to where it ends", dates.From)
	}
	dates.To = cmp.Or(dates.To, "today")
	return err
}

// send gives an event to a deployed function.
func (t *target) send(cmd *cobra.Command, job, event string) error {
	client, jobs, err := t.jobs(cmd, []string{job})
	if err != nil {
		return err
	}
	due, err := invoke.LastDue(jobs[0].Spec, time.Now())
	if err != nil {
		return err
	}
	input, err := invoke.Input(event, due, jobs[0].Spec.MaxAge)
	if err != nil {
		return err
	}
	answer, err := client.Send(cmd.Context(), jobs[0], input, t.who())
	t.warn(answer.Warning)
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(answer.Log)) {
		fmt.Fprintln(t.Err, show.Clean(strings.TrimRight(line, "\r\n")))
	}
	fmt.Fprintln(t.Out, show.CleanJSON(bytes.TrimSpace(answer.Payload)))
	if answer.Failed != "" {
		if left := client.WhyHeld(cmd.Context(), jobs[0], answer.RequestID, t.typed); left != nil {
			left.Print(show.Screen{To: t.Err, Width: t.Width, Color: t.Color})
		}
		return &exitError{code: exitFailed}
	}
	return nil
}
