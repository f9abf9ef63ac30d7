package operator

import (
	"context"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
)

// UnreportedOutage returns the ticks that the observer's next alert will name, if a plain function's trigger has been
// enabled since an alert reported it as disabled. It applies the observer's rule to the job's alert record.
//
// The result is zero for any other job. It is also zero if a read fails, because the alert follows in any case.
func (c *Client) UnreportedOutage(ctx context.Context, j catalog.Job, r health.Report) health.Outage {
	if j.Found == nil || c.History == nil || !r.TracksMissed() {
		return health.Outage{}
	}
	if r.NotFiring || r.Paused { // the alert waits until the job can run again
		return health.Outage{}
	}

	record, err := alert.Store{Table: c.observerItems(), Scope: installation.Observer}.Read(ctx, j.Spec.Name)
	if err != nil || record.State != alert.Disabled {
		return health.Outage{}
	}

	outage, _ := record.UnreportedOutage(ctx, c.History, j, alert.Observation{Report: r})
	return outage
}
