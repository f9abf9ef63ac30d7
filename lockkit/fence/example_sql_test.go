package fence_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	"github.com/solotick/solotick/lockkit/fence"
)

// The application provides these values.
var (
	ordersDB   *sql.DB
	leaseToken int64
)

// The highest token is stored in a column of the updated row:
//
//	ALTER TABLE orders ADD COLUMN fence BIGINT CHECK (fence > 0)
//
//nolint:testableexamples // needs a driver; integration/sqlfence runs the complete example
func ExampleColumn() {
	ctx, id := context.Background(), "1"
	guard := fence.Column{Table: "orders", Name: "fence"}
	result, err := ordersDB.ExecContext(ctx,
		"UPDATE orders SET status = 'closed', "+guard.Set("$1")+" WHERE id = $2 AND "+guard.Admits("$1"), leaseToken, id)
	if err == nil {
		err = guard.Check(ctx, ordersDB, result, "order "+id, leaseToken, "SELECT fence FROM orders WHERE id = $1", id)
	}
	fmt.Println("stale:", errors.Is(err, fence.ErrStale))
}

// The highest token is stored in a separate table, defined by Marks.Schema. Call Raise first
// in the transaction, so that a stale holder cannot change what the transaction reads.
//
//nolint:testableexamples // needs a driver; integration/sqlfence runs the complete example
func ExampleMarks() {
	var marks fence.Marks
	double := func(ctx context.Context) error {
		tx, err := ordersDB.BeginTx(ctx, nil)
		if err != nil {
			return err
		}
		defer func() { _ = tx.Rollback() }() // does nothing after the commit
		if err := marks.Raise(ctx, tx, "totals", leaseToken); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, "UPDATE totals SET amount = amount * 2"); err != nil {
			return err
		}
		return tx.Commit()
	}
	fmt.Println("stale:", errors.Is(double(context.Background()), fence.ErrStale))
}
