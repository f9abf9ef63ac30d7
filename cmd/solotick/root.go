package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/toolkit/show"
)

const about = `solotick runs scheduled jobs one at a time, once per tick. These commands tell
who holds a job's lock, since when, and why a run did not happen; they pause,
stop and run jobs without a deploy; and they play the whole system on this
machine.

The jobs are those of a deployed stack (--stack, or SOLOTICK_STACK), or any
locks in a table (--table). Credentials and Region are found as by AWS's own
tools. AWS_ENDPOINT_URL and DYNAMODB_ENDPOINT lead to other endpoints than
AWS's.

Times are shown in the time zone of the job's schedule and in UTC, and can be
typed as they are shown. Others are 02:00, yesterday, 'yesterday 02:00',
'2h ago', 2026-12-17 and '2026-12-17 02:00', with a zone such as UTC behind, or
in the job's; and RFC 3339. Lengths are 90s, 2h, '1h 30m' or 1d.

Exit codes: 0 done; 1 it was done and the answer is no (a check failed, a run
did not complete, you said no); 2 bad usage, or it cannot be done; 130
interrupted, and everything that was started here is stopped. Ctrl-C is how
watch and up end, with 0. exec has the exit codes of its command.`

// newRoot returns the tree of commands.
func newRoot(c console) *cobra.Command {
	root := &cobra.Command{
		Use:           "solotick",
		Short:         "scheduled jobs that run one at a time, once per tick",
		Long:          about,
		SilenceErrors: true, // run prints them
		SilenceUsage:  true,
		// Of each command.
		PersistentPreRunE: exclusive,
		// How many typing errors a command may have to be suggested.
		SuggestionsMinimumDistance: 2,
		Args:                       cobra.ArbitraryArgs, // unknown commands get an error of ours
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				fmt.Fprint(c.Err, cmd.UsageString())
				return &exitError{code: exitCannot}
			}
			return unknown(cmd, args[0])
		},
	}
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages", ".FlagUsagesWrapped 80"))
	root.SetOut(c.Out)
	root.SetErr(c.Err)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if strings.Contains(cmd.Use, "-- COMMAND") && cmd.Flags().NArg() > 0 { // some of which may be a command
			err = fmt.Errorf("%w; if that is for a command, put -- before the command: solotick %s", err, cmd.Use)
		}
		return fmt.Errorf("%w; `%s --help` lists the flags, which have two dashes", err, cmd.CommandPath())
	})
	t := &target{console: c}
	t.bind(root.PersistentFlags())
	root.MarkFlagsMutuallyExclusive("stack", "table")
	const asks, changes, here = "ask", "change", "here"
	root.AddGroup(&cobra.Group{ID: asks, Title: "What happens:"}, &cobra.Group{ID: changes, Title: "Do something about it:"}, &cobra.Group{ID: here, Title: "On this machine:"})
	grouped := func(group string, commands ...*cobra.Command) {
		for _, cmd := range commands {
			cmd.GroupID = group
		}
		root.AddCommand(commands...)
	}
	grouped(asks, newWhy(t), newStatus(t), newHistory(t), newWatch(t), newCheck(t))
	grouped(changes, newPause(t), newResume(t), newStop(t), newRelease(t), newRun(t), newProgress(t))
	grouped(here, newNew(c), newExec(t), newUp(c), newInvoke(t))
	root.AddCommand(newCompletion(c), newVersion(c), newReference(c))
	root.SetHelpCommand(newHelp())
	return root
}

// newHelp replaces cobra's, which takes an unknown command for a success.
func newHelp() *cobra.Command {
	return &cobra.Command{
		Use:   "help [COMMAND]",
		Short: "explain a command",
		RunE: func(cmd *cobra.Command, args []string) error {
			about, rest, err := cmd.Root().Find(args)
			if err != nil || len(rest) > 0 {
				return unknown(cmd.Root(), strings.Join(args, " "))
			}
			about.InitDefaultHelpFlag()
			return about.Help()
		},
	}
}

func unknown(root *cobra.Command, name string) error {
	if near := root.SuggestionsFor(name); len(near) > 0 {
		return fmt.Errorf("unknown command %s: did you mean %s? `solotick help` lists them all", show.Quote(name), strings.Join(near, " or "))
	}
	return fmt.Errorf("unknown command %s: `solotick help` lists those there are", show.Quote(name))
}

// noArgs refuses arguments of a command that takes flags only.
func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return fmt.Errorf("unexpected argument %s: it takes flags only; `%s --help` lists them", show.Quote(args[0]), cmd.CommandPath())
	}
	return nil
}
