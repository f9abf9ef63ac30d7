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
)

// TryAcquire acquires the lock without waiting. It returns a [HeldError] if the lock is held.
//
// To take over from a dead holder, TryAcquire must be called repeatedly on the same LockTable.
// It takes over after those calls have seen no renewal for a whole lease. A process that makes
// one call and exits should use [LockTable.Acquire] instead.
func (t *LockTable) TryAcquire(ctx context.Context, name string, lease time.Duration, opts ...AcquireOption) (*Lease, error) {
	return t.acquire(ctx, OpTryAcquire, name, lease, opts)
}

// Acquire waits until it holds the lock or ctx is canceled. Canceling ctx after Acquire
// returns does not affect the lease.
//
// A takeover requires watching a dead holder for its whole lease. In a short-lived process,
// the deadline of ctx must therefore be longer than the lease plus any takeover delay.
//
// Acquire retries transient errors for about one second, or up to 13 seconds if requests time
// out. Use [KeepTrying] to retry longer. If ctx is canceled, the error wraps ctx.Err() and the
// last request's error, if any. Acquire may then spend up to 75 ms releasing the lock, in case
// an interrupted write succeeded.
//
// If the response takes longer than the lease, the returned lease has already ended; see
// [Lease.Err].
//
// If ctx carries a live lease on the same lock (see [Lease.Context]), Acquire returns
// [ErrDeadlock] immediately. With [GiveUpWhenAlive] or [GiveUpOnSchedule], it returns a
// [HeldError] instead.
//
// Acquiring a free lock costs one UpdateItem. A held lock adds one rejected write and a
// strongly consistent read per poll. Acquire polls about three times per lease, or every ten
// seconds for long leases. Each write costs one write unit while the item is under 1 KB.
func (t *LockTable) Acquire(ctx context.Context, name string, lease time.Duration, opts ...AcquireOption) (*Lease, error) {
	return t.acquire(ctx, OpAcquire, name, lease, opts)
}

// acquisition is the state of one Acquire or TryAcquire call.
type acquisition struct {
	acquireOptions

	t           *LockTable
	name, owner string
	lease       time.Duration
	began       time.Duration // when the call started, on the monotonic clock

	acquired *Lease      // set on success
	item     Item        // latest item from DynamoDB
	seen     observation // the lock's last observed state; zero until one is observed
	former   *Former     // the holder that the latest write tried to replace, if any

	versions   versions // record versions that this call has tried to store
	unresolved bool     // a write's outcome is still unknown
	sawAlive   bool     // a holder wrote while this acquire waited
	rejections int      // rejected writes since a holder was last seen alive
	failure    error    // latest request error; cleared when the lock item is read
}

func (t *LockTable) acquire(ctx context.Context, op Operation, name string, lease time.Duration, opts []AcquireOption) (*Lease, error) {
	a := &acquisition{t: t, name: name, owner: rand.Text(), lease: lease, began: t.clock.Now().Mono, acquireOptions: acquireOptions{label: t.cfg.label}}
	for _, o := range opts {
		o(&a.acquireOptions)
	}
	if err := a.check(); err != nil {
		return nil, err
	}
	ctx = t.traceStart(ctx, TraceStart{Operation: op, Lock: name})
	err := ctx.Err()
	switch {
	case err != nil:
	case op == OpTryAcquire:
		err = a.try(ctx)
	default:
		err = a.wait(ctx)
	}
	if a.acquired == nil && a.unresolved {
		a.releaseUnconfirmed(ctx)
	}
	benign := err != nil && (rejectedByExtension(err) || errors.Is(err, ErrHeld) || ctx.Err() != nil)
	err = a.wrap(ctx, err)
	t.traceEnd(ctx, TraceEnd{Operation: op, Lock: name, Err: err, Benign: benign, Lease: a.acquired})
	if a.acquired != nil && a.acquired.former != nil {
		t.log(ctx, name, eventLockTakenOver, "token", a.acquired.token, "holder", a.label, "former_holder", a.acquired.former.Holder, "former_token", a.acquired.former.Token)
	}
	return a.acquired, err
}

