//go:build postgres

package postgres

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func TestPostgresHandlerEndsConnectionInUse(t *testing.T) {
	for name, leave := range map[string]func(context.Context, *pgxpool.Pool) error{
		"transaction": func(ctx context.Context, db *pgxpool.Pool) error {
			tx, err := db.Begin(ctx)
			if err == nil {
				_, err = tx.Exec(ctx, addOne)
			}
			return err
		},
		"rows": func(ctx context.Context, db *pgxpool.Pool) error {
			_, err := db.Query(ctx, "SELECT n FROM total FOR UPDATE")
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *singletontest.World) {
				p := newSchema(t, totalTable)
				err := p.deliver(w, 0, func(ctx context.Context, _ *solotick.Run, db *pgxpool.Pool) error {
					return errors.Join(leave(ctx, db), errors.New("the handler's own error"))
				}).Err

				wantError(t, err, "the handler's own error")
				wantError(t, err, "left a connection in use")
				p.exec("SET lock_timeout = '1min'; " + addOne)
				p.want("TABLE total", "1")
			})
		})
	}
}

// Each run has a new pool, whose named statements would clash with an earlier run's.
func TestPostgresJobsRepeatBehindPooler(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		p, m := newDatabase(t, totalTable+mailRows("")), new(mailer)
		p.usePooler()

		// Only a mode that asks the server for the argument's type can encode a struct.
		storeStruct := func(s pageScope) error {
			_, err := s.tx.Exec(s.ctx, "INSERT INTO log SELECT ($1::jsonb->>'N')::int", struct{ N int }{7})
			return err
		}
		for i := range 2 {
			p.exec("INSERT INTO mail VALUES ($1)", i)
			wantError(t, p.deliver(w, 2*i, m.work).Err, "")
			wantError(t, p.deliver(w, 2*i+1, addPages(3, storeStruct)).Err, "")
		}
		m.wantSent(t, "0 1")
		p.want("TABLE total", "6")
		p.want("SELECT sum(n) FROM log", "14")

		wantError(t, p.deliver(w, 4, addPages(3, inPool(newerClaim))).Err, "stale")
		p.want("TABLE total", "7") // only the first page

		var changed string
		const settings = "SELECT coalesce(string_agg(name, ' '), '') FROM pg_settings WHERE source = 'session' AND name ~ 'row_security|timeout'"
		err := p.connect(p.url).QueryRow(t.Context(), settings, pgx.QueryExecModeSimpleProtocol).Scan(&changed)
		if err != nil || changed != "" {
			t.Errorf("the jobs changed the session's settings %q, %v", changed, err)
		}
	})
}

// newTenants has three accounts with a policy, and a role for the handlers. In setup, ROLE_NAME stands for that role.
func newTenants(t *testing.T, pooled bool, setup string) (p *place, role string) {
	t.Helper()
	role = uniqueName("jobs_")
	p = newDatabase(t, strings.ReplaceAll(`CREATE ROLE ROLE_NAME LOGIN; GRANT CREATE ON SCHEMA public TO ROLE_NAME;
		CREATE TABLE accounts AS SELECT generate_series(1, 3) AS tenant, 0 AS fee; GRANT ALL ON accounts TO PUBLIC;
		ALTER TABLE accounts ENABLE ROW LEVEL SECURITY;
		CREATE POLICY own ON accounts USING (tenant::text = current_setting('app.tenant', true));`+setup, "ROLE_NAME", role))

	if pooled {
		p.usePooler()
	}
	p.url += " user=" + role
	return p, role
}

const (
	hiddenRows   = "SET LOCAL row_security = on"
	poolerUnsafe = "SET row_security = off, which applies"
)

