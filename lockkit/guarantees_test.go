package lockkit_test

import (
	"context"
	"errors"
	"reflect"
	"strconv"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// assertSameItem fails unless two items are equal.
func assertSameItem(t *testing.T, want, got map[string]types.AttributeValue) {
	t.Helper()
	if !reflect.DeepEqual(want, got) {
		t.Errorf("the item changed\nfrom %#v\nto   %#v", want, got)
	}
}

func TestGuaranteeTokensIncrease(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		last := time.Now().UnixMilli() // the first token starts from the wall clock
		for i := range 20 {
			l := w.acquire(w.process())
			if l.Token() != last+1 {
				t.Errorf("acquire %d: token %d follows %d, want consecutive tokens", i, l.Token(), last)
			}
			last = l.Token()
			if i%2 == 0 {
				w.release(l)
			} else {
				w.crash(l)
			}
		}
	})
}

func TestGuaranteeTokensSurviveDeletion(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		time.Sleep(10 * time.Millisecond)
		if err := w.db.Delete(table, key()); err != nil {
			t.Fatal(err)
		}
		next := w.acquire(w.process())
		if next.Token() <= l.Token() {
			t.Errorf("token after the deletion is %d, want more than %d", next.Token(), l.Token())
		}
		if err := l.Renew(t.Context()); !errors.Is(err, lockkit.ErrLeaseLost) {
			t.Errorf("Renew after the deletion: got %v, want ErrLeaseLost", err)
		}
		w.release(next)
	})
}

// The holder's lease ends before a takeover, whether its requests fail, hang or lose their
// responses.
func TestGuaranteeHolderStopsFirst(t *testing.T) {
	for _, kind := range []locktest.FaultKind{locktest.FaultFailBefore, locktest.FaultBlackHole, locktest.FaultDropAnswer, locktest.FaultThrottle} {
		t.Run(kind.String(), func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				l := w.acquire(w.process())
				var lost time.Time
				wait := background(func() { <-l.Done(); lost = time.Now() })
				var next *lockkit.Lease
				var taken time.Time
				waitNext := background(func() {
					next = w.acquire(w.process())
					taken = time.Now()
				})
				time.Sleep(lease + lease/2)
				outageStart := time.Now()
				w.db.Inject(locktest.Fault{Kind: kind, Count: -1, Match: func(r locktest.FaultRequest) bool { return sentBy(r, l) }})
				wait()
				waitNext()
				if !lost.Before(taken) {
					t.Errorf("the lease ended %s into the outage, want before the takeover at %s", lost.Sub(outageStart), taken.Sub(outageStart))
				}
				// A renewal with a lost response still updates the item. That delays the takeover, but
				// Done must still be closed on time.
				if d := lost.Sub(outageStart); d > lease {
					t.Errorf("Done was closed %s after the outage began, want within one lease", d)
				}
				ended, ok := errors.AsType[*lockkit.EndedError](l.Err())
				if !ok || ended.Reason != lockkit.ReasonExpired || ended.Err == nil {
					t.Errorf("ended by %v, want expired, with the failed renewal", l.Err())
				}
				w.release(next)
			})
		})
	}
}

func TestLossSignalHonorsSafetyMargin(t *testing.T) {
	for _, c := range []struct {
		margin float64
		at     time.Duration
	}{{0.1, 27 * time.Second}, {0, 30 * time.Second}, {0.25, 22500 * time.Millisecond}} {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process(lockkit.WithSafetyMargin(c.margin)))
			w.crash(l)
			if d := elapsed(func() { <-l.Done() }); d != c.at {
				t.Errorf("margin %v: signal after %s, want %s", c.margin, d, c.at)
			}
		})
	}
}

func TestGuaranteeLostLeaseIsNeverRenewed(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		// The renewal succeeds, but its response arrives after the lease has expired.
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDelayAnswer, Wait: 2 * lease, Count: -1})
		<-l.Done()
		w.db.ResetRequests()
		time.Sleep(3*lease + time.Second)
		first := l.Err()
		if err := l.Renew(t.Context()); !errors.Is(err, lockkit.ErrLeaseLost) || !errors.Is(err, first) {
			t.Errorf("Renew returned %v, want %v", err, first)
		}
		if len(w.db.Requests()) != 0 {
			t.Errorf("got %d requests for a lost lease, want 0", len(w.db.Requests()))
		}
	})
}

