package sqlfence_test

import (
	"context"
	"database/sql"
	"fmt"
	"testing"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/repo/runtest"
)

// chargeUsage is a job that charges each usage row in the tick's interval.
func chargeUsage(db *sql.DB) func(context.Context, *solotick.Run) error {
	return func(ctx context.Context, run *solotick.Run) error {
		return solotick.SQLPages(ctx, run, db, func(ctx context.Context, tx *sql.Tx, after int64) (int64, bool, error) {
			return chargePage(ctx, tx, run, after)
		})
	}
}

// chargePage charges up to 500 rows. It locks them, and a repeated page would charge them twice.
func chargePage(ctx context.Context, tx *sql.Tx, run *solotick.Run, after int64) (last int64, more bool, err error) {
	rows, err := tx.QueryContext(ctx, `UPDATE usage SET charges = charges + 1 WHERE id IN (
		SELECT id FROM usage WHERE id > $1 AND due > $2 AND due <= $3 AND id % $4 = $5 ORDER BY id LIMIT 500) RETURNING id`,
		after, runtest.Since(run).Unix(), run.Tick.Unix(), run.Partitions, run.Partition)
	if err != nil {
		return 0, false, err
	}
	defer rows.Close()
	for rows.Next() {
		var id int64
		if err := rows.Scan(&id); err != nil {
			return 0, false, err
		}
		last, more = max(last, id), true
	}
	return last, more, rows.Err()
}

// addUsage adds the rows with IDs from first to last.
func addUsage(tb testing.TB, db *sql.DB, first, last int, due int64) {
	tb.Helper()
	execute(tb, db, "CREATE TABLE IF NOT EXISTS usage (id BIGINT PRIMARY KEY, due BIGINT NOT NULL, charges INT NOT NULL)")
	execute(tb, db, fmt.Sprintf("WITH RECURSIVE n(id) AS (SELECT %d UNION ALL SELECT id + 1 FROM n WHERE id < %d) INSERT INTO usage SELECT id, %d, 0 FROM n", first, last, due))
}

// chargedOnce returns an error unless every usage row was charged exactly once.
func chargedOnce(ctx context.Context, db *sql.DB) error {
	var rows, missed, repeated int
	err := db.QueryRowContext(ctx, "SELECT count(*), count(*) FILTER (WHERE charges = 0), count(*) FILTER (WHERE charges > 1) FROM usage").Scan(&rows, &missed, &repeated)
	if err == nil && (rows == 0 || missed+repeated > 0) {
		err = fmt.Errorf("%d rows: %d missed, %d repeated", rows, missed, repeated)
	}
	return err
}

func execute(tb testing.TB, db *sql.DB, statement string) {
	tb.Helper()
	if _, err := db.ExecContext(tb.Context(), statement); err != nil {
		tb.Fatal(err)
	}
}
