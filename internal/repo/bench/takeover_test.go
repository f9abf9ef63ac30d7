//go:build bench

package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
)

// waiter is a configuration of a process that waits for a lock whose holder dies.
type waiter struct {
	what  string
	ahead func(*world) time.Duration // how far the waiter's clock is ahead of the holder's
	noHints,
	control bool
	options func(lease time.Duration) []lockkit.Option
	limit   stats
}

var (
	withHint    = stats{1.03, 1.08}
	withoutHint = stats{1.08, 1.15}
)

func fixedSkew(d time.Duration) func(*world) time.Duration {
	return func(*world) time.Duration { return d }
}

func waiters() []waiter {
	return []waiter{
		{what: "with the hint", ahead: (*world).skew, limit: withHint},
		{what: "without the hint", ahead: (*world).skew, noHints: true, limit: withoutHint},
		{what: "clock 100 ms ahead", ahead: fixedSkew(100 * time.Millisecond), limit: withoutHint},
		{what: "clock 100 ms behind", ahead: fixedSkew(-100 * time.Millisecond), limit: withoutHint},
		{what: "control: WithPollInterval, three polls per lease", ahead: (*world).skew, control: true, options: func(lease time.Duration) []lockkit.Option {
			// Jitter makes each wait 50% to 100% of the interval, so an interval of 4/9 of the
			// lease averages three polls per lease.
			return []lockkit.Option{lockkit.WithPollInterval(lease * 4 / 9)}
		}},
	}
}

// takeoverStats summarizes many takeovers.
type takeoverStats struct {
	after           []float64 // time from the last renewal's send to each takeover, in lease durations
	reads, rejected int       // maximum reads per lease, and maximum rejected writes per takeover
}

// TestTakeoverByAWaiter kills a holder at a random time while a contender is waiting. It
// measures from when the last renewal was sent until Acquire returns, on the polling schedule of
// elections and job runs. TestAdaptiveTakeover covers the default schedule.
func TestTakeoverByAWaiter(t *testing.T) {
	for _, config := range waiters() {
		for _, lease := range leases {
			var got takeoverStats
			typicalLatency(t, func(w *world) { got = w.takeovers(config, lease, scaled(150, 3)) })
			f := summary(got.after)
			r := row{
				goalTakeover, fmt.Sprintf("takeover by a waiter, %s, %s", lease, config.what),
				fmt.Sprintf("median ≤ %.2f, max ≤ %.2f, reads per lease ≤ 4, rejected 1", config.limit.median, config.limit.max),
				fmt.Sprintf("%s, reads %d, rejected %d", f, got.reads, got.rejected),
				check(f.within(config.limit) && got.reads <= 4 && got.rejected <= 1),
			}
			if config.control {
				r.want, r.verdict = "", control
			}
			report(t, r)
		}
	}
}

func (w *world) takeovers(config waiter, lease time.Duration, runs int) takeoverStats {
	w.t.Helper()
	var got takeoverStats
	for i := range runs {
		name := fmt.Sprintf("%s-%d", lockName, i)
		holder, waiter := &process{}, &process{ahead: config.ahead(w), noHints: config.noHints}
		w.acquire(w.locks(holder), name, lease)
		time.AfterFunc(10*lease+w.between(0, lease), func() { holder.dead.Store(true) })
		time.Sleep(w.spread(i, runs, 3*lease))
		var opts []lockkit.Option
		if config.options != nil {
			opts = config.options(lease)
		}
		l := w.acquire(w.locks(waiter, opts...), name, lease, atRenewals)
		got.after = append(got.after, ratio(time.Since(holder.lastWrite()), lease))
		got.reads = max(got.reads, waiter.maxReadsPerLease(lease))
		got.rejected = max(got.rejected, waiter.since(time.Time{}).rejected)
		w.release(l)
	}
	return got
}

