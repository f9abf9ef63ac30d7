package fence

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
)

// Column guards the rows of an SQL table with a column that stores the last writer's token.
// The column is a 64-bit integer and may be NULL before a row's first guarded write.
// [Column.Set] and [Column.Admits] return fragments for statements such as these:
//
//	UPDATE orders SET status = $1, fence = $2
//	WHERE id = $3 AND ((orders.fence IS NULL OR orders.fence <= $2) AND $2 > 0)
//
//	INSERT INTO orders (id, status, fence) VALUES ($1, $2, $3)
//	ON CONFLICT (id) DO UPDATE SET status = excluded.status, fence = excluded.fence
//	WHERE ((orders.fence IS NULL OR orders.fence <= excluded.fence) AND excluded.fence > 0)
//
// Always pass the result to [Column.Check], or a rejected write goes unnoticed.
//
// The statement compares and writes under a row lock, so it needs no explicit transaction.
// READ COMMITTED is sufficient: a statement that waits for the lock sees the newly committed
// mark. In a transaction, a stalled holder keeps that lock; see [Marks.Raise] for the remedy.
//
// A token below 1 never changes an existing row. The condition does not apply to inserted
// rows, so add CHECK (fence > 0) to the column.
//
// Deleting a row also deletes its mark. If you delete rows, use [Marks].
//
// Table and Name are not escaped. Use constants, and quote them if necessary.
//
// # GORM
//
// Save lets a stale write through, because it upserts if the guard matches no row. Use Updates
// with a map, because a struct omits zero values. Put the mark in the map, and the row's key in
// Where. Pass the row count to Check as a [database/sql/driver.RowsAffected].
//
// With Model, GORM saves associations and runs hooks even if the guard matches no row. Use GORM's
// Table method instead, or return Check's error from a Transaction.
//
// # MySQL
//
// On MySQL, Column guards an UPDATE if you follow three rules. They are tested on MySQL 9.6
// with go-sql-driver/mysql.
//
//   - Pass "?" to Set and Admits, and bind the token to each of the three placeholders.
//   - Open a separate sql.DB with clientFoundRows=true, or Check fails after a repeated write.
//     That option changes every statement's row count, which can break other code's deduplication.
//   - End the query of Check with FOR UPDATE. Otherwise a transaction can read the mark from an
//     older snapshot, and report a stale token as [ErrNotApplied].
//
// ON DUPLICATE KEY UPDATE is not supported, because Check would miss a rejected write.
type Column struct {
	// Table is the name or alias of the table in the statement. It is required for joins and ON
	// CONFLICT clauses, and optional for a single-table UPDATE.
	Table string
	Name  string // name of the column
}

// Set returns a fragment for a SET clause that stores the writer's token, such as "fence = $2".
// The token argument is a placeholder such as "$2". In an ON CONFLICT clause it can be
// "excluded.fence", if the inserted values include the token.
func (c Column) Set(token string) string { return c.Name + " = " + token }

// Admits returns the parenthesized guard condition for a WHERE clause. See [Column.Set] for
// the token argument. The condition uses the token twice, so "?" needs two arguments, while
// a numbered placeholder needs one. Bind the token as an integer, not a string.
//
// On PostgreSQL with GORM, sqlx or pgx's simple protocol, cast the placeholder: pass
// "CAST(? AS bigint)" or "CAST($2 AS bigint)". Otherwise a real token can fail as out of range
// for a 32-bit integer. MySQL rejects that cast.
func (c Column) Admits(token string) string {
	name := c.Name
	if c.Table != "" {
		name = c.Table + "." + name
	}
	// Compare with the column first, so that the database infers a 64-bit type for the token.
	return "((" + name + " IS NULL OR " + name + " <= " + token + ") AND " + token + " > 0)"
}

// ErrNotApplied means that a guarded statement changed no row because the caller's condition
// failed. The row exists, and the token is not stale.
var ErrNotApplied = errors.New("fence: no row was changed")

// Rows is the query interface shared by *sql.DB, *sql.Tx and *sql.Conn.
type Rows interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// Check returns nil if a guarded statement changed at least one row. If no row changed, it runs
// the query to read the row's mark and returns:
//
//   - a [StaleError] if the mark is higher than the token
//   - an error matching [sql.ErrNoRows] if the row does not exist
//   - an error matching [ErrNotApplied] if the token is not stale
//
// The query must select only the mark, as in "SELECT fence FROM orders WHERE id = $1". The
// mark may change between the statement and the query, but a higher mark still proves that the
// token is stale. The resource name is used in errors.
//
// Inside a transaction, pass the transaction as the rows argument. A second connection could
// deadlock.
func (c Column) Check(ctx context.Context, rows Rows, result sql.Result, resource string, token int64, query string, args ...any) error {
	if err := checkToken(resource, token); err != nil {
		return err
	}
	n, err := result.RowsAffected()
	if err != nil {
		return fmt.Errorf("fence: %q: cannot detect a rejected write because the driver does not report affected rows: %w", resource, err)
	}
	if n > 0 {
		return nil
	}
	var mark sql.NullInt64
	if err := rows.QueryRowContext(ctx, query, args...).Scan(&mark); err != nil {
		return fmt.Errorf("fence: nothing was written to %q with token %d, and reading the stored token failed: %w", resource, token, err)
	}
	if mark.Valid && mark.Int64 > token {
		return &StaleError{Resource: resource, Token: token, Highest: mark.Int64}
	}
	return fmt.Errorf("%w: %q: token %d is not stale, but another condition in the statement failed", ErrNotApplied, resource, token)
}

