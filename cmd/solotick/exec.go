package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/deployed/runapi"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/internal/toolkit/when"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func newExec(t *target) *cobra.Command {
	var tick, fence string
	var skipped int
	spec := job.Spec{Policy: job.SkipAtOnce}
	c := operator.Command{In: t.In, Out: t.Child, Err: t.Err, Alone: !t.Foreground}
	cmd := &cobra.Command{
		Use:   "exec JOB -- COMMAND [ARGUMENT...]",
		Short: "run any command while it holds a job's lock",
		Long: `Runs a command as a singleton run: on any number of machines only one at a
time. Its environment has SOLOTICK_JOB and SOLOTICK_TOKEN, the fencing token to
send along with what it writes. With --tick a tick that is done is not run
again, and the environment has SOLOTICK_TICK and SOLOTICK_SINCE, the last
completed tick, which is absent before there is one. "--tick now" is the present
minute: the same one on all machines whose cron starts the command then. With
--table a run leaves no history.

SOLOTICK_RUN is an address by which the command takes part in its run. As the
endpoint of the AWS SDK or CLI, $SOLOTICK_RUN/commit takes a transaction that is
written together with "tick done", so exactly once, and $SOLOTICK_RUN itself
writes only while the run holds the lock. "--fence dynamodb" does the latter for
all DynamoDB clients of the command. Writes that it cannot protect are refused,
with the word to add to let them pass, as in "--fence dynamodb,ReturnValues".

A script without #! is run by sh.

What the command leaves in the background ends with it, and all of it when
solotick is killed, unless it is run at a terminal. What has begun a session of
its own, as by setsid, is not reached, and goes on without the lock.

When another run works, or the job is paused, the command is not run, and the
exit code is that of --skipped. Otherwise it is the command's own; 137 also
stands for one that was killed because its lease was lost. Ctrl-C and SIGTERM
ask the command to end, and its run counts as stopped.

A run that died counts as one that works for half of its lease. After that, or
when it ran the same tick, the next one watches it for its whole lease and takes
over.`,
		Example: `  solotick --table locks exec backup -- ./backup.sh /srv
  # a line for the crontab of many machines, one of which runs it:
  */30 * * * * solotick --table locks exec backup --tick now -- /srv/backup.sh
  # a script whose own writes to DynamoDB end with its lock:
  solotick --table locks exec bills --fence dynamodb -- python3 bills.py`,
		Args: func(cmd *cobra.Command, args []string) error {
			if name, command := toExecute(cmd, args); name == "" || len(command) == 0 {
				return errors.New("expected a job, two dashes and a command: solotick exec JOB -- COMMAND")
			}
			return nil
		},
		ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case c.Grace <= 0:
				return fmt.Errorf("--grace is %s: expected a duration above 0, such as 10s", c.Grace)
			case skipped < 0 || skipped > 255:
				return fmt.Errorf("--skipped is %d: expected an exit code, 0 to 255", skipped)
			}
			if err := c.RunAPI.SetFence(fence); err != nil {
				return fmt.Errorf("--fence is %q: %w: expected %s", fence, err, runapi.FenceWant)
			}
			client, err := t.connect(cmd.Context())
			if err != nil {
				return err
			}
			spec.Name, c.Args = toExecute(cmd, args)
			j, err := client.Job(spec.Name)
			if err != nil {
				return err
			}
			c.Waits = func() {
				fmt.Fprintf(t.Err, "solotick exec: waiting for the lock; `%s` shows who holds it\n", t.typed("status", spec.Name))
			}
			at, err := tickOf(cmd.Context(), client, j, tick)
			if err != nil {
				return err
			}
			if when.IsNow(tick) { // the same one on all machines, also where a rate was due between two of them
				at = at.Truncate(time.Minute)
			}
			result, status, err := client.Exec(cmd.Context(), spec, at, c)
			return t.executed(result, status, skipped, err)
		},
	}
	flags := cmd.Flags()
	lengthFlag(flags, &spec.Lease, "lease", 30*time.Second, "`duration` without a heartbeat before another run can take the lock")
	lengthFlag(flags, &c.Grace, "grace", 10*time.Second, "`duration` between SIGTERM and SIGKILL; a lost lease kills the command immediately")
	timeFlag(flags, &tick, "tick", "the due `time`, so that no machine runs it again")
	flags.StringVar(&fence, "fence", t.Getenv(runapi.FenceVariable), "`service` whose writes succeed only while the run holds the lock: dynamodb (default: SOLOTICK_FENCE)")
	flags.IntVar(&skipped, "skipped", exitOK, "exit `code` when the command was not run because it need not be")
	return cmd
}

// toExecute takes JOB -- COMMAND apart. A job whose name begins with a dash stands behind two
// dashes of its own.
func toExecute(cmd *cobra.Command, args []string) (name string, command []string) {
	switch at := cmd.ArgsLenAtDash(); {
	case at == 1:
		return args[0], args[1:]
	case at == 0 && len(args) > 1 && args[1] == "--":
		return args[0], args[2:]
	}
	return "", nil
}

// executed returns the exit code for a command's result.
func (t *target) executed(result singleton.Result, status, skipped int, err error) error {
	switch {
	case err != nil:
		return err
	case status < 0:
		fmt.Fprintln(t.Err, "solotick exec:", show.Clean(operator.Ran{Result: &result}.Text(time.Local)))
		return &exitError{code: skipped}
	case result.Outcome != singleton.Completed && result.Outcome != singleton.Failed:
		fmt.Fprintf(t.Err, "solotick exec: the run ended as %s: %s\n", result.Outcome, show.Clean(result.Error))
		return &exitError{code: max(status, exitFailed)}
	default:
		return &exitError{code: status}
	}
}
