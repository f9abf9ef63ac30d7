package lockkit_test

import (
	"errors"
	"math"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

func TestLockTableAccessors(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		locks := w.process(lockkit.WithTTL("expires", 0), lockkit.WithHolderLabel("pod-1"), lockkit.WithTakeoverDelay(time.Second))
		if locks.Client() != w.client || locks.TTLAttribute() != "expires" || locks.Table() != table || locks.HolderLabel() != "pod-1" || locks.TakeoverDelay() != time.Second {
			t.Errorf("got %v, %q, %q, %q, %s; want the values passed to New", locks.Client(), locks.TTLAttribute(), locks.Table(), locks.HolderLabel(), locks.TakeoverDelay())
		}
		got, err := locks.Key(name)
		if err != nil || !reflect.DeepEqual(got, key()) {
			t.Fatalf("key %v, %v; want %v", got, err, key())
		}
		for _, v := range got { // the caller may modify the key
			v.(*types.AttributeValueMemberS).Value = "scribbled"
		}
		l := w.acquire(locks)
		if w.item() == nil {
			t.Error("modifying the returned key affected the lock")
		}
		w.release(l)
		if _, err := locks.Key(""); err == nil {
			t.Error("Key accepted an empty name")
		}
		plain, err := lockkit.New(w.client, table, lockkit.WithKeys("id", ""))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := plain.Key(name); err != nil || len(got) != 1 || plain.TTLAttribute() != "" {
			t.Errorf("without a sort key: got %v, %v, TTL %q; want one key attribute and no TTL", got, err, plain.TTLAttribute())
		}
	})
}

func TestNewValidatesTableName(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, good := range []string{
			"abc", "My_table.v-2", strings.Repeat("t", 255), "arn:aws:dynamodb:eu-central-1:123456789012:table/locks",
			"arn:aws-us-gov:dynamodb:us-gov-west-1:123456789012:table/" + strings.Repeat("t", 255),
		} {
			if _, err := lockkit.New(w.client, good); err != nil {
				w.t.Errorf("%q: %v", good, err)
			}
		}
		for _, bad := range []string{
			"ab", strings.Repeat("t", 256), "a table", "täble", "a/b/c", "arn:", "arn:aws:dynamodb:eu-central-1:123456789012:table/",
			"arn::table/locks/index/x", "arn:table/locks", "arn:aws:dynamodb:eu-central-1:123456789012:stream/locks",
		} {
			_, err := lockkit.New(w.client, bad)
			golden.Error(w.t, err, bad)
		}
	})
}

func TestStateTimesOut(t *testing.T) {
	inWorld(t, func(w *world) {
		w.db.Inject(locktest.Fault{Kind: locktest.FaultBlackHole, Count: -1})
		var err error
		took := elapsed(func() { _, err = w.process().State(w.t.Context(), name) })
		if took < 20*time.Second || took > 21*time.Second || !errors.Is(err, lockkit.ErrTimeout) {
			w.t.Errorf("after %s: %v, want a timeout after four attempts of 5s", took, err)
		}
	})
}

