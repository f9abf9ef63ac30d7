package main

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/lockkit/singleton"
)

// pageSize is the maximum number of orders per page. Each page costs one query and one
// checkpoint.
const pageSize = 500

// pageTime is a generous estimate of the time for one page. The run yields if less time
// remains.
const pageTime = 5 * time.Second

// reporter builds the report for a tick.
type reporter struct {
	orders  pages
	reports archive
	logger  *slog.Logger
}

// pages reads orders, oldest first.
type pages interface {
	// after reads the page that follows p. It omits orders placed after until.
	after(ctx context.Context, p place, until time.Time) (page, error)
}

// Counters in the run's result.
const (
	countOrders = "orders" // orders in the report so far, across all runs
	countPages  = "pages"  // pages read by this run
)

// errNoTick is returned for a run without a tick, which has no interval to report on.
var errNoTick = errors.New(`a report requires a tick: pass --tick 2026-12-01T02:00:00Z to solotick run, or invoke the function with {"tick": "2026-12-01T02:00:00Z"}`)

// work totals the orders and saves a checkpoint after each page. After a crash or timeout, the
// next run repeats at most one page. One transaction writes the report and completes the tick.
func (r *reporter) work(ctx context.Context, run *singleton.Run) error {
	if run.Tick.IsZero() || run.Since.IsZero() {
		return errNoTick
	}
	sums, err := r.begin(ctx, run)
	if err != nil {
		return err
	}
	until := run.Tick.Add(-orders.SettleTime)
	r.logger.LogAttrs(ctx, slog.LevelDebug, "report started", slog.Int64("token", run.Token()), slog.Int64("orders", sums.Orders))
	run.Count(countOrders, int(sums.Orders))
	for {
		page, err := r.orders.after(ctx, sums.Place, until)
		if err != nil {
			return err
		}
		sums = sums.plus(page)
		run.Count(countOrders, int(page.orders))
		run.Count(countPages, 1)
		if page.last {
			return run.Commit(ctx, r.reports.put(sums.report(run, until)))
		}
		if page.orders == 0 {
			continue // a day without orders needs no checkpoint
		}
		if err := run.Checkpoint(ctx, sums.cursor()); err != nil {
			return err
		}
		r.logger.LogAttrs(ctx, slog.LevelDebug, "page counted", slog.Int64("token", run.Token()), slog.Int64("orders", sums.Orders))
		if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) < pageTime {
			return run.Yield()
		}
	}
}

// begin returns the totals from the last checkpoint, or empty totals if there is none. A
// forced rerun of a completed tick reuses the interval of the original report.
func (r *reporter) begin(ctx context.Context, run *singleton.Run) (sums, error) {
	if run.Cursor != "" {
		return readCursor(run.Cursor)
	}
	first, found, err := r.reports.find(ctx, run.Tick)
	if err != nil || found {
		return from(first.After), err
	}
	return from(run.Since.Add(-orders.SettleTime)), nil
}
