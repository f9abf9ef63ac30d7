//go:build postgres

package samples

import (
	"context"
	"database/sql"
	"slices"
	"testing"
	"time"

	"github.com/jmoiron/sqlx"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// Sample: integration/samples/postgres.go.
func TestPostgresChargeRecipe(t *testing.T) {
	testRecipe(t, func(b billing) singleton.Work { return b.program(nil) })
}

// testRecipe runs the tests that the recipes for all SQL libraries share.
func testRecipe(t *testing.T, open func(b billing) singleton.Work) {
	t.Helper()
	t.Parallel()
	for name, test := range map[string]func(billing, *singletontest.World, singletontest.Program){
		"rollback": billing.testRollback, "sequence": billing.testSequence, "switch": billing.testSwitch,
	} {
		t.Run(name, func(t *testing.T) {
			singletontest.Test(t, func(w *singletontest.World) {
				b := newBilling(w.T)
				test(b, w, programOf(open(b)))
			})
		})
	}
}

// testRollback checks that a library's writes are part of the page's transaction. The second page fails
// once after its writes, and must leave no charges.
func (b billing) testRollback(w *singletontest.World, program singletontest.Program) {
	b.execute(`CREATE TABLE solotick_progress (job TEXT, slot TEXT, token BIGINT, id TEXT, pages BIGINT CONSTRAINT fault CHECK (pages < 2),
		copied BIGINT, next_cursor TEXT, done BOOLEAN, PRIMARY KEY (job, slot))`)
	wantOutcome(w.T, w.Deliver(hourly, program, singletontest.At(tick)), singleton.Failed)
	b.execute("REFRESH MATERIALIZED VIEW revenue; ALTER TABLE solotick_progress DROP CONSTRAINT fault")
	must(w.T, b.check(500))
	wantOutcome(w.T, w.Deliver(hourly, program, singletontest.At(tick)), singleton.Completed)
	b.execute("REFRESH MATERIALIZED VIEW revenue")
	must(w.T, b.check(usageRows))
}

func (b billing) testSequence(w *singletontest.World, program singletontest.Program) {
	b.execute("TRUNCATE usage")
	must(w.T, sequence.Run(sequence.Sample{
		Schedule: everyHour,
		Deliver:  sequence.InWorld(w, unbounded, program),
		Rows:     sequence.Rows{Insert: b.addUsage, Delay: settleTime},
		Check:    func(s sequence.State) error { return s.CheckRows(b.charged()) },
	}))
}

// testSwitch follows the upgrade notes for a job that has no delay and no unique key.
func (b billing) testSwitch(w *singletontest.World, program singletontest.Program) {
	b.runWithoutDelay(w)

	b.execute("ALTER TABLE charges ADD UNIQUE (usage_id)")
	wantOutcome(w.T, w.Deliver(hourly, program, singletontest.At(everyHour(2))), singleton.Completed)
	b.wantCharged(1, 3, 4)

	for n := range 3 {
		rerun := events.Tick{Time: everyHour(n), Since: everyHour(n - 1), Force: true}
		wantOutcome(w.T, w.Deliver(hourly, program, rerun), singleton.Completed)
	}
	b.wantCharged(1, 2, 3, 4)
}

func TestPostgresNewDelayWithoutUniqueKeyChargesTwice(t *testing.T) {
	t.Parallel()
	singletontest.Test(t, func(w *singletontest.World) {
		b := newBilling(w.T, "ON CONFLICT (usage_id) DO NOTHING", "")
		b.runWithoutDelay(w)

		wantOutcome(w.T, w.Deliver(hourly, b.program, singletontest.At(everyHour(2))), singleton.Completed)
		b.wantCharged(1, 3, 3, 4)
	})
}

// runWithoutDelay runs two ticks of a job that queries up to its tick, and has no unique key. Each tick
// charges one row, and misses another that arrives late.
func (b billing) runWithoutDelay(w *singletontest.World) {
	b.execute("TRUNCATE usage; ALTER TABLE charges DROP CONSTRAINT charges_pkey")
	program := programOf(func(ctx context.Context, run *solotick.Run) error {
		return solotick.SQLPages(ctx, run, b.db, func(ctx context.Context, tx *sql.Tx, _ int64) (int64, bool, error) {
			_, err := tx.ExecContext(ctx, "INSERT INTO charges SELECT id, amount FROM usage WHERE due > $1 AND due <= $2", run.Since, run.Tick)
			return 0, false, err
		})
	})

	for n := range 2 {
		stamp := everyHour(n).Add(-time.Second)
		b.addUsage(2*n+1, stamp)
		wantOutcome(w.T, w.Deliver(hourly, program, singletontest.At(everyHour(n))), singleton.Completed)
		b.addUsage(2*n+2, stamp)
	}
	b.wantCharged(1, 3)
}

func (b billing) addUsage(id int, due time.Time) {
	_, err := b.db.ExecContext(b.t.Context(), "INSERT INTO usage VALUES ($1, 2, $2)", id, due)
	must(b.t, err)
}

// charged returns the usage ID of each charge.
func (b billing) charged() (ids []int) {
	must(b.t, sqlx.NewDb(b.db, "postgres").SelectContext(b.t.Context(), &ids, "SELECT usage_id FROM charges ORDER BY 1"))
	return ids
}

func (b billing) wantCharged(want ...int) {
	b.t.Helper()
	if got := b.charged(); !slices.Equal(got, want) {
		b.t.Errorf("charged the rows %v, want %v", got, want)
	}
}
