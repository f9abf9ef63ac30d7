package operator

import (
	"context"
	"time"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/deployed/health"
)

// WithRunsOf adds the unfinished work that one tick's history shows to a job's report. The report stays
// the same if the history is unavailable.
func (c *Client) WithRunsOf(ctx context.Context, j catalog.Job, r health.Report, tick time.Time) health.Report {
	if c.History == nil {
		return r
	}
	entries, _ := c.History.List(ctx, j.Spec.Name, history.Query{From: tick, To: EndOfPrecision(tick)})
	return r.WithRuns(entries)
}

// Closures returns a job's closures. A report includes them only if the job has unfinished work.
func (c *Client) Closures(ctx context.Context, j catalog.Job) (health.Closures, error) {
	if c.Records == nil {
		return nil, nil
	}
	all, err := c.Records.Closures(ctx, j.Spec.Name)
	return all, c.AWS.Explain(err, "dynamodb:GetItem", c.TableLabel())
}
