package postgres

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/solotick/solotick/internal/base/sqldriver"
)

// This file tries a row's mark and undoes it, because a wrong mark would repeat or lose messages.

// trial is what a mark has done before its rollback.
type trial[T any] struct {
	messages []T // the row after the rollback, unless the application has canceled or rescheduled it

	changed       int64       // see queueMark
	removesOthers bool        // other IDs had fewer due rows
	times         []time.Time // of the ID's pending rows
	next          time.Time   // a due time that the mark has added, or zero
}

// countedTrials is the number of a run's marks that must spare all other due rows. Each reads those rows three times.
const countedTrials = 10

// tryMark returns at most one message, and an error if its mark is wrong.
func (s *sender[T]) tryMark(ctx context.Context, d delivery) (trial[T], error) {
	counted := d.mark.trials.Add(1) <= countedTrials
	tried, err := s.runTrial(ctx, d, d.clock(), counted)
	if err == nil && tried.removesOthers { // other writers can cause that once, but a wrong mark does it again
		tried, err = s.runTrial(ctx, d, d.clock(), counted)
	}
	if recurs := has(tried.times, d.due) || !tried.next.IsZero(); err == nil && recurs && s.column.isDate {
		tried, err = s.runTrial(ctx, d, s.recurringDateNow(d), counted)
	}

	switch {
	case isLocked(err):
		err = fmt.Errorf("a lock blocked the mark, so the row was not sent: %w; %s", err, sqldriver.LockAdvice)
	case err != nil, len(tried.messages) == 0:
	case len(tried.messages) > 1:
		err = fmt.Errorf("postgres: invalid Outbox: Pending has %d rows with the same id and due time, but must have one: check its joins", len(tried.messages))
	case has(tried.times, d.due):
		err = errors.New("postgres: Mark did not mark the row, because Pending still selects it: check both statements, and the table's triggers and rules")
	case tried.changed > 1:
		err = fmt.Errorf("postgres: invalid Outbox: Mark changes %d rows for one message: compare the table's whole key; for a digest, write WITH m AS (YOUR MARK) SELECT", tried.changed)
	case tried.removesOthers:
		err = errors.New("postgres: invalid Outbox: Mark also removes other rows from Pending, which would never be sent: give each row its own mark")
	}
	return tried, err
}

// runTrial reads the row last, because the mark waits for any transaction that is changing the row. The server runs the
// batch to its end or to an error, so a stalled run holds no lock.
func (s *sender[T]) runTrial(ctx context.Context, d delivery, now time.Time, counted bool) (tried trial[T], err error) {
	var b pgx.Batch
	args := s.args(d, time.Now())
	var before, during, after int // other writers can change one difference, but hardly both
	countOthers := func(n *int) {
		if counted {
			s.sql.others.queue(&b, args).QueryRow(func(r pgx.Row) error { return r.Scan(n) })
		}
	}

	b.Queue("BEGIN")
	b.Queue("SET LOCAL lock_timeout = '30s'")
	countOthers(&before)
	s.queueMark(&b, d, now, &tried.changed)
	b.Queue("SET CONSTRAINTS ALL IMMEDIATE") // checks the deferred constraints, as a commit would
	countOthers(&during)
	s.queueTimes(&b, args, &tried.times)
	b.Queue("ROLLBACK")
	countOthers(&after)
	s.sql.row.queue(&b, args).Query(func(rows pgx.Rows) (err error) {
		tried.messages, err = pgx.CollectRows(rows, readMessage[T])
		return err
	})

	if err := s.request(ctx, &b); err != nil {
		return tried, err
	}
	tried.removesOthers = during < min(before, after)

	if !firstNew(tried.times, d.listed).IsZero() { // the ID recurs, or has a row that is not due
		var unmarked []time.Time
		unmarked, err = s.timesOf(ctx, d)
		tried.next = firstNew(tried.times, unmarked)
	}
	return tried, err
}

func isLocked(err error) bool {
	pgErr, ok := errors.AsType[*pgconn.PgError](err)
	return ok && pgErr.Code == sqldriver.LockNotAvailable
}

func readMessage[T any](row pgx.CollectableRow) (T, error) {
	columns := row.FieldDescriptions()
	message, err := pgx.RowToStructByName[T](row)
	if scanErr, ok := errors.AsType[pgx.ScanArgError](err); ok {
		err = fmt.Errorf("column %q of Pending does not fit its field in %T: use []byte for bytea, a pointer if it can be NULL, or a cast in Pending: %w",
			columns[scanErr.ColumnIndex].Name, message, err)
	}
	return message, err
}
