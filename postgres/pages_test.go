//go:build postgres

package postgres

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// Package integration/sqlfence tests the loop. These tests cover its adapter for pgx.

const (
	totalTable = "CREATE TABLE total AS SELECT 0 AS n; CREATE TABLE log (n int);"
	addOne     = "UPDATE total SET n = n + 1"
	newerClaim = "UPDATE solotick_progress SET token = token + 1 WHERE slot = '0'"
)

// pageScope is what a page function can use.
type pageScope struct {
	ctx    context.Context
	cancel func()
	tx     pgx.Tx
	db     *pgxpool.Pool
}

func inTx(statement string) func(pageScope) error {
	return func(s pageScope) error {
		_, err := s.tx.Exec(s.ctx, statement)
		return err
	}
}

// addPages adds one in each page. The second page also calls once, but only in its first attempt.
func addPages(pages int, once func(pageScope) error) work {
	return func(ctx context.Context, run *solotick.Run, db *pgxpool.Pool) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()

		return Pages(ctx, run, db, func(ctx context.Context, tx pgx.Tx, page int) (int, bool, error) {
			_, err := tx.Exec(ctx, addOne)
			if f := once; page == 1 && f != nil {
				once = nil
				err = errors.Join(err, f(pageScope{ctx, cancel, tx, db}))
			}
			return page + 1, page+1 < pages, err
		})
	}
}

func inPool(statement string) func(pageScope) error {
	return func(s pageScope) error {
		_, err := s.db.Exec(s.ctx, statement)
		return err
	}
}

// failAtCommit makes a deferred trigger raise an error code.
func failAtCommit(code string) func(pageScope) error {
	return inTx(`CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE SQLSTATE '` + code + `'; END $$;
		CREATE CONSTRAINT TRIGGER fail AFTER INSERT ON log INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fail(); INSERT INTO log VALUES (1)`)
}

// rollBackOwn is a service's helper that begins its own transaction, or a savepoint.
func rollBackOwn(ctx context.Context, db interface {
	Begin(context.Context) (pgx.Tx, error)
},
) error {
	tx, err := db.Begin(ctx)
	if err != nil {
		return err
	}
	return tx.Rollback(ctx)
}

func TestPostgresPagesCommitsEachPageOnce(t *testing.T) { testPageMistakes(t, defaultMode) }

