package lockkit_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// blockItem makes every UpdateItem fail with a conflict.
func (w *world) blockItem() (unblock func()) {
	return w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultConflict, Count: -1})
}

func (w *world) wantConflict(err error) {
	w.t.Helper()
	if _, ok := errors.AsType[*types.TransactionConflictException](err); !ok {
		w.t.Errorf("got %v, want a conflict", err)
	}
	if errors.Is(err, lockkit.ErrHeld) {
		w.t.Errorf("got %v, which must not match ErrHeld", err)
	}
}

func TestConflictsOnFreeLockEndAcquire(t *testing.T) {
	inWorld(t, func(w *world) {
		locks := w.process()
		lockkit.CacheObservation(locks, name, "former holder", lease, -2*lease)
		w.blockItem()

		var err error
		took := elapsed(func() { _, err = locks.TryAcquire(w.t.Context(), name, lease) })
		w.wantConflict(err)
		if took.Round(time.Second) != time.Second {
			w.t.Errorf("TryAcquire took %s, want about 1s", took)
		}

		took = elapsed(func() { _, err = locks.Acquire(w.t.Context(), name, lease) })
		w.wantConflict(err)
		if took.Round(time.Second) != 10*time.Second {
			w.t.Errorf("Acquire took %s, want about 10s", took)
		}
	})
}

func TestConflictsOnlyDelayTakeover(t *testing.T) {
	inWorld(t, func(w *world) {
		w.putItem(heldItem("dead", "v1", "7"))
		const blocked = lease + 8*time.Second
		time.AfterFunc(blocked, w.blockItem())

		var l *lockkit.Lease
		took := elapsed(func() { l = w.acquire(w.process(), lockkit.GiveUpWhenAlive()) })
		defer w.release(l)

		if took.Round(time.Second) != blocked {
			w.t.Errorf("took over after %s, want about %s", took, blocked)
		}
		if former, _ := l.Takeover(); former.Token != 7 {
			w.t.Errorf("got former holder %+v, want token 7", former)
		}
	})
}

func TestEndlessConflictsEndTakeover(t *testing.T) {
	inWorld(t, func(w *world) {
		w.putItem(heldItem("dead", "v1", "7"))
		w.blockItem()
		ctx, cancel := context.WithTimeout(w.t.Context(), lease+time.Minute)
		defer cancel()

		var err error
		took := elapsed(func() { _, err = w.process().Acquire(ctx, name, lease) })
		w.wantConflict(err)
		if want := lease + 10*time.Second; took.Round(time.Second) != want {
			w.t.Errorf("Acquire took %s, want about %s", took, want)
		}
	})
}

func TestKeepTryingSlowsBlockedTakeover(t *testing.T) {
	inWorld(t, func(w *world) {
		w.putItem(heldItem("dead", "v1", "7"))
		time.AfterFunc(lease+time.Minute, w.blockItem())

		w.release(w.acquire(w.process(), lockkit.KeepTrying()))
		if n := len(w.db.Requests()); n > 2000 {
			w.t.Errorf("got %d requests, want at most 2000", n)
		}
	})
}

func TestConflictsDoNotHideAcquireWithLostResponse(t *testing.T) {
	inWorld(t, func(w *world) {
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer})
		unblock := w.blockItem()

		l, err := w.process().TryAcquire(w.t.Context(), name, lease)
		if err != nil {
			w.t.Fatal(err)
		}

		unblock()
		w.release(l)
	})
}

func TestConflictsDoNotSkipCleanupOfLateAcquire(t *testing.T) {
	inWorld(t, func(w *world) {
		const limit = 600 * time.Millisecond
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultLate, Wait: limit - 1})
		time.AfterFunc(limit-1, w.blockItem())
		ctx, cancel := context.WithTimeout(w.t.Context(), limit)
		defer cancel()

		_, err := w.process().Acquire(ctx, name, lease)
		w.wantConflict(err)
		if owner := w.item()[lockitem.AttrOwner]; owner != nil {
			w.t.Errorf("got owner %v, want a free lock", owner)
		}
	})
}

func TestConflictsEndLeaseOnTime(t *testing.T) {
	inWorld(t, func(w *world) {
		l := w.acquire(w.process())
		w.blockItem()

		if took := elapsed(func() { <-l.Done() }); took != lease*9/10 {
			w.t.Errorf("the lease ended after %s, want %s", took, lease*9/10)
		}
		w.wantConflict(l.Err())
	})
}

func TestRenewReturnsFirstConflict(t *testing.T) {
	inWorld(t, func(w *world) {
		l := w.acquire(w.process())
		defer w.release(l)
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultConflict})

		w.wantConflict(l.Renew(w.t.Context()))
		if err := l.Err(); err != nil {
			w.t.Errorf("got %v, want a valid lease", err)
		}
	})
}
