package lockkit_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// deadHoldersClient is a fake table whose holders are all dead. It bypasses the SDK for speed.
type deadHoldersClient struct {
	lockkit.Client
	requests map[string]int
	taken    map[string]bool
}

func (g *deadHoldersClient) item(key map[string]types.AttributeValue) (lock string, item map[string]types.AttributeValue) {
	pk, _ := key["pk"].(*types.AttributeValueMemberS)
	g.requests[pk.Value]++
	return pk.Value, heldItem("dead-"+pk.Value, "last", "7")
}

func (g *deadHoldersClient) UpdateItem(_ context.Context, in *dynamodb.UpdateItemInput, _ ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	lock, item := g.item(in.Key)
	if g.taken[lock] {
		return &dynamodb.UpdateItemOutput{}, nil // a release
	}
	if seen, ok := in.ExpressionAttributeValues[":lkso"].(*types.AttributeValueMemberS); !ok || seen.Value != "dead-"+lock {
		return nil, &types.ConditionalCheckFailedException{Item: item}
	}
	g.taken[lock] = true
	return &dynamodb.UpdateItemOutput{Attributes: item}, nil
}

func (g *deadHoldersClient) GetItem(_ context.Context, in *dynamodb.GetItemInput, _ ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error) {
	_, item := g.item(in.Key)
	return &dynamodb.GetItemOutput{Item: item}, nil
}

// A process that calls TryAcquire on each lock once per lease duration must take over all of the
// locks, even if their observations exceed the cache's size limit.
func TestTryAcquireTakesOverManyDeadLocks(t *testing.T) {
	slow.SkipIfRace(t)
	slow.SkipIfShort(t)
	const many = 20_000
	synctest.Test(t, func(t *testing.T) {
		g := &deadHoldersClient{requests: map[string]int{}, taken: map[string]bool{}}
		locks, err := lockkit.New(g, table)
		if err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		for time.Since(start) <= lease*6/5 {
			for i := range many {
				name := fmt.Sprint(i)
				if g.taken["LOCK#"+name] {
					continue
				}
				l, err := locks.TryAcquire(t.Context(), name, lease)
				if errors.Is(err, lockkit.ErrHeld) {
					continue
				}
				if err != nil {
					t.Fatal(err)
				}
				g.requests["LOCK#"+name]-- // do not count the release
				if err := l.Release(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(lease * 7 / 20)
		}
		most := 0
		for _, n := range g.requests {
			most = max(most, n)
		}
		if len(g.taken) != many || most > 4 {
			t.Errorf("took over %d of %d dead locks within 1.2 leases, with up to %d requests each; want all, with at most 4", len(g.taken), many, most)
		}
	})
}

func TestCacheEvictionDoesNotDelayWaiter(t *testing.T) {
	inWorld(t, func(w *world) {
		w.putItem(heldItem("dead", "last", "7"))
		locks := w.process()
		go func() {
			for i := range 50_000 {
				lockkit.CacheObservation(locks, strings.Repeat("x", 64)+fmt.Sprint(i), "", lockkit.MinLease, time.Duration(i)*time.Minute)
			}
		}()
		if took := elapsed(func() { w.release(w.acquire(locks)) }); took > lease+time.Second {
			t.Errorf("the dead holder was replaced after %s, want one lease of %s", took, lease)
		}
	})
}

// The cache evicts some idle locks and keeps the most recent.
func TestCacheSizeIsBounded(t *testing.T) {
	locks := newTable(t)
	const seen = 50_000
	for i := range seen {
		lockkit.CacheObservation(locks, fmt.Sprint(i), "", time.Second, time.Duration(i)*time.Millisecond)
	}
	cached := 0
	for i := range seen {
		if lockkit.IsCached(locks, fmt.Sprint(i)) {
			cached++
		}
	}
	if cached < 16_384 || cached > 3*seen/4 || !lockkit.IsCached(locks, fmt.Sprint(seen-1)) {
		t.Errorf("%d of %d locks are cached, want between 16,384 and three quarters, including the latest", cached, seen)
	}
}

func newTable(t *testing.T) *lockkit.LockTable {
	t.Helper()
	locks, err := lockkit.New(locktest.New().Client(), table)
	if err != nil {
		t.Fatal(err)
	}
	return locks
}

// stampAt returns a renewal timestamp attribute.
func stampAt(owner string, at time.Time) types.AttributeValue {
	return &types.AttributeValueMemberM{Value: map[string]types.AttributeValue{"owner": s(owner), "ms": n(strconv.FormatInt(at.UnixMilli(), 10))}}
}

func TestLateRenewalRestartsTakeoverWait(t *testing.T) {
	for _, stamped := range []bool{true, false} {
		inWorld(t, func(w *world) {
			t := w.t
			renew := func(version string) {
				item := heldItem("slow", version, "7")
				if stamped {
					item["at"] = stampAt("slow", time.Now())
				}
				w.putItem(item)
			}
			renew("v1")
			var l *lockkit.Lease
			wait := background(func() { l = w.acquire(w.process()) })
			time.Sleep(lease * 95 / 100)
			renew("v2")
			last := time.Now()
			wait()
			if part := float64(time.Since(last)) / float64(lease); part < 1 || part > 1.1 {
				t.Errorf("stamped %t: taken over %.3f leases after the last renewal, want one", stamped, part)
			}
			w.release(l)
		})
	}
}

func TestTakeoverUsesChangedLeaseDuration(t *testing.T) {
	for _, c := range []struct{ before, after time.Duration }{
		{3 * time.Second, time.Second}, {time.Second, 3 * time.Second}, {10 * time.Second, time.Minute},
	} {
		t.Run(c.before.String()+" to "+c.after.String(), func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				hold := func(version string, d time.Duration) {
					w.putItem(with(heldItem("other", version, "7"), "leaseMs", n(strconv.FormatInt(d.Milliseconds(), 10))))
				}
				hold("v1", c.before)
				var l *lockkit.Lease
				wait := background(func() {
					var err error
					if l, err = w.process().Acquire(t.Context(), name, time.Second); err != nil {
						t.Error(err)
					}
				})
				time.Sleep(c.before * 9 / 10)
				hold("v2", c.after)
				if d := elapsed(wait); d < c.after || d > c.after+c.before/2 {
					t.Errorf("taken over %s after the renewal, want %s", d, c.after)
				}
				w.release(l)
			})
		})
	}
}

