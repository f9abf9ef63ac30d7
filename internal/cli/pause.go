package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/change"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func newPause(t *target) *cobra.Command {
	var all, yes, replace bool
	var until string
	var duration time.Duration
	var p control.Pause
	cmd := &cobra.Command{
		Use:   "pause JOB --reason TEXT | --all --reason TEXT",
		Short: "pause a job without a deployment",
		Long: `Pauses a job until it is resumed. A run in progress continues.

After the pause, a catch-up job gets one run for all paused ticks, up to its
CatchUp limit. Whether that run does their work depends on the handler;
see docs/jobs.md#kinds-of-handler.

A plain adopted function (without finishWithin or solotick.Start) misses each
paused tick, but Lambda can retry a recent tick after the pause.

With --table, you can pause a job before its first run. Only jobs and exec obey
a pause.

See docs/operations.md#pause-or-stop-a-job.`,
		Example: "  solotick pause nightly-report --reason 'moving the table' --for 2h",
		Args:    jobOrAll(&all), ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			if p.Why == "" {
				return errors.New("missing --reason: explain why the job is paused")
			}
			if cmd.Flags().Changed("for") && duration <= 0 {
				return fmt.Errorf("invalid --for %s: must be positive, such as 2h", duration)
			}
			client, jobs, err := t.jobs(cmd, args)
			if err != nil {
				return err
			}
			t.warnOfAccepted(jobs)
			zone := time.Local
			if len(jobs) == 1 {
				zone = operator.Zone(jobs[0])
			}
			switch {
			case duration > 0:
				p.Until = client.Now().Add(duration)
			case until != "":
				p.Until, err = operator.ParseUntil(until, zone, time.Now())
				if err != nil {
					return fmt.Errorf("--until: %w", err)
				}
			}
			p.By = t.operatorName()
			prompt := "This pauses " + strings.Join(client.Names(), ", ")
			if slices.ContainsFunc(jobs, change.FailsDuringPause) {
				prompt += ". The ticks of adopted functions will count as Lambda errors"
			}
			if err := t.confirm(cmd.Context(), prompt, yes || !all); err != nil {
				return err
			}
			return t.change(jobs, func(j catalog.Job) (change.Changed, error) { return change.Pause(cmd.Context(), client, j, p, replace) })
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&p.Why, "reason", "", fmt.Sprintf("`text` that explains the pause to other operators, up to %d bytes; required", control.MaxNote))
	durationFlag(flags, &duration, "for", 0, "resume automatically after this `duration`")
	timeFlag(flags, &until, "until", "resume automatically at this `time`")
	flags.BoolVar(&replace, "replace", false, "replace an existing pause")
	flags.BoolVar(&all, "all", false, "pause all jobs")
	flags.BoolVar(&yes, "yes", false, "skip confirmation")
	cmd.MarkFlagsMutuallyExclusive("for", "until")
	return cmd
}

// jobOrAll requires either one job name or --all.
func jobOrAll(all *bool) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case !*all:
			return oneJob(cmd, args)
		case len(args) > 0:
			return fmt.Errorf("--all cannot be used with a job name (%s)", show.Quote(args[0]))
		}
		return nil
	}
}

// warnOfAccepted warns that a pause does not stop the triggers that an operator has accepted without a lock.
func (t *target) warnOfAccepted(jobs []catalog.Job) {
	warned := map[string]bool{}
	for _, j := range jobs {
		function := j.Unlocked.Function
		if accepted := j.Unlocked.DescribeAccepted(); accepted != "" && !warned[function] {
			warned[function] = true
			t.warn(function + ": " + accepted + "; such triggers ignore the pause")
		}
	}
}
