package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/ops/install"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func newUninstall(t *target) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "uninstall",
		Short: "delete the installation, but keep the lock table",
		Long: `Deletes the installation, its layer versions and its code bucket. It fails if a
function or alias still uses the solotick layer, or if the lock policy is
still attached to a role. The lock table is kept, and a later installation
reuses it.`,
		Example: "  solotick uninstall --region eu-west-1",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx := cmd.Context()
			account, err := t.openAccount(cmd)
			if err != nil {
				return err
			}

			err = account.Uninstall(ctx, func(what string) error { return t.confirm(ctx, what, yes) })
			if errors.Is(err, install.ErrNotInstalled) {
				return &exitError{exitFailed, fmt.Errorf("%w: check --region and --profile", err)}
			}
			if err != nil {
				return err
			}

			if t.json {
				return show.JSON(t.Out, map[string]bool{"installed": false})
			}
			fmt.Fprintf(t.Out, "solotick is removed from %s. The lock table was not deleted.\n", account)
			return nil
		},
	}

	cmd.Flags().BoolVar(&yes, "yes", false, "skip confirmation")
	return cmd
}
