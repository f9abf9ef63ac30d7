package lockkit_test

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

var errDone, errPending = errors.New("tick is done"), errors.New("a tick is pending")

// ticker is a minimal Extension for a scheduled job. It rejects an acquire if its tick is already
// completed, and marks the tick as completed on release. It rejects the release if another tick is
// pending.
type ticker struct {
	lockhook.NoExtension
	tick     string
	calls    []string // verbs passed to Wrote
	images   []lockkit.Item
	rejected int
}

func (e *ticker) Add(w lockhook.Write) lockhook.Addition {
	switch w.Verb {
	case lockhook.VerbAcquire:
		return lockhook.Addition{
			Condition: "attribute_not_exists(#tick) OR #tick < :tick",
			Set:       []string{"#prev = if_not_exists(#run, if_not_exists(#prev, :none))", "#run = :run"},
			Remove:    []string{"#stop"},
			Names:     map[string]string{"#tick": lockitem.AttrTick, "#run": lockitem.AttrRun, "#prev": lockitem.AttrPrev, "#stop": lockitem.AttrStop},
			Values: map[string]types.AttributeValue{
				":tick": n(e.tick), ":none": &types.AttributeValueMemberM{Value: map[string]types.AttributeValue{}},
				":run": &types.AttributeValueMemberM{Value: map[string]types.AttributeValue{"owner": s(w.Owner)}},
			},
		}
	case lockhook.VerbRelease:
		return lockhook.Addition{
			Condition: "attribute_not_exists(#pending)",
			Set:       []string{"#tick = :tick", "#prev = #run"},
			Remove:    []string{"#run"},
			Names:     map[string]string{"#tick": lockitem.AttrTick, "#run": lockitem.AttrRun, "#prev": lockitem.AttrPrev, "#pending": lockitem.AttrPending},
			Values:    map[string]types.AttributeValue{":tick": n(e.tick)},
		}
	default:
		return lockhook.Addition{}
	}
}

func (e *ticker) Refuse(w lockhook.Write, item lockkit.Item) error {
	e.rejected++
	if _, pending := item[lockitem.AttrPending]; pending && w.Verb == lockhook.VerbRelease {
		return errPending
	}
	if v, ok := item[lockitem.AttrTick].(*types.AttributeValueMemberN); ok && w.Verb == lockhook.VerbAcquire && v.Value >= e.tick {
		return errDone
	}
	return nil
}

func (e *ticker) Wrote(w lockhook.Write, item lockkit.Item) {
	e.calls = append(e.calls, w.Verb.String())
	e.images = append(e.images, item)
}

func (e *ticker) Landed(w lockhook.Write, item lockkit.Item) bool {
	prev, ok := item[lockitem.AttrPrev].(*types.AttributeValueMemberM)
	if !ok {
		return false
	}
	owner, ok := prev.Value["owner"].(*types.AttributeValueMemberS)
	return ok && owner.Value == w.Owner
}

func TestExtensionAddsNoRequests(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		e := &ticker{tick: "100"}
		var sent atomic.Int64
		l := w.acquire(w.process(), lockhook.Extend(e), lockhook.CountRequests(&sent))
		if err := l.Renew(t.Context()); err != nil {
			t.Fatal(err)
		}
		w.release(l)
		if got := w.counts(); got != (counts{writes: 3}) || sent.Load() != 3 {
			t.Errorf("got %+v and a CountRequests total of %d, want 3 writes", got, sent.Load())
		}
		if got := strings.Join(e.calls, " "); got != "acquire renew release" {
			t.Errorf("Wrote was called for %s, want acquire, renew and release", got)
		}
		if e.images[0] != nil {
			t.Error("Wrote got a previous item for a new lock, want nil")
		}
		if _, ok := e.images[1][lockitem.AttrRun]; !ok {
			t.Error("the renewal did not return the updated item")
		}
		if got, want := attributeNames(w.item()), "_type fence pk prev rvn sk tick"; got != want {
			t.Errorf("the item has %s, want %s", got, want)
		}

		// Detecting a duplicate tick costs one rejected write.
		w.db.ResetRequests()
		_, err := w.process().Acquire(t.Context(), name, lease, lockhook.Extend(&ticker{tick: "100"}))
		if !errors.Is(err, errDone) || !strings.Contains(err.Error(), name) {
			t.Errorf("got %v, want the extension's error with the lock's name", err)
		}
		if got := w.counts(); got != (counts{rejected: 1}) {
			t.Errorf("%+v, want 1 rejected write", got)
		}
	})
}

// Refuse is called on every poll, and its error takes precedence over ErrHeld.
func TestExtensionRejectsDuringPoll(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		first := w.acquire(w.process(), lockhook.Extend(&ticker{tick: "200"}))
		var err error
		wait := background(func() {
			_, err = w.process().Acquire(t.Context(), name, lease, lockhook.Extend(&ticker{tick: "200"}))
		})
		time.Sleep(5*lease + time.Second)
		w.release(first)
		wait()
		if !errors.Is(err, errDone) {
			t.Errorf("got %v, want errDone", err)
		}
		item := w.item()
		item["owner"], item["leaseMs"] = s("other"), n("30000")
		w.putItem(item)
		if _, err := w.process().TryAcquire(t.Context(), name, lease, lockhook.Extend(&ticker{tick: "200"})); !errors.Is(err, errDone) {
			t.Errorf("held lock with a completed tick: got %v, want errDone", err)
		}
	})
}

