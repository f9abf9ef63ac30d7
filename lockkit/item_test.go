package lockkit_test

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

func attributeNames(item map[string]types.AttributeValue) string {
	var names []string
	for k := range item {
		names = append(names, k)
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// Attributes of other writers are preserved. The previous holder's attributes are removed.
func TestAcquirePreservesUnrelatedAttributes(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		item := heldItem("a .NET process", "v", "41")
		for _, name := range []string{"tick", "pending", "step"} {
			item[name] = n("5")
		}
		m := &types.AttributeValueMemberM{Value: map[string]types.AttributeValue{"owner": s("older")}}
		for _, name := range []string{"cursor", "stop", "paused", "prev", "at", "run"} {
			item[name] = m
		}
		item["holder"], item["note"] = s("pod-9"), s("mine")
		w.putItem(item)
		l := w.acquire(w.process())
		if l.Token() != 42 {
			t.Errorf("token %d, want 42", l.Token())
		}
		if got, want := attributeNames(w.item()), "_type at cursor fence leaseMs note owner paused pending pk prev rvn sk step stop tick"; got != want {
			t.Errorf("after the acquire: %s, want %s", got, want)
		}
		if err := l.Renew(t.Context()); err != nil {
			t.Fatal(err)
		}
		w.release(l)
		if got, want := attributeNames(w.item()), "_type cursor fence note paused pending pk prev rvn sk step stop tick"; got != want {
			t.Errorf("after the release: %s, want %s", got, want)
		}
	})
}

func TestTokensAreExact(t *testing.T) {
	for _, c := range []struct {
		stored string
		want   int64 // 0 if the token is rejected
	}{
		{"9007199254740992", 9007199254740993},
		{"9007199254740993", 9007199254740994},
		{"9223372036854775805", 9223372036854775806}, // MaxInt64 - 1
		{"9223372036854775806", 9223372036854775807},
		{"9223372036854775807", 0},
		{"9223372036854775808", 0},
		{"0", 1},
	} {
		t.Run(c.stored, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				w.putItem(map[string]types.AttributeValue{"_type": s("LOCK"), "fence": n(c.stored)})
				l, err := w.process().Acquire(t.Context(), name, lease)
				if c.want == 0 {
					if err == nil || !strings.Contains(err.Error(), c.stored) {
						t.Fatalf("got %v, want an error that names %s", err, c.stored)
					}
					if got := w.item()["fence"].(*types.AttributeValueMemberN).Value; got != c.stored {
						t.Errorf("the token is %s now, want %s", got, c.stored)
					}
					return
				}
				if err != nil {
					t.Fatal(err)
				}
				if got := w.item()["fence"].(*types.AttributeValueMemberN).Value; l.Token() != c.want || got != strconv.FormatInt(c.want, 10) {
					t.Errorf("token %d, stored %s, want %d", l.Token(), got, c.want)
				}
				if err := w.write(l, "x"); err != nil {
					t.Errorf("condition check: %v", err)
				}
				w.release(l)
			})
		})
	}
}

func TestState(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		locks := w.process(lockkit.WithHolderLabel("pod-1"))
		state := func() lockkit.State {
			st, err := locks.State(t.Context(), name)
			if err != nil {
				t.Fatal(err)
			}
			return st
		}
		if got := state(); got != (lockkit.State{}) {
			t.Errorf("without an item: got %+v, want the zero State", got)
		}
		l := w.acquire(locks)
		version := state().Version
		if got := state(); version == "" || got != (lockkit.State{Exists: true, Held: true, Holder: "pod-1", Lease: lease, Token: l.Token(), Version: version}) {
			t.Errorf("held: got %+v, want held by pod-1", got)
		}
		if err := l.Renew(t.Context()); err != nil {
			t.Fatal(err)
		}
		if state().Version == version {
			t.Error("the renewal did not change the record version")
		}
		version = state().Version
		w.release(l)
		if got := state(); got != (lockkit.State{Exists: true, Token: l.Token(), Version: version}) {
			t.Errorf("free: got %+v, want a free lock with the same token and version", got)
		}
	})
}

