// Sends each message at the first tick after it is due. A crash repeats at most one message, with the same
// idempotency key. See docs/recipes.md#rows-that-are-due.
//
// After you correct an invalid address, run the alert's command, or set the row's status to pending.
// If you abandon a tick with `solotick progress --skip`, set that tick's invalid rows to pending.
//
//	CREATE TABLE messages (id text PRIMARY KEY, due timestamptz NOT NULL, expires timestamptz NOT NULL,
//		status text NOT NULL DEFAULT 'pending', tick timestamptz);
//	CREATE INDEX ON messages (id, due) WHERE status IN ('pending', 'invalid');
//	CREATE INDEX ON messages (tick) WHERE status = 'expired';

package samples

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick"
)

// errInvalidAddress is the error of a send function for a message that can never be delivered.
var errInvalidAddress = errors.New("invalid address")

func sendPending(ctx context.Context, run *solotick.Run, db *sql.DB, send func(ctx context.Context, id, idempotencyKey string) error) error {
	if run.Tick.IsZero() {
		return errors.New("this job needs a tick: use --tick now")
	}

	err := solotick.Items(ctx, run, solotick.Loop[string]{
		Shared: true, // with partitions, each lists all rows and handles its share
		List: func(ctx context.Context, after string) ([]string, bool, error) {
			// An invalid row stays in its own tick's list, because a broken service can reject every address.
			var id string // one row at a time, so that its status and expiry are current
			err := db.QueryRowContext(ctx, `SELECT id FROM messages WHERE (status = 'pending' OR (status = 'invalid' AND tick = $1))
				AND due <= $1 AND expires > $2 AND id > $3 ORDER BY id LIMIT 1`, run.Tick, time.Now(), after).Scan(&id)
			if errors.Is(err, sql.ErrNoRows) {
				return nil, false, nil
			}
			return []string{id}, true, err
		},
		Key: func(id string) string { return id },
		Handle: func(ctx context.Context, id, _ string) error {
			err := send(ctx, id, "message/"+id) // the loop's own key would change with the tick
			if errors.Is(err, errInvalidAddress) {
				if err := markInvalid(ctx, db, id, run.Tick); err != nil {
					return err
				}
				return solotick.Skip(err)
			}
			if err != nil {
				return err
			}

			_, err = db.ExecContext(ctx, "UPDATE messages SET status = 'sent' WHERE id = $1", id)
			return err
		},
	})
	if err != nil {
		return err
	}
	return reportExpired(ctx, run, db)
}

// reportExpired marks the unsent messages that have expired. Its error follows Commit, so it causes an alert, but no retry.
func reportExpired(ctx context.Context, run *solotick.Run, db *sql.DB) error {
	_, err := db.ExecContext(ctx, `UPDATE messages SET status = 'expired', tick = $1
		WHERE (status = 'pending' OR (status = 'invalid' AND tick = $1)) AND expires <= $2`,
		run.Tick, time.Now()) // by the clock, because a retry can run days after its tick
	if err != nil {
		return err
	}

	var expired int // includes the rows that a crashed run of this tick has marked
	err = db.QueryRowContext(ctx, "SELECT count(*) FROM messages WHERE status = 'expired' AND tick = $1", run.Tick).Scan(&expired)
	if err != nil || expired == 0 {
		return err
	}

	if err := run.Commit(ctx); err != nil {
		return err
	}
	run.Count("expired", expired)
	return fmt.Errorf("%d unsent messages expired; a rerun does not send them", expired)
}

// markInvalid changes only a pending row. During the request, your application may have canceled the message, or
// a newer run may have sent it. A retry of the tick would send such a message if it became invalid.
func markInvalid(ctx context.Context, db *sql.DB, id string, tick time.Time) error {
	_, err := db.ExecContext(ctx, "UPDATE messages SET status = 'invalid', tick = $1 WHERE id = $2 AND status = 'pending'", tick, id)
	return err
}
