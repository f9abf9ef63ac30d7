//go:build postgres

package sqlfence_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	_ "github.com/lib/pq" // the driver

	"github.com/solotick/solotick/lockkit/fence"
)

// newPostgres creates a separate schema in the database at SOLOTICK_POSTGRES. The script
// .ci/with-postgres starts a server.
func newPostgres(tb testing.TB) *database {
	tb.Helper()
	dsn := os.Getenv("SOLOTICK_POSTGRES")
	if dsn == "" {
		tb.Fatal("SOLOTICK_POSTGRES must be set to a PostgreSQL address: run make test-postgres")
	}
	admin, err := sql.Open("postgres", dsn)
	if err != nil {
		tb.Fatal(err)
	}
	defer func() { _ = admin.Close() }()
	schema := fmt.Sprintf("fence_%d", time.Now().UnixNano())
	if _, err := admin.ExecContext(tb.Context(), "CREATE SCHEMA "+schema); err != nil {
		tb.Fatal(err)
	}
	db, err := sql.Open("postgres", dsn+" search_path="+schema)
	if err != nil {
		tb.Fatal(err)
	}
	var isolation string
	if err := db.QueryRowContext(tb.Context(), "SHOW transaction_isolation").Scan(&isolation); err != nil || isolation != "read committed" {
		tb.Fatalf("isolation level %q, %v; want read committed", isolation, err)
	}
	return newDatabase(tb, db, "BIGSERIAL PRIMARY KEY")
}

func TestPostgresColumn(t *testing.T)                { testColumn(t, newPostgres(t)) }
func TestPostgresMarks(t *testing.T)                 { testMarks(t, newPostgres(t)) }
func TestPostgresSQLStore(t *testing.T)              { testSQLStore(t, newPostgres(t)) }
func TestPostgresFailedEffectKeepsMark(t *testing.T) { testFailedEffectKeepsMark(t, newPostgres(t)) }
func TestPostgresKeepsHighestToken(t *testing.T)     { testKeepsHighestToken(t, newPostgres(t)) }
func TestPostgresRejectsInvalidToken(t *testing.T)   { testRejectsInvalidToken(t, newPostgres(t)) }

// A write must wait for another writer's open transaction, and then compare its token with the
// highest committed token. An implementation that read the token and wrote in separate statements
// would fail this test.
func TestPostgresComparesWithCommittedMark(t *testing.T) {
	db := newPostgres(t)
	methods := map[string]struct {
		exists bool // whether the row already exists
		write  func(context.Context, *sql.Tx, string, int64) error
	}{
		"update": {true, func(ctx context.Context, tx *sql.Tx, id string, token int64) error {
			return setStatus(ctx, tx, id, "closed", token)
		}},
		"upsert, row": {true, func(ctx context.Context, tx *sql.Tx, id string, token int64) error {
			return putStatus(ctx, tx, id, "closed", token)
		}},
		"upsert, no row": {false, func(ctx context.Context, tx *sql.Tx, id string, token int64) error {
			return putStatus(ctx, tx, id, "closed", token)
		}},
		"marks, first use": {false, func(ctx context.Context, tx *sql.Tx, id string, token int64) error {
			return fence.Marks{}.Raise(ctx, tx, id, token)
		}},
		"marks, used": {false, func(ctx context.Context, tx *sql.Tx, id string, token int64) error {
			return fence.Marks{}.Raise(ctx, tx, id, token)
		}},
	}
	for name, method := range methods {
		for _, c := range []struct {
			first, second int64
			commit        bool // whether the first writer commits or rolls back
			stale         bool // whether the second write is rejected
		}{
			{exact, exact - 1, true, true},
			{exact, exact - 1, false, false},
			{exact, exact, true, false},
			{exact - 1, exact, true, false},
		} {
			label := fmt.Sprintf("%s, %d then %d, commit %t", name, c.first, c.second, c.commit)
			id := row()
			if method.exists {
				if _, err := db.ExecContext(t.Context(), "INSERT INTO orders (id, status) VALUES ($1, 'placed')", id); err != nil {
					t.Fatal(err)
				}
			}
			if name == "marks, used" {
				if err := inTransaction(t.Context(), db, func(tx *sql.Tx) error { return method.write(t.Context(), tx, id, 1) }); err != nil {
					t.Fatal(err)
				}
			}
			tx, err := db.BeginTx(t.Context(), nil)
			if err != nil {
				t.Fatal(err)
			}
			if err := method.write(t.Context(), tx, id, c.first); err != nil {
				t.Fatalf("%s: first write: %v", label, err)
			}
			second := make(chan error, 1)
			go func() {
				second <- inTransaction(t.Context(), db, func(tx *sql.Tx) error { return method.write(t.Context(), tx, id, c.second) })
			}()
			waitForLock(t, db)
			end := tx.Rollback
			if c.commit {
				end = tx.Commit
			}
			if err := end(); err != nil {
				t.Fatal(err)
			}
			err = <-second
			if !c.stale {
				if err != nil {
					t.Errorf("%s: %v", label, err)
				}
				continue
			}
			if stale, ok := errors.AsType[*fence.StaleError](err); !ok || *stale != (fence.StaleError{Resource: id, Token: c.second, Highest: c.first}) {
				t.Errorf("%s: %v", label, err)
			}
		}
	}
}

// waitForLock waits until a database session is blocked on a lock.
func waitForLock(t *testing.T, db *database) {
	t.Helper()
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline); time.Sleep(2 * time.Millisecond) {
		var waiting int
		if err := db.QueryRowContext(t.Context(), "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'").Scan(&waiting); err != nil {
			t.Fatal(err)
		}
		if waiting > 0 {
			return
		}
	}
	t.Fatal("the second write did not wait for the first transaction")
}
