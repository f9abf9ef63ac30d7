package main

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/lockkit/singleton"
)

// pageSize is the maximum number of orders per page. Each page costs one query and one
// checkpoint.
const pageSize = 500

// reporter builds the report for a tick.
type reporter struct {
	orders  pages
	reports reportTable
	logger  *slog.Logger
}

// pages reads orders, oldest first.
type pages interface {
	// after reads the page that follows p. It omits orders placed later than the until argument.
	after(ctx context.Context, p position, until time.Time) (page, error)
}

// Names of the counters that the job adds to the run's result.
const (
	countOrders = "orders" // orders that this run added to the report
	countPages  = "pages"  // pages read by this run
)

// errNoTick is returned for a run without a tick, which has no interval to report on.
var errNoTick = errors.New(`a report requires a tick: pass --tick 2026-12-01T02:00:00Z to solotick run, or invoke the function with {"tick": "2026-12-01T02:00:00Z"}`)

// work totals the orders and saves a checkpoint after each page. After a crash or timeout, the
// next run repeats at most one page. One transaction writes the report and completes the tick.
func (r *reporter) work(ctx context.Context, run *singleton.Run) error {
	if run.Tick.IsZero() {
		return errNoTick
	}
	since, _, err := run.Interval()
	if err != nil {
		return err
	}
	if since.IsZero() {
		return errNoTick
	}

	first := true
	return solotick.Pages(ctx, run, func(ctx context.Context, stored sums) ([]types.TransactWriteItem, sums, error) {
		token := slog.Int64("token", run.Token())
		total := slog.Int64("orders", stored.Orders)
		if first {
			r.logger.LogAttrs(ctx, slog.LevelDebug, "report started", token, total)
		} else {
			r.logger.LogAttrs(ctx, slog.LevelDebug, "page counted", token, total)
		}
		first = false

		next, last, err := r.addPage(ctx, run, since, stored)
		if err != nil {
			return nil, sums{}, err
		}
		run.Count(countOrders, int(next.Orders-stored.Orders))

		if last {
			return []types.TransactWriteItem{r.reports.put(next.report(run))}, sums{}, nil
		}
		return nil, next, nil
	})
}

// addPage reads the next page of orders and adds it to the totals in s. It reads past days
// without orders, to avoid a checkpoint for each empty day.
func (r *reporter) addPage(ctx context.Context, run *singleton.Run, since time.Time, s sums) (next sums, last bool, err error) {
	if s == (sums{}) {
		if s, err = r.begin(ctx, since, run.Tick); err != nil {
			return s, false, err
		}
	}
	for {
		page, err := r.orders.after(ctx, s.Position, run.Tick.Add(-orders.SettleTime))
		if err != nil {
			return s, false, err
		}
		run.Count(countPages, 1)
		s = s.plus(page)
		if page.last || page.orders > 0 {
			return s, page.last, nil
		}
	}
}

// begin returns empty totals that start at the beginning of the run's interval. A forced rerun
// of a completed tick reuses the interval of the original report.
func (r *reporter) begin(ctx context.Context, since, tick time.Time) (sums, error) {
	first, found, err := r.reports.find(ctx, tick)
	if err != nil || found {
		return newSums(first.After), err
	}
	return newSums(since.Add(-orders.SettleTime)), nil
}