func (a *acquisition) check() error {
	if err := errors.Join(checkName(a.name), checkLease(a.name, a.lease)); err != nil {
		return err
	}
	err := checkLabel(a.label)
	if a.floor < 0 || a.floor == math.MaxInt64 {
		err = fmt.Errorf("invalid TokenAbove floor %d: must be between 0 and %d", a.floor, int64(math.MaxInt64-1))
	}
	if err == nil && !a.until.IsZero() {
		if left := a.until.Sub(wallTime(a.t.clock.Now().Wall)); left < a.lease {
			err = fmt.Errorf("invalid Until time %s (%s from now): must be at least the lease duration (%s) in the future", a.until.Format(time.RFC3339Nano), left.Round(time.Millisecond), a.lease)
		}
	}
	if err != nil {
		return fmt.Errorf("lockkit: acquire %q: %w", a.name, err)
	}
	return nil
}

// try acquires the lock if it is free or a takeover is due.
func (a *acquisition) try(ctx context.Context) error {
	err := a.start(ctx)
	for err == nil && a.acquired == nil && !a.seen.held() {
		err = a.write(ctx, false)
	}
	if err == nil && a.acquired == nil {
		err = a.heldError(a.giveUpOnSchedule && a.seen.onSchedule(a.t.clock.Now()))
	}
	return err
}

// wait polls until it acquires the lock or ctx is canceled. An option such as GiveUpWhenAlive can
// end the wait earlier.
func (a *acquisition) wait(ctx context.Context) error {
	err := a.start(ctx)
	var p *polling // created when the lock is first seen held
	for a.acquired == nil {
		switch {
		case err != nil:
			if !a.keepTrying || !IsTransient(err) || !a.t.clock.Sleep(ctx, min(a.lease/3, time.Second)) {
				return err
			}
			err = a.poll(ctx)
		case !a.seen.held():
			err = a.write(ctx, false)
		default:
			if p == nil {
				p = newPolling(a.t.cfg.interval, a.t.random)
			}
			err = a.awaitHolder(ctx, p)
		}
	}
	return err
}

// start makes the first attempt, which is normally a write. If the cache shows a held lock
// that cannot be taken over yet, start reads instead. A read costs less than a rejected write.
func (a *acquisition) start(ctx context.Context) error {
	now := a.t.clock.Now()
	var known bool
	a.seen, known = a.t.cache.get(a.name, a.lease, now.Mono)
	if known && now.Mono < a.seen.due(&a.t.cfg, now) {
		return a.poll(ctx)
	}
	return a.write(ctx, known)
}

// awaitHolder performs one step of waiting for a held lock. It returns a HeldError if an option
// such as GiveUpWhenAlive ends the wait. Otherwise it sleeps until the next poll or the takeover
// is due, and then sends that request.
func (a *acquisition) awaitHolder(ctx context.Context, p *polling) error {
	now := a.t.clock.Now()
	own := leaseOf(ctx, a.seen.owner)
	alive := p.observe(&a.seen.record, now) || own != nil
	onSchedule := a.seen.onSchedule(now)
	if alive {
		a.rejections, a.sawAlive = 0, true
	}
	sighting := Sighting{
		Item: a.item, Owner: a.seen.owner, Holder: a.seen.holder, Token: a.seen.token, Lease: a.seen.lease,
		Alive: alive, OnSchedule: onSchedule,
	}
	giveUp := a.giveUpWhenAlive && alive || a.giveUpOnSchedule && onSchedule
	if !giveUp && a.onHeld != nil {
		giveUp = a.onHeld(ctx, sighting)
		now = a.t.clock.Now() // read the clock again, because the callback may have blocked
	}
	if giveUp {
		return a.heldError(alive || onSchedule)
	}
	if own != nil {
		return fmt.Errorf("%w: this context already holds the lock with token %d; use LeaseFromContext or a different context", ErrDeadlock, own.token)
	}
	due, next := a.seen.due(&a.t.cfg, now), p.next(now)
	if a.lookEarly != nil {
		next = p.advance(now.Mono, a.lookEarly(sighting))
		a.lookEarly = nil
	}
	// Skip the next poll if the takeover is due soon after it. The poll is redundant, because
	// DynamoDB returns the lock item even if it rejects the takeover. Skipping adds at most half
	// of maxPollInterval to the wait, so Acquire still notices a release promptly.
	takeover := next >= due-min(a.seen.lease/6, maxPollInterval/2)
	if takeover {
		next = due
	}
	if !a.t.clock.Sleep(ctx, next-now.Mono) {
		return ctx.Err()
	}
	if takeover {
		return a.write(ctx, true)
	}
	return a.poll(ctx)
}

