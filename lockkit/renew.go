package lockkit

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/clock"
	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
)

// Renew renews the lease immediately. Call it before a step that needs a full lease.
//
// It makes one attempt, which times out after five seconds or half of the remaining lease,
// whichever is shorter. Canceling ctx also ends the attempt. Renew returns an [EndedError] if
// the lease has ended. After any other error, the heartbeat still has time to renew.
func (l *Lease) Renew(ctx context.Context) error {
	if err := l.writeSlot.take(ctx); err != nil {
		return l.wrap("renew", err)
	}
	defer l.writeSlot.free()

	if ended := l.check(l.t.clock.Now()); ended != nil {
		return ended
	}
	if len(l.versions) >= maxCallVersions {
		return l.wrap("renew", errTooManyUnconfirmed)
	}

	ctx = l.t.traceStart(ctx, TraceStart{Operation: OpRenew, Lock: l.name})
	err := l.wrap("renew", l.renew(ctx, 0))
	l.t.traceEnd(ctx, TraceEnd{Operation: OpRenew, Lock: l.name, Err: err, Benign: rejectedByExtension(err)})
	return err
}

// wrap adds the operation, lock and table to any error but an EndedError.
func (l *Lease) wrap(operation string, err error) error {
	if _, ended := errors.AsType[*EndedError](err); err == nil || ended {
		return err
	}
	return l.t.wrap(operation, l.name, err)
}

// untilRenewal returns the time until the next renewal. The interval starts when the last
// successful renewal was sent, so slow responses do not delay renewals. Callers hold mu.
func (l *Lease) untilRenewal(now clock.Instant) time.Duration {
	return max(l.duration/3-(now.Mono-l.sent.Mono), 0)
}

// schedule sets the timer to fire after d, or at the end of the lease if that is earlier.
// Callers hold mu.
func (l *Lease) schedule(now clock.Instant, d time.Duration) {
	if l.ended == nil {
		l.timer.Reset(min(d, l.remainingLocked(now)))
	}
}

// heartbeat runs when the lease's timer fires. If the lease has expired, heartbeat ends it.
// Otherwise it renews the lease and schedules the next renewal. It holds l.writeSlot during the
// request, so the lease's other writes must wait.
func (l *Lease) heartbeat() {
	now := l.t.clock.Now()
	if l.check(now) != nil {
		return
	}
	l.scheduleExpiry(now)

	l.writeSlot <- struct{}{} // cannot block forever: every request that holds the slot has a timeout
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
	err := l.renew(ctx, l.renewalTimeout(now))
	interrupted := err != nil && l.isReleasing()
	l.t.traceEnd(ctx, TraceEnd{Operation: OpRenew, Lock: l.name, Err: err, Benign: interrupted || rejectedByExtension(err)})
	if err == nil {
		return
	}

	now = l.t.clock.Now()
	if l.check(now) != nil {
		return
	}
	pause := l.scheduleRetry(now, err)
	if !interrupted {
		l.t.log(l.acquired, l.name, eventRenewalFailed, "error", err, "again_in", pause, "token", l.token)
	}
}

// scheduleExpiry sets the timer to the end of the lease, so that Done is closed on time even
// if a renewal blocks.
func (l *Lease) scheduleExpiry(now clock.Instant) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.schedule(now, l.duration)
}

// beginHeartbeat reports whether to send a renewal. It saves the cancel function so that the
// renewal can be interrupted if the lease is released or ends.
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

// renew sends one renewal and handles the response. It retries conflicts for the given duration.
// Callers hold l.writeSlot.
func (l *Lease) renew(ctx context.Context, retryFor time.Duration) error {
	version := rand.Text()
	sent := l.t.clock.Now()
	w := l.newWrite(lockhook.VerbRenew, sent)
	in, err := l.buildRequest(&w, version)
	if err != nil {
		return err
	}

	l.versions.add(version, sent)
	out, err := l.sendRenewal(ctx, in, sent, retryFor)
	if err == nil {
		if ended := l.confirm(version); ended != nil {
			return ended
		}
		l.wrote(&w, out.Attributes)
		return nil
	}
	if isTableNotFound(err) {
		return l.end(ReasonTableNotFound, "the table no longer exists", err)
	}

	item, rejected := failedCondition(err)
	if !rejected {
		return err
	}
	if len(item) == 0 {
		if item, err = l.t.read(ctx, l.name, l.renewalTimeout(sent), l.requests); err != nil {
			return err
		}
	}
	return l.resolveRenewal(&w, version, item, false)
}

// sendRenewal sends a renewal, and retries conflicts for the given duration. It resends the same
// request, so the retries add no record versions and no log entries.
func (l *Lease) sendRenewal(ctx context.Context, in *dynamodb.UpdateItemInput, now clock.Instant, retryFor time.Duration) (*dynamodb.UpdateItemOutput, error) {
	giveUp := now.Mono + retryFor
	for {
		out, err := l.t.update(ctx, in, l.renewalTimeout(now), l.requests)
		if !conflict(err) {
			return out, err
		}
		if now.Mono >= giveUp {
			return nil, err
		}

		if !l.t.pauseAfterConflict(ctx) {
			return nil, withLastAttempt(ctxError(ctx), err)
		}
		now = l.t.clock.Now()
		if ended := l.check(now); ended != nil {
			return nil, ended
		}
	}
}

// renewalTimeout returns a request timeout that leaves time for a retry.
func (l *Lease) renewalTimeout(now clock.Instant) time.Duration {
	left := l.remaining(now)
	return min(max(left/2, 20*time.Millisecond), left, readTimeout)
}

