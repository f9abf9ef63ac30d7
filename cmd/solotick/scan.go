package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/ops/check"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func newScan(t *target) *cobra.Command {
	return &cobra.Command{
		Use:   "scan [FUNCTION...]",
		Short: "list scheduled functions and what they need to become jobs",
		Long: `Lists the Region's scheduled Lambda functions, the guarantee that each trigger
would get, and any obstacles. It only reads, and needs no installation.

A function is "ready" or "blocked" before adoption, and "job" or "broken" after
it. A "managed" function belongs to a solotick stack. The exit code is 1 if a
function is broken.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, flag := range []string{"stack", "table"} {
				if cmd.Flags().Changed(flag) {
					return fmt.Errorf("--%s cannot be used with scan, which reads the whole Region", flag)
				}
			}
			ctx := cmd.Context()
			functions, cfg, err := t.access(ctx).Functions(ctx, args...)
			if err != nil {
				return err
			}
			all := check.Scan(ctx, check.Clients(cfg, nil), functions)
			switch {
			case ctx.Err() != nil:
				return ctx.Err()
			case t.json:
				err = show.JSON(t.Out, map[string]any{"functions": all})
			case len(all) == 0:
				t.screen().Println("No scheduled functions in Region " + cfg.Region + ".")
			default:
				printScan(t.screen(), all)
			}
			if err == nil && slices.ContainsFunc(all, func(f check.Scanned) bool { return f.State == check.Broken }) {
				return &exitError{code: exitFailed}
			}
			return err
		},
	}
}

func printScan(s show.Screen, all []check.Scanned) {
	var rows [][]show.Cell
	var notes []string
	for _, f := range all {
		triggers := f.Triggers
		if triggers == nil {
			triggers = []check.ScannedTrigger{{Name: "none found", Schedule: "-"}}
		}
		for _, t := range triggers {
			if t.Disabled {
				t.Schedule += ", disabled"
			}
			rows = append(rows, []show.Cell{{Text: f.Function}, {Text: f.State, Highlight: f.State == check.Broken}, {Text: cmp.Or(string(t.Guarantee), "-")}, {Text: t.Schedule}, {Text: t.Name}})
		}
		for _, p := range f.Problems {
			if p.Warning {
				p.Text = "warning: " + p.Text
			}
			notes = append(notes, f.Function+": "+p.Text)
		}
	}
	s.Table([]string{"FUNCTION", "STATE", "GUARANTEE", "SCHEDULE", "TRIGGER"}, rows)
	if slices.ContainsFunc(all, func(f check.Scanned) bool { return f.State == "ready" }) {
		notes = append(notes, "To make a ready function a job, add the lines that `solotick install` prints.")
	}
	if notes != nil {
		fmt.Fprintln(s.To)
	}
	for _, note := range notes {
		s.Println(note)
	}
}
