package lockkit_test

import (
	"context"
	"errors"
	"math"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/clock"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

const maxSkew = 5 * time.Second

var clockExpiry = lockkit.WithClockExpiry(maxSkew)

// crashedAgo leaves the lock to a holder whose last write has the given age.
func (w *world) crashedAgo(age time.Duration) {
	w.crash(w.acquire(w.process()))
	time.Sleep(age)
	w.db.ResetRequests()
}

func timestamp(owner string, ms int64) types.AttributeValue {
	return &types.AttributeValueMemberM{Value: lockkit.Item{"owner": s(owner), "ms": n(strconv.FormatInt(ms, 10))}}
}

func TestClockExpiryTakesOverLongDeadLockImmediately(t *testing.T) {
	for call, acquireAndRelease := range map[string]func(*world, *lockkit.LockTable){
		"Acquire":          func(w *world, locks *lockkit.LockTable) { w.release(w.acquire(locks)) },
		"GiveUpOnSchedule": func(w *world, locks *lockkit.LockTable) { w.release(w.acquire(locks, lockkit.GiveUpOnSchedule())) },
		"TryAcquire": func(w *world, locks *lockkit.LockTable) {
			l, err := locks.TryAcquire(w.t.Context(), name, lease)
			if err != nil {
				w.t.Fatal(err)
			}
			w.release(l)
		},
		"RunAsLeader": func(w *world, locks *lockkit.LockTable) {
			if err := locks.RunAsLeader(w.t.Context(), name, lease, func(context.Context) error { return nil }); err != nil {
				w.t.Fatal(err)
			}
		},
	} {
		inWorld(t, func(w *world) {
			w.crashedAgo(time.Hour)
			locks := w.process(clockExpiry)

			if waited := elapsed(func() { acquireAndRelease(w, locks) }); waited != 0 {
				t.Errorf("%s waited %s", call, waited)
			}
			if got, want := w.counts(), (counts{rejected: 1, writes: 2}); got != want {
				t.Errorf("%s and the release sent %+v, want %+v", call, got, want)
			}
		})
	}
}

func TestClockExpiryWaitsForLeaseDelayAndSkew(t *testing.T) {
	const rounding = time.Millisecond
	for _, c := range []struct{ age, delay, skew, want time.Duration }{
		{age: time.Second, skew: maxSkew, want: lease},
		{age: lease, skew: maxSkew, want: maxSkew + rounding},
		{age: lease, skew: maxSkew, delay: time.Minute, want: time.Minute + maxSkew + rounding},
		{age: lease, want: rounding},
		{age: time.Hour, skew: math.MaxInt64, want: lease},
	} {
		inWorld(t, func(w *world) {
			w.crashedAgo(c.age)
			locks := w.process(lockkit.WithClockExpiry(c.skew), lockkit.WithTakeoverDelay(c.delay))

			// The holder's lease counts, not the contender's.
			if _, err := locks.TryAcquire(w.t.Context(), name, time.Second); !errors.Is(err, lockkit.ErrHeld) {
				w.t.Fatalf("%+v: got %v, want ErrHeld", c, err)
			}
			if waited := elapsed(func() { w.release(w.acquire(locks)) }); waited != c.want {
				t.Errorf("%+v: waited %s", c, waited)
			}
		})
	}
}

func TestClockExpiryIgnoresUnusableTimestamp(t *testing.T) {
	inWorld(t, func(w *world) {
		for kind, at := range map[string]types.AttributeValue{
			"missing":         nil,
			"another owner's": timestamp("earlier", 1),
			"future":          timestamp("dead", time.Now().Add(time.Hour).UnixMilli()),
			"largest":         timestamp("dead", int64(math.MaxInt64/time.Millisecond)),
			"overflowing":     timestamp("dead", math.MaxInt64),
			"negative":        timestamp("dead", -1),
		} {
			item := heldItem("dead", "v1", "7")
			if at != nil {
				item[lockitem.AttrAt] = at
			}
			w.putItem(item)

			if waited := elapsed(func() { w.release(w.acquire(w.process(clockExpiry))) }); waited != lease {
				t.Errorf("%s timestamp: waited %s, want %s", kind, waited, lease)
			}
		}
	})
}

func TestClockExpiryIsOptIn(t *testing.T) {
	t.Setenv("SOLOTICK_LOCK_TABLE", table)
	inWorld(t, func(w *world) {
		for kind, locks := range map[string]*lockkit.LockTable{
			"New":        w.process(),
			"NewFromEnv": w.processFromEnv(),
		} {
			w.crashedAgo(time.Hour)
			if waited := elapsed(func() { w.release(w.acquire(locks)) }); waited != lease {
				t.Errorf("%s: waited %s, want %s", kind, waited, lease)
			}
		}
	})
}

func TestClockExpiryWithWrongClockFencesLiveHolder(t *testing.T) {
	inWorld(t, func(w *world) {
		old := w.acquire(w.process())
		item := w.item()
		item[lockitem.AttrAt] = timestamp(old.Owner(), time.Now().Add(-time.Minute).UnixMilli())
		w.putItem(item)

		defer w.release(w.acquire(w.process(clockExpiry)))
		if err := old.Err(); err != nil {
			w.t.Fatalf("the old holder is no longer live: %v", err)
		}

		put := &types.Put{TableName: new(table), Item: lockkit.Item{"pk": s("data"), "sk": s("data")}}
		if err := old.Write(w.t.Context(), types.TransactWriteItem{Put: put}); !errors.Is(err, lockkit.ErrLeaseLost) {
			t.Errorf("got %v, want a lost lease", err)
		}
	})
}

func TestClockExpiryIsIgnoredUnderDebugger(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pauses")
	t.Setenv(clock.PauseFile, file)
	inWorld(t, func(w *world) {
		defer w.release(w.acquire(w.process()))
		if err := (clock.Pauses{Since: time.Now()}).Write(file); err != nil {
			w.t.Fatal(err)
		}
		time.Sleep(time.Hour)

		w.wantTry(w.process(clockExpiry), lockkit.ErrHeld)
		w.wantTry(w.process(), lockkit.ErrHeld)
	})
}

func TestClockExpiryRejectsNegativeSkew(t *testing.T) {
	_, err := lockkit.New(locktest.New().Client(), table, lockkit.WithClockExpiry(-time.Second))
	if err == nil || !strings.Contains(err.Error(), "-1s") {
		t.Errorf("got %v, want an error with the value", err)
	}
}

func TestShortDeadlineErrorExplainsClockExpiry(t *testing.T) {
	for want, opts := range map[string][]lockkit.Option{"WithClockExpiry": nil, (lease + maxSkew).String(): {clockExpiry}} {
		inWorld(t, func(w *world) {
			w.crashedAgo(time.Second)
			ctx, cancel := context.WithTimeout(w.t.Context(), 3*time.Second)
			defer cancel()

			_, err := w.process(opts...).Acquire(ctx, name, lease)
			if !errors.Is(err, context.DeadlineExceeded) {
				w.t.Fatalf("got %v, want a deadline error", err)
			}
			if !strings.Contains(err.Error(), want) {
				t.Errorf("the error lacks %s: %v", want, err)
			}
		})
	}
}
