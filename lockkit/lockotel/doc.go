// Package lockotel reports the operations of a [lockkit.LockTable] as OpenTelemetry spans and
// metrics. It depends only on the OpenTelemetry API and does nothing until an SDK is
// configured.
//
//	tracer, err := lockotel.New()
//	locks, err := lockkit.New(client, "locks", lockkit.WithTracer(tracer))
//
// Lambda freezes the process between invocations, which stops background exports. Release your
// leases, and then call ForceFlush on the SDK's providers before the handler returns. The metric
// active_leases is up to date when Release returns.
//
// Holder labels are never exported. Error messages are not exported either, because they can
// contain labels. Lock names appear only on spans, to limit metric cardinality.
//
// # Spans
//
//	Lock.TryAcquire  a single attempt
//	Lock.Acquire     an acquisition, including all polling
//	Lock.Renew       a renewal by the heartbeat or a caller
//	Lock.Release     a release
//
// Every span has the lock name in solotick.lock.name and the table name in db.collection.name.
// Acquisition spans add solotick.lock.acquired and, on success, solotick.lock.takeover and
// solotick.lock.fencing_token. Spans from an instrumented DynamoDB client are children of
// these spans. Heartbeats continue after Acquire returns, so each heartbeat starts a new trace
// with a link to the acquisition span.
//
// A failed operation has status Error and an error.type attribute. If the lock is held or the
// caller cancels the wait, solotick.lock.acquired is false and the status is unset.
//
// # Metrics
//
//	solotick.lock.acquisitions        {lease}    leases acquired; solotick.lock.takeover
//	solotick.lock.renewals            {renewal}  renewals; error.type on failure
//	solotick.lock.releases            {release}  releases; error.type on failure
//	solotick.lock.losses              {lease}    leases lost; solotick.lock.loss_reason
//	solotick.lock.contention_retries  {retry}    election retries after an error; error.type
//	solotick.lock.active_leases       {lease}    leases that this process holds
//
// All metrics have db.collection.name. All are counters except active_leases, which is an
// up-down counter. If the table has a single lock, active_leases is 1 on the leader. A replica that
// has never led does not export that metric, so alert if the sum is 0 or missing.
//
// # Values of error.type
//
//   - a DynamoDB error code, such as "AccessDeniedException"
//   - the reason that a lease ended, such as "taken_over"
//   - "not_a_lock", "held", "canceled" or "timeout"
//   - otherwise the innermost custom Go error type, or "_OTHER" if there is none
package lockotel