func TestAcquireWithLateResponseReturnsEndedLease(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		// The write succeeds, but only the last attempt gets a response.
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer, Wait: 2500 * time.Millisecond, Count: 3})
		l, err := w.process().Acquire(t.Context(), name, 2*time.Second)
		if err != nil {
			t.Fatal(err)
		}
		if !errors.Is(l.Err(), lockkit.ErrLeaseLost) {
			t.Errorf("the lease is %v, want one that has ended", l.Err())
		}
		select {
		case <-l.Done():
		default:
			t.Error("Done is open on a lease that has ended")
		}
		ctx, cancel := l.Context(t.Context())
		defer cancel()
		if !errors.Is(context.Cause(ctx), lockkit.ErrLeaseLost) {
			t.Errorf("its context has the cause %v, want ErrLeaseLost", context.Cause(ctx))
		}
		w.release(l)
		if st, _ := w.process().State(t.Context(), name); st.Held {
			t.Error("the lock was not released")
		}
	})
}

// write sends a transaction that includes the lease condition check.
func (w *world) write(l *lockkit.Lease, value string) error {
	_, err := w.client.TransactWriteItems(w.t.Context(), &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{
		l.ConditionCheck(),
		{Put: &types.Put{TableName: aws.String(table), Item: map[string]types.AttributeValue{"pk": s("report"), "sk": s("report"), "v": s(value)}}},
	}})
	return err
}

func TestGuaranteeConditionCheckRejectsStaleWrite(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		stale := w.acquire(w.process())
		if err := w.write(stale, "first"); err != nil {
			t.Fatal(err)
		}
		w.crash(stale)
		next := w.acquire(w.process())
		if err := w.write(next, "second"); err != nil {
			t.Fatal(err)
		}
		failedCondition := func(l *lockkit.Lease, when string) {
			cancelled, ok := errors.AsType[*types.TransactionCanceledException](w.write(l, "stale"))
			if !ok || aws.ToString(cancelled.CancellationReasons[0].Code) != "ConditionalCheckFailed" {
				t.Errorf("%s: the condition check did not reject a stale write", when)
			}
		}
		failedCondition(stale, "taken over")
		w.release(next)
		failedCondition(next, "released")
		failedCondition(stale, "free")
		if err := w.db.Delete(table, key()); err != nil {
			t.Fatal(err)
		}
		failedCondition(next, "deleted")
		got := w.db.Item(table, map[string]types.AttributeValue{"pk": s("report"), "sk": s("report")})
		if v := got["v"].(*types.AttributeValueMemberS).Value; v != "second" {
			t.Errorf("the table holds %q, want the second write", v)
		}
	})
}

func TestGuaranteeDeadHolderIsReplaced(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process(lockkit.WithHolderLabel("pod-1")))
		var next *lockkit.Lease
		wait := background(func() { next = w.acquire(w.process()) })
		time.Sleep(10 * lease)
		last := time.Now() // the holder sends its last renewal at this instant
		time.Sleep(time.Millisecond)
		w.crash(l)
		w.db.ResetRequests()
		wait()
		if part := float64(time.Since(last)) / float64(lease); part < 1 || part > 1.08 {
			t.Errorf("taken over %.3f leases after the last renewal, want 1.00 to 1.08", part)
		}
		if got := w.counts(); got.rejected != 0 || got.reads > 4 {
			t.Errorf("the waiter took %+v, want no rejected write and at most 4 reads", got)
		}
		if former, ok := next.Takeover(); !ok || former.Holder != "pod-1" || former.Token != l.Token() || former.Owner != l.Owner() || former.Lease != lease {
			t.Errorf("taken over from %+v, want pod-1's lease", former)
		}
		w.release(next)

		// A new contender arrives after the holder has died.
		dead := w.acquire(w.process())
		w.crash(dead)
		time.Sleep(2*lease + time.Second)
		w.db.ResetRequests()
		waited := elapsed(func() { next = w.acquire(w.process()) })
		if waited < lease || waited > lease*102/100 {
			t.Errorf("a newcomer waited %s, want one lease", waited)
		}
		if got := w.counts(); got.writes != 1 || got.rejected != 1 {
			t.Errorf("a newcomer took %+v, want one rejected write and one takeover", got)
		}
		w.release(next)
	})
}