// TestTakeoverByANewcomer measures how long a new process needs to take an abandoned lock. The
// process must wait a full lease, unless it is configured to trust the holder's clock.
func TestTakeoverByANewcomer(t *testing.T) {
	runs := scaled(200, 3)
	for _, bounded := range []bool{false, true} {
		for _, lease := range leases {
			var waited []float64
			requests := 0
			typicalLatency(t, func(w *world) {
				for i := range runs {
					d, n := w.newcomer(fmt.Sprint(i), lease, bounded)
					waited, requests = append(waited, ratio(d, lease)), max(requests, n)
				}
			})
			what, limit, most := "", 1.02, 4
			if bounded {
				what, limit, most = ", WithClockExpiry(1s)", 0.02, 2
			}
			f := summary(waited)
			report(t, row{
				goalTakeover, fmt.Sprintf("takeover of a dead lock by a newcomer, %s%s", lease, what),
				fmt.Sprintf("max ≤ %.2f, requests ≤ %d", limit, most),
				fmt.Sprintf("%s, requests %d", f, requests), check(f.max <= limit && requests <= most),
			})
		}
	}
}

func (w *world) newcomer(name string, lease time.Duration, bounded bool) (time.Duration, int) {
	w.t.Helper()
	w.abandon(name, lease)
	time.Sleep(w.between(3*lease, 5*lease))
	p := &process{ahead: w.skew()}
	var opts []lockkit.Option
	if bounded {
		opts = append(opts, lockkit.WithClockExpiry(time.Second))
	}
	start := time.Now()
	l := w.acquire(w.locks(p, opts...), name, lease, atRenewals)
	d := time.Since(start)
	n := p.since(time.Time{}).all()
	w.release(l)
	return d, n
}

// abandon leaves a lock behind whose holder has died.
func (w *world) abandon(name string, lease time.Duration) {
	w.t.Helper()
	p := &process{}
	w.acquire(w.locks(p), name, lease)
	time.Sleep(lease + w.between(0, lease/2))
	p.dead.Store(true)
}

// TestAbandonedLockSingleAttempts starts a series of new processes, each of which makes one
// call on an abandoned lock. Acquire must take over. TryAcquire has no earlier observation, so
// it must report the lock as held.
func TestAbandonedLockSingleAttempts(t *testing.T) {
	runs, attempts := scaled(100, 3), 20
	for _, lease := range leases {
		var acquired []float64
		unidentified, remembered := 0, 0
		typicalLatency(t, func(w *world) {
			for i := range runs {
				d, all, known := w.singleAttempts(fmt.Sprint(i), lease, attempts)
				acquired = append(acquired, ratio(d, lease))
				unidentified += attempts - all
				if known {
					remembered++
				}
			}
		})
		f := summary(acquired)
		report(t, row{
			goalTakeover, fmt.Sprintf("dead lock, Acquire by a fresh process with GiveUpWhenAlive, %s", lease),
			"max ≤ 1.02", f.String(), check(f.max <= 1.02),
		})
		report(t, row{
			goalTakeover, fmt.Sprintf("  TryAcquire, %s: errors without a holder; takeovers with a reused LockTable", lease), fmt.Sprintf("0; %d of %d", runs, runs),
			fmt.Sprintf("%d; %d of %d", unidentified, remembered, runs), check(unidentified == 0 && remembered == runs),
		})
	}
}

// singleAttempts tries to take an abandoned lock in three ways. It returns the time that Acquire
// needs in a new process, the number of TryAcquire calls from new processes that reported the dead
// holder's token, and whether repeated TryAcquire calls on one LockTable took over.
func (w *world) singleAttempts(name string, lease time.Duration, attempts int) (acquired time.Duration, named int, known bool) {
	w.t.Helper()
	w.abandon(name, lease)
	time.Sleep(lease)
	for range attempts {
		_, err := w.locks(&process{ahead: w.skew()}).TryAcquire(w.t.Context(), name, lease)
		if held, ok := errors.AsType[*lockkit.HeldError](err); ok && held.Token > 0 {
			named++
		}
		time.Sleep(lease / 4)
	}
	start := time.Now()
	l := w.acquire(w.locks(&process{ahead: w.skew()}), name, lease, lockkit.GiveUpWhenAlive())
	acquired = time.Since(start)
	w.release(l)

	w.abandon(name, lease)
	locks := w.locks(&process{ahead: w.skew()})
	for range 6 {
		if l, err := locks.TryAcquire(w.t.Context(), name, lease); err == nil {
			w.release(l)
			return acquired, named, true
		}
		time.Sleep(lease / 4)
	}
	return acquired, named, false
}

