//go:build postgres

package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// These tests cover a mark's time, Reject, and rows that fail.

func failsFor(id string, err error) func(context.Context, *pgxpool.Pool, message) error {
	return func(_ context.Context, _ *pgxpool.Pool, m message) error {
		if m.ID == id {
			return err
		}
		return nil
	}
}

// The run starts a second after its tick, and send takes two seconds.
func TestPostgresMarkHasTickOnlyForRecurringRow(t *testing.T) {
	const recurring = "UPDATE mail SET sent_at = @now, due = @now::timestamptz + interval '%s' WHERE id = @id AND due = @due"
	for name, c := range map[string]struct {
		mailer
		afterTick string
	}{
		"one message":              {mailer{}, "00:00:03"},
		"recurring":                {mailer{pending: "SELECT id, due FROM mail", mark: fmt.Sprintf(recurring, "1 day")}, "00:00:00"},
		"tick older than a period": {mailer{pending: "SELECT id, due FROM mail", mark: fmt.Sprintf(recurring, "2 seconds")}, "00:00:03"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *singletontest.World) {
				p := newSchema(t, mailRows("VALUES (1)"))
				c.during = func(context.Context, *pgxpool.Pool, message) error {
					time.Sleep(2 * time.Second)
					return nil
				}

				wantError(t, p.deliver(w, 0, c.work).Err, "")
				p.want("SELECT sent_at - '2000-01-02Z' FROM mail", c.afterTick)
			})
		})
	}
}

// The rejected row follows more messages than have a counted trial.
func TestPostgresRejectHasTrialOfMark(t *testing.T) {
	const reject = "UPDATE mail SET receipt = @error WHERE id = @id AND due = @due"
	for name, c := range map[string]struct{ reject, err, stored string }{
		"valid":             {reject: reject, stored: "{bad\uFFFD}"},
		"unknown argument":  {reject: reject + " AND due < @until", err: "Reject must compare"},
		"row stays":         {reject: "UPDATE mail SET due = due WHERE id = @id AND due = @due", err: "with Reject as the mark: postgres: Mark did not mark"},
		"changes two rows":  {reject: reject + " OR id = 1", err: "changes 2 rows"},
		"removes other IDs": {reject: "WITH m AS (" + reject + " OR id = 14) SELECT", err: "also removes other rows"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *singletontest.World) {
				p := newSchema(t, mailRows("SELECT generate_series(1, 14)"))
				m := &mailer{pending: pending + " AND receipt IS NULL", reject: c.reject, during: failsFor("12", solotick.Skip(errors.New("bad\x00\xff")))}

				wantError(t, p.deliver(w, 0, m.work).Err, c.err)
				p.want("SELECT coalesce(nullif(array_agg(receipt), '{}')::text, '') FROM mail WHERE receipt IS NOT NULL", c.stored)
			})
		})
	}
}

func TestPostgresLaterRowOfIDWaitsForFailedRow(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		p := newSchema(t, mailRows("VALUES (1, DEFAULT), (2, DEFAULT), (1, '1999-01-01Z')"))
		m := &mailer{during: func(_ context.Context, _ *pgxpool.Pool, row message) error {
			if row.Due.Before(time.Date(1999, 6, 1, 0, 0, 0, 0, time.UTC)) {
				return errAddress
			}
			return nil
		}}
		wantError(t, p.deliver(w, 0, m.work).Err, errAddress.Error())

		m.during = nil
		wantError(t, p.deliver(w, 0, m.work).Err, "")
		if want := []string{"shop/2/2000-01-01T00:00:00Z", "shop/1/1999-01-01T00:00:00Z", "shop/1/2000-01-01T00:00:00Z"}; !slices.Equal(m.keys, want) {
			t.Errorf("got the keys %v, want %v", m.keys, want)
		}
	})
}

func TestPostgresOutboxCountsEachRowOfID(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		p := newSchema(t, mailRows("VALUES (1, '1998-01-01Z'), (1, '1999-01-01Z'), (1, DEFAULT), (2, DEFAULT)"))
		m, calls := new(mailer), 0
		m.during = func(context.Context, *pgxpool.Pool, message) error {
			calls++
			return map[int]error{2: solotick.RetryAfter(time.Second)}[calls]
		}
		wantError(t, p.deliver(w, 0, m.work).Err, "")

		if got := wire.ReadSkips(w.Lock(spec.Name)).Outbox.Sent; got != 4 {
			t.Errorf("counted %d sent rows, want 4", got)
		}
	})
}

func TestPostgresOutboxReportsEarlierRowOfIDThatIsBehind(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		p := newSchema(t, mailRows("VALUES (1, '1999-01-01Z'), (1, DEFAULT)"))
		m := &mailer{mark: "UPDATE mail SET due = due + interval '2 days' WHERE id = @id AND due = @due"}

		wantError(t, p.deliver(w, 0, m.work).Err, "")
		wantSkip(t, w, errors.New("already due again"))
	})
}

func TestPostgresOutboxReportsRowThatFailedSendGivesUp(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		p := newSchema(t, mailRows("VALUES (1)"))
		m := &mailer{pending: pending + " AND receipt IS NULL", during: func(ctx context.Context, db *pgxpool.Pool, _ message) error {
			_, err := db.Exec(ctx, "UPDATE mail SET receipt = 'last attempt'")
			return errors.Join(err, errAddress)
		}}

		p.deliver(w, 0, m.work)
		wantSkip(t, w, errGivenUp)
	})
}

func TestPostgresRowThatDoesNotFitFailsAfterOtherRows(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		type addressed struct {
			message
			Receipt string
		}
		p := newSchema(t, mailRows("VALUES (1, DEFAULT, NULL, NULL), (2, DEFAULT, NULL, 'a')"))
		outbox := Outbox[addressed]{Pending: "SELECT id, due, receipt FROM mail WHERE sent_at IS NULL", Mark: mark}

		wantError(t, p.deliver(w, 0, func(ctx context.Context, run *solotick.Run, db *pgxpool.Pool) error {
			return outbox.SendDue(ctx, run, db, func(context.Context, addressed, string) error { return nil })
		}).Err, `column "receipt" of Pending does not fit`)
		p.want("SELECT array_agg(id) FROM mail WHERE sent_at IS NOT NULL", "{2}")
	})
}

// The sequence makes another due row vanish during the first trial only, as other writers can.
func TestPostgresOutboxRepeatsTrialThatOtherWritersDisturb(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		p := newSchema(t, mailRows("VALUES (1), (2)")+"CREATE SEQUENCE marks")
		m := &mailer{mark: "WITH n AS (SELECT nextval('marks') AS n), m AS (" + mark + " OR (TABLE n) = 1) SELECT FROM n"}
		wantError(t, p.deliver(w, 0, m.work).Err, "")
		m.wantSent(t, "1 2")
	})
}
