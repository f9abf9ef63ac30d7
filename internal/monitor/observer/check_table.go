package observer

import (
	"context"
	"log/slog"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/ownitems"
)

const probeTimeout = 10 * time.Second

// probeTable tests the lock table after an error of the installation's observer, by writing and reading
// an item. If that fails, it logs the line that raises the table's alarm. The first error alone proves
// nothing, because DynamoDB can throttle a single job's key. A stack's observer does not probe.
func (o *Observer) probeTable(ctx context.Context) {
	jobs, installed := o.Jobs.(*installationJobs)
	if !installed {
		return
	}
	probeCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), probeTimeout)
	defer cancel()
	key := jobs.positionKey + "#probe"
	err := jobs.items.Set(probeCtx, key, true)
	if err == nil {
		_, err = ownitems.Get[bool](probeCtx, jobs.items, key)
	}
	if err != nil {
		const message = installation.TableFailure
		o.Logger.LogAttrs(ctx, slog.LevelError, message, slog.String("table", o.Locks.Table()), slog.String("error", err.Error()))
	}
}
