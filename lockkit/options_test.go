package lockkit_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

func TestGiveUpWhenAlive(t *testing.T) {
	for _, c := range []struct {
		name       string
		timestamps bool
		reads      int
	}{{"with timestamps", true, 1}, {"without", false, 2}} {
		t.Run(c.name, func(t *testing.T) {
			for phase := range 20 {
				if !c.timestamps && phase%4 != 0 {
					continue // test fewer phases, because the case without timestamps is slow
				}
				inWorld(t, func(w *world) {
					t := w.t
					l := w.acquire(w.process(lockkit.WithHolderLabel("pod-1")))
					defer w.release(l)
					if !c.timestamps {
						stop := w.dropTimestamps()
						defer stop()
					}
					time.Sleep(lease + time.Duration(phase)*lease/60 + time.Millisecond)
					w.db.ResetRequests()
					var err error
					waited := elapsed(func() {
						_, err = w.process().Acquire(t.Context(), name, lease, lockkit.GiveUpWhenAlive(), lockkit.PollAtRenewals())
					})
					held, ok := errors.AsType[*lockkit.HeldError](err)
					if !ok || !held.Alive || held.Holder != "pod-1" || held.Token != l.Token() || held.Lease != lease {
						t.Fatalf("got %v (%+v), want a live holder", err, held)
					}
					got, limit := w.counts(), 0.40
					if !c.timestamps {
						limit = 0.70
					}
					if got.rejected != 1 || got.reads > c.reads || got.reads < 1 {
						t.Errorf("phase %d: %+v, want 1 rejected write and at most %d reads", phase, got, c.reads)
					}
					if part := float64(waited) / float64(lease); part > limit {
						t.Errorf("phase %d: waited %.2f of the lease, want at most %.2f", phase, part, limit)
					}
				})
			}
		})
	}
}

// dropTimestamps continually removes the item's timestamp, to imitate a client that writes none.
func (w *world) dropTimestamps() (stop func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	wait := background(func() {
		for ctx.Err() == nil {
			item := w.item()
			if _, ok := item["at"]; ok {
				delete(item, "at")
				w.putItem(item)
			}
			select {
			case <-ctx.Done():
			case <-time.After(5 * time.Millisecond):
			}
		}
	})
	return func() { cancel(); wait() }
}

func TestGiveUpOnSchedule(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		time.Sleep(time.Second)
		w.db.ResetRequests()
		var err error
		waited := elapsed(func() {
			_, err = w.process().Acquire(t.Context(), name, lease, lockkit.GiveUpOnSchedule())
		})
		if held, ok := errors.AsType[*lockkit.HeldError](err); !ok || !held.Alive || waited != 0 || w.counts() != (counts{rejected: 1}) {
			t.Errorf("got %v after %s with %+v, want a live holder immediately with 1 rejected write", err, waited, w.counts())
		}
		w.release(l)

		// GiveUpOnSchedule treats a dead holder as alive while its last write is less than half a
		// lease old. Once the write is older, the contender waits and takes over.
		dead := w.acquire(w.process())
		w.crash(dead)
		time.Sleep(lease / 4)
		if _, err := w.process().Acquire(t.Context(), name, lease, lockkit.GiveUpOnSchedule()); !errors.Is(err, lockkit.ErrHeld) {
			t.Errorf("got %v, want held", err)
		}
		time.Sleep(lease / 3)
		next, err := w.process().Acquire(t.Context(), name, lease, lockkit.GiveUpOnSchedule())
		if err != nil {
			t.Fatal(err)
		}
		w.release(next)
		<-dead.Done()
	})
}

func TestOnHeldRunsOnEachPoll(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process(lockkit.WithHolderLabel("pod-1")))
		defer w.release(l)
		time.Sleep(time.Second)
		w.db.ResetRequests()
		var seen []lockkit.Sighting
		_, err := w.process().Acquire(t.Context(), name, lease, lockkit.OnHeld(func(ctx context.Context, s lockkit.Sighting) bool {
			if ctx.Err() != nil {
				t.Error("the callback's context is canceled")
			}
			seen = append(seen, s)
			time.Sleep(time.Second) // simulates a request
			return len(seen) == 3
		}))
		if held, ok := errors.AsType[*lockkit.HeldError](err); !ok || !held.Alive || held.Token != l.Token() {
			t.Fatalf("got %v, want held by a live holder", err)
		}
		if got := w.counts(); got.rejected != 1 || got.reads != 2 || len(seen) != 3 {
			t.Errorf("%+v with %d calls, want one call for the rejected write and for each of two reads", got, len(seen))
		}
		for i, s := range seen {
			if s.Owner != l.Owner() || s.Holder != "pod-1" || s.Token != l.Token() || s.Lease != lease || s.Item[lockkit.AttrOwner] == nil || s.Alive != (i > 0) || !s.OnSchedule {
				t.Errorf("poll %d: got %+v, want pod-1's lease, on schedule, and alive after the first poll", i, s)
			}
		}
	})
}

