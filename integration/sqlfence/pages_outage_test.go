//go:build postgres

package sqlfence_test

import (
	"context"
	"database/sql"
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/lib/pq"

	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// A second connection undoes three pages, because a crash of the server would disturb other tests.
func TestPostgresSQLPagesRepeatsPagesLostWithinRun(t *testing.T) {
	t.Parallel()
	withDrivers(t, "", func(t *testing.T, db *sql.DB) {
		t.Helper()
		execute(t, db, "CREATE TABLE written (n INT)")
		locks, err := locksAt(newLockServer(t))
		if err != nil {
			t.Fatal(err)
		}

		lost := false
		page := func(ctx context.Context, tx *sql.Tx, n int) (int, bool, error) {
			if n == 6 && !lost {
				lost = true
				const undo = "DELETE FROM written WHERE n >= 3; UPDATE solotick_progress SET pages = 3, copied = 0, next_cursor = '3' WHERE slot = '0'"
				if _, err := db.ExecContext(ctx, undo); err != nil {
					return 0, false, err
				}
			}

			_, err := tx.ExecContext(ctx, "INSERT INTO written VALUES ($1)", n)
			return n + 1, n < 9, err
		}
		work := func(ctx context.Context, run *singleton.Run) error { return singleton.SQLPages(ctx, run, db, page) }

		_, err = singleton.Do(t.Context(), locks, billing, singletontest.At(firstTick), work)
		wantLostCommits(t, err)
		if _, err := singleton.Do(t.Context(), locks, billing, singletontest.At(firstTick), work); err != nil {
			t.Fatal(err)
		}

		var written string
		if err := db.QueryRowContext(t.Context(), "SELECT string_agg(n::text, '' ORDER BY n) FROM written").Scan(&written); err != nil {
			t.Fatal(err)
		}
		if written != "0123456789" {
			t.Errorf("pages %s, want each page once", written)
		}
	})
}

// fillPool leaves more idle connections than database/sql tries for one statement. It returns the IDs
// of their server processes.
func fillPool(t *testing.T, db *sql.DB) []int {
	t.Helper()
	pids := make([]int, 5)
	db.SetMaxIdleConns(len(pids))

	for i := range pids {
		conn, err := db.Conn(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()

		if err := conn.QueryRowContext(t.Context(), "SELECT pg_backend_pid()").Scan(&pids[i]); err != nil {
			t.Fatal(err)
		}
	}
	return pids
}

func emptyPage(context.Context, *sql.Tx) error { return nil }

func TestPostgresSQLPagesReplacesClosedConnections(t *testing.T) {
	t.Parallel()
	withDrivers(t, "", func(t *testing.T, db *sql.DB) {
		t.Helper()
		admin := open(t, "postgres", os.Getenv("SOLOTICK_POSTGRES"))
		for _, pid := range fillPool(t, db) {
			execute(t, admin, fmt.Sprintf("SELECT pg_terminate_backend(%d, 60000)", pid)) // waits for the exit
		}

		if err := runOnePage(t, db, billing, emptyPage); err != nil {
			t.Error(err)
		}
	})
}

// gateway is a dialer that can forget its connections, as a NAT gateway does after its idle timeout. A
// client notices only when it waits for a response.
type gateway struct{ timeouts atomic.Int64 }

func (g *gateway) Dial(network, address string) (net.Conn, error) {
	return g.DialTimeout(network, address, 0)
}

func (g *gateway) DialTimeout(network, address string, timeout time.Duration) (net.Conn, error) {
	dialer := net.Dialer{Timeout: timeout}
	conn, err := dialer.DialContext(context.Background(), network, address)
	return gatewayConn{conn, g, g.timeouts.Load()}, err
}

type gatewayConn struct {
	net.Conn
	gateway         *gateway
	earlierTimeouts int64
}

func (c gatewayConn) Read(p []byte) (int, error) {
	if c.gateway.timeouts.Load() > c.earlierTimeouts {
		return 0, &net.OpError{Op: "read", Err: syscall.ECONNRESET}
	}
	return c.Conn.Read(p)
}

func TestPostgresSQLPagesReplacesResetConnections(t *testing.T) {
	t.Parallel()
	connector, err := pq.NewConnector(newPostgresDatabase(t, "SOLOTICK_POSTGRES"))
	if err != nil {
		t.Fatal(err)
	}
	var nat gateway
	connector.Dialer(&nat)
	db := sql.OpenDB(connector)
	defer db.Close()

	fillPool(t, db)
	nat.timeouts.Add(1)

	if err := runOnePage(t, db, billing, emptyPage); err != nil {
		t.Error(err)
	}
}
