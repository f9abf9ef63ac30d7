package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/base/firstrun"
	"github.com/solotick/solotick/internal/base/runhook"
	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// This file has the checks that precede a run's first message.

func (o Outbox[T]) validate(ctx context.Context, run *solotick.Run, db *pgxpool.Pool) error {
	switch {
	case db == nil:
		return errors.New("postgres: invalid pool: must not be nil")
	case o.Pending == "", !usesOnly(ctx, o.Pending):
		return errors.New("postgres: invalid Outbox: Pending must be a query with no argument but @now")
	case !usesOnly(ctx, o.Mark, "id", "due"):
		return errors.New("postgres: invalid Outbox: Mark must compare @id and @due, and have no other argument but @now")
	case run.Tick.IsZero():
		return errors.New("postgres: an outbox needs a tick: use --tick now")
	case run.Partitions > 1 && !run.Final:
		return errors.New("postgres: an outbox cannot be split into partitions: remove Partitions from the job's settings")
	default:
		return nil
	}
}

// usesOnly reports whether a statement has all the required arguments, and no other but @now. pgx would pass
// NULL for an unknown name, with which a query selects nothing.
func usesOnly(ctx context.Context, statement string, required ...string) bool {
	known := pgx.NamedArgs{"now": "now"}
	for _, name := range required {
		known[name] = name
	}
	_, used, err := known.RewriteQuery(ctx, nil, statement, nil)

	isMissing := func(name string) bool { return !slices.Contains(used, any(name)) }
	return err == nil && !slices.Contains(used, nil) && !slices.ContainsFunc(required, isMissing)
}

// inspect checks Pending and its rows in one request. It returns the ID of a row that no tick would send, if there is one.
func (o Outbox[T]) inspect(ctx context.Context, run *solotick.Run, db *pgxpool.Pool) (neverDueID string, _ error) {
	var b pgx.Batch

	// The server rejects a second LIMIT. The first would let rows that are not due hide the others.
	b.Queue("SELECT FROM ("+o.Pending+"\nLIMIT 0) p", dueRow{}.args())
	o.queueNeverDue(&b, run.Tick, &neverDueID)

	// A cursor shows that this tick has passed the check. Its backlog ages while the job sends it.
	if facts := runhook.Facts(run); facts.First && run.Cursor == "" {
		o.queueOldRows(&b, facts)
	}

	err := db.SendBatch(ctx, &b).Close()
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok && pgErr.Code == "42601" { // a syntax error
		return "", fmt.Errorf("postgres: invalid Outbox: Pending must be one query, without a LIMIT or a semicolon: %w", err)
	}
	return neverDueID, err
}

func (o Outbox[T]) queueNeverDue(b *pgx.Batch, tick time.Time, id *string) {
	// In a test, the clock can equal the tick or a row's stored time.
	now := time.Now().UTC().Add(time.Microsecond)

	// Pending can give @now another type, such as a time without a zone. The cast of 'now' equals now(), which a failed
	// crash test would quote as the handler's mistake.
	args := pgx.NamedArgs{"tick": tick.UTC(), "now": now, "clock": now}
	const condition = "p.due IS NULL OR p.due = '-infinity' OR p.due > @tick AND p.due IN ('now'::text::timestamptz, @clock::timestamptz, @clock::timestamptz AT TIME ZONE 'UTC')"
	b.Queue(o.query("coalesce(min(p.id::text), '')", condition), args).QueryRow(func(r pgx.Row) error { return r.Scan(id) })
}

// queueOldRows keeps a new job from sending the table's history. It reads the clock, because a manual tick from long ago
// would find no old row, and end the check.
func (o Outbox[T]) queueOldRows(b *pgx.Batch, facts firstrun.Facts) {
	spec := schedule.WithInterval(job.Spec{Schedule: facts.Schedule, TimeZone: facts.TimeZone, ExpectedInterval: facts.ExpectedInterval})
	backlog := min(max(spec.ExpectedInterval, time.Hour), 25*time.Hour)
	limit := cmp.Or(facts.Start, time.Now().Add(-backlog))

	b.Queue(o.query("count(*), min(p.due)", isDue), dueRow{Due: limit}.args()).QueryRow(func(r pgx.Row) error {
		var rows int
		var oldest *time.Time
		switch err := r.Scan(&rows, &oldest); {
		case err != nil || rows == 0:
			return err
		case facts.Start.IsZero():
			return fmt.Errorf("this new job has %d old rows, due since %s: mark those that need no message; to send the rest, "+
				"run solotick --stack STACK progress %s --start-from TIME --reason new, with an earlier time", rows, oldest.UTC().Format(time.RFC3339), facts.Job)
		default: // a start cannot change
			return fmt.Errorf("%d unmarked rows were due by this new job's start or skipped tick, %s: mark those that need no message, and give the rest a later due time",
				rows, facts.Start.UTC().Format(time.RFC3339))
		}
	})
}
