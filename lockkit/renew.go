package lockkit

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/internal/deployed/clock"
)

// Renew renews the lease now, before a step that must not start on a short one.
// It sends one renewal, bounded by ctx, by half of the time that the lease has left
// and by five seconds. When the lease has ended, or the renewal finds out that it
// has, the error is the [EndedError]; any other error leaves the lease to its
// heartbeat, which has time for another try.
func (l *Lease) Renew(ctx context.Context) error {
	if err := l.writeSlot.take(ctx); err != nil {
		return l.wrap("renew", err)
	}
	defer l.writeSlot.free()
	if ended := l.check(l.t.clock.Now()); ended != nil {
		return ended
	}
	if len(l.versions) >= maxCallVersions {
		return l.wrap("renew", errUnanswered)
	}
	ctx = l.t.traceStart(ctx, TraceStart{Operation: OpRenew, Lock: l.name})
	err := l.wrap("renew", l.renew(ctx))
	l.t.traceEnd(ctx, TraceEnd{Operation: OpRenew, Lock: l.name, Err: err, Benign: refusedByExtension(err)})
	return err
}

// wrap names operation, lock and table where the error does not.
func (l *Lease) wrap(operation string, err error) error {
	if _, ended := errors.AsType[*EndedError](err); err == nil || ended {
		return err
	}
	return l.t.failed(operation, l.name, err)
}

// untilRenewal is how long until the next renewal is due: a third of the lease after
// the send of the last that succeeded, so that a slow DynamoDB does not push the
// renewals towards the lease's end. Callers hold mu.
func (l *Lease) untilRenewal(now clock.Instant) time.Duration {
	return max(l.duration/3-(now.Mono-l.sent.Mono), 0)
}

// schedule sets the timer to the next renewal, which is d away, or to the lease's end if
// that comes first. Callers hold mu.
func (l *Lease) schedule(now clock.Instant, d time.Duration) {
	if l.ended == nil {
		l.timer.Reset(min(d, l.left(now)))
	}
}

// heartbeat runs on the timer's goroutine. It ends a lease whose time is over, or else
// renews it and schedules the next renewal. It holds the write slot for its request, so
// whoever else has it knows that none is at work.
func (l *Lease) heartbeat() {
	now := l.t.clock.Now()
	if l.check(now) != nil {
		return
	}
	l.scheduleExpiry(now)

	l.writeSlot <- struct{}{} // nobody has it for long
	defer l.writeSlot.free()
	now = l.t.clock.Now()
	if l.check(now) != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if !l.beginHeartbeat(now, cancel) {
		return
	}
	ctx = l.t.traceStart(ctx, TraceStart{Operation: OpRenew, Lock: l.name, Acquired: l.acquired})
	err := l.renew(ctx)
	interrupted := err != nil && l.isReleasing()
	l.t.traceEnd(ctx, TraceEnd{Operation: OpRenew, Lock: l.name, Err: err, Benign: interrupted || refusedByExtension(err)})
	if err == nil {
		return
	}
	if now = l.t.clock.Now(); l.check(now) != nil {
		return
	}
	if pause := l.scheduleRetry(now, err); !interrupted {
		l.t.log(l.acquired, l.name, eventRenewalFailed, "error", err, "again_in", pause, "token", l.token)
	}
}

// scheduleExpiry makes the loss signal fire on time even if a renewal blocks.
func (l *Lease) scheduleExpiry(now clock.Instant) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.schedule(now, l.duration)
}

// beginHeartbeat reports whether to send a renewal, which cancel can then interrupt.
func (l *Lease) beginHeartbeat(now clock.Instant, cancel func()) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if early := l.untilRenewal(now); early > 0 { // another write has renewed the lease
		l.schedule(now, early)
		return false
	}
	l.cancelRenewal = cancel
	return !l.releasing && len(l.versions) < maxVersions
}

// scheduleRetry records a failed heartbeat and returns the pause before the next attempt:
// 100 ms, doubling up to a sixth of the lease.
func (l *Lease) scheduleRetry(now clock.Instant, err error) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failures++
	l.failure = err
	pause := min(100*time.Millisecond<<min(l.failures-1, 20), l.duration/6)
	l.schedule(now, pause)
	return pause
}

// renew sends one renewal and resolves what its answer means. Callers have the write slot.
func (l *Lease) renew(ctx context.Context) error {
	version, sent := rand.Text(), l.t.clock.Now()
	w := l.newWrite(VerbRenew, sent)
	in, err := l.compose(&w, version)
	if err != nil {
		return err
	}
	l.versions.add(version, sent)
	left := l.remaining(sent)
	// A call that is never answered must leave time for another.
	timeout := min(max(left/2, 20*time.Millisecond), left, readTimeout)
	out, err := l.t.update(ctx, in, timeout, l.requests)
	if err == nil {
		if ended := l.confirm(version); ended != nil {
			return ended
		}
		l.wrote(&w, out.Attributes)
		return nil
	}
	if noTable(err) {
		return l.end(ReasonTableNotFound, "the table is gone", err)
	}
	item, refused := refusedBy(err)
	if !refused {
		return err
	}
	if len(item) == 0 {
		if item, err = l.t.read(ctx, l.name, timeout, l.requests); err != nil {
			return err
		}
	}
	return l.resolveRenewal(&w, version, item, false)
}