func TestCustomKeyWithoutSortKey(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		if err := locktest.CreateTable(t.Context(), w.client, "single", "id", ""); err != nil {
			t.Fatal(err)
		}
		locks, err := lockkit.New(w.client, "single", lockkit.WithKeys("id", ""))
		if err != nil {
			t.Fatal(err)
		}
		a, err := locks.Acquire(t.Context(), "a", lease)
		if err != nil {
			t.Fatal(err)
		}
		b, err := locks.Acquire(t.Context(), "a#b", lease) // must not collide with the first lock
		if err != nil {
			t.Fatal(err)
		}
		if w.db.Item("single", map[string]types.AttributeValue{"id": s("LOCK#a#b")}) == nil {
			t.Error("no item at LOCK#a#b")
		}
		w.release(a)
		w.release(b)
	})
}

func TestTTL(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		locks := w.process(lockkit.WithTTL("expires", 0))
		due := func() time.Duration {
			v, ok := w.item()["expires"].(*types.AttributeValueMemberN)
			if !ok {
				return 0
			}
			sec, _ := strconv.ParseInt(v.Value, 10, 64)
			return time.Until(time.Unix(sec, 0))
		}
		const month = 30 * 24 * time.Hour
		near := func(when string) {
			t.Helper()
			if d := due(); d > month || d < month-time.Second {
				t.Errorf("%s: the item expires in %s, want 30 days", when, d)
			}
		}
		l := w.acquire(locks)
		near("acquired")
		time.Sleep(time.Hour)
		if d := due(); d < month-lease/3-time.Second {
			t.Errorf("after a renewal: the item expires in %s, want about 30 days", d)
		}
		w.release(l)
		near("released")
		l = w.acquire(locks, lockkit.WithoutTTL())
		if due() != 0 {
			t.Error("WithoutTTL left the attribute")
		}
		w.release(l)
		if due() != 0 {
			t.Error("the release of a lease WithoutTTL set the attribute")
		}
	})
}

// deletingClient is a client that omits the item from a ConditionalCheckFailedException and then
// deletes the item.
type deletingClient struct {
	noItems
	vanish func()
}

func (c deletingClient) UpdateItem(ctx context.Context, in *dynamodb.UpdateItemInput, o ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	out, err := c.noItems.UpdateItem(ctx, in, o...)
	if _, rejected := errors.AsType[*types.ConditionalCheckFailedException](err); rejected {
		c.vanish()
	}
	return out, err
}

// The item is deleted between a rejected write and the read that follows it. An acquire must
// then retry, and an existing lease must end.
func TestItemDeletedBetweenWriteAndRead(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		locks, err := lockkit.New(deletingClient{noItems{w.client}, func() { _ = w.db.Delete(table, key()) }}, table)
		if err != nil {
			t.Fatal(err)
		}
		w.putItem(heldItem("other", "v", "7"))
		var l *lockkit.Lease
		if d := elapsed(func() { l = w.acquire(locks) }); d > time.Second || l.Err() != nil {
			t.Errorf("acquired after %s: got %v, want a live lease within 1s", d, l.Err())
		}
		w.release(l)

		w.putItem(heldItem("other", "v", "7"))
		// TryAcquire must also retry instead of reporting a held lock.
		if l, err = locks.TryAcquire(t.Context(), name, lease); err != nil {
			t.Fatalf("TryAcquire: %v", err)
		}
		w.release(l)

		for what, end := range map[string]func(*lockkit.Lease) error{
			"renew":   func(l *lockkit.Lease) error { return l.Renew(t.Context()) },
			"release": func(l *lockkit.Lease) error { return l.Release(t.Context()) },
		} {
			_ = w.db.Delete(table, key())
			l = w.acquire(locks)
			w.putItem(heldItem("other", "v", "99"))
			err := end(l)
			if ended, ok := errors.AsType[*lockkit.EndedError](err); !ok || ended.Reason != lockkit.ReasonDeleted {
				t.Errorf("%s: %v, want a lease that ended because its item is gone", what, err)
			}
			if w.item() != nil {
				t.Errorf("%s recreated the item", what)
			}
		}
	})
}