func TestPostgresHandlerRejectsHiddenRows(t *testing.T) {
	t.Parallel()
	const bypass = "ALTER ROLE ROLE_NAME BYPASSRLS;"
	const view = "CREATE VIEW report AS TABLE accounts; GRANT SELECT ON report TO PUBLIC;"
	const otherOwner = "ALTER VIEW report OWNER TO pg_monitor;" // any role to which the policy applies
	const unused = "CREATE TABLE other AS TABLE accounts; GRANT SELECT ON other TO PUBLIC;"

	for name, c := range map[string]struct {
		setup, table   string
		direct, pooled string // the errors
		rows           int
	}{
		"policy":            {table: "accounts", direct: hiddenRows, pooled: poolerUnsafe},
		"role turns it off": {setup: "ALTER ROLE ROLE_NAME SET row_security = off", table: "accounts", direct: hiddenRows, pooled: hiddenRows},
		"role turns it on":  {setup: "ALTER ROLE ROLE_NAME SET row_security = on", table: "accounts", rows: 0},
		"owner":             {setup: "ALTER TABLE accounts OWNER TO ROLE_NAME", table: "accounts", rows: 3},
		"BYPASSRLS":         {setup: bypass + view, table: "report", rows: 3},
		"view with policy":  {setup: bypass + view + otherOwner, table: "report", direct: hiddenRows, pooled: poolerUnsafe},
		"unused table":      {setup: unused, table: "other", pooled: poolerUnsafe, rows: 3},
		"unusable schema":   {setup: unused + "CREATE SCHEMA cron; ALTER TABLE accounts SET SCHEMA cron", table: "other", rows: 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, role := newTenants(t, false, c.setup)
			for _, want := range []string{c.direct, c.pooled} {
				var rows int
				err := p.withPool(t.Context(), p.url+" user="+role, func(db *pgxpool.Pool) error {
					return db.QueryRow(t.Context(), "SELECT count(*) FROM "+c.table).Scan(&rows)
				})

				wantError(t, err, want)
				if err == nil && rows != c.rows {
					t.Errorf("%s: read %d rows, want %d", p.url, rows, c.rows)
				}
				p.usePooler()
			}
		})
	}
}

// The job charges one tenant in each page, and relies on the policy as its application does. With BYPASSRLS, each
// page would charge every tenant.
func TestPostgresTenantJobFollowsFirstRemedy(t *testing.T) {
	for name, pooled := range map[string]bool{"direct": false, "pooled": true} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *singletontest.World) {
				p, role := newTenants(t, pooled, "")
				remedy := ""
				charge := func(ctx context.Context, run *solotick.Run, db *pgxpool.Pool) error {
					return Pages(ctx, run, db, func(ctx context.Context, tx pgx.Tx, done int) (int, bool, error) {
						_, err := tx.Exec(ctx, fmt.Sprintf("%s; SET LOCAL app.tenant = %d; UPDATE accounts SET fee = fee + 10", remedy, done+1))
						return done + 1, done < 2, err
					})
				}

				if pooled {
					p.exec(regexp.MustCompile(`ALTER ROLE [^,]*`).FindString(fmt.Sprint(p.deliver(w, 0, charge).Err)))
					p.exec("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = $1", role) // the pooler reconnects
				}

				err := p.deliver(w, 0, charge).Err
				remedies := regexp.MustCompile(`BYPASSRLS|`+hiddenRows).FindAllString(fmt.Sprint(err), -1)
				if len(remedies) != 2 {
					t.Fatalf("got %v, want each remedy once", err)
				}
				remedy = remedies[0]

				wantError(t, p.deliver(w, 0, charge).Err, "")
				p.want("SELECT array_agg(fee) FROM accounts", "{10,10,10}")
			})
		})
	}
}

// droppedConn discards each request after the network has failed, so that no response arrives.
type droppedConn struct {
	net.Conn
	dropped *atomic.Bool
}

func (c droppedConn) Write(request []byte) (int, error) {
	if c.dropped.Load() {
		return len(request), nil
	}
	return c.Conn.Write(request)
}

func TestPostgresHandlerIsNotBlamedForDroppedConnection(t *testing.T) {
	t.Parallel()
	p := newSchema(t, totalTable)
	dropped := new(atomic.Bool)
	p.Configure = func(config *pgxpool.Config) {
		config.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			return droppedConn{conn, dropped}, err
		}
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err := p.withPool(ctx, p.url, func(db *pgxpool.Pool) error {
		conn, err := db.Acquire(ctx)
		if err != nil {
			return err
		}
		defer conn.Release()

		dropped.Store(true)
		time.AfterFunc(50*time.Millisecond, cancel)
		_, err = conn.Exec(ctx, addOne)
		return err
	})

	if !errors.Is(err, context.Canceled) || strings.Contains(err.Error(), "left a connection") {
		t.Errorf("got %v, want only the context's error", err)
	}
}