func TestNotALock(t *testing.T) {
	for _, c := range []struct {
		name string
		item map[string]types.AttributeValue
	}{
		{"an item with only its key", nil},
		{"an entity", map[string]types.AttributeValue{"_type": s("ORDER")}},
		{"another spelling", map[string]types.AttributeValue{"_type": s("lock")}},
		{"an empty type", map[string]types.AttributeValue{"_type": s("")}},
		{"an empty owner", with(heldItem("o", "v", "1"), "owner", s(""))},
		{"an empty version", with(heldItem("o", "v", "1"), "rvn", s(""))},
		{"a boolean as owner", with(heldItem("o", "v", "1"), "owner", &types.AttributeValueMemberBOOL{Value: true})},
		{"null as owner", with(heldItem("o", "v", "1"), "owner", &types.AttributeValueMemberNULL{Value: true})},
		{"a list as owner", with(heldItem("o", "v", "1"), "owner", &types.AttributeValueMemberL{})},
		{"a set as owner", with(heldItem("o", "v", "1"), "owner", &types.AttributeValueMemberSS{Value: []string{"o"}})},
		{"bytes as owner", with(heldItem("o", "v", "1"), "owner", &types.AttributeValueMemberB{Value: []byte("o")})},
		{"a map as lease", with(heldItem("o", "v", "1"), "leaseMs", &types.AttributeValueMemberM{})},
		{"a token of 1e40", with(heldItem("o", "v", "1"), "fence", n("1e40"))},
		{"a negative token", with(heldItem("o", "v", "1"), "fence", n("-1"))},
		{"an owner without a type", map[string]types.AttributeValue{"owner": s("o")}},
		{"an owner and no version", map[string]types.AttributeValue{"_type": s("LOCK"), "owner": s("o"), "fence": n("1"), "leaseMs": n("1000")}},
		{"an owner and no lease", map[string]types.AttributeValue{"_type": s("LOCK"), "owner": s("o"), "rvn": s("v"), "fence": n("1")}},
		{"an owner and no token", map[string]types.AttributeValue{"_type": s("LOCK"), "owner": s("o"), "rvn": s("v"), "leaseMs": n("1000")}},
		{"a number as owner", map[string]types.AttributeValue{"_type": s("LOCK"), "owner": n("5"), "rvn": s("v"), "fence": n("1"), "leaseMs": n("1000")}},
		{"a lease of 0", with(heldItem("o", "v", "1"), "leaseMs", n("0"))},
		{"a negative lease", with(heldItem("o", "v", "1"), "leaseMs", n("-5"))},
		{"a lease of 1e18", with(heldItem("o", "v", "1"), "leaseMs", n("1000000000000000000"))},
		{"a string as lease", with(heldItem("o", "v", "1"), "leaseMs", s("30000"))},
		{"a string as token", map[string]types.AttributeValue{"_type": s("LOCK"), "fence": s("1")}},
		{"a fraction as token", with(heldItem("o", "v", "1"), "fence", n("1.5"))},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				w.putItem(c.item)
				before := w.item()
				for range 2 {
					_, err := w.process().Acquire(t.Context(), name, lease)
					bad, ok := errors.AsType[*lockkit.NotALockError](err)
					if !ok || !errors.Is(err, lockkit.ErrNotALock) || bad.Lock != name || bad.Table != table {
						t.Fatalf("got %v, want a NotALockError", err)
					}
					golden.Text(t, bad.Why)
				}
				if _, err := w.process().State(t.Context(), name); !errors.Is(err, lockkit.ErrNotALock) {
					t.Errorf("state: got %v, want ErrNotALock", err)
				}
				assertSameItem(t, before, w.item())
			})
		})
	}
}

// The acquire condition does not reject a negative or fractional stored token, so the acquire
// write succeeds. Acquire must notice the invalid token in the response and release the lock.
func TestInvalidTokenLeavesNoHolder(t *testing.T) {
	for _, fence := range []string{"1.5", "-5"} {
		inWorld(t, func(w *world) {
			t := w.t
			w.putItem(map[string]types.AttributeValue{"_type": s("LOCK"), "fence": n(fence)})
			if _, err := w.process().Acquire(t.Context(), name, lease); !errors.Is(err, lockkit.ErrNotALock) {
				t.Errorf("fence %s: got %v, want ErrNotALock", fence, err)
			}
			if owner := w.item()["owner"]; owner != nil {
				t.Errorf("fence %s: got owner %v, want none", fence, owner)
			}
		})
	}
}

func with(item map[string]types.AttributeValue, attribute string, v types.AttributeValue) map[string]types.AttributeValue {
	item[attribute] = v
	return item
}

