// Stages a supplier's prices, and then publishes them as the tick's price list in one transaction.
// A missed tick gets no list, and a forced rerun publishes the prices at the time of the rerun.
//
//	CREATE TABLE staged_prices (tick timestamptz, part int, product text, cents bigint, PRIMARY KEY (tick, part, product));
//	CREATE TABLE prices (tick timestamptz, product text, cents bigint, PRIMARY KEY (tick, product));
//
// With Partitions, pass importPrices to solotick.StartWithFinal as both handlers.

package samples

import (
	"context"
	"database/sql"
	"errors"

	"github.com/solotick/solotick"
)

type supplier interface {
	Products(ctx context.Context, after string) (products []string, more bool, err error)
	Price(ctx context.Context, product string) (cents int64, err error) // may return solotick.Skip
}

func importPrices(ctx context.Context, run *solotick.Run, db *sql.DB, source supplier) error {
	if run.Tick.IsZero() {
		return errors.New("a price list needs a tick: use --tick now")
	}
	if !run.Final {
		if err := stagePrices(ctx, run, db, source); err != nil {
			return err
		}
		if run.Partitions > 1 {
			return nil // the final handler publishes
		}
	}
	return publishPrices(ctx, run, db)
}

// stagePrices touches only the rows of its tick and partition, because other partitions run concurrently,
// and later ticks can run before a retry of skipped items.
func stagePrices(ctx context.Context, run *solotick.Run, db *sql.DB, source supplier) error {
	if run.Cursor == "" { // with a cursor, the loop does not write the earlier rows again
		if _, err := db.ExecContext(ctx, "DELETE FROM staged_prices WHERE tick = $1 AND part = $2", run.Tick, run.Partition); err != nil {
			return err
		}
	}

	return solotick.Items(ctx, run, solotick.Loop[string]{
		List:   source.Products,
		Shared: true, // every partition lists all products, and handles its share
		Key:    func(product string) string { return product },
		Handle: func(ctx context.Context, product, _ string) error {
			cents, err := source.Price(ctx, product)
			if err != nil {
				return err
			}
			// An item can repeat after a crash.
			_, err = db.ExecContext(ctx, `INSERT INTO staged_prices VALUES ($1, $2, $3, $4)
				ON CONFLICT (tick, part, product) DO UPDATE SET cents = excluded.cents`, run.Tick, run.Partition, product, cents)
			return err
		},
	})
}

// publishPrices keeps the staged rows, because `solotick run --skipped` adds to them and publishes again.
// Delete them only after the tick is too old to rerun.
func publishPrices(ctx context.Context, run *solotick.Run, db *sql.DB) error {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // has no effect after Commit
	if _, err := tx.ExecContext(ctx, "DELETE FROM prices WHERE tick = $1", run.Tick); err != nil {
		return err
	}
	// A forced rerun has one partition, so the rows of the other partitions are then outdated.
	_, err = tx.ExecContext(ctx, "INSERT INTO prices SELECT tick, product, cents FROM staged_prices WHERE tick = $1 AND part < $2", run.Tick, run.Partitions)
	if err != nil {
		return err
	}
	return tx.Commit()
}
