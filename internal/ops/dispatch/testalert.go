package dispatch

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/operator"
)

// ErrTestAlert means that the observer was invoked, but could not send a test alert.
var ErrTestAlert = errors.New("the test alert failed")

// SendTestAlert asks the observer to send a test alert for a job, so that the test uses the observer's
// own permissions. The zero job tests the route of untagged jobs.
func SendTestAlert(ctx context.Context, c *operator.Client, j catalog.Job) error {
	observer := c.Manifest.Alerts
	if c.IsInstallation() {
		observer = installation.Observer
	}
	if observer == "" {
		return fmt.Errorf("stack %s lists no observer that publishes alert events: call NewMonitoring, and deploy the observer and the manifest in one stack", c.Stack)
	}
	input, err := json.Marshal(installation.TestAlert{Test: &installation.TestedJob{Job: j.Name(), Function: j.Function}})
	if err != nil {
		return err
	}
	out, err := send(ctx, c, catalog.Job{Job: manifest.Job{Function: observer}}, input)
	if err != nil || out.Failed == "" {
		return err
	}
	return fmt.Errorf("%w: %s", ErrTestAlert, cmp.Or(out.Report().Message, string(out.Payload)))
}
