//go:build postgres

package samples

import (
	"context"
	"database/sql"
	"fmt"
	"testing"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit/singleton/period"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func totalSales(ctx context.Context, db *sql.DB, week period.Period) error {
	_, err := db.ExecContext(ctx, `INSERT INTO totals (week, cents)
		SELECT $1, coalesce(sum(cents), 0) FROM sales WHERE sold_at >= $2 AND sold_at < $3
		ON CONFLICT (week) DO UPDATE SET cents = excluded.cents`, week.Key, week.Start, week.End)
	return err
}

// wrongTotals counts the totals that differ from PostgreSQL's own grouping, by a time zone and a key format.
const wrongTotals = `SELECT count(*), count(*) FILTER (WHERE cents IS DISTINCT FROM
	(SELECT sum(cents) FROM sales WHERE to_char(sold_at AT TIME ZONE $1, $2) = week)) FROM totals`

// A sale falls on every boundary. Berlin's clocks go back during the missed ticks.
func TestPostgresTotalsCountEachSaleInItsPeriod(t *testing.T) {
	for _, c := range []struct {
		calendar period.Calendar
		format   string
		schedule sequence.Schedule
	}{
		{period.Calendar{Unit: period.Week, TimeZone: "Europe/Berlin", First: "2026-W42"}, `IYYY-"W"IW`, sequence.Every(7*24*time.Hour, time.Date(2026, 10, 19, 3, 0, 0, 0, time.UTC))},
		{period.Calendar{Unit: period.Hour, TimeZone: "UTC", First: "2026-10-24T23"}, `YYYY-MM-DD"T"HH24`, sequence.Every(time.Hour, time.Date(2026, 10, 25, 0, 10, 0, 0, time.UTC))},
	} {
		t.Run(string(c.calendar.Unit), func(t *testing.T) {
			singletontest.Test(t, func(w *singletontest.World) {
				b := newBilling(w.T)
				b.execute(`CREATE TABLE totals (week text PRIMARY KEY, cents bigint);
					CREATE TABLE sales AS SELECT sold_at, row_number() OVER () AS cents
					FROM generate_series(timestamptz '2026-10-01 00:00Z', '2026-12-01', '30 minutes') sold_at`)

				program := programOf(func(ctx context.Context, run *solotick.Run) error {
					return c.calendar.Each(ctx, run, func(ctx context.Context, p period.Period) error { return totalSales(ctx, b.db, p) })
				})

				want := map[sequence.Step]int{
					sequence.FirstRun: 1, sequence.MissedTicks: 4, sequence.ManualTick: 4, sequence.Retry: 5, sequence.ForcedRerun: 5, sequence.NextTick: 6,
				}
				check := func(s sequence.State) error {
					var totals, wrong int
					must(w.T, b.db.QueryRowContext(w.T.Context(), wrongTotals, c.calendar.TimeZone, c.format).Scan(&totals, &wrong))
					if totals != want[s.Step] || wrong > 0 {
						return fmt.Errorf("%d of %d totals are wrong, want 0 of %d", wrong, totals, want[s.Step])
					}
					return nil
				}

				must(w.T, sequence.Run(sequence.Sample{Schedule: c.schedule, Deliver: sequence.InWorld(w, unbounded, program), Check: check}))
			})
		})
	}
}
