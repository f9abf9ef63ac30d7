package lockotel_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

func (w *fixture) wantActive(want int) {
	w.t.Helper()
	got := w.metrics()
	line := fmt.Sprintf("solotick.lock.active_leases {lease} db.collection.name=shop %d", want)
	if !slices.Contains(got, line) {
		w.t.Errorf("metrics %q, want %s", got, line)
	}
}

// A Lambda function flushes its metrics directly after Release, without waiting for any goroutine.
func TestLeaseIsInactiveWhenReleaseReturns(t *testing.T) {
	const higherToken = "999999999999999"
	for name, prepare := range map[string]func(*fixture, *lockkit.Lease){
		"released":   func(*fixture, *lockkit.Lease) {},
		"taken over": func(w *fixture, _ *lockkit.Lease) { w.occupy(higherToken) },
		"request fails": func(w *fixture, _ *lockkit.Lease) {
			w.db.Inject(locktest.Fault{Kind: locktest.FaultError, Code: "AccessDeniedException"})
		},
		"already lost": func(w *fixture, l *lockkit.Lease) {
			w.occupy(higherToken)
			_ = l.Renew(w.t.Context())
		},
	} {
		t.Run(name, func(t *testing.T) {
			for range 10 { // a goroutine could be in time by chance
				withFixture(t, func(w *fixture) {
					l := w.acquire(w.process(w.client))
					prepare(w, l)

					_ = l.Release(w.t.Context())
					w.wantActive(0)

					synctest.Wait()
					w.wantActive(0)
				})
			}
		})
	}
}

var errKept = errors.New("the extension keeps the lock")

// keeper is an extension that rejects every release.
type keeper struct{ lockhook.NoExtension }

func (keeper) Add(w lockhook.Write) lockhook.Addition {
	if w.Verb != lockhook.VerbRelease {
		return lockhook.Addition{}
	}
	return lockhook.Addition{Condition: "attribute_exists(#done)", Names: map[string]string{"#done": "done"}}
}

func (keeper) Refuse(w lockhook.Write, _ lockkit.Item) error {
	if w.Verb != lockhook.VerbRelease {
		return nil
	}
	return errKept
}

func TestLeaseStaysActiveAfterRejectedRelease(t *testing.T) {
	withFixture(t, func(w *fixture) {
		l, err := w.process(w.client).Acquire(w.t.Context(), name, lease, lockhook.Extend(keeper{}))
		if err != nil {
			w.t.Fatal(err)
		}

		if err := l.Release(w.t.Context()); !errors.Is(err, errKept) {
			w.t.Fatalf("got %v, want the extension's error", err)
		}
		w.wantActive(1)
	})
}
