package lockkit

import (
	"context"
	"log/slog"
)

// WithLogger sets the logger for background events. The default is [slog.Default], and nil turns
// logging off. Each entry has the attributes lock, table, event and event_id. Item data is never
// logged.
//
//	40 lease_lost              warning      a lease was lost, with the reason
//	41 lock_taken_over         information  the previous holder stopped renewing
//	42 renewal_failed          warning      a heartbeat failed and will be retried
//	43 release_failed          warning      the lock stays held until its lease expires
//	44 contend_failed          warning      an election is retrying a transient error; repeats every ten minutes
//	45 leading                 information  this process became the leader
//	46 not_leading             information  its term ended, with the reason
//	47 work_error_after_loss   debug        the handler failed after its lease was lost
//	48 work_error_after_cancel debug        the handler failed after cancellation
//	49 contend_recovered       information  the election recovered from contend_failed
func WithLogger(logger *slog.Logger) Option {
	return func(c *config) { c.logger = logger }
}

// eventID identifies a log event. Lock clients in other languages use the same ids, so one log
// filter works for all clients.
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

// events holds the name, level and message of each log event, ordered by event ID.
var events = [...]struct {
	name    string
	level   slog.Level
	message string
}{
	{"lease_lost", slog.LevelWarn, "lease lost"},
	{"lock_taken_over", slog.LevelInfo, "lock taken over from a holder that stopped renewing it"},
	{"renewal_failed", slog.LevelWarn, "renewal failed; retrying until the lease expires"},
	{"release_failed", slog.LevelWarn, "release failed; the lock may stay held until its lease expires"},
	{"contend_failed", slog.LevelWarn, "acquire failed with a transient error; the election will retry"},
	{"leading", slog.LevelInfo, "became the leader"},
	{"not_leading", slog.LevelInfo, "no longer the leader"},
	{"work_error_after_loss", slog.LevelDebug, "handler failed after its lease was lost"},
	{"work_error_after_cancel", slog.LevelDebug, "handler failed after cancellation"},
	{"contend_recovered", slog.LevelInfo, "election recovered"},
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