// An acquire leaves none of the previous holder's attributes on the item, except for the fencing
// token, which it increments.
func TestAcquireClearsPreviousHolder(t *testing.T) {
	take := func(w *world) map[string]types.AttributeValue {
		l := w.acquire(w.process())
		item := w.item()
		for _, own := range []string{"owner", "rvn", "at", "fence"} {
			if item[own] == nil {
				w.t.Errorf("the item has no %s", own)
			}
			delete(item, own)
		}
		if at := w.item()["at"].(*types.AttributeValueMemberM).Value["owner"]; !reflect.DeepEqual(at, s(l.Owner())) {
			w.t.Errorf("unexpected timestamp %v", at)
		}
		w.release(l)
		return item
	}
	inWorld(t, func(w *world) {
		t := w.t
		fresh := take(w)
		full := w.process(lockkit.WithHolderLabel("pod-1"))
		l, err := full.Acquire(t.Context(), name, 2*lease)
		if err != nil {
			t.Fatal(err)
		}
		w.putItem(with(w.item(), "run", &types.AttributeValueMemberM{Value: map[string]types.AttributeValue{"owner": s(l.Owner())}}))
		w.release(l)
		assertSameItem(t, fresh, take(w)) // after a release

		l, err = full.Acquire(t.Context(), name, 2*lease)
		if err != nil {
			t.Fatal(err)
		}
		w.putItem(with(w.item(), "run", &types.AttributeValueMemberM{Value: map[string]types.AttributeValue{"owner": s(l.Owner())}}))
		w.crash(l)
		assertSameItem(t, fresh, take(w)) // after a takeover
	})
}

func TestLockNamesWithCommonPrefix(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		locks := w.process()
		var leases []*lockkit.Lease
		for _, name := range []string{"a", "a#b", "a#", "LOCK#a", "LOCK", "#"} {
			l, err := locks.TryAcquire(t.Context(), name, lease)
			if err != nil {
				t.Fatalf("acquire %q: %v", name, err)
			}
			leases = append(leases, l)
		}
		time.Sleep(2 * lease)
		for _, l := range leases {
			if err := l.Err(); err != nil {
				t.Error(err)
			}
			w.release(l)
		}
		for _, l := range leases {
			if st, err := locks.State(t.Context(), l.Name()); err != nil || st.Held || st.Token != l.Token() {
				t.Errorf("%q is %+v, %v; want a free lock with token %d", l.Name(), st, err, l.Token())
			}
		}
	})
}

func TestDecodeReadsWhatAcquireWrites(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		locks := w.process(lockkit.WithHolderLabel("pod-1"))
		if r, err := lockitem.Decode(nil); err != nil || r != (lockitem.Record{}) {
			t.Errorf("no item: %+v, %v, want a free lock", r, err)
		}
		l := w.acquire(locks)
		want := lockitem.Record{Exists: true, Owner: l.Owner(), Holder: "pod-1", Token: l.Token(), Lease: lease, Version: w.item()["rvn"].(*types.AttributeValueMemberS).Value}
		r, err := lockitem.Decode(w.item())
		if sent := r.SentAt(); err != nil || !sent.Equal(time.Now()) {
			t.Errorf("sent at %s, %v, want %s", sent, err, time.Now())
		}
		if r.Sent = want.Sent; r != want {
			t.Errorf("%+v, want %+v", r, want)
		}
		w.release(l)
		if r, err := lockitem.Decode(w.item()); err != nil || r.Owner != "" || r.Token != l.Token() {
			t.Errorf("released: got %+v, %v; want a free lock with the same token", r, err)
		}
		if _, err := lockitem.Decode(lockkit.Item{"_type": s("ORDER")}); err == nil {
			t.Error("an item that is not a lock was accepted")
		}
	})
}
