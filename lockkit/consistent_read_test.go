package lockkit_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/locktest"
)

// The emulators always read consistently, so only the request can show a missing flag.
func TestLockReadsAreConsistent(t *testing.T) {
	for reader, read := range map[string]func(w *world) error{
		"lockkit": func(w *world) error {
			_, err := w.process().State(w.t.Context(), name)
			return err
		},
		"wire": func(w *world) error { // the runner and the controls read through this package
			_, err := control.New(w.process()).Look(w.t.Context(), name)
			return err
		},
	} {
		t.Run(reader, func(t *testing.T) {
			inWorld(t, func(w *world) {
				var consistent []bool
				w.db.Inject(locktest.Fault{Operation: "GetItem", Match: func(r locktest.FaultRequest) bool {
					consistent = append(consistent, bytes.Contains(r.Body, []byte(`"ConsistentRead":true`)))
					return false
				}})

				if err := read(w); err != nil {
					w.t.Fatal(err)
				}
				if !slices.Equal(consistent, []bool{true}) {
					w.t.Errorf("the reads have ConsistentRead %v, want [true]", consistent)
				}
			})
		})
	}
}