func testPageMistakes(t *testing.T, mode pgx.QueryExecMode) {
	t.Helper()
	const ended = "must not commit or roll back"
	batch := func(s pageScope) pgx.BatchResults {
		var b pgx.Batch
		b.Queue("INSERT INTO log VALUES ($1)", 1)
		return s.tx.SendBatch(s.ctx, &b)
	}

	for name, c := range map[string]struct {
		once    func(pageScope) error
		err     string // of the first run
		repeats bool
	}{
		"batch":                {once: func(s pageScope) error { return batch(s).Close() }},
		"savepoint":            {once: func(s pageScope) error { return rollBackOwn(s.ctx, s.tx) }},
		"helper's transaction": {once: func(s pageScope) error { return rollBackOwn(s.ctx, s.db) }},
		"write through pool":   {once: inPool("INSERT INTO log VALUES (1)")},
		"copy": {once: func(s pageScope) error {
			_, err := s.tx.CopyFrom(s.ctx, pgx.Identifier{"log"}, []string{"n"}, pgx.CopyFromRows([][]any{{1}}))
			return err
		}},
		"wait":                   {once: func(pageScope) error { return solotick.RetryAfter(2 * time.Second) }},
		"deadlock":               {once: inTx("DO $$ BEGIN RAISE SQLSTATE '40P01'; END $$")},
		"conflict at the commit": {once: failAtCommit("40001")},

		"newer run":                      {once: inPool(newerClaim), err: "stale"},
		"lost page":                      {once: inPool("UPDATE solotick_progress SET pages = 0, next_cursor = ''"), err: "lost commits", repeats: true},
		"division by zero at the commit": {once: failAtCommit("22012"), err: "22012"},

		"error":              {once: inTx("SELECT 1/0"), err: "division by zero"},
		"ignored error":      {once: func(s pageScope) error { inTx("SELECT 1/0")(s); return nil }, err: "25P02"},
		"rollback":           {once: func(s pageScope) error { return s.tx.Rollback(s.ctx) }, err: ended},
		"ROLLBACK statement": {once: inTx("ROLLBACK"), err: ended},
		"new transaction":    {once: inTx("ROLLBACK; BEGIN"), err: ended},
		"commit":             {once: func(s pageScope) error { return s.tx.Commit(s.ctx) }, err: ended, repeats: true},
		"open rows":          {once: func(s pageScope) error { _, err := s.tx.Query(s.ctx, "SELECT 1"); return err }, err: "conn busy"},
		"open batch":         {once: func(s pageScope) error { batch(s); return nil }, err: "conn busy"},
		"canceled":           {once: func(s pageScope) error { s.cancel(); return nil }, err: "context canceled"},
		"lost connection":    {once: inTx("SELECT pg_terminate_backend(pg_backend_pid())"), err: "57P01"},
		"panic with rows":    {once: func(s pageScope) error { s.tx.Query(s.ctx, "SELECT 1"); panic("a bug") }, err: "a bug"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *singletontest.World) {
				p := newSchema(t, totalTable)
				p.useMode(mode)
				handler := addPages(3, c.once)

				first := p.deliver(w, 0, handler)
				if first.Panic != nil {
					first.Err = fmt.Errorf("%v", first.Panic)
				}
				wantError(t, first.Err, c.err)
				if strings.Contains(fmt.Sprint(first.Err), "left a connection") {
					t.Errorf("the loop kept its connection: %v", first.Err)
				}

				wantError(t, p.deliver(w, 0, handler).Err, "")
				if c.repeats {
					p.want("TABLE total", "4")
				} else {
					p.want("TABLE total", "3")
				}
			})
		})
	}
}

func TestPostgresPagesAndSQLPagesResumeEachOther(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		p := newSchema(t, totalTable)
		stopped := errors.New("stopped")
		withSQLPages := func(ctx context.Context, run *solotick.Run, pool *pgxpool.Pool) error {
			db := stdlib.OpenDBFromPool(pool)
			defer db.Close()
			return solotick.SQLPages(ctx, run, db, func(ctx context.Context, tx *sql.Tx, page int) (int, bool, error) {
				if page == 3 {
					return 0, false, stopped
				}
				_, err := tx.ExecContext(ctx, addOne)
				return page + 1, true, err
			})
		}

		wantError(t, p.deliver(w, 0, addPages(5, func(pageScope) error { return stopped })).Err, "stopped")
		p.want("TABLE total", "1")
		wantError(t, p.deliver(w, 0, withSQLPages).Err, "stopped")
		p.want("TABLE total", "3")
		wantError(t, p.deliver(w, 0, addPages(5, nil)).Err, "")
		p.want("TABLE total", "5")
	})
}

// The connection of an earlier page belongs to the pool, or to a later page.
func TestPostgresPagesClosesEarlierTransaction(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		p := newSchema(t, totalTable)
		var earlier []pgx.Tx
		page := func(ctx context.Context, tx pgx.Tx, page int) (int, bool, error) {
			for _, kept := range earlier {
				if _, err := kept.Exec(ctx, addOne); !errors.Is(err, pgx.ErrTxClosed) {
					t.Errorf("got %v, want ErrTxClosed", err)
				}
			}
			savepoint, err := tx.Begin(ctx)
			earlier = append(earlier, tx, savepoint)
			return page + 1, page < 2, err
		}

		wantError(t, p.deliver(w, 0, func(ctx context.Context, run *solotick.Run, db *pgxpool.Pool) error {
			return Pages(ctx, run, db, page)
		}).Err, "")
		p.want("TABLE total", "0")
	})
}

