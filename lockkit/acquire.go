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

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/internal/deployed/clock"
)

// TryAcquire tries once and never waits. A held lock is a [HeldError]. It takes
// over from a dead holder only when this LockTable has seen the same record
// version for a whole lease over earlier calls; a process that calls it once
// and ends never does, and wants [LockTable.Acquire].
func (t *LockTable) TryAcquire(ctx context.Context, name string, lease time.Duration, opts ...AcquireOption) (*Lease, error) {
	return t.acquire(ctx, OpTryAcquire, name, lease, opts)
}

// Acquire waits until it has the lock or ctx ends, and then returns an error
// that matches the ctx error, and the newest failure too when no request was
// answered after it. ctx bounds the wait only: once Acquire has
// returned a lease, the end of ctx stops neither the lease nor its renewals.
// Failures that may pass are tried again a few times within about a second, or within
// 13 where nothing answers at all, and then returned, unless it is told to [KeepTrying].
// After the end of ctx it takes up to 75 ms to give back what it may have got.
//
// A takeover requires watching a dead holder for its whole lease. In a short-lived process,
// the deadline of ctx must therefore be longer than the lease plus any takeover delay.
//
// A lease whose answer took longer than the lease itself is returned as one that
// has ended already; its Err says so.
//
// Called with the context of the work that holds this very lock, it returns
// [ErrDeadlock] at once, or a [HeldError] if an option gives up on a live holder.
func (t *LockTable) Acquire(ctx context.Context, name string, lease time.Duration, opts ...AcquireOption) (*Lease, error) {
	return t.acquire(ctx, OpAcquire, name, lease, opts)
}

// acquisition is one acquire under way.
type acquisition struct {
	acquireOptions

	t           *LockTable
	name, owner string
	lease       time.Duration
	began       time.Duration // monotonic

	got    *Lease      // set once it has the lock
	item   Item        // the newest that it was shown
	seen   observation // what that item says; zero until there is one
	former *Former     // the holder that the newest write takes over from; nil: nobody

	versions   versions // every record version that it has sent
	unresolved bool     // a write had no answer, and nothing seen since tells what became of it
	sawAlive   bool     // a holder wrote while this acquire waited
	refusals   int      // of its writes, since a holder was last seen to live
	failure    error    // the newest failure of a request, unless one was answered since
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
	if a.got == nil && a.unresolved {
		a.releaseUnconfirmed(ctx)
	}
	benign := err != nil && (refusedByExtension(err) || errors.Is(err, ErrHeld) || ctx.Err() != nil)
	err = a.wrap(ctx, err)
	t.traceEnd(ctx, TraceEnd{Operation: op, Lock: name, Err: err, Benign: benign, Lease: a.got})
	if a.got != nil && a.got.former != nil {
		t.log(ctx, name, eventLockTakenOver, "token", a.got.token, "holder", a.label, "former_holder", a.got.former.Holder, "former_token", a.got.former.Token)
	}
	return a.got, err
}

func (a *acquisition) check() error {
	if err := errors.Join(checkName(a.name), checkLease(a.name, a.lease)); err != nil {
		return err
	}
	err := checkLabel(a.label)
	if err == nil && !a.until.IsZero() {
		if left := a.until.Sub(wallTime(a.t.clock.Now().Wall)); left < a.lease {
			err = fmt.Errorf("Until says that this process is gone at %s, in %s: expected at least one lease, %s", a.until.Format(time.RFC3339Nano), left.Round(time.Millisecond), a.lease)
		}
	}
	if err != nil {
		return fmt.Errorf("lockkit: acquire %q: %w", a.name, err)
	}
	return nil
}

// try takes the lock if nobody has it, or its holder is due to be taken over.
func (a *acquisition) try(ctx context.Context) error {
	err := a.start(ctx)
	for err == nil && a.got == nil && !a.seen.held() {
		err = a.write(ctx, false)
	}
	if err == nil && a.got == nil {
		err = a.heldError(a.giveUpOnSchedule && a.seen.onSchedule(a.t.clock.Now()))
	}
	return err
}

