//go:build postgres

package postgres

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// The run sends one message at a time, so it has one connection.
func TestPostgresOutboxPreparesOnlyInLargeRun(t *testing.T) {
	for name, c := range map[string]struct {
		rows     int
		mode     pgx.QueryExecMode
		prepared int
	}{
		"small":        {rows: prepareAfter},
		"large":        {rows: prepareAfter + 10, prepared: 7},
		"another mode": {rows: prepareAfter + 10, mode: pgx.QueryExecModeExec},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *singletontest.World) {
				p, m := newSchema(t, manyRows(c.rows)), new(mailer)
				p.useMode(c.mode)

				var prepared int
				wantError(t, p.deliver(w, 0, func(ctx context.Context, run *solotick.Run, db *pgxpool.Pool) error {
					if err := m.work(ctx, run, db); err != nil {
						return err
					}
					return db.QueryRow(ctx, "SELECT count(*) FROM pg_prepared_statements").Scan(&prepared)
				}).Err, "")

				if len(m.ids) != c.rows || prepared != c.prepared {
					t.Errorf("got %d messages and %d prepared statements, want %d and %d", len(m.ids), prepared, c.rows, c.prepared)
				}
			})
		})
	}
}

// The table has over 100 blocks, and its index over 50.
func TestPostgresIdleOutboxReadsNoFutureRows(t *testing.T) {
	for _, column := range []string{"timestamptz", "timestamp", "date"} {
		t.Run(column, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *singletontest.World) {
				p := newSchema(t, mailTable("int", column, "SELECT n, date '2001-01-01' + n / 10 FROM generate_series(1, 25000) n")+
					"ALTER TABLE mail SET (autovacuum_enabled = off); CREATE INDEX ON mail (due, id) WHERE sent_at IS NULL; ANALYZE mail; SELECT pg_stat_force_next_flush()")
				p.url += " timezone=UTC"

				var before, after int
				const blocks = "SELECT heap_blks_read + heap_blks_hit + idx_blks_read + idx_blks_hit FROM pg_statio_user_tables WHERE relid = 'mail'::regclass"
				wantError(t, p.admin.QueryRow(t.Context(), blocks).Scan(&before), "")
				wantError(t, p.deliver(w, 0, func(ctx context.Context, run *solotick.Run, db *pgxpool.Pool) error {
					if err := new(mailer).work(ctx, run, db); err != nil {
						return err
					}
					_, _ = db.Exec(ctx, "SELECT pg_stat_force_next_flush()")
					return db.QueryRow(ctx, blocks).Scan(&after)
				}).Err, "")

				if read := after - before; read == 0 || read > 45 {
					t.Errorf("read %d blocks, want only a few searches of the index", read)
				}
			})
		})
	}
}
