// Sends each message at the first tick after it is due. A crash repeats at most one message, with the same
// idempotency key. See docs/recipes.md#rows-that-are-due.
//
// After you correct an invalid address, run the alert's command, or set the row's status to pending.
// If you abandon a tick with `solotick progress --skip`, set that tick's invalid rows to pending.
//
//	CREATE TABLE messages (id text PRIMARY KEY, due timestamptz NOT NULL, expires timestamptz NOT NULL,
//		status text NOT NULL DEFAULT 'pending', tick timestamptz);
//	CREATE INDEX ON messages (id, due) WHERE status IN ('pending', 'invalid');

package samples

import (
	"context"
	"database/sql"
	"errors"
	"log/slog"
	"time"

	"github.com/solotick/solotick"
)

// errInvalidAddress is the error of a send function for a message that can never be delivered.
var errInvalidAddress = errors.New("invalid address")

func sendPending(ctx context.Context, run *solotick.Run, db *sql.DB, send func(ctx context.Context, id, idempotencyKey string) error) error {
	if run.Tick.IsZero() {
		return errors.New("this job needs a tick: use --tick now")
	}

	var expired int // by the clock, because a retry can run days after its tick
	err := db.QueryRowContext(ctx, `WITH dropped AS (UPDATE messages SET status = 'expired'
		WHERE (status = 'pending' OR (status = 'invalid' AND tick = $1)) AND expires <= $2 RETURNING id)
		SELECT count(*) FROM dropped`, run.Tick, time.Now()).Scan(&expired)
	if err != nil {
		return err
	}
	if expired > 0 {
		slog.WarnContext(ctx, "messages expired", "count", expired) //nolint:sloglint // handlers use the default logger
		run.Count("expired", expired)
	}

	return solotick.Items(ctx, run, solotick.Loop[string]{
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
}

// markInvalid changes only a pending row. During the request, your application may have canceled the message, or
// a newer run may have sent it. A retry of the tick would send such a message if it became invalid.
func markInvalid(ctx context.Context, db *sql.DB, id string, tick time.Time) error {
	_, err := db.ExecContext(ctx, "UPDATE messages SET status = 'invalid', tick = $1 WHERE id = $2 AND status = 'pending'", tick, id)
	return err
}
