package observer

import (
	"context"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/alert"
)

const (
	ManifestLifetime = manifestLifetime
	TagPatience      = tagPatience
)

// StartCheck runs the first full check of a job up to its alerts, and returns the rest of the check.
func (o *Observer) StartCheck(ctx context.Context, j overdue.JobEntry) (report func() error, _ error) {
	c, err := o.startCheck(ctx, overdue.Input{Jobs: []overdue.JobEntry{j}})
	c.full = true
	c.known = map[string]alert.Record{}
	c.polled = []polledJob{o.checkJob(ctx, c, c.Jobs[0])}
	return func() error {
		_, err := o.Alerts.report(ctx, o, c)
		return err
	}, err
}
