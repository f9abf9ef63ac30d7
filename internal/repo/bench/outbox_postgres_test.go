//go:build bench

package bench

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/repo/bench/testdata/outbox/jobs"
)

// messagesTable is like the table of a generated due job. Automatic statistics would change the plans during a run.
const messagesTable = `CREATE TABLE messages (id bigint PRIMARY KEY, due timestamptz NOT NULL, sent_at timestamptz, rejection text)
	WITH (autovacuum_enabled = off);
	CREATE INDEX ON messages (due, id) WHERE sent_at IS NULL AND rejection IS NULL`

// fillMessages adds rows that are a millisecond apart.
func (d *database) fillMessages(rows int, first time.Time) {
	d.t.Helper()
	d.fill("messages", fmt.Sprintf("SELECT n, timestamptz '%s' + n * interval '1 ms' FROM generate_series(1, %d) n", first.Format(time.RFC3339), rows))
}

func TestOutboxOnPostgres(t *testing.T) {
	d := newDatabase(t, sqlLatency, dynamoLatency, messagesTable)
	river := buildRiver(t)

	const outbox, plain, tunedRiver = "postgres.Outbox", "plain SQL loop", "tuned River"
	names := []string{outbox, plain, tunedRiver}
	for _, c := range campaigns() {
		senders := map[string]func() result{
			outbox:     func() result { return d.sendWithOutbox(c) },
			plain:      func() result { return d.sendPlainly(c) },
			tunedRiver: func() result { return d.sendWithRiver(river, c) },
		}

		rounds, riverGoal, riverLimit := scaled(3, 1), goalOutboxTie, 1.05
		if c.call == slowCall { // the calls take most of the time, so it hardly varies
			rounds, riverGoal, riverLimit = 1, goalOutbox, 1
		}

		results := map[string]result{}
		times := samples(rounds, names, func(name string) time.Duration {
			d.fillMessages(c.rows, time.Now().Add(-time.Hour))
			results[name] = senders[name]()
			d.wantNoRow("messages", "sent_at IS NULL")
			return time.Duration(results[name].seconds * float64(time.Second))
		})
		for _, name := range names {
			results[name] = result{time.Duration(median(times[name])).Seconds(), results[name].requests}
			c.reportResult(t, name, results[name])
		}

		c.reportRatio(t, goalOutbox, "postgres.Outbox, relative to the plain loop", results[outbox], results[plain], c.plainLimit())
		c.reportRatio(t, riverGoal, "postgres.Outbox, relative to River", results[outbox], results[tunedRiver], riverLimit)
	}
}

func (d *database) timed(run func()) result {
	d.requests.Store(0)
	began := time.Now()
	run()
	return result{time.Since(began).Seconds(), d.requests.Load()}
}

func (d *database) sendWithOutbox(c campaign) result {
	return d.timed(func() { d.runJob(jobs.Postgres(c.workers, func() { time.Sleep(c.call) })) })
}

// sendPlainly has prepared statements, as a large run of the outbox does.
func (d *database) sendPlainly(c campaign) result {
	prepared := func(config *pgxpool.Config) {
		d.configure(config)
		config.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeCacheStatement
	}

	loop := func(ctx context.Context, db *pgxpool.Pool) error {
		var last jobs.Row
		nextPage := func() ([]jobs.Row, error) {
			list, _ := db.Query(ctx, jobs.Pending+" AND due <= now() AND (due, id) > ($1, $2) ORDER BY due, id LIMIT 1000", last.Due, last.ID)
			page, err := pgx.CollectRows(list, pgx.RowToStructByName[jobs.Row])
			if len(page) > 0 {
				last = page[len(page)-1]
			}
			return page, err
		}

		return sendPlainly(ctx, c, nextPage, func(ctx context.Context, r jobs.Row) error {
			_, err := db.Exec(ctx, "UPDATE messages SET sent_at = now() WHERE id = $1 AND due = $2", r.ID, r.Due)
			return err
		})
	}
	return d.timed(func() { d.runPlain(prepared, loop) })
}

func buildRiver(t *testing.T) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "river")
	cmd := exec.CommandContext(t.Context(), "go", "-C", filepath.Join(root(t), "internal/repo/bench/testdata/river"), "build", "-o", binary)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build River's sender: %v\n%s", err, out)
	}
	return binary
}

func (d *database) sendWithRiver(binary string, c campaign) (r result) {
	d.t.Helper()
	cmd := exec.CommandContext(d.t.Context(), binary,
		fmt.Sprint("-rows=", c.rows), fmt.Sprint("-workers=", c.workers), fmt.Sprint("-call=", c.call), fmt.Sprint("-latency=", d.latency))
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	d.must(err)

	_, err = fmt.Sscan(string(out), &r.seconds, &r.requests)
	d.must(err)
	return r
}

// TestOutboxIdleOnPostgres counts blocks, because a count of rows would omit the index entries that a scan passes.
func TestOutboxIdleOnPostgres(t *testing.T) {
	const goal = 100
	rows := scaled(1_000_000, 1000)
	d := newDatabase(t, 0, 0, messagesTable)
	d.fillMessages(rows, time.Now().Add(time.Hour))

	const flush = "SELECT pg_stat_force_next_flush()"
	const blocks = "SELECT heap_blks_read + heap_blks_hit + idx_blks_read + idx_blks_hit FROM pg_statio_user_tables WHERE relname = 'messages'"
	var before, after int
	d.exec(flush)
	d.must(d.admin.QueryRow(t.Context(), blocks).Scan(&before))

	d.runJob(func(ctx context.Context, run *solotick.Run, db *pgxpool.Pool) error {
		if err := jobs.Postgres(1, func() { t.Error("a future row was sent") })(ctx, run, db); err != nil {
			return err
		}
		if _, err := db.Exec(ctx, flush); err != nil { // the pool has opened only one connection
			return err
		}
		return db.QueryRow(ctx, blocks).Scan(&after)
	})

	what := fmt.Sprintf("postgres.Outbox: reads of an idle tick, with %d future rows", rows)
	report(t, row{goalOutboxIdle, what, fmt.Sprint("at most ", goal), fmt.Sprint(after-before, " blocks"), check(after-before <= goal)})
}
