//go:build postgres

package postgres

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/base/sqldriver"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// This file has the fixtures of the tests that need the server and the pooler of .ci/with-postgres.

var (
	spec      = job.Spec{Name: "shop", Schedule: "rate(5 minutes)", Timeout: 5 * time.Minute}
	firstTick = time.Date(2000, 1, 2, 0, 0, 0, 0, time.UTC)
)

type work = func(context.Context, *solotick.Run, *pgxpool.Pool) error

// place is a test's own schema or database. Handlers connect to it with a deployed job's default settings.
type place struct {
	Database
	t     *testing.T
	name  string // of the database
	url   string // for handlers
	admin *pgx.Conn
}

func uniqueName(prefix string) string { return prefix + strings.ToLower(rand.Text()) }

// createDatabase returns a temporary name, with which a handler needs neither a secret nor TLS.
func createDatabase() (string, error) {
	if os.Getenv("SOLOTICK_POSTGRES") == "" {
		return "", errors.New("SOLOTICK_POSTGRES must be set to a PostgreSQL address: run make test-postgres")
	}
	conn, err := pgx.Connect(context.Background(), os.Getenv("SOLOTICK_POSTGRES"))
	if err != nil {
		return "", err
	}
	defer conn.Close(context.Background())

	name := uniqueName(sqldriver.TemporaryPrefix)
	_, err = conn.Exec(context.Background(), "CREATE DATABASE "+name)
	return name, err
}

var sharedDatabase = sync.OnceValues(createDatabase)

// newSchema is much faster than newDatabase, but a pooler would not forward its search path.
func newSchema(t *testing.T, setup string) *place {
	t.Helper()
	schema := uniqueName("test_")
	return newPlace(t, sharedDatabase, " search_path="+schema, "CREATE SCHEMA "+schema+"; "+setup)
}

func newDatabase(t *testing.T, setup string) *place {
	t.Helper()
	return newPlace(t, createDatabase, "", setup)
}

func newPlace(t *testing.T, database func() (string, error), settings, setup string) *place {
	t.Helper()
	name, err := database()
	if err != nil {
		t.Fatal(err)
	}

	p := &place{t: t, name: name, url: os.Getenv("SOLOTICK_POSTGRES") + " dbname=" + name + settings}
	p.admin = p.connect(p.url)
	p.exec(setup)
	return p
}

func (p *place) connect(url string) *pgx.Conn {
	p.t.Helper()
	conn, err := pgx.Connect(context.Background(), url)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { conn.Close(context.Background()) })
	return conn
}

// usePooler puts PgBouncer, in transaction mode, between the handlers and the database.
func (p *place) usePooler() {
	p.t.Helper()
	if os.Getenv("SOLOTICK_PGBOUNCER") == "" {
		p.t.Fatal("SOLOTICK_PGBOUNCER must be set to a pooler's address: run make test-postgres")
	}
	p.url = os.Getenv("SOLOTICK_PGBOUNCER") + " dbname=" + p.name
}

func (p *place) useMode(mode pgx.QueryExecMode) {
	if mode != defaultMode {
		p.Configure = func(config *pgxpool.Config) { config.ConnConfig.DefaultQueryExecMode = mode }
	}
}

const defaultMode pgx.QueryExecMode = 0

func (p *place) exec(statements string, args ...any) {
	p.t.Helper()
	if _, err := p.admin.Exec(context.Background(), statements, args...); err != nil {
		p.t.Fatal(err)
	}
}

// want compares the text of a query's only value.
func (p *place) want(query, want string) {
	p.t.Helper()
	var got string
	if err := p.admin.QueryRow(context.Background(), "SELECT ("+query+")::text").Scan(&got); err != nil || got != want {
		p.t.Errorf("%s gives %q, %v, want %q", query, got, err, want)
	}
}

// handler is like [Database.Handler], which reads its address from a variable that parallel tests cannot set.
func (p *place) handler(w work) singleton.Work {
	return func(ctx context.Context, run *solotick.Run) error {
		return p.withPool(ctx, p.url, func(pool *pgxpool.Pool) error { return w(ctx, run, pool) })
	}
}

// deliver runs the nth tick, a second after its time.
func (p *place) deliver(w *singletontest.World, n int, handler work) singletontest.Ended {
	tick := firstTick.Add(time.Duration(n) * 5 * time.Minute)
	time.Sleep(time.Until(tick) + time.Second)
	return w.Deliver(spec, func(*singletontest.Process) singleton.Work { return p.handler(handler) }, singletontest.At(tick))
}

// inWorld runs a parallel test on virtual time.
func inWorld(t *testing.T, test func(t *testing.T, w *singletontest.World)) {
	t.Helper()
	t.Parallel()
	singletontest.Test(t, func(w *singletontest.World) { test(w.T, w) })
}

// countRequests counts the handlers' round trips. It omits pings, which depend on the real clock.
func (p *place) countRequests() *atomic.Int64 {
	requests := new(atomic.Int64)
	p.Configure = func(config *pgxpool.Config) {
		config.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			return countedConn{conn, requests}, err
		}
	}
	return requests
}

type countedConn struct {
	net.Conn
	requests *atomic.Int64
}

func (c countedConn) Write(b []byte) (int, error) {
	const terminate = 'X'
	if b[0] != terminate && !bytes.Contains(b, []byte("-- ping")) {
		c.requests.Add(1)
	}
	return c.Conn.Write(b)
}

// The other tests use the default mode.
func TestWeeklyPostgresQueryModes(t *testing.T) {
	for _, mode := range []pgx.QueryExecMode{pgx.QueryExecModeCacheStatement, pgx.QueryExecModeDescribeExec, pgx.QueryExecModeExec, pgx.QueryExecModeSimpleProtocol} {
		t.Run(mode.String(), func(t *testing.T) {
			testPageMistakes(t, mode)
			testOutboxStatements(t, mode)
			testRecurringDates(t, mode)
		})
	}
}
