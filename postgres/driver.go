package postgres

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/solotick/solotick/internal/base/sqldriver"
	"github.com/solotick/solotick/postgres/internal/connection"
)

// This file adapts pgx to the SQL loop of package singleton.

// querier is a pool or a transaction.
type querier interface {
	Exec(ctx context.Context, statement string, args ...any) (pgconn.CommandTag, error)
	QueryRow(ctx context.Context, query string, args ...any) pgx.Row
}

type statements struct {
	to      querier
	options []any // precede each statement's arguments
}

func (s statements) Exec(ctx context.Context, statement string, args ...any) (int64, error) {
	tag, err := s.to.Exec(ctx, statement, slices.Concat(s.options, args)...)
	if errors.Is(err, pgx.ErrTxClosed) {
		return 0, sql.ErrTxDone
	}
	return tag.RowsAffected(), err
}

func (s statements) Scan(ctx context.Context, targets []any, query string, args ...any) error {
	return s.to.QueryRow(ctx, query, slices.Concat(s.options, args)...).Scan(targets...) // pgx.ErrNoRows matches sql.ErrNoRows
}

type driverPool struct {
	statements
	pool    *pgxpool.Pool
	detours *connection.Detours // of the latest page; nil before the page function's call
	closed  pgx.Tx              // any transaction that pgx has closed; the loop commits its claim before the first page
}

func newDriverPool(pool *pgxpool.Pool) *driverPool {
	p := &driverPool{statements: statements{to: pool}, pool: pool}

	// Describing a statement costs each new connection a request, and the loop's arguments need no description.
	if pool.Config().ConnConfig.DefaultQueryExecMode == pgx.QueryExecModeCacheDescribe {
		p.options = []any{pgx.QueryExecModeExec}
	}
	return p
}

// Ping relies on the pool to replace the connections that have closed while it was idle.
func (p *driverPool) Ping(ctx context.Context) error { return p.pool.Ping(ctx) }

// Begin needs only one request. A transaction of the pool would keep its connection until a separate COMMIT or ROLLBACK.
func (p *driverPool) Begin(ctx context.Context, settings string) (sqldriver.Tx, error) {
	p.detours = nil
	conn, err := p.pool.Acquire(ctx)
	if err != nil {
		return nil, err
	}

	begun, err := conn.BeginTx(ctx, pgx.TxOptions{BeginQuery: "BEGIN; " + settings})
	if err != nil {
		conn.Release()
		return nil, err
	}

	tx := &closableTx{Tx: begun}
	return driverTx{statements: statements{tx, p.options}, tx: tx, conn: conn, from: p}, nil
}

func (p *driverPool) Detour() (statement string, took time.Duration) {
	if p.detours == nil {
		return "", 0
	}
	return p.detours.Slowest()
}

type driverTx struct {
	statements
	tx   *closableTx
	conn *pgxpool.Conn
	from *driverPool
}

var _ sqldriver.BatchTx = driverTx{}

func (t driverTx) Native() any { return t.tx }

func (t driverTx) Commit(ctx context.Context) error {
	defer t.conn.Release()
	t.from.closed = t.tx.Tx
	return t.tx.Commit(ctx)
}

func (t driverTx) Rollback(ctx context.Context) {
	defer t.conn.Release()
	_ = t.tx.Rollback(ctx) // a failure closes the connection
}

// CommitIfChanged turns an update of no row into an error, because the server skips the rest of a batch only after an
// error. Plain SQL cannot raise one with its own code.
func (t driverTx) CommitIfChanged(ctx context.Context, update string, args ...any) (bool, error) {
	const divisionByZero = "22012"
	defer t.Rollback(ctx)

	var b pgx.Batch
	b.Queue("WITH changed AS ("+update+" RETURNING 1) SELECT 1 / count(*) AS abort_if_unchanged FROM changed", args...)
	b.Queue("COMMIT")

	results := t.tx.SendBatch(ctx, &b)
	_, updateErr := results.Exec()
	commitErr := results.Close()

	switch pgErr, fromServer := errors.AsType[*pgconn.PgError](updateErr); {
	case fromServer && pgErr.Code == divisionByZero:
		return false, nil
	case errors.Is(updateErr, pgx.ErrTxClosed):
		return false, sql.ErrTxDone
	case updateErr != nil:
		return false, updateErr
	case commitErr != nil:
		return false, commitErr
	default:
		t.tx.close(t.from.closed)
		return true, nil
	}
}

// closableTx can be closed without a request. pgx does not notice a COMMIT in a batch, so a handler that kept the
// transaction could otherwise write through a connection that belongs to the pool again.
type closableTx struct {
	pgx.Tx
	savepoints []*closableTx
}

// Begin starts a savepoint, which closes with its transaction.
func (t *closableTx) Begin(ctx context.Context) (pgx.Tx, error) {
	begun, err := t.Tx.Begin(ctx)
	if err != nil {
		return nil, err
	}

	savepoint := &closableTx{Tx: begun}
	t.savepoints = append(t.savepoints, savepoint)
	return savepoint, nil
}

// close passes all further calls to a closed transaction, which rejects them with [pgx.ErrTxClosed].
func (t *closableTx) close(closed pgx.Tx) {
	t.Tx = closed
	for _, savepoint := range t.savepoints {
		savepoint.close(closed)
	}
}