func TestHugeStoredLeaseDoesNotOverflow(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		w.putItem(with(heldItem("other", "v", "7"), "leaseMs", n(strconv.FormatInt(int64(math.MaxInt64/time.Millisecond), 10))))
		locks := w.process(lockkit.WithTakeoverDelay(time.Hour))
		for range 3 {
			if _, err := locks.TryAcquire(t.Context(), name, lease); !errors.Is(err, lockkit.ErrHeld) {
				t.Fatalf("got %v, want held", err)
			}
			time.Sleep(time.Hour)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if _, err := locks.Acquire(ctx, name, lease); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want to wait", err)
		}
	})
}

// A slow read can return a version that was written after the read was sent.
func TestTakeoverCountsFromResponseOfSlowRead(t *testing.T) {
	inWorld(t, func(w *world) {
		w.renewWithClock("holder", 0)
		contender := w.process()
		w.wantTry(contender, lockkit.ErrHeld)
		time.Sleep(time.Second)

		const delay = 200 * time.Millisecond // the read must not time out
		w.db.Inject(locktest.Fault{Operation: "GetItem", Kind: locktest.FaultDelay, Wait: 2 * delay})
		lastRenewal := time.Now().Add(delay)
		time.AfterFunc(delay, func() { w.renewWithClock("holder", 0) })

		l, err := contender.Acquire(w.t.Context(), name, lease)
		if err != nil {
			t.Fatal(err)
		}
		if age := time.Since(lastRenewal); age < lease {
			t.Errorf("took over %s after the last renewal, want at least %s", age, lease)
		}
		w.release(l)
	})
}
