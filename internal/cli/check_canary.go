package cli

import (
	"cmp"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/ops/canary"
	"github.com/solotick/solotick/internal/ops/check"
	"github.com/solotick/solotick/internal/ops/install"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// checkCanary implements `check --canary`.
func (t *target) checkCanary(cmd *cobra.Command, args []string, yes bool) error {
	if len(args) > 0 {
		return fmt.Errorf("unexpected argument %s: --canary tests its own sample functions", show.Quote(args[0]))
	}
	if cmd.Flag("stack").Changed || cmd.Flag("table").Changed {
		return errors.New("--stack and --table do not apply: --canary tests the installation")
	}

	ctx := cmd.Context()
	cfg, err := t.access(ctx).Config(ctx)
	if err != nil {
		return err
	}
	account, err := install.Open(ctx, cfg, t.Err)
	if err != nil {
		return err
	}

	// AWS has no single endpoint for all services.
	c, err := canary.Prepare(ctx, canary.Config{AWS: cfg, Stacks: account, Log: t.Err, Emulated: cfg.BaseEndpoint != nil})
	if err != nil {
		return err
	}

	fmt.Fprintln(t.Err, c)
	if err := t.confirm(ctx, "This creates temporary resources in "+account.String(), yes); err != nil {
		return err
	}

	report := check.Report{Stack: c.Stack(), Region: cfg.Region, Version: versionOf(debug.ReadBuildInfo()), Began: time.Now().UTC().Truncate(time.Second)}
	if err := c.Run(ctx, func(f check.Finding) { report.Add(f); t.printCanaryFinding(f) }); err != nil {
		return err
	}

	if !t.json {
		fmt.Fprintf(t.Out, "\n%d passed, %d failed, %d not tried.\n", report.Held, report.Broken, report.NotTried)
	} else if err := show.JSON(t.Out, report); err != nil {
		return err
	}

	return checkError(report)
}

// printCanaryFinding prints a finding and its remedy. With --json, they are part of the progress.
func (t *target) printCanaryFinding(f check.Finding) {
	screen := t.screen()
	if t.json {
		screen = show.Screen{To: t.Err}
	}
	widths := []int{len("not tried"), 0}
	for _, name := range canary.Checks() {
		widths[1] = max(widths[1], len(name))
	}
	result := cmp.Or(map[string]string{check.Held: "passed", check.Broken: "failed"}[f.Result], "not tried")
	screen.Row(widths, []show.Cell{{Text: result, Highlight: f.Result == check.Broken}, {Text: f.Check}, {Text: cmp.Or(f.Got, f.Text())}})
	if f.Remedy != "" {
		screen.Row(widths, []show.Cell{{}, {}, {Text: f.Remedy}})
	}
}
