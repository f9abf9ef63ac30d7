package lockkit

import (
	"context"
	"log/slog"
)

// WithLogger logs what no caller sees, with the lock's name, the table, and
// event_id and event for filters. Without it nothing is logged.
//
//	40 lease_lost              warning      a lease was lost, with the reason
//	41 lock_taken_over         information  from a holder that stopped renewing
//	42 renewal_failed          warning      a heartbeat failed and is tried again
//	43 release_failed          warning      the lock is free once its lease is over
//	44 contend_failed          warning      an election goes on after a passing error; again every ten minutes
//	45 leading                 information  this process leads
//	46 not_leading             information  it leads no longer, with the reason
//	47 work_error_after_loss   debug        the work failed after its lease was lost
//	48 work_error_after_cancel debug        the work failed after the caller cancelled
//	49 contend_recovered       information  the outage of 44 is over
func WithLogger(logger *slog.Logger) Option {
	return func(c *config) { c.logger = logger }
}

// eventID is the same as in clients in other languages, so that one filter finds both.
type eventID int

const (
	eventLeaseLost eventID = iota + 40
	eventLockTakenOver
	eventRenewalFailed
	eventReleaseFailed
	eventContendFailed
	eventLeading
	eventNotLeading
	eventWorkErrorAfterLoss
	eventWorkErrorAfterCancel
	eventContendRecovered
)

// events are in the order of their ids.
var events = [...]struct {
	name    string
	level   slog.Level
	message string
}{
	{"lease_lost", slog.LevelWarn, "lease lost"},
	{"lock_taken_over", slog.LevelInfo, "lock taken over from a holder that stopped renewing it"},
	{"renewal_failed", slog.LevelWarn, "renewal failed; it is tried again until the lease is over"},
	{"release_failed", slog.LevelWarn, "release failed; the lock is free once its lease is over"},
	{"contend_failed", slog.LevelWarn, "acquire failed with an error that may pass; the election contends again"},
	{"leading", slog.LevelInfo, "this process leads"},
	{"not_leading", slog.LevelInfo, "this process no longer leads"},
	{"work_error_after_loss", slog.LevelDebug, "the work failed after its lease was lost"},
	{"work_error_after_cancel", slog.LevelDebug, "the work failed after the caller cancelled"},
	{"contend_recovered", slog.LevelInfo, "contending works again"},
}

// log writes an event with additional key-value pairs.
func (t *LockTable) log(ctx context.Context, lock string, id eventID, attrs ...any) {
	if t.cfg.logger == nil {
		return
	}
	event := events[id-eventLeaseLost]
	attrs = append([]any{"event_id", int(id), "event", event.name, "lock", lock, "table", t.table}, attrs...)
	t.cfg.logger.Log(ctx, event.level, event.message, attrs...) //nolint:sloglint // the messages are the constants above
}
