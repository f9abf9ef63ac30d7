package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/ops/ui"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func newUI(t *target) *cobra.Command {
	var listen string
	cmd := &cobra.Command{
		Use:   "ui [JOB...]",
		Short: "show deployed jobs in a browser",
		Long: `Serves a read-only web UI with the output of status, why and history, until you
press Ctrl-C. It prints the address, which works only on this computer and
contains a secret. With --json, it prints {"url": ADDRESS}.

With --table and no names, the list has the same locks as "solotick status". The
table is scanned for new locks every ten minutes.

See docs/operations.md#web-ui.`,
		Example:           "  solotick ui\n  solotick --stack solotick-prod ui",
		ValidArgsFunction: t.jobNames,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := endpoint.CheckAddress(listen); err != nil {
				return err
			}
			ctx := cmd.Context()
			server := newUIServer(ctx, *t, args)
			if err := server.Refresh(ctx); err != nil {
				return err
			}
			handler, path := server.Handler()
			listener, err := endpoint.Serve(ctx, listen, handler)
			if err != nil {
				return err
			}
			if t.json {
				_ = show.JSONLine(t.Out, map[string]string{"url": listener.URL + path}) // Run reports write errors.
			} else {
				t.screen().Println("Open this address, and press Ctrl-C to stop:")
				t.screen().PrintCommand(listener.URL + path)
			}
			<-ctx.Done()
			return listener.Close(context.WithoutCancel(ctx))
		},
	}
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:0", "loopback `address` of the web UI")
	return cmd
}

// UIServer returns the server of `solotick ui` without flags, so that a test can call it without a port.
func UIServer(ctx context.Context, c Console) *ui.Server {
	return newUIServer(ctx, target{Console: c}, nil)
}

// newUIServer works on copies of t, because the server's requests are concurrent.
func newUIServer(ctx context.Context, t target, names []string) *ui.Server {
	t.profile = t.effectiveProfile() // the operator pastes the commands into another shell
	connecting := t
	return ui.New(ui.Config{
		Names: names,
		Connect: func() (*operator.Client, error) {
			c, err := connecting.connectOrDefault(ctx)
			if err == nil {
				connecting.stack = c.Stack // a later error must not suggest that no stack is selected
			}
			return c, err
		},
		Command: func(c *operator.Client) func(...string) string {
			own := t
			own.connectedRegion = c.AWS.Region
			if c.IsInstallation() {
				own.names = c.ShortNames()
			}
			return own.commandLine
		},
	})
}