// A slow callback must not shorten the wait for a takeover.
func TestOnHeldPreservesTakeoverTime(t *testing.T) {
	for _, pause := range []time.Duration{0, lease / 2, 2 * lease} {
		inWorld(t, func(w *world) {
			t := w.t
			dead := w.acquire(w.process())
			w.crash(dead)
			polls := 0
			var next *lockkit.Lease
			waited := elapsed(func() {
				var err error
				next, err = w.process().Acquire(t.Context(), name, lease, lockkit.OnHeld(func(_ context.Context, s lockkit.Sighting) bool {
					if s.Alive {
						t.Error("a dead holder is reported as alive")
					}
					if polls++; polls == 1 {
						time.Sleep(pause)
					}
					return false
				}))
				if err != nil {
					t.Fatal(err)
				}
			})
			if want := max(pause, lease); waited < want || waited > want+lease/10 {
				t.Errorf("took over after %s, want %s", waited, want)
			}
			w.release(next)
			<-dead.Done()
		})
	}
}

func TestUntilEndsTheHoldersLease(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		if _, err := w.process().Acquire(t.Context(), name, lease, lockkit.Until(time.Now().Add(lease-time.Second))); err == nil || !strings.Contains(err.Error(), "29s") {
			t.Errorf("less than a lease ahead: got %v, want an error that mentions 29s", err)
		}
		if len(w.db.Requests()) != 0 {
			t.Error("a request was sent")
		}
		w.release(w.acquire(w.process(), lockkit.Until(time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)))) // overflows a Duration since the Unix epoch
		gone := time.Now().Add(5*lease + 7*time.Second)
		l := w.acquire(w.process(), lockkit.Until(gone))
		<-l.Done()
		if left := time.Until(gone); left != lease/10 {
			t.Errorf("Done was closed %s before the Until time, want the safety margin of 3s", left)
		}
		if err := l.Err(); !strings.Contains(err.Error(), "Until") {
			t.Errorf("got %v, want an error that mentions Until", err)
		}
		w.db.ResetRequests()
		time.Sleep(time.Second)
		if err := l.Renew(t.Context()); !errors.Is(err, lockkit.ErrLeaseLost) || len(w.db.Requests()) != 0 {
			t.Errorf("Renew after the Until time: got %v, want ErrLeaseLost without a request", err)
		}
		w.release(l)
		if _, exists := w.item()["until"]; exists {
			t.Error("the release did not remove the until attribute")
		}
	})
}

func TestMaxClockSkewAllowsImmediateTakeover(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		dead := w.acquire(w.process(), lockkit.Until(time.Now().Add(lease)))
		w.crash(dead)
		time.Sleep(lease + 2*time.Second)
		w.db.ResetRequests()
		var l *lockkit.Lease
		waited := elapsed(func() { l = w.acquire(w.process(lockkit.WithMaxClockSkew(time.Second))) })
		if waited > lease/50 || len(w.db.Requests()) != 2 {
			t.Errorf("took over after %s and %d requests, want immediately with 2", waited, len(w.db.Requests()))
		}
		if former, ok := l.Takeover(); !ok || former.Token != dead.Token() {
			t.Errorf("taken over from %+v, want token %d", former, dead.Token())
		}
		w.release(l)

		// The contender takes over at the holder's Until time plus the maximum clock skew, without
		// waiting for a whole lease.
		dead = w.acquire(w.process(), lockkit.Until(time.Now().Add(lease)))
		w.crash(dead)
		time.Sleep(lease - 3*time.Second)
		waited = elapsed(func() { l = w.acquire(w.process(lockkit.WithMaxClockSkew(time.Second))) })
		if waited < 4*time.Second || waited > 4*time.Second+100*time.Millisecond {
			t.Errorf("took over after %s, want 4s: the Until time plus the skew", waited)
		}
		w.release(l)
	})
}

// A contender ignores an Until time that an earlier holder left on the item. Without
// WithMaxClockSkew, it ignores every Until time.
func TestUntilOfAnotherOwnerDoesNotCount(t *testing.T) {
	past := func(owner string) types.AttributeValue {
		return &types.AttributeValueMemberM{Value: map[string]types.AttributeValue{"owner": s(owner), "ms": n("1000")}}
	}
	for _, c := range []struct {
		name    string
		owner   string
		options []lockkit.Option
	}{
		{"another owner's", "older", []lockkit.Option{lockkit.WithMaxClockSkew(0)}},
		{"not opted in", "peer", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.putItem(with(heldItem("peer", "v", "7"), "until", past(c.owner)))
				ctx, cancel := context.WithTimeout(w.t.Context(), lease-time.Second)
				defer cancel()
				if _, err := w.process(c.options...).Acquire(ctx, name, lease); !errors.Is(err, context.DeadlineExceeded) {
					w.t.Errorf("got %v, want to wait", err)
				}
			})
		})
	}
}

func TestCanceledAcquireLeavesLockFree(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDelayAnswer, Wait: time.Second})
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(10*time.Millisecond, cancel)
		var err error
		if d := elapsed(func() { _, err = w.process().Acquire(ctx, name, lease) }); d > 110*time.Millisecond || !errors.Is(err, context.Canceled) {
			t.Errorf("returned %v after %s, want context.Canceled within 110ms", err, d)
		}
		if st, _ := w.process().State(t.Context(), name); st.Held || !st.Exists {
			t.Errorf("the lock is %+v, want free", st)
		}
		if err := ctx.Err(); err == nil {
			t.Error("not cancelled")
		}
		before := len(w.db.Requests())
		if _, err := w.process().TryAcquire(ctx, name, lease); !errors.Is(err, context.Canceled) || len(w.db.Requests()) != before {
			t.Errorf("TryAcquire with a canceled context: got %v, want context.Canceled without a request", err)
		}
	})
}