func TestBadInput(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		locks := w.process()
		for _, c := range []struct {
			name  string
			lock  string
			lease time.Duration
		}{
			{"empty name", "", lease},
			{"name too long", strings.Repeat("x", 2044), lease},
			{"name that is not UTF-8", "a\xffb", lease},
			{"short lease", name, 500 * time.Millisecond},
			{"long lease", name, 25 * time.Hour},
			{"no lease", name, 0},
			{"negative lease", name, -time.Second},
			{"lease in nanoseconds", name, time.Second + 1},
		} {
			_, err := locks.Acquire(t.Context(), c.lock, c.lease)
			golden.Error(t, err, c.name)
			_, err = locks.TryAcquire(t.Context(), c.lock, c.lease)
			golden.Error(t, err, c.name)
		}
		if got := len(w.db.Requests()); got != 0 {
			t.Errorf("bad input cost %d requests, want 0", got)
		}
		for _, ok := range []string{"a", strings.Repeat("x", 2043), "日本/ü#:.", "a b", "a#b", "nul\x00byte"} {
			l, err := locks.Acquire(t.Context(), ok, lease)
			if err != nil {
				t.Errorf("%.20q: %v", ok, err)
				continue
			}
			w.release(l)
		}
	})
}

func TestMissingTable(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		locks, err := lockkit.New(w.client, "nowhere")
		if err != nil {
			t.Fatal(err)
		}
		_, err = locks.Acquire(t.Context(), name, lease)
		if _, ok := errors.AsType[*types.ResourceNotFoundException](err); !ok {
			t.Errorf("got %v, want ResourceNotFoundException", err)
		}
		golden.Error(t, err)
	})
}

// The error must explain a mismatch between the configured key names and the table's keys, because
// that is the most likely setup mistake.
func TestKeyMismatchError(t *testing.T) {
	for keys, option := range map[string]lockkit.Option{
		"other names": lockkit.WithKeys("PK", "SK"),
		"no sort key": lockkit.WithKeys("pk", ""),
	} {
		inWorld(t, func(w *world) {
			t := w.t
			locks := w.process(option)
			_, acquire := locks.Acquire(t.Context(), name, lease)
			_, state := locks.State(t.Context(), name)
			golden.Error(t, acquire, keys, "Acquire")
			golden.Error(t, state, keys, "State")
		})
	}
}

func TestOptionsAreChecked(t *testing.T) {
	client := locktest.New().Client()
	for _, c := range []struct {
		name   string
		option lockkit.Option
		want   string
	}{
		{"no partition key", lockkit.WithKeys("", "sk"), "partition key"},
		{"same keys", lockkit.WithKeys("a", "a"), `"a"`},
		{"a lock attribute as key", lockkit.WithKeys("owner", ""), `"owner"`},
		{"a long label", lockkit.WithHolderLabel(strings.Repeat("ü", 257)), "257"},
		{"a key as TTL", lockkit.WithTTL("pk", 0), `"pk"`},
		{"a lock attribute as TTL", lockkit.WithTTL("cursor", 0), `"cursor"`},
		{"a short retention", lockkit.WithTTL("expires", time.Hour), "1h0m0s"},
		{"a negative delay", lockkit.WithTakeoverDelay(-1), "takeover delay"},
		{"half a lease of margin", lockkit.WithSafetyMargin(0.5), "0.5"},
		{"a NaN margin", lockkit.WithSafetyMargin(math.NaN()), "NaN"},
		{"a tiny interval", lockkit.WithPollInterval(time.Millisecond), "1ms"},
	} {
		if _, err := lockkit.New(client, table, c.option); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want an error with %q", c.name, err, c.want)
		}
	}
	for _, bad := range []string{"lo ck", "ab", "a/b"} {
		if _, err := lockkit.New(client, bad); err == nil || !strings.Contains(err.Error(), strconv.Quote(bad)) {
			t.Errorf("table %q: got %v, want an error that quotes the name", bad, err)
		}
	}
	if _, err := lockkit.New(client, "arn:aws:dynamodb:eu-west-1:123456789012:table/locks"); err != nil {
		t.Error(err)
	}
	// Options accept empty values, so callers can pass unset settings without checking them.
	if _, err := lockkit.New(client, table, lockkit.WithTTL("", 48*time.Hour), lockkit.WithHolderLabel("")); err != nil {
		t.Error(err)
	}
	var unset *dynamodb.Client
	for _, none := range []lockkit.Client{nil, unset} {
		_, err := lockkit.New(none, "")
		golden.Error(t, err, "nil client and empty name")
	}
}