// compose makes a write of the lease, on the condition that the lock is still its own. All
// but a release put a new record version on the item.
func (l *Lease) compose(w *Write, version string) (*dynamodb.UpdateItemInput, error) {
	owner := attribute.String(l.owner)
	values := Item{":lko": owner, ":lkf": attribute.Number(l.token)}
	k := kind{verb: VerbRelease, noTTL: l.noTTL}
	if w.Verb != VerbRelease {
		k.verb = VerbRenew // a transaction's is one too
		values[":lkv"], values[":lka"] = attribute.String(version), stampValue(owner, attribute.Number(w.Sent.UnixMilli()))
	}
	k.versions = len(l.versions)
	for i := range l.versions {
		values[versionPlaceholder(i)] = attribute.String(l.versions[i].id)
	}
	return l.t.updateItem(k, l.ext, w, values)
}

// errStillHeld is a refusal by an item that still shows this lease. It does not wrap
// DynamoDB's error, which [WhyCancelled] would read as the loss of the lease.
var errStillHeld = errors.New("DynamoDB refused the write, although owner, token and record version were this lease's")

// resolveRenewal decides what a refused renewal, alone or in a transaction, means from the
// item in its way: nil, that it was applied before and its answer was lost. unanswered
// says that an earlier send of it had no answer.
func (l *Lease) resolveRenewal(w *Write, version string, item Item, unanswered bool) error {
	found, ended := l.stillHeld(item)
	if ended == nil {
		ended = l.confirm(found)
	}
	if ended != nil {
		return ended
	}
	if found == version || unanswered && l.ext != nil && l.ext.Landed(*w, item) {
		l.wrote(w, item)
		return nil
	}
	return l.refused(w, item)
}

// refused is why an item refused a write although it still shows this lease: the
// extension's own error, or errStillHeld.
func (l *Lease) refused(w *Write, item Item) error {
	if l.ext != nil {
		if err := l.ext.Refuse(*w, item); err != nil {
			return &extensionError{err}
		}
	}
	return errStillHeld
}

// stillHeld returns the record version of an item that still shows this lease, and
// ends the lease if it shows anything else.
func (l *Lease) stillHeld(item Item) (version string, ended *EndedError) {
	r, err := decode(item)
	_, known := l.versions.sent(r.version)
	switch {
	case err != nil:
		return "", l.end(ReasonTakenOver, "the item is not a lock any more: "+err.Error(), nil)
	case !r.exists:
		return "", l.end(ReasonDeleted, "the item is gone", nil)
	case !r.held():
		return "", l.end(ReasonTakenOver, "the lock is free: somebody released it", nil)
	case r.owner != l.owner || r.token != l.token:
		return "", l.end(ReasonTakenOver, fmt.Sprintf("held by %s with token %d", labelled(r.holder), r.token), nil)
	case !known:
		return "", l.end(ReasonTakenOver, "its record version is none that this lease wrote", nil)
	}
	return r.version, nil
}

// confirm notes that a version is on the item: the lease counts from its first
// send. It never counts from an earlier one than before, and it does not bring
// back a lease that has ended meanwhile.
func (l *Lease) confirm(version string) *EndedError {
	now := l.t.clock.Now()
	if ended := l.check(now); ended != nil {
		return ended
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended != nil {
		return l.ended
	}
	if sent, _ := l.versions.sent(version); sent.Mono > l.sent.Mono {
		l.sent = sent
	}
	l.versions.confirm(version)
	l.failures, l.failure = 0, nil
	l.schedule(now, l.untilRenewal(now))
	return nil
}

// wrote tells the extension of a write that was applied.
func (l *Lease) wrote(w *Write, item Item) {
	if l.ext == nil {
		return
	}
	if item != nil { // a transaction returns none
		l.seen = item
	}
	l.ext.Wrote(*w, item)
}

func (l *Lease) newWrite(verb Verb, sent clock.Instant) Write {
	return Write{Verb: verb, Lock: l.name, Owner: l.owner, Token: l.token, Sent: wallTime(sent.Wall), Seen: l.seen}
}

// versions are the record versions that the item of an acquire or lease may show: the
// last one known to be on it, then every version sent since, oldest first. A write's
// condition names them all, so that one whose answer was lost does not cost
// the lease, and so that one which arrives late finds a newer version in its
// way and cannot bring an old one back: to a contender that saw the old version
// before, the live holder would look dead.
type versions []version

// version is a record version and when the write that carries it was first sent.
type version struct {
	id   string
	sent clock.Instant
}

// Limits of the versions: DynamoDB takes 100 operands of IN. Renewals that a caller
// asks for stop earlier, so that they cannot use up the heartbeat's.
const (
	maxVersions     = 95
	maxCallVersions = 64
)

// errUnanswered says that a caller has sent maxCallVersions.
var errUnanswered = errors.New("64 writes in a row had no answer: leave it to the heartbeat, or release the lease")

// add notes a version that is about to be sent.
func (v *versions) add(id string, sent clock.Instant) { *v = append(*v, version{id: id, sent: sent}) }

// sent returns when a version was first sent; ok is false for one that is not among them.
func (v *versions) sent(id string) (sent clock.Instant, ok bool) {
	for _, known := range *v {
		if known.id == id {
			return known.sent, true
		}
	}
	return clock.Instant{}, false
}

// confirm makes a version the last one known to be on the item. Those sent
// before it can no longer be applied; those sent after it still may.
func (v *versions) confirm(id string) {
	for i, known := range *v {
		if known.id == id {
			*v = append((*v)[:0], (*v)[i:]...)
			return
		}
	}
}
