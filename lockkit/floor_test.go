package lockkit_test

import (
	"math"
	"testing"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit/locktest"
)

func TestTokenAbove(t *testing.T) {
	const clock = 946684800000 // the start of virtual time
	for _, state := range []string{"new", "free", "dead"} {
		for _, floor := range []int64{1, clock - 1, clock, clock + 1, 2 * clock} {
			for lost := range 4 {
				inWorld(t, func(w *world) {
					item := heldItem("other", "v1", "946684800000")
					if state == "free" {
						delete(item, lockitem.AttrOwner)
					}
					if state != "new" {
						w.putItem(item)
					}
					w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultDropAnswer, Skip: lost, Wait: lease / 100})
					l := w.acquire(w.process(), lockhook.TokenAbove(floor))
					defer w.release(l) // the release fails if the stored token differs from l.Token()
					if _, takeover := l.Takeover(); l.Token() != max(floor, clock)+1 || takeover != (state == "dead") {
						t.Errorf("%s lock, floor %d, response %d lost: token %d, takeover %t; want %d and %t", state, floor, lost, l.Token(), takeover, max(floor, clock)+1, state == "dead")
					}
				})
			}
		}
	}
}

func TestTokenAboveRejectsInvalidFloor(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, floor := range []int64{-1, math.MaxInt64} {
			if _, err := w.process().Acquire(w.t.Context(), name, lease, lockhook.TokenAbove(floor)); err == nil || w.item() != nil {
				t.Errorf("floor %d: got %v, item %v; want an error and no item", floor, err, w.item())
			}
		}
	})
}
