package lockkit_test

import (
	"testing"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/lockkit"
)

func TestAcquireAcceptsLockWithoutToken(t *testing.T) {
	const floor = 5
	for token, item := range map[string]lockkit.Item{
		"absent": {"_type": s("LOCK")},
		"zero":   {"_type": s("LOCK"), "fence": n("0")},
	} {
		t.Run(token, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.putItem(item)
				if _, err := w.process().State(w.t.Context(), name); err != nil {
					w.t.Error(err)
				}

				l := w.acquire(w.process(), lockhook.TokenAbove(floor))
				defer w.release(l)
				if l.Token() <= floor {
					w.t.Errorf("token %d, want more than %d", l.Token(), floor)
				}
			})
		})
	}
}