func TestLeaseContinuesAfterExtensionRejectsRelease(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		l := w.acquire(w.process(), lockhook.Extend(&ticker{tick: "300"}))
		w.putItem(with(w.item(), lockitem.AttrPending, n("301")))
		if err := l.Release(t.Context()); !errors.Is(err, errPending) {
			t.Fatalf("got %v, want the extension's error", err)
		}
		if err := l.Err(); err != nil {
			t.Fatalf("the lease ended: %v", err)
		}
		time.Sleep(4*lease + time.Second) // the heartbeat continues
		if err := l.Err(); err != nil {
			t.Fatal(err)
		}
		item := w.item()
		delete(item, lockitem.AttrPending)
		w.putItem(item)
		w.release(l)
	})
}

func TestExtensionReleaseWithLostResponse(t *testing.T) {
	for _, quick := range []bool{false, true} {
		inWorld(t, func(w *world) {
			l := w.acquire(w.process(), lockhook.Extend(&ticker{tick: "400"}))
			w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer})
			if quick { // a successor acquires the lock before the retry
				wait := background(func() {
					time.Sleep(time.Millisecond)
					next := w.acquire(w.process(), lockhook.Extend(&ticker{tick: "401"}))
					time.Sleep(time.Second)
					w.release(next)
				})
				defer wait()
			}
			w.release(l)
		})
	}
}

func TestExtensionAcquireWithLostResponse(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer})
		e := &ticker{tick: "500"}
		l := w.acquire(w.process(), lockhook.Extend(e))
		if owner := e.images[0]["owner"].(*types.AttributeValueMemberS).Value; owner != l.Owner() {
			t.Errorf("Wrote got owner %s, want the lease's owner", owner)
		}
		w.release(l)
	})
}

// fixedExtension returns a fixed Addition and never reports a failed condition.
type fixedExtension struct {
	lockhook.NoExtension
	add lockhook.Addition
}

func (e fixedExtension) Add(lockhook.Write) lockhook.Addition { return e.add }

func TestInvalidExtensionErrors(t *testing.T) {
	for _, c := range []struct {
		name string
		add  lockhook.Addition
		want string
	}{
		{"our alias", lockhook.Addition{Names: map[string]string{"#lko": "x"}}, `"#lko"`},
		{"no alias", lockhook.Addition{Names: map[string]string{"tick": "tick"}}, `"tick"`},
		{"our placeholder", lockhook.Addition{Values: map[string]types.AttributeValue{":lko": n("1")}}, `":lko"`},
		{"a condition that Refuse does not explain", lockhook.Addition{
			Condition: "#a = :a", Names: map[string]string{"#a": "a"}, Values: map[string]types.AttributeValue{":a": n("1")},
		}, "Refuse"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				t := w.t
				_, err := w.process().Acquire(t.Context(), name, lease, lockhook.Extend(fixedExtension{add: c.add}))
				_, tryErr := w.process().TryAcquire(t.Context(), name, lease, lockhook.Extend(fixedExtension{add: c.add}))
				for _, err := range []error{err, tryErr} {
					if err == nil || !strings.Contains(err.Error(), c.want) {
						t.Errorf("got %v, want an error with %s", err, c.want)
					}
				}
			})
		})
	}
}

func TestTakeoverStopsAfterUnexplainedRejections(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		w.putItem(heldItem("dead", "v", "7"))
		unmet := lockhook.Addition{Condition: "attribute_exists(#a)", Names: map[string]string{"#a": "a"}}
		_, err := w.process().Acquire(t.Context(), name, lease, lockhook.Extend(fixedExtension{add: unmet}))
		if err == nil || !strings.Contains(err.Error(), "Refuse") {
			t.Errorf("got %v, want an error with a remedy", err)
		}
		if got := w.counts(); got.rejected > 6 {
			t.Errorf("got %+v, want only a few attempts", got)
		}
	})
}

// seenRecorder records Write.Seen for each verb.
type seenRecorder struct {
	lockhook.NoExtension
	seen map[lockhook.Verb]lockkit.Item
}

func (e *seenRecorder) Add(w lockhook.Write) lockhook.Addition {
	e.seen[w.Verb] = w.Seen
	return lockhook.Addition{}
}

func TestExtensionSeesLatestItem(t *testing.T) {
	inWorld(t, func(w *world) {
		w.release(w.acquire(w.process()))
		e := &seenRecorder{seen: map[lockhook.Verb]lockkit.Item{}}
		l := w.acquire(w.process(), lockhook.Extend(e))
		if err := l.Transact(w.t.Context()); err != nil {
			w.t.Fatal(err)
		}
		w.release(l)
		for _, verb := range []lockhook.Verb{lockhook.VerbTransact, lockhook.VerbRelease} {
			if e.seen[verb][lockitem.AttrFence] == nil {
				w.t.Errorf("%s: Write.Seen is %v, want an item with a token", verb, e.seen[verb])
			}
		}
	})
}
