//go:build mysql

package samples

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/solotick/solotick/lockkit/fence"
)

// largeToken equals its successor as a float64, so only an exact comparison orders them.
const largeToken = 1 << 60

// mysqlAccounts is a database with account 1, and a log of the writes that the sample accepted.
type mysqlAccounts struct {
	t  *testing.T
	db *sql.DB
}

func newMySQLAccounts(t *testing.T) mysqlAccounts {
	t.Helper()
	dsn := os.Getenv("SOLOTICK_MYSQL")
	if dsn == "" {
		t.Fatal("SOLOTICK_MYSQL must be set to a MySQL address: run make test-mysql")
	}
	db, err := openForGuardedWrites(dsn)
	must(t, err)
	t.Cleanup(func() { _ = db.Close() })

	for _, statement := range []string{
		"CREATE TABLE accounts (id BIGINT PRIMARY KEY, balance BIGINT, fence BIGINT)",
		"CREATE TABLE accepted (seq SERIAL, token BIGINT)",
		"INSERT INTO accounts VALUES (1, 0, NULL)",
	} {
		_, err := db.ExecContext(t.Context(), statement)
		must(t, err)
	}
	t.Cleanup(func() { _, _ = db.ExecContext(context.WithoutCancel(t.Context()), "DROP TABLE accounts, accepted") })
	return mysqlAccounts{t, db}
}

func (a mysqlAccounts) write(id, balance, token int64) error {
	ctx := a.t.Context()
	tx, err := a.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}

	err = setBalance(ctx, tx, id, balance, token)
	if err == nil {
		_, err = tx.ExecContext(ctx, "INSERT INTO accepted (token) VALUES (?)", token)
	}
	return errors.Join(err, tx.Commit()) // a rollback would hide a stale write
}

func (a mysqlAccounts) wantBalance(rows fence.Rows, want int64) {
	a.t.Helper()
	var got int64
	must(a.t, rows.QueryRowContext(a.t.Context(), "SELECT balance FROM accounts WHERE id = 1").Scan(&got))
	if got != want {
		a.t.Errorf("balance %d, want %d", got, want)
	}
}

func TestMySQLExplainsRejectedWrites(t *testing.T) {
	a := newMySQLAccounts(t)
	must(t, a.write(1, 5, largeToken+1))

	if err := a.write(1, 6, largeToken); !errors.Is(err, fence.ErrStale) {
		t.Errorf("lower token: got %v, want ErrStale", err)
	}
	if err := a.write(2, 6, largeToken+1); !errors.Is(err, sql.ErrNoRows) {
		t.Errorf("missing row: got %v, want ErrNoRows", err)
	}
	a.wantBalance(a.db, 5)
}

// This test fails without clientFoundRows.
func TestMySQLAcceptsRepeatedWrite(t *testing.T) {
	a := newMySQLAccounts(t)
	for range 2 {
		must(t, a.write(1, 5, largeToken))
	}
	a.wantBalance(a.db, 5)
}

// This test fails without FOR UPDATE.
func TestMySQLReportsStaleTokenAfterRead(t *testing.T) {
	a := newMySQLAccounts(t)
	old, err := a.db.BeginTx(t.Context(), nil)
	must(t, err)
	defer old.Rollback()
	a.wantBalance(old, 0) // takes the transaction's snapshot

	must(t, a.write(1, 5, largeToken+1))

	if err := setBalance(t.Context(), old, 1, 6, largeToken); !errors.Is(err, fence.ErrStale) {
		t.Errorf("got %v, want ErrStale", err)
	}
}

func TestMySQLOrdersCompetingWriters(t *testing.T) {
	const writers, leasesEach = 10, 30
	a := newMySQLAccounts(t)

	var leases atomic.Int64
	var group sync.WaitGroup
	for range writers {
		group.Go(func() {
			for range leasesEach {
				newest := leases.Add(1)
				for _, n := range []int64{newest, newest - 1} {
					if err := a.write(1, n, largeToken+n); err != nil && !errors.Is(err, fence.ErrStale) {
						t.Error(err)
					}
				}
			}
		})
	}
	group.Wait()

	var inverted int
	must(t, a.db.QueryRowContext(t.Context(), "SELECT count(*) FROM accepted a JOIN accepted b ON a.seq < b.seq AND a.token > b.token").Scan(&inverted))
	if inverted > 0 {
		t.Errorf("%d pairs of writes were accepted out of order", inverted)
	}
	a.wantBalance(a.db, writers*leasesEach)
}
