package lockkit

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/clock"
	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
)

func (a *acquisition) read(ctx context.Context) error {
	var retrier retrier
	for {
		out, err := a.t.get(ctx, a.name, a.timeout(), a.Requests)
		if err == nil {
			a.recordResponse(ctx, out.ResultMetadata, nil)
			return a.evaluate(ctx, out.Item)
		}
		a.recordResponse(ctx, middleware.Metadata{}, err)
		if !retrier.retry(ctx, a.t, err) {
			return err
		}
	}
}

// maxRejections limits consecutive rejected writes on a lock that appears available. A few
// rejections are normal if other contenders get the lock first. Further rejections mean that an
// extension's condition is failing and its Refuse method does not report the failure.
const maxRejections = 5

// write sends the conditional write that acquires the lock. The write succeeds if the lock is
// free. With takeover set, the write can also replace an observed holder that has not renewed.
func (a *acquisition) write(ctx context.Context, takeover bool) error {
	if a.rejections > maxRejections {
		return errors.New("the lock is available, but DynamoDB rejects every acquire: the Extension's Refuse method must return an error when its condition fails")
	}

	version := rand.Text()
	sent := a.t.clock.Now()
	in, err := a.buildRequest(version, sent, takeover)
	if err != nil {
		return err
	}
	a.versions.add(version, sent)

	var retrier retrier
	for {
		out, err := a.t.update(ctx, in, a.timeout(), a.Requests)
		outcomeUnknown := err != nil && mayBeApplied(err)
		a.unresolved = a.unresolved || ctx.Err() != nil || outcomeUnknown
		if err == nil {
			a.recordResponse(ctx, out.ResultMetadata, nil)
			return a.handleSuccess(ctx, out.Attributes, version, sent)
		}
		a.recordResponse(ctx, middleware.Metadata{}, err)
		if !retrier.retry(ctx, a.t, err) {
			return a.resolveFailedWrite(ctx, err, sent)
		}
	}
}

// resolveFailedWrite handles an error from the acquire write. After a failed condition or a
// conflict, it examines the current lock item. It returns other errors unchanged.
func (a *acquisition) resolveFailedWrite(ctx context.Context, err error, sent clock.Instant) error {
	if conflict(err) && ctx.Err() == nil {
		return a.resolveConflict(ctx, err, sent)
	}

	item, rejected := failedCondition(err)
	if !rejected {
		return err
	}
	a.rejections++
	if len(item) == 0 {
		return a.read(ctx)
	}
	return a.evaluate(ctx, item)
}

// resolveConflict reads the item after a write has met repeated conflicts, because transactions
// never block a read. If it returns nil, the caller handles the holder as usual, or writes again
// if the lock is free. It returns the conflict if a free or expired lock stays blocked for too long.
func (a *acquisition) resolveConflict(ctx context.Context, conflictErr error, sent clock.Instant) error {
	unresolved := a.unresolved
	err := a.read(ctx)
	a.unresolved = unresolved // an attempt without a response can still arrive after the read
	if err != nil || a.acquired != nil || a.mustWait() {
		return err
	}

	a.failure = conflictErr
	a.blocked += a.t.clock.Now().Mono - sent.Mono
	if a.blocked >= a.maxBlocked {
		return conflictErr
	}
	return nil
}

// mustWait reports whether the lock was last seen held, and its takeover is not due yet.
func (a *acquisition) mustWait() bool {
	now := a.t.clock.Now()
	return a.seen.Held() && now.Mono < a.seen.expires(&a.t.cfg)
}

// buildRequest builds the conditional UpdateItem request that acquires the lock.
func (a *acquisition) buildRequest(version string, sent clock.Instant, takeover bool) (*dynamodb.UpdateItemInput, error) {
	k := writeKind{verb: lockhook.VerbAcquire, noTTL: a.NoTTL, labeled: a.Label != "", takeover: takeover}
	owner := attribute.String(a.owner)
	ms := attribute.Number(firstToken(sent) - 1)
	values := Item{
		":lkt": attribute.String(lockitem.Type),
		":lkm": attribute.Number(math.MaxInt64),
		":lk1": attribute.Number(1),
		":lko": owner,
		":lkv": attribute.String(version),
		":lkl": attribute.Number(a.lease.Milliseconds()),
		":lka": stampValue(owner, ms),
		":lkb": ms,
	}

	if k.labeled {
		values[":lkh"] = attribute.String(a.Label)
	}
	if a.Floor > 0 {
		k.floor = floorReached
		values[":lkg"] = attribute.Number(a.Floor)
		values[":lkb"] = attribute.Number(max(firstToken(sent)-1, a.Floor))
		if a.item[lockitem.AttrFence] != nil && a.seen.Token < a.Floor {
			k.floor = floorAbove
			delete(values, ":lkb")
		}
	}

	a.former = nil
	if takeover {
		a.former = formerOf(&a.seen.record)
		values[":lkso"] = attribute.String(a.seen.Owner)
		values[":lksv"] = attribute.String(a.seen.Version)
	}

	w := a.newWrite(sent)
	return a.t.updateItem(k, a.Extension, &w, values)
}

// firstToken returns the initial token of a lock. It uses the wall clock so that tokens keep
// increasing after the item is deleted.
func firstToken(sent clock.Instant) int64 { return sent.Wall.Milliseconds() + 1 }

