package main

import (
	"cmp"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/check/permission"
	"github.com/solotick/solotick/internal/ops/check"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func newCheck(t *target) *cobra.Command {
	var policy bool
	cmd := &cobra.Command{
		Use:   "check",
		Short: "prove that a deployed stack does what solotick promises",
		Long: `Tries, in the account that the stack is deployed to, whether it does what
solotick promises. It takes some minutes, costs less than a cent, and changes
nothing of the jobs. What it makes it removes; after a crash, its next run does.

A line for each promise says that it held, that it is broken, with what was
expected and what came, or that it was not tried, and why. The exit code is 1
where something is broken, and 2 where nothing could be tried. So it can be a
pipeline's last step.

It begins with the permissions that it uses; without one of them, the rest is
tried all the same.`,
		Example: `  solotick --stack shop check
  solotick --stack shop check --json >report.json
  solotick --stack shop check --policy`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if t.table != "" {
				return errors.New("a table alone has nothing that was deployed: name the stack with --stack")
			}
			client, err := t.connect(cmd.Context())
			if err != nil {
				return err
			}
			m, cfg, db := client.Deployed()
			stack, err := check.ReadStack(cmd.Context(), t.stack, m, cfg.Region, check.Clients(cfg, db))
			if err != nil {
				return err
			}
			needs := stack.Needs()
			if policy {
				return show.JSON(t.Out, needs)
			}
			t.tellNeeds(needs)
			return t.check(cmd, stack)
		},
	}
	cmd.Flags().BoolVar(&policy, "policy", false, "print the permissions that it uses as a policy, and check nothing")
	return cmd
}

// tellNeeds prints the permissions that the checks use, before they begin.
func (t *target) tellNeeds(needs permission.Policy) {
	fmt.Fprintln(t.Err, "It uses these permissions, on parts of this stack; --policy prints them for a role:")
	for _, s := range needs.Statement {
		fmt.Fprintf(t.Err, "  %s (%s)\n", strings.Join(s.Action, ", "), s.Why)
	}
	fmt.Fprintln(t.Err)
}

// check runs the checks and tells what they find.
func (t *target) check(cmd *cobra.Command, stack *check.Stack) error {
	all := check.All()
	widths := []int{len("not tried"), 0, 0}
	for _, c := range all {
		widths[1] = max(widths[1], len(c.Name))
	}
	for _, j := range stack.Jobs {
		widths[2] = max(widths[2], len(j.Spec.Name))
	}
	report := check.Report{Stack: stack.Name, Region: stack.Region(), Version: versionOf(debug.ReadBuildInfo()), Began: time.Now().UTC().Truncate(time.Second)}
	left, err := stack.Run(cmd.Context(), all, func(f check.Finding) {
		report.Add(f)
		if !t.json {
			highlight := f.Result == check.Broken
			t.screen().Row(widths, []show.Cell{{Text: strings.ReplaceAll(f.Result, "_", " "), Highlight: highlight}, {Text: f.Check}, {Text: cmp.Or(f.Job, "-")}, {Text: f.Text()}})
		}
	})
	for _, l := range left {
		t.warn(l)
	}
	if err != nil {
		return err
	}
	if t.json {
		err = show.JSON(t.Out, report)
	} else {
		fmt.Fprintln(t.Out)
		t.screen().Say(fmt.Sprintf("%d held, %d broken, %d not tried.", report.Held, report.Broken, report.NotTried))
	}
	switch {
	case err != nil:
		return err
	case report.Broken > 0:
		return &exitError{code: exitFailed}
	case report.Held == 0:
		return errors.New("nothing could be tried: see the reasons above")
	}
	return nil
}
