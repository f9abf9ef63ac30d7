package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/base/version"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/ops/install"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// installSettings maps flags to template parameters.
var installSettings = []struct{ flag, parameter, usage string }{
	{"email", installation.AlertEmail, "email `address` that receives alerts"},
	{"lock-access", installation.LockAccess, "`scope` of the lock policy: 'function' (default) limits each function to its own locks; 'table' allows all locks"},
	{"bucket", installation.CodeBucket, "existing S3 `bucket` for solotick's code (default: create solotick-ACCOUNT-REGION)"},
	{"permissions-boundary", installation.PermissionsBoundary, "`ARN` of the permissions boundary for the installation's roles"},
	{"kms-key", installation.TableKey, "`ARN` of the KMS key that encrypts the lock table (default: an AWS owned key)"},
	{"topic", installation.AlertTopic, "`ARN` of an existing SNS topic that receives alerts (default: the installation's own topic)"},
	{"alert-tag", installation.AlertTag, "`key` of the function tag that alert events include, for routing (default: team)"},
}

func newInstall(t *target) *cobra.Command {
	var output string
	var yes bool
	o := install.Options{Version: version.Own(version.Module), Settings: map[string]string{}}
	cmd := &cobra.Command{
		Use:   "install",
		Short: "deploy or upgrade the installation in an account and Region",
		Long: `Deploys the installation, which turns existing scheduled functions into jobs,
and prints the settings to add to each function. Its CloudFormation stack is
named solotick.

A new installation requires --email or --topic, which receives the alerts.
The command first tests the lock policy, your KMS key and a new --topic. The
topic receives two test messages.

Run the command again to upgrade, or to resume after an interruption. If you
omit a flag, the installed setting is kept. To remove a setting, pass an empty
value, as in --kms-key ''.`,
		Example: `  solotick install --email oncall@example.com
  solotick install --output deploy`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			for _, s := range installSettings {
				if f := cmd.Flag(s.flag); f.Changed {
					o.Settings[s.parameter] = f.Value.String()
				}
			}
			if err := o.Validate(); err != nil {
				return err
			}
			if cmd.Flag("output").Changed {
				return t.writeInstallation(cmd.Context(), output, o)
			}
			return t.install(cmd, o, yes)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&output, "output", "", "write the template and code to this `directory` instead of deploying")
	flags.BoolVar(&o.VerifyOnly, "verify-only", false, "test the lock policy, the key and a new topic, but do not install")
	flags.BoolVar(&o.Downgrade, "downgrade", false, "install even if a newer version of solotick is already installed")
	flags.BoolVar(&yes, "yes", false, "skip confirmation")
	for _, s := range installSettings {
		flags.String(s.flag, "", s.usage)
	}
	cmd.MarkFlagsMutuallyExclusive("output", "verify-only", "downgrade")
	cmd.MarkFlagsMutuallyExclusive("verify-only", "email")
	cmd.MarkFlagsMutuallyExclusive("verify-only", "alert-tag")
	return cmd
}

func (t *target) install(cmd *cobra.Command, o install.Options, yes bool) error {
	ctx := cmd.Context()
	account, err := t.openAccount(cmd)
	if err != nil {
		return err
	}

	plan, err := account.Plan(ctx, o)
	if err != nil {
		return err
	}

	fmt.Fprintln(t.Err, plan)
	if err := t.confirm(ctx, "This changes "+account.String(), yes); err != nil {
		return err
	}

	code, err := install.LoadCode(ctx, checkout(), o.Version, t.Err)
	if err != nil {
		return err
	}

	result, err := account.Apply(ctx, plan, code)
	switch {
	case errors.Is(err, install.ErrPolicy), errors.Is(err, install.ErrKey), errors.Is(err, install.ErrTopic):
		return &exitError{exitFailed, err}
	case err != nil && ctx.Err() != nil:
		return &exitError{exitInterrupt, errors.New("interrupted; CloudFormation may still be working: run the command again to resume")}
	case err != nil:
		return err
	case t.json:
		return show.JSON(t.Out, result)
	case !o.VerifyOnly:
		fmt.Fprintf(t.Out, "solotick is installed in %s.\n\n%s", account, result)
	}
	return nil
}

func (t *target) writeInstallation(ctx context.Context, dir string, o install.Options) error {
	if dir == "" {
		return errors.New("--output is empty: name a directory")
	}
	if err := os.MkdirAll(dir, 0o755); err != nil { // fail before the slow build
		return fmt.Errorf("invalid --output: %w", err)
	}
	code, err := install.LoadCode(ctx, checkout(), o.Version, t.Err)
	if err != nil {
		return err
	}
	commands, err := code.Write(dir, o.Settings)
	if err != nil {
		return err
	}
	fmt.Fprint(t.Err, o.Warnings())
	if t.json {
		return show.JSON(t.Out, map[string]any{"commands": commands})
	}
	fmt.Fprintln(t.Out, "To deploy these files, run these commands in the target account and Region:")
	for _, line := range commands {
		fmt.Fprintln(t.Out, "  "+line)
	}
	if o.Settings[installation.CodeBucket] == "" {
		fmt.Fprintln(t.Out, "Replace BUCKET with a bucket in that Region.")
	}
	return nil
}

func (t *target) openAccount(cmd *cobra.Command) (*install.Account, error) {
	if cmd.Flag("stack").Changed || cmd.Flag("table").Changed {
		return nil, fmt.Errorf("--stack and --table do not apply: the installation's stack and table are always named %s", installation.Name)
	}
	ctx := cmd.Context()
	access := t.access(ctx)
	access.Timeout = 3 * time.Minute // for uploads
	cfg, err := access.Config(ctx)
	if err != nil {
		return nil, err
	}
	return install.Open(ctx, cfg, t.Err)
}