// evaluate classifies an item from a read or a rejected write. The item may be invalid,
// written by an earlier attempt of this call, rejected by the extension, held, or free.
func (a *acquisition) evaluate(ctx context.Context, item Item) error {
	now := a.t.clock.Now()
	if a.OnResponse != nil {
		a.OnResponse()
	}
	a.item = item
	a.unresolved = false
	a.failure = nil

	r, err := a.t.decode(a.name, item)
	if err != nil {
		return err
	}

	if sent, own := a.versions.sent(r.Version); own && r.Owner == a.owner {
		if a.former != nil && max(a.former.Token, a.Floor)+1 != r.Token {
			// The token skipped a value, so another process held the lock after the holder that
			// this call observed. This call therefore did not replace that holder.
			a.former = nil
		}
		a.startLease(ctx, r.Token, r.Version, sent)
		return nil
	}

	if r.Token == math.MaxInt64 {
		return fmt.Errorf("fencing token %d is at its maximum: use a new lock name, and reset the tokens stored in fenced resources; "+
			"for a job, also set its last completed tick before it runs", r.Token)
	}
	if a.Extension != nil {
		if err := a.Extension.Refuse(a.newWrite(clock.Instant{}), item); err != nil {
			return &extensionError{err}
		}
	}

	if r.Held() {
		a.t.cache.observe(a.name, a.lease, &r, &a.seen, now)
	} else {
		a.t.cache.forget(a.name)
		a.seen = observation{record: r, since: now.Mono}
	}
	if a.t.cfg.clockExpiry {
		a.seen.backdate(a.t.clock.Now(), a.t.cfg.expirySkew)
	}
	if a.mustWait() {
		a.blocked = 0
	}
	return nil
}

// handleSuccess starts the lease after a successful write. The old argument is the item before
// the write. Only its token is validated, because some emulators return a key-only item if the
// lock is new.
func (a *acquisition) handleSuccess(ctx context.Context, old Item, version string, sent clock.Instant) error {
	if a.OnResponse != nil {
		a.OnResponse()
	}

	token := firstToken(sent)
	if v, exists := old[lockitem.AttrFence]; exists {
		last, err := attribute.Integer(v)
		if err != nil || last < 0 {
			// The write succeeded, so make LockTable.acquire release the lock before it returns.
			a.unresolved = true
			return &NotALockError{Lock: a.name, Table: a.t.table, Why: "attribute " + lockitem.AttrFence + " is " + attribute.Describe(v)}
		}
		token = last + 1
	}
	token = max(token, a.Floor+1)

	a.item = old
	last, _ := lockitem.Decode(old) // if the old item is invalid, report no previous holder
	a.former = formerOf(&last)
	a.startLease(ctx, token, version, sent)
	return nil
}

func (a *acquisition) startLease(ctx context.Context, token int64, version string, sent clock.Instant) {
	a.t.cache.forget(a.name)
	a.acquired = newLease(a, token, version, sent)
	if a.Transact != nil {
		*a.Transact = a.acquired.renewAndWrite
	}
	if a.Extension != nil {
		a.acquired.seen = a.item
		w := a.newWrite(sent)
		w.Token = token
		a.Extension.Wrote(w, a.item)
	}
	a.acquired.start(ctx)
}

func (a *acquisition) newWrite(sent clock.Instant) lockhook.Write {
	return lockhook.Write{Verb: lockhook.VerbAcquire, Lock: a.name, Owner: a.owner, Sent: wallTime(sent.Wall), Seen: a.item}
}

// timeout returns the time limit for one request. The limit is short, so that a request on a dead
// connection is retried quickly.
func (a *acquisition) timeout() time.Duration { return min(a.lease/3, 3*time.Second) }

// recordResponse records the result of a request. It passes the first Date header to the OnDate
// callback, and saves err for the final error message. An error caused by canceling ctx is
// saved only if it shows that no HTTP connection was available.
func (a *acquisition) recordResponse(ctx context.Context, metadata middleware.Metadata, err error) {
	if date, known := dateOf(metadata, err); known && a.OnDate != nil {
		a.OnDate(date)
		a.OnDate = nil
	}

	_, rejected := failedCondition(err)
	interrupted := ctx.Err() != nil && canceled(err) && !errors.Is(err, errNoConnection)
	if err == nil || rejected || interrupted {
		return
	}
	a.failure = err
}

// cleanupTimeout is the time limit for the release request that releaseUnconfirmed sends.
const cleanupTimeout = 75 * time.Millisecond

// releaseUnconfirmed makes one attempt to release the lock after an acquire write with an
// unknown outcome. If that write succeeded, contenders would otherwise wait for an unused
// lease to expire. A write that is still in flight can arrive after the release and block the
// lock for one lease.
func (a *acquisition) releaseUnconfirmed(ctx context.Context) {
	w := a.newWrite(a.t.clock.Now())
	if in, err := a.t.updateItem(writeKind{noTTL: a.NoTTL}, nil, &w, Item{":lko": attribute.String(a.owner)}); err == nil {
		_, _ = a.t.update(context.WithoutCancel(ctx), in, cleanupTimeout, a.Requests)
	}
}
