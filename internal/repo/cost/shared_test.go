package cost

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/monitor/records"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// TestSharedMonitoringTable calculates the monthly cost of Go jobs and of an adopted function. The
// adopted function has larger items, because its lock name includes its ARN and its trigger.
func TestSharedMonitoringTable(t *testing.T) {
	const (
		month       = 30 * 24 * time.Hour
		interval    = 5 * time.Minute
		runs        = 100
		gbMonth     = 0.25 + 0.20   // storage and point-in-time recovery
		logGB       = 0.50 + 3*0.03 // ingestion and three months of storage
		logOverhead = 26 + 60       // extra bytes per line: 26 billed by CloudWatch, 60 for Lambda's log format
		// Assume that the observer runs for 50 ms per event or check, with 256 MB on x86_64.
		observerSecond = 0.25 * 16.6667
		observerTime   = 0.050 * observerSecond
		discoveryTime  = 0.040 * observerSecond // one request per trigger, at 25 requests per second
		healthLine     = `{"timestamp":"2026-12-01T02:00:20.123Z","level":"INFO","message":"job health","job":"billing-prod-NightlyReportFunction-A1B2C3D4E5F6","health":"healthy","reason":"","sort_key":179609042000}`
		arn            = "arn:aws:lambda:eu-central-1:111122223333:function:"
	)
	rows := []string{"| lock writes |", "| events, observer time and history writes |", "| history storage and backups |", "| the observer's checks and job discovery |", "| the `run ended` log line |", "| the `job health` log line |", "| total |"}
	var requests []int
	var totals []float64 // including a function of 256 MB that runs for one second
	for _, c := range []struct {
		name      string
		within    time.Duration
		discovery float64
	}{
		{arn + "billing-prod-NightlyReportFunction-A1B2C3D4E5F6#rule/billing-prod-NightlyReportFunctionSchedule-A1B2C3D4E5F6", 0, discoveryTime},
		{report.Name, 0, 0},
		{report.Name, time.Hour, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.spec.FinishWithin = c.within
			if w.spec.Name = c.name; c.name != report.Name { // An adopted function has a shorter log stream name.
				w.source = events.KindRule
				var err error
				if w.locks, err = lockkit.New(w.db.Client(w.lock.watch), "locks", lockkit.WithHolderLabel("2026/12/01/[$LATEST]58419525dade4d17a495dceeeed44708")); err != nil {
					t.Fatal(err)
				}
			}
			var tick usage
			for range runs {
				time.Sleep(interval)
				tick = w.tick(time.Now().Truncate(time.Second), singleton.Completed, func(context.Context, *singleton.Run) error { return nil })
			}
			ticks, checks := float64(month/interval)/1e6, float64(month/overdue.Every)/1e6
			lock := ticks * tick.units * writeUnit
			published := ticks * (float64(tick.events)*(event+invocation+observerTime) + tick.history*writeUnit)
			monitoring := checks * (w.readsPerCheck()*readUnit + observerTime + c.discovery)
			if c.discovery > 0 {
				// To find missed ticks, the observer reads the monitoring state after each tick, and the
				// ledger at each check.
				w.observer.reset()
				_, watchedErr := w.history.Watched(t.Context(), c.name)
				perTick := w.observer.reads
				w.observer.reset()
				store, storeErr := records.New(w.db.Client(w.observer.watch), history.Config{Table: "locks", PartitionKey: "pk", SortKey: "sk"})
				if storeErr != nil {
					t.Fatal(storeErr)
				}
				if _, err := store.Ledger(t.Context(), c.name, true); err != nil || watchedErr != nil {
					t.Fatal(err, watchedErr)
				}
				monitoring += (ticks*perTick + checks*w.observer.reads) * readUnit
			}
			if c.within > 0 {
				// The reconciler reads the lock after each tick and at each full check. Each other
				// check reads it once too.
				monitoring += (ticks + float64(month/overdue.WorkEvery)/1e6) * w.readsPerIdleCheck() * readUnit
			}
			w.observer.reset()
			if _, err := w.history.List(t.Context(), c.name, history.Query{}); err != nil {
				t.Fatal(err)
			}
			// Estimate the bytes stored per run. One eventually consistent read unit covers 8 KB,
			// and DynamoDB bills 100 bytes of overhead per item.
			size := w.observer.reads*8192/runs + 100
			storage := size * float64(history.FrequentRetention/interval) / (1 << 30) * gbMonth
			logs := float64(w.log.Len()/runs+logOverhead) * float64(month/interval) / (1 << 30) * logGB
			healthLogs := float64(len(healthLine)+logOverhead) * float64(month/overdue.Every) / (1 << 30) * logGB
			total := lock + published + storage + monitoring + logs + healthLogs
			requests, totals = append(requests, tick.requests), append(totals, total+ticks*(invocation+0.25*gbSecond))
			for i, cost := range []float64{lock, published, storage, monitoring, logs, healthLogs, total} {
				rows[i] += fmt.Sprintf(" $%.4f |", cost)
			}
		})
	}
	checkTable(t, "shared", "| Item | Adopted function | `solotick.Start` | `solotick.Start`, long job |", rows...)
	checkTableIn(t, "README.md", "figures", "| Measurement | Value |",
		fmt.Sprintf("| DynamoDB requests per tick | %d, or %d for a long job, plus your writes |", requests[0], requests[2]),
		fmt.Sprintf("| Takeover after a crash | one lease duration after the next retry or tick arrives; the default lease is at most %g seconds |", job.DefaultLease.Seconds()),
		fmt.Sprintf("| Monthly [cost](docs/cost.md) of a 256 MB job that runs for one second every five minutes | about $%.2f |", slices.Max(totals)),
	)
}

// readsPerIdleCheck returns the read units that the observer consumes to find that a job with
// FinishWithin has no unfinished tick.
func (w *world) readsPerIdleCheck() float64 {
	w.Helper()
	w.lock.reset()
	if _, err := control.New(w.locks).Look(w.Context(), w.spec.Name); err != nil {
		w.Fatal(err)
	}
	return w.lock.reads
}

// readsPerCheck returns the read units that the observer consumes to check one job with a rate(...)
// schedule for missed ticks.
func (w *world) readsPerCheck() float64 {
	w.Helper()
	ctx, name := w.Context(), w.spec.Name
	watchErr := w.history.Watch(ctx, name, history.Watched{Fingerprint: "rate(5 minutes)", Since: time.Now(), Changed: time.Now()})
	w.lock.reset()
	w.observer.reset()
	_, lookErr := control.New(w.locks).Look(ctx, name)
	_, watchedErr := w.history.Watched(ctx, name)
	_, deliveredErr := w.history.Delivered(ctx, name, time.Time{})
	if err := errors.Join(watchErr, lookErr, watchedErr, deliveredErr); err != nil {
		w.Fatal(err)
	}
	const (
		alertState = 1.0 / 4 // one query reads the states of all jobs, at under 1 KB each
		retention  = 0.5 / 6 // half a unit to reread the schedule once an hour, or every sixth check
	)
	return w.lock.reads + w.observer.reads + alertState + retention
}