// TestManyDeadLocks has one process take over 100,000 abandoned locks by calling TryAcquire in
// rounds.
func TestManyDeadLocks(t *testing.T) {
	many := scaled(100_000, 1000)
	const (
		lease  = 30 * time.Second
		rounds = 4
	)
	synctest.Test(t, func(t *testing.T) {
		d := &deadHolders{lease: lease, requests: make([]int, many), taken: make([]time.Time, many)}
		locks, err := lockkit.New(d, lockTable)
		if err != nil {
			t.Fatal(err)
		}
		before, _ := inUse()
		start, each := time.Now(), int64(0)
		for round := range rounds {
			inParallel(1000, many, func(i int) { d.try(t, locks, i) })
			if round == 0 {
				after, _ := inUse()
				each = (after - before) / int64(many)
			}
			time.Sleep(time.Until(start.Add(time.Duration(round+1) * lease * 34 / 100)))
		}
		last, most, left := 0.0, 0, 0
		for i, at := range d.taken {
			most = max(most, d.requests[i])
			if at.IsZero() {
				left++
				continue
			}
			last = max(last, ratio(at.Sub(start), lease))
		}
		report(t, row{
			goalDeadLocks, fmt.Sprintf("%d abandoned locks monitored by one process", many), "all taken over, max ≤ 1.20, requests ≤ 4",
			fmt.Sprintf("%d left, max %.3f, requests %d", left, last, most), check(left == 0 && last <= 1.2 && most <= 4),
		})
		report(t, row{usage, "an observed lock, with a name and label of 64 bytes", "", fmt.Sprintf("%d B heap", each), control})
		runtime.KeepAlive(locks)
	})
}

// deadHolders is a fake table in which every lock is abandoned. It responds in 10 to 30 ms and
// bypasses the SDK, whose cost is not measured here.
type deadHolders struct {
	lockkit.Client
	lease    time.Duration
	requests []int // requests until takeover, indexed by lock
	taken    []time.Time
}

func (d *deadHolders) try(t *testing.T, locks *lockkit.LockTable, i int) {
	t.Helper()
	if !d.taken[i].IsZero() {
		return
	}
	l, err := locks.TryAcquire(t.Context(), fmt.Sprintf("%064d", i), d.lease)
	if errors.Is(err, lockkit.ErrHeld) {
		return
	}
	if err != nil {
		t.Error(err)
		return
	}
	d.taken[i] = time.Now()
	if err := l.Release(t.Context()); err != nil {
		t.Error(err)
	}
}

// respond counts a request and returns the requested lock item.
func (d *deadHolders) respond(key attributes) (attributes, error) {
	pk, ok := key["pk"].(*types.AttributeValueMemberS)
	if !ok {
		return nil, errors.New("no partition key")
	}
	i, err := strconv.Atoi(strings.TrimPrefix(pk.Value, "LOCK#"))
	if err != nil {
		return nil, err
	}
	jitter := rand.New(rand.NewPCG(*seed, uint64(time.Now().UnixNano())+uint64(i)))
	time.Sleep(10*time.Millisecond + time.Duration(jitter.Int64N(int64(maxLatency-10*time.Millisecond))))
	if d.taken[i].IsZero() {
		d.requests[i]++
	}
	text := func(s string) types.AttributeValue { return &types.AttributeValueMemberS{Value: s} }
	return attributes{
		"_type": text("LOCK"), "owner": text(fmt.Sprintf("%026d", i)), "rvn": text(fmt.Sprintf("%026d", i)), "holder": text(fmt.Sprintf("%064d", i)),
		"fence": number(1_900_000_000_000), "leaseMs": number(d.lease.Milliseconds()),
	}, nil
}

func (d *deadHolders) GetItem(_ context.Context, in *dynamodb.GetItemInput, _ ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error) {
	item, err := d.respond(in.Key)
	return &dynamodb.GetItemOutput{Item: item}, err
}

// UpdateItem accepts takeovers and releases, which it recognizes by their expression values. Any
// other write fails its condition, as it would on a held lock.
func (d *deadHolders) UpdateItem(_ context.Context, in *dynamodb.UpdateItemInput, _ ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	item, err := d.respond(in.Key)
	if err != nil {
		return nil, err
	}
	_, takeover := in.ExpressionAttributeValues[":lkso"]
	_, release := in.ExpressionAttributeValues[":lkc00"]
	if !takeover && !release {
		return nil, &types.ConditionalCheckFailedException{Item: item}
	}
	return &dynamodb.UpdateItemOutput{Attributes: item}, nil
}