// DefaultTable is the default table name for [Marks].
const DefaultTable = "fencing_marks"

// Marks stores the highest token of each resource in a separate SQL table. Use it for writes
// that span several rows, delete rows, or only insert. The writes must be in the transaction
// that raises the mark. Marks does not stop a new holder from repeating a write. A job that
// writes in pages should use singleton.SQLPages instead.
//
// Marks requires INSERT ... ON CONFLICT and $1-style placeholders. It is tested on PostgreSQL
// and SQLite, and does not support MySQL. The zero value is ready to use and is safe for
// concurrent use.
type Marks struct {
	Table string // defaults to DefaultTable; not escaped
}

func (m Marks) table() string {
	if m.Table == "" {
		return DefaultTable
	}
	return m.Table
}

// Schema returns the statement that creates the table if it does not exist.
func (m Marks) Schema() string {
	return "CREATE TABLE IF NOT EXISTS " + m.table() + " (resource TEXT PRIMARY KEY, token BIGINT NOT NULL)"
}

// Raise stores the token as the resource's mark, the highest token seen. If the mark is already
// higher, Raise returns a [StaleError] and the caller must roll back.
//
// Call Raise first in the transaction, because data read earlier may be out of date. Raise
// locks the mark's row until the transaction ends, which serializes transactions on the
// resource. READ COMMITTED is sufficient. To avoid deadlocks, always raise the marks of
// several resources in the same order. A stalled holder keeps the row locked, so on PostgreSQL,
// set idle_in_transaction_session_timeout to the lease duration.
//
// A new holder should start by raising the mark and then reading. Commit even if the read
// finds nothing, because a rollback also undoes the mark.
//
// Canceling ctx stops the wait for the row lock. After a database error, such as a deadlock or
// a serialization failure, the transaction has no effect.
func (m Marks) Raise(ctx context.Context, tx *sql.Tx, resource string, token int64) error {
	if err := checkToken(resource, token); err != nil {
		return err
	}
	mark := Column{Table: m.table(), Name: "token"}
	result, err := tx.ExecContext(ctx, "INSERT INTO "+m.table()+" (resource, token) VALUES ($1, $2)"+
		" ON CONFLICT (resource) DO UPDATE SET "+mark.Set("excluded.token")+" WHERE "+mark.Admits("excluded.token"), resource, token)
	if err != nil {
		return fmt.Errorf("fence: update the highest token of %q to %d in table %s: %w", resource, token, m.table(), err)
	}
	return mark.Check(ctx, tx, result, resource, token, "SELECT token FROM "+m.table()+" WHERE resource = $1", resource)
}

// SQLStore is a [Store] that works across processes. For each guarded operation (an effect), it
// begins an SQL transaction and stores the writer's token. The effect calls [Tx] to use that
// transaction. If the effect fails, its changes are rolled back and only the token is committed.
// Like [Marks], it does not support MySQL.
//
// Work outside the transaction is protected only while the database connection stays open. If
// the connection is lost, another effect can start on the same resource.
//
// Each waiting effect holds a connection. Use [sql.DB.SetMaxOpenConns] to limit the number of
// connections. DB must not be nil. An SQLStore is safe for concurrent use.
type SQLStore struct {
	DB    *sql.DB
	Marks Marks
	// Options configures the transactions. Nil selects the database's defaults. READ COMMITTED
	// is sufficient.
	Options *sql.TxOptions
}

// Do implements [Store]. Canceling ctx rolls back the transaction.
func (s *SQLStore) Do(ctx context.Context, resource string, token int64, effect func(context.Context) error) error {
	if err := checkToken(resource, token); err != nil {
		return err
	}

	tx, err := s.DB.BeginTx(ctx, s.Options)
	if err != nil {
		return fmt.Errorf("fence: begin a transaction for %q: %w", resource, err)
	}
	defer func() {
		// Ignore the error: either the transaction committed, or Do returns an earlier error.
		_ = tx.Rollback()
	}()

	if err := s.Marks.Raise(ctx, tx, resource, token); err != nil {
		return err
	}

	if _, err := tx.ExecContext(ctx, "SAVEPOINT effect"); err != nil {
		return fmt.Errorf("fence: begin the write to %q: %w", resource, err)
	}
	failed := effect(context.WithValue(ctx, txKey{}, tx))
	if failed != nil {
		// Roll back the effect's changes but keep the new token. The caller may act on an error
		// such as "not found", so a stale holder must not be able to change the resource
		// afterward.
		if _, err := tx.ExecContext(ctx, "ROLLBACK TO SAVEPOINT effect"); err != nil {
			// The new token will not be committed, so a stale holder could still invalidate a
			// result such as "not found". Do not wrap the effect's error, so that callers cannot
			// match it.
			return fmt.Errorf("fence: roll back the failed write to %q (%s): %w", resource, failed.Error(), err)
		}
	}

	if err := tx.Commit(); err != nil {
		return fmt.Errorf("fence: commit the write to %q: %w", resource, err)
	}
	return failed
}

type txKey struct{}

// Tx returns the transaction from the context that [SQLStore] passes to an effect. The effect
// must not commit or roll back the transaction, or use it after returning.
func Tx(ctx context.Context) (*sql.Tx, error) {
	tx, ok := ctx.Value(txKey{}).(*sql.Tx)
	if !ok {
		return nil, errors.New("fence: no transaction in context: use the context from SQLStore.Do, or the request context from a Handler with an SQLStore")
	}
	return tx, nil
}
