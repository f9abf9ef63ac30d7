// Sends a reminder for each invoice that is due, and then reports the total. A crash repeats at most
// one reminder, with the same idempotency key. A forced rerun can send its reminders again.
//
// Each invoice must be stored before its due time, because no later run looks back. Otherwise subtract
// a delay from both ends of the interval, as postgres.go does, or use a status, as pending.go does.

package samples

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/solotick/solotick"
)

type mailer interface {
	Due(ctx context.Context, since, until time.Time, after string) (invoices []string, more bool, err error)
	Send(ctx context.Context, invoice, idempotencyKey string) (status int, err error)
	CountSent(ctx context.Context, since, until time.Time) (int, error)
	Report(ctx context.Context, tick time.Time, sent int) error
}

func remind(ctx context.Context, run *solotick.Run, mail mailer) error {
	since, tick, err := run.Interval()
	if err != nil {
		return err
	}

	err = solotick.Items(ctx, run, solotick.Loop[string]{
		List: func(ctx context.Context, after string) ([]string, bool, error) {
			return mail.Due(ctx, since, tick, after)
		},
		Key: func(invoice string) string { return invoice },
		Handle: func(ctx context.Context, invoice, idempotencyKey string) error {
			switch status, err := mail.Send(ctx, invoice, idempotencyKey); {
			case status == 422:
				return solotick.Skip(errors.New("invalid address")) // Skip(nil) is nil
			case status == 429:
				return solotick.RetryAfter(time.Minute)
			case err == nil && status/100 != 2: // net/http returns no error for a status
				return fmt.Errorf("status %d", status)
			default:
				return err
			}
		},
	})
	if err != nil {
		return err
	}

	sent, err := mail.CountSent(ctx, since, tick) // a counter in Handle would miss earlier runs
	if err != nil {
		return err
	}
	return mail.Report(ctx, tick, sent)
}