func TestPostgresPagesHasFaultPointAtEachCommit(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		p := newSchema(t, totalTable)
		time.Sleep(time.Until(firstTick))
		wantError(t, w.Deliver(spec, func(process *singletontest.Process) singleton.Work {
			p.Configure = func(config *pgxpool.Config) { config.ConnConfig.DialFunc = process.Dial }
			return p.handler(addPages(3, nil))
		}, singletontest.At(firstTick)).Err, "")

		var points strings.Builder
		for _, r := range w.Requests() {
			points.WriteString(r.Target + "; ")
		}
		if want := strings.Repeat(addOne+"; commit; ", 3); !strings.Contains(points.String(), want) {
			t.Errorf("got the fault points %q, want them to include %q", points.String(), want)
		}
	})
}

func TestPostgresPagesRequests(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		p := newSchema(t, totalTable)
		wantError(t, p.deliver(w, 0, addPages(1, nil)).Err, "") // creates the progress table
		requests := p.countRequests()

		// A page begins, runs its own statement, and stores the cursor with its commit.
		const perRun, perPage = 21, 3
		for tick, pages := range []int{2, 12} {
			wantError(t, p.deliver(w, 1+tick, addPages(pages, nil)).Err, "")
			if got, want := requests.Swap(0), perRun+perPage*pages; got != int64(want) {
				t.Errorf("%d pages took %d requests, want %d", pages, got, want)
			}
		}
	})
}

type countingTracer struct{ queries atomic.Int64 }

func (c *countingTracer) TraceQueryStart(ctx context.Context, _ *pgx.Conn, _ pgx.TraceQueryStartData) context.Context {
	c.queries.Add(1)
	return ctx
}

func (*countingTracer) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

// The server's timeouts need real time.
func TestPostgresPagesNamesPoolAfterTimeout(t *testing.T) {
	t.Parallel()
	const idleLimit = 2 * time.Second
	const quoted = `use tx instead of the pool for "` + addOne + `"`

	for name, c := range map[string]struct {
		once         func(pageScope) error
		want, absent string
	}{
		"statement": {want: quoted, absent: "smaller pages", once: inPool(addOne)},
		"batch": {want: quoted, absent: "smaller pages", once: func(s pageScope) error {
			var b pgx.Batch
			b.Queue(addOne)
			return s.db.SendBatch(s.ctx, &b).Close()
		}},
		"slow page with a deliberate write": {want: "smaller pages", absent: "use tx", once: func(s pageScope) error {
			_, err := s.db.Exec(s.ctx, "INSERT INTO log VALUES (1)")
			return errors.Join(err, s.tx.Conn().PgConn().WaitForNotification(s.ctx)) // until the server ends the idle session
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newSchema(t, totalTable)
			p.url += fmt.Sprint(" idle_in_transaction_session_timeout=", idleLimit.Milliseconds())
			tracer := new(countingTracer)
			p.Configure = func(config *pgxpool.Config) {
				config.ConnConfig.Tracer = tracer
				config.MinConns = 3 // on a busy machine, a login could take most of the limit
			}

			_, err := singleton.Do(t.Context(), newLocks(t), spec, events.Tick{Time: firstTick}, p.handler(addPages(3, c.once)))
			wantError(t, err, c.want)
			if strings.Contains(fmt.Sprint(err), c.absent) {
				t.Errorf("got %v, want no %q", err, c.absent)
			}
			if c.want == quoted {
				wantError(t, errors.New(wire.ShortenError(err.Error(), err, wire.MaxError)), quoted) // for alerts
			}
			if tracer.queries.Load() == 0 {
				t.Error("the service's tracer saw no query")
			}
		})
	}
}

func newLocks(t *testing.T) *lockkit.LockTable {
	t.Helper()
	client := dynamotest.New().Client()
	if err := dynamotest.CreateTable(t.Context(), client, "locks", "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	locks, err := lockkit.New(client, "locks")
	if err != nil {
		t.Fatal(err)
	}
	return locks
}