// poll reads the item and acquires the lock if it is free.
func (a *acquisition) poll(ctx context.Context) error {
	err := a.read(ctx)
	if err != nil || a.acquired != nil || a.seen.held() {
		return err
	}
	return a.write(ctx, false)
}

func (a *acquisition) read(ctx context.Context) error {
	var retrier retrier
	for {
		out, err := a.t.get(ctx, a.name, a.timeout(), a.requests)
		if err == nil {
			a.recordResponse(ctx, out.ResultMetadata, nil)
			return a.evaluate(ctx, out.Item)
		}
		a.recordResponse(ctx, middleware.Metadata{}, err)
		if !retrier.retry(ctx, a.t.clock, err) {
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
	version, sent := rand.Text(), a.t.clock.Now()
	in, err := a.buildRequest(version, sent, takeover)
	if err != nil {
		return err
	}
	a.versions.add(version, sent)
	var retrier retrier
	for {
		out, err := a.t.update(ctx, in, a.timeout(), a.requests)
		a.unresolved = a.unresolved || ctx.Err() != nil || err != nil && mayBeApplied(err)
		if err == nil {
			a.recordResponse(ctx, out.ResultMetadata, nil)
			return a.handleSuccess(ctx, out.Attributes, version, sent)
		}
		a.recordResponse(ctx, middleware.Metadata{}, err)
		if !retrier.retry(ctx, a.t.clock, err) {
			return a.resolveFailedWrite(ctx, err)
		}
	}
}

// resolveFailedWrite handles an error from the acquire write. If the write's condition failed, it
// examines the current lock item to find out why. It returns other errors unchanged.
func (a *acquisition) resolveFailedWrite(ctx context.Context, err error) error {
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

// buildRequest builds the conditional UpdateItem request that acquires the lock.
func (a *acquisition) buildRequest(version string, sent clock.Instant, takeover bool) (*dynamodb.UpdateItemInput, error) {
	k := writeKind{verb: VerbAcquire, noTTL: a.noTTL, until: !a.until.IsZero(), labeled: a.label != ""}
	owner, ms := attribute.String(a.owner), attribute.Number(firstToken(sent)-1)
	values := Item{
		":lkt": attribute.String(typeLock),
		":lkm": attribute.Number(math.MaxInt64),
		":lk1": attribute.Number(1),
		":lko": owner,
		":lkv": attribute.String(version),
		":lkl": attribute.Number(a.lease.Milliseconds()),
		":lka": stampValue(owner, ms),
		":lkb": ms,
	}
	if k.labeled {
		values[":lkh"] = attribute.String(a.label)
	}
	if k.until {
		values[":lku"] = stampValue(owner, attribute.Number(a.until.UnixMilli()))
	}
	if a.floor > 0 {
		k.floor = floorReached
		values[":lkg"], values[":lkb"] = attribute.Number(a.floor), attribute.Number(max(firstToken(sent)-1, a.floor))
		if a.item[AttrFence] != nil && a.seen.token < a.floor {
			k.floor = floorAbove
			delete(values, ":lkb")
		}
	}
	a.former = nil
	if takeover {
		a.former = a.seen.former()
		values[":lkso"], values[":lksv"] = attribute.String(a.seen.owner), attribute.String(a.seen.version)
		if k.takeover = takeoverSeen; sent.Mono < a.seen.expires(&a.t.cfg) {
			// The lease has not expired yet, but the holder's Until time has passed.
			k.takeover = takeoverUntil
		}
	}
	w := a.newWrite(sent)
	return a.t.updateItem(k, a.ext, &w, values)
}

// firstToken returns the initial token of a lock. It uses the wall clock so that tokens keep
// increasing after the item is deleted.
func firstToken(sent clock.Instant) int64 { return sent.Wall.Milliseconds() + 1 }

// evaluate classifies an item from a read or a rejected write. The item may be invalid,
// written by an earlier attempt of this call, rejected by the extension, held, or free.
func (a *acquisition) evaluate(ctx context.Context, item Item) error {
	now := a.t.clock.Now().Mono
	if a.onResponse != nil {
		a.onResponse()
	}
	a.item, a.unresolved, a.failure = item, false, nil
	r, err := a.t.decode(a.name, item)
	if err != nil {
		return err
	}
	if sent, own := a.versions.sent(r.version); own && r.owner == a.owner {
		if a.former != nil && max(a.former.Token, a.floor)+1 != r.token {
			// The token skipped a value, so another process held the lock after the holder that
			// this call observed. This call therefore did not replace that holder.
			a.former = nil
		}
		a.startLease(ctx, r.token, r.version, sent)
		return nil
	}
	if r.token == math.MaxInt64 {
		return fmt.Errorf("fencing token %d is at its maximum: use a new lock name, and reset the tokens stored in fenced resources", r.token)
	}
	if a.ext != nil {
		if err := a.ext.Refuse(a.newWrite(clock.Instant{}), item); err != nil {
			return &extensionError{err}
		}
	}
	if r.held() {
		a.t.cache.observe(a.name, a.lease, &r, &a.seen, now)
	} else {
		a.t.cache.forget(a.name)
		a.seen = observation{r, now}
	}
	return nil
}

// handleSuccess starts the lease after a successful write. The old argument is the item before
// the write. Only its token is validated, because some emulators return a key-only item if the
// lock is new.
func (a *acquisition) handleSuccess(ctx context.Context, old Item, version string, sent clock.Instant) error {
	if a.onResponse != nil {
		a.onResponse()
	}
	token := firstToken(sent)
	if v, exists := old[AttrFence]; exists {
		last, err := attribute.Integer(v)
		if err != nil || last < 0 {
			// The write succeeded, so make LockTable.acquire release the lock before it returns.
			a.unresolved = true
			return &NotALockError{Lock: a.name, Table: a.t.table, Why: "attribute " + AttrFence + " is " + attribute.Describe(v)}
		}
		token = last + 1
	}
	token = max(token, a.floor+1)
	a.item = old
	last, _ := decode(old) // if the old item is invalid, report no previous holder
	a.former = last.former()
	a.startLease(ctx, token, version, sent)
	return nil
}

func (a *acquisition) startLease(ctx context.Context, token int64, version string, sent clock.Instant) {
	a.t.cache.forget(a.name)
	a.acquired = newLease(a, token, version, sent)
	if a.ext != nil {
		a.acquired.seen = a.item
		w := a.newWrite(sent)
		w.Token = token
		a.ext.Wrote(w, a.item)
	}
	a.acquired.start(ctx)
}

func (a *acquisition) newWrite(sent clock.Instant) Write {
	return Write{Verb: VerbAcquire, Lock: a.name, Owner: a.owner, Sent: wallTime(sent.Wall), Seen: a.item}
}

// timeout returns the time limit for one request. The limit is short, so that a request on a dead
// connection is retried quickly.
func (a *acquisition) timeout() time.Duration { return min(a.lease/3, 3*time.Second) }

// recordResponse records the result of a request. It passes the first Date header to the OnDate
// callback, and saves err for the final error message. An error caused by canceling ctx is
// saved only if it shows that no HTTP connection was available.
func (a *acquisition) recordResponse(ctx context.Context, metadata middleware.Metadata, err error) {
	if date, known := dateOf(metadata, err); known && a.onDate != nil {
		a.onDate(date)
		a.onDate = nil
	}
	if _, rejected := failedCondition(err); err == nil || rejected || ctx.Err() != nil && canceled(err) && !errors.Is(err, errNoConnection) {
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
	if in, err := a.t.updateItem(writeKind{noTTL: a.noTTL}, nil, &w, Item{":lko": attribute.String(a.owner)}); err == nil {
		_, _ = a.t.update(context.WithoutCancel(ctx), in, cleanupTimeout, a.requests)
	}
}
