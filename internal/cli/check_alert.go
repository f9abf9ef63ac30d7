package cli

import (
	"cmp"
	"errors"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/dispatch"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// testAlert runs `check --test-alert`.
func (t *target) testAlert(cmd *cobra.Command, args []string) error {
	client, jobs, err := t.jobs(cmd, args)
	if err != nil {
		return err
	}
	if len(args) == 0 {
		jobs = []catalog.Job{{}}
	}
	var sent []string
	for _, j := range jobs {
		err := dispatch.SendTestAlert(cmd.Context(), client, j)
		if errors.Is(err, dispatch.ErrTestAlert) {
			return &exitError{exitFailed, err}
		}
		if err != nil {
			return err
		}
		sent = append(sent, j.Name())
		if !t.json {
			t.screen().Println("Sent a test alert for " + cmp.Or(j.Name(), "untagged jobs") + ". Confirm that it arrives; it is resolved in 5 to 15 minutes.")
		}
	}
	if t.json {
		return show.JSON(t.Out, map[string]any{"sent": sent})
	}
	return nil
}