// wait looks and writes until it has the lock, is told to give up on the holder, or ctx
// ends.
func (a *acquisition) wait(ctx context.Context) error {
	err := a.start(ctx)
	var p *polling // made once there is somebody to wait for
	for a.got == nil {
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

// start sends at most one write that it expects to succeed. Where this LockTable
// knows the lock as held and not yet due, it reads instead, so that callers who
// come again and again cost no refused writes.
func (a *acquisition) start(ctx context.Context) error {
	now := a.t.clock.Now()
	var known bool
	a.seen, known = a.t.cache.get(a.name, a.lease, now.Mono)
	if known && now.Mono < a.seen.due(&a.t.cfg, now) {
		return a.poll(ctx)
	}
	return a.write(ctx, known)
}

// awaitHolder decides what to do about the holder that was just seen: to give up, or to wait
// for the next look or for the takeover, whichever comes first.
func (a *acquisition) awaitHolder(ctx context.Context, p *polling) error {
	now := a.t.clock.Now()
	own := leaseOf(ctx, a.seen.owner)
	alive := p.observe(&a.seen.record, now) || own != nil
	onSchedule := a.seen.onSchedule(now)
	if alive {
		a.refusals, a.sawAlive = 0, true
	}
	sighting := Sighting{
		Item: a.item, Owner: a.seen.owner, Holder: a.seen.holder, Token: a.seen.token, Lease: a.seen.lease,
		Alive: alive, OnSchedule: onSchedule,
	}
	giveUp := a.giveUpWhenAlive && alive || a.giveUpOnSchedule && onSchedule
	if !giveUp && a.onHeld != nil {
		giveUp = a.onHeld(ctx, sighting)
		now = a.t.clock.Now() // it may have taken its time
	}
	if giveUp {
		return a.heldError(alive || onSchedule)
	}
	if own != nil {
		return fmt.Errorf("%w: the lock is held by this context's lease with token %d, whose work would have to end first; use that lease (LeaseFromContext), or another context", ErrDeadlock, own.token)
	}
	due, next := a.seen.due(&a.t.cfg, now), p.next(now)
	if a.lookEarly != nil {
		next = p.advance(now.Mono, a.lookEarly(sighting))
		a.lookEarly = nil
	}
	// The takeover itself is as good a look as one shortly before it. The lock may
	// be released until then, so with a long lease that is no part of it.
	takeover := next >= due-min(a.seen.lease/6, maxPause/2)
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

// poll reads the item, and takes a lock that is free.
func (a *acquisition) poll(ctx context.Context) error {
	err := a.read(ctx)
	if err != nil || a.got != nil || a.seen.held() {
		return err
	}
	return a.write(ctx, false)
}

func (a *acquisition) read(ctx context.Context) error {
	var retrier retrier
	for {
		out, err := a.t.get(ctx, a.name, a.timeout(), a.requests)
		if err == nil {
			a.answered(ctx, out.ResultMetadata, nil)
			return a.evaluate(ctx, out.Item)
		}
		a.answered(ctx, middleware.Metadata{}, err)
		if !retrier.retry(ctx, a.t.clock, err) {
			return err
		}
	}
}

// maxRefusals is how many writes may be refused in a row although the lock reads free, or
// is due to be taken over: a race was lost for a lock that is free again, or nobody
// explains a condition.
const maxRefusals = 5

// write sends the acquire: for a free lock, and with takeover for one whose holder is
// still as it was seen. Refused, it judges the item that the refusal brought.
func (a *acquisition) write(ctx context.Context, takeover bool) error {
	if a.refusals > maxRefusals {
		return errors.New("the lock is free, or due to be taken over, and DynamoDB refuses every acquire: this is a mistake of the program, whose Extension adds a condition that its Refuse does not explain")
	}
	version, sent := rand.Text(), a.t.clock.Now()
	in, err := a.compose(version, sent, takeover)
	if err != nil {
		return err
	}
	a.versions.add(version, sent)
	var retrier retrier
	for {
		out, err := a.t.update(ctx, in, a.timeout(), a.requests)
		a.unresolved = a.unresolved || ctx.Err() != nil || err != nil && mayBeApplied(err)
		if err == nil {
			a.answered(ctx, out.ResultMetadata, nil)
			return a.applied(ctx, out.Attributes, version, sent)
		}
		a.answered(ctx, middleware.Metadata{}, err)
		if !retrier.retry(ctx, a.t.clock, err) {
			return a.refused(ctx, err)
		}
	}
}

// refused judges the item that a refusal of the write brought along.
func (a *acquisition) refused(ctx context.Context, err error) error {
	item, refused := refusedBy(err)
	if !refused {
		return err
	}
	a.refusals++
	if len(item) == 0 {
		return a.read(ctx)
	}
	return a.evaluate(ctx, item)
}

// compose makes the write that takes the lock.
func (a *acquisition) compose(version string, sent clock.Instant, takeover bool) (*dynamodb.UpdateItemInput, error) {
	k := kind{verb: VerbAcquire, noTTL: a.noTTL, until: !a.until.IsZero(), labelled: a.label != ""}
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
	if k.labelled {
		values[":lkh"] = attribute.String(a.label)
	}
	if k.until {
		values[":lku"] = stampValue(owner, attribute.Number(a.until.UnixMilli()))
	}
	a.former = nil
	if takeover {
		a.former = a.seen.former()
		values[":lkso"], values[":lksv"] = attribute.String(a.seen.owner), attribute.String(a.seen.version)
		if k.takeover = takeoverSeen; sent.Mono < a.seen.expires(&a.t.cfg) {
			k.takeover = takeoverGone // it is not due otherwise
		}
	}
	w := a.newWrite(sent)
	return a.t.updateItem(k, a.ext, &w, values)
}

// firstToken is the token of a lock without one. It comes from the wall clock, so that
// tokens do not go back when the item was deleted.
func firstToken(sent clock.Instant) int64 { return sent.Wall.Milliseconds() + 1 }

// evaluate decides what an item means that this acquire did not get, in this order:
// its own earlier write, not a lock, refused by the extension, held, free.
func (a *acquisition) evaluate(ctx context.Context, item Item) error {
	now := a.t.clock.Now().Mono
	if a.onAnswer != nil {
		a.onAnswer()
	}
	a.item, a.unresolved, a.failure = item, false, nil
	r, err := a.t.decode(a.name, item)
	if err != nil {
		return err
	}
	if sent, own := a.versions.sent(r.version); own && r.owner == a.owner {
		if a.former != nil && a.former.Token+1 != r.token {
			a.former = nil // it had gone, and others since
		}
		a.won(ctx, r.token, r.version, sent)
		return nil
	}
	if r.token == math.MaxInt64 {
		return fmt.Errorf("fencing token %d cannot be raised: use a new lock name, and reset what compares tokens", r.token)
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

// applied starts the lease of a write that DynamoDB confirmed; old is the item before it. Of
// that only the token has to be right: some endpoints answer with the key of a new item.
func (a *acquisition) applied(ctx context.Context, old Item, version string, sent clock.Instant) error {
	if a.onAnswer != nil {
		a.onAnswer()
	}
	token := firstToken(sent)
	if v, there := old[AttrFence]; there {
		last, err := attribute.Integer(v)
		if err != nil || last < 0 {
			a.unresolved = true // it is nobody's lock: give it back
			return &NotALockError{Lock: a.name, Table: a.t.table, Why: "attribute " + AttrFence + " is " + attribute.Describe(v)}
		}
		token = last + 1
	}
	a.item = old
	last, _ := decode(old) // nobody's, where it is no lock
	a.former = last.former()
	a.won(ctx, token, version, sent)
	return nil
}

func (a *acquisition) won(ctx context.Context, token int64, version string, sent clock.Instant) {
	a.t.cache.forget(a.name)
	a.got = newLease(a, token, version, sent)
	if a.ext != nil {
		a.got.seen = a.item
		w := a.newWrite(sent)
		w.Token = token
		a.ext.Wrote(w, a.item)
	}
	a.got.start(ctx)
}

// newWrite describes a write of the acquire.
func (a *acquisition) newWrite(sent clock.Instant) Write {
	return Write{Verb: VerbAcquire, Lock: a.name, Owner: a.owner, Sent: wallTime(sent.Wall), Seen: a.item}
}

// timeout is how long one request of an acquire may take: short enough that a
// connection gone dead costs one quick retry and not the wait.
func (a *acquisition) timeout() time.Duration { return min(a.lease/3, 3*time.Second) }

// answered notes the date of the first answer that has one, and a failure for the error
// of an acquire that ctx cuts off. A request that the end of ctx itself cut off says
// nothing about what was in the way, unless it was never sent.
func (a *acquisition) answered(ctx context.Context, answer middleware.Metadata, err error) {
	if date, known := dateOf(answer, err); known && a.onDate != nil {
		a.onDate(date)
		a.onDate = nil
	}
	if _, refused := refusedBy(err); err == nil || refused || ctx.Err() != nil && canceled(err) && !errors.Is(err, errNoConnection) {
		return
	}
	a.failure = err
}

// cleanupTimeout is how long an acquire that was cancelled, or failed for want of an
// answer, still takes to give back what it may have got.
const cleanupTimeout = 75 * time.Millisecond

// releaseUnconfirmed frees the lock if the acquire that was cut off was applied, once and
// without its caller's ctx, so that nobody waits out a lease that nobody has.
// It is all this process can do: a write that is still on its way is applied later
// and holds a free lock for one lease.
func (a *acquisition) releaseUnconfirmed(ctx context.Context) {
	w := a.newWrite(a.t.clock.Now())
	if in, err := a.t.updateItem(kind{noTTL: a.noTTL}, nil, &w, Item{":lko": attribute.String(a.owner)}); err == nil {
		_, _ = a.t.update(context.WithoutCancel(ctx), in, cleanupTimeout, a.requests)
	}
}