func TestGuaranteeNonLockItemIsNotOverwritten(t *testing.T) {
	// Replace the item while the lock is held. TestNotALock covers invalid items at acquire
	// time.
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		w.putItem(map[string]types.AttributeValue{"_type": s("ORDER"), "total": n("5")})
		before := w.item()
		<-l.Done()
		if ended, ok := errors.AsType[*lockkit.EndedError](l.Err()); !ok || ended.Reason != lockkit.ReasonTakenOver {
			t.Errorf("ended by %v, want taken_over", l.Err())
		}
		if err := l.Release(t.Context()); !errors.Is(err, lockkit.ErrLeaseLost) {
			t.Errorf("release: got %v, want ErrLeaseLost", err)
		}
		assertSameItem(t, before, w.item())
	})
}

func TestGuaranteeLateReleaseDoesNotAffectSuccessor(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		reconnect := w.crash(l)
		next := w.acquire(w.process())
		before := w.item()
		// The old holder reconnects and sends its release.
		reconnect()
		if err := l.Release(t.Context()); err == nil {
			t.Error("a late release reports success")
		}
		assertSameItem(t, before, w.item())
		if err := next.Err(); err != nil {
			t.Error(err)
		}
		w.release(next)
	})
}

func TestGuaranteeLateRenewalDoesNotRestoreOldVersion(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process())
		version := func() string { return w.item()["rvn"].(*types.AttributeValueMemberS).Value }
		// Delay the first renewal so that it reaches DynamoDB after the third renewal.
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultLate, Wait: 2 * lease / 3})
		time.Sleep(lease + time.Second)
		seen := map[string]bool{}
		for now := version(); !seen[now]; now = version() {
			seen[now] = true
			time.Sleep(lease / 3)
			if len(seen) > 10 {
				break
			}
		}
		if len(seen) <= 10 {
			t.Error("an old record version was restored")
		}
		if err := l.Err(); err != nil {
			t.Error(err)
		}
		late := 0
		for _, r := range w.db.Requests() {
			if r.Fault == locktest.FaultLate {
				late++
				if r.Applied {
					t.Error("the late renewal was applied over a newer one")
				}
			}
		}
		if late != 1 {
			t.Fatalf("%d late renewals, want 1", late)
		}
		w.release(l)
	})
}

func TestGuaranteeLostResponseKeepsLock(t *testing.T) {
	lost := locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer}
	t.Run("acquire", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			w.db.Inject(lost)
			l := w.acquire(w.process())
			if l.Err() != nil || strconv.FormatInt(l.Token(), 10) != w.item()["fence"].(*types.AttributeValueMemberN).Value {
				t.Errorf("token %d, %v; want the stored token and a live lease", l.Token(), l.Err())
			}
			if got := w.counts(); got != (counts{writes: 1, rejected: 1}) {
				t.Errorf("got %+v, want one write and one rejected retry", got)
			}
			w.release(l)
		})
	})
	t.Run("takeover", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			w.putItem(heldItem("dead", "v", "7"))
			w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer, Skip: 1})
			l := w.acquire(w.process())
			if former, ok := l.Takeover(); !ok || former.Owner != "dead" || l.Token() != 8 {
				t.Errorf("token %d, taken over from %+v; want token 8 and the dead holder", l.Token(), former)
			}
			w.release(l)
		})
	})
	t.Run("renewal", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process())
			w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer, Count: 3})
			time.Sleep(3*lease + time.Second)
			if err := l.Err(); err != nil {
				t.Error(err)
			}
			w.release(l)
		})
	})
	t.Run("release", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process())
			w.db.Inject(lost)
			w.release(l)
			if st, _ := w.process().State(t.Context(), name); st.Held {
				t.Error("still held")
			}
		})
	})
	t.Run("release with an immediate successor", func(t *testing.T) {
		inWorld(t, func(w *world) {
			t := w.t
			l := w.acquire(w.process())
			w.db.Inject(lost)
			var next *lockkit.Lease
			wait := background(func() {
				time.Sleep(time.Millisecond)
				next = w.acquire(w.process())
			})
			w.release(l)
			wait()
			if err := next.Err(); err != nil {
				t.Error(err)
			}
			w.release(next)
		})
	})
}