// buildRequest builds a write that succeeds only if the lease still owns the lock. Every write
// except a release sets a new record version.
func (l *Lease) buildRequest(w *lockhook.Write, version string) (*dynamodb.UpdateItemInput, error) {
	owner := attribute.String(l.owner)
	values := Item{":lko": owner, ":lkf": attribute.Number(l.token)}
	k := writeKind{verb: lockhook.VerbRelease, noTTL: l.noTTL}
	if w.Verb != lockhook.VerbRelease {
		k.verb = lockhook.VerbRenew // VerbTransact uses the same expression as a renewal
		values[":lkv"] = attribute.String(version)
		values[":lka"] = stampValue(owner, attribute.Number(w.Sent.UnixMilli()))
	}

	k.versions = len(l.versions)
	for i := range l.versions {
		values[versionPlaceholder(i)] = attribute.String(l.versions[i].id)
	}
	return l.t.updateItem(k, l.ext, w, values)
}

// errStillHeld means that DynamoDB rejected a write although the lease still owns the lock. It
// does not wrap DynamoDB's error, which [WhyCancelled] would classify as a lost lease.
var errStillHeld = errors.New("DynamoDB rejected the write although this lease still holds the lock")

// resolveRenewal determines the outcome of a rejected renewal from the current item. It
// returns nil if an earlier attempt succeeded. Set responseLost if an earlier attempt got no
// response.
func (l *Lease) resolveRenewal(w *lockhook.Write, version string, item Item, responseLost bool) error {
	found, ended := l.stillHeld(item)
	if ended == nil {
		ended = l.confirm(found)
	}
	if ended != nil {
		return ended
	}

	askExtension := responseLost && l.ext != nil
	if found == version || (askExtension && l.ext.Landed(*w, item)) {
		l.wrote(w, item)
		return nil
	}
	return l.rejectionError(w, item)
}

// rejectionError returns the error for a write that DynamoDB rejected although the lease still
// owns the lock. The result is the error from Extension.Refuse if there is one, and errStillHeld
// otherwise.
func (l *Lease) rejectionError(w *lockhook.Write, item Item) error {
	if l.ext != nil {
		if err := l.ext.Refuse(*w, item); err != nil {
			return &extensionError{err}
		}
	}
	return errStillHeld
}

// stillHeld returns the item's record version if the item shows that this lease holds the lock.
// Otherwise it ends the lease and returns the reason.
func (l *Lease) stillHeld(item Item) (version string, ended *EndedError) {
	r, err := lockitem.Decode(item)
	_, known := l.versions.sent(r.Version)
	switch {
	case err != nil:
		return "", l.end(ReasonTakenOver, "the item is no longer a lock: "+err.Error(), nil)
	case !r.Exists:
		return "", l.end(ReasonDeleted, "the lock item was deleted", nil)
	case !r.Held():
		return "", l.end(ReasonTakenOver, "the lock was released by another process", nil)
	case r.Owner != l.owner || r.Token != l.token:
		return "", l.end(ReasonTakenOver, fmt.Sprintf("held by %s with token %d", formatHolder(r.Holder), r.Token), nil)
	case !known:
		return "", l.end(ReasonTakenOver, "another writer changed the record version", nil)
	}
	return r.Version, nil
}

// confirm records that DynamoDB has stored a record version. The lease is then measured from the
// time that version was first sent. confirm never shortens a lease or revives one that has
// ended.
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
	l.failures = 0
	l.failure = nil
	l.schedule(now, l.untilRenewal(now))
	return nil
}

// wrote notifies the extension of a successful write.
func (l *Lease) wrote(w *lockhook.Write, item Item) {
	if l.ext == nil {
		return
	}
	if item != nil { // transactions return no item
		l.seen = item
	}
	l.ext.Wrote(*w, item)
}

func (l *Lease) newWrite(verb lockhook.Verb, sent clock.Instant) lockhook.Write {
	return lockhook.Write{Verb: verb, Lock: l.name, Owner: l.owner, Token: l.token, Sent: wallTime(sent.Wall), Seen: l.seen}
}

// versions lists the record versions that the item may currently have: the last confirmed
// version, followed by every version sent since.
//
// A write's condition accepts exactly these versions, so a lost response does not end the
// lease. The condition also stops a delayed write from restoring an old version, which would
// make a live holder appear dead.
type versions []version

// version pairs a record version with the time when its write was first sent. A record version is
// the random ID that each acquire and renewal stores on the lock item.
type version struct {
	id   string
	sent clock.Instant
}

// Limits on the number of record versions that a lease tracks. A write's condition lists them all
// in an IN clause, for which DynamoDB allows 100 operands. Renew and Transact fail at the lower
// limit, maxCallVersions, so that the heartbeat can keep retrying.
const (
	maxVersions     = 95
	maxCallVersions = 64
)

// errTooManyUnconfirmed is returned by Renew and Transact after so many consecutive writes have
// failed that the lease tracks maxCallVersions record versions.
var errTooManyUnconfirmed = errors.New("DynamoDB has not confirmed any of the last 64 writes of this lease: wait for an automatic renewal to succeed, or release the lease")

// add records a version that is about to be sent.
func (v *versions) add(id string, sent clock.Instant) { *v = append(*v, version{id: id, sent: sent}) }

// sent returns when a version was first sent, and whether the version is in the list.
func (v *versions) sent(id string) (sent clock.Instant, ok bool) {
	for _, known := range *v {
		if known.id == id {
			return known.sent, true
		}
	}
	return clock.Instant{}, false
}

// confirm drops the versions that were sent before id. Once the item has version id, the
// conditions of those earlier writes can no longer succeed.
func (v *versions) confirm(id string) {
	for i, known := range *v {
		if known.id == id {
			*v = append((*v)[:0], (*v)[i:]...)
			return
		}
	}
}
