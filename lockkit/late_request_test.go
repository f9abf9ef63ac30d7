package lockkit_test

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// A late copy of an acquire restores an old owner ID, so ConditionCheck must also compare the token.
func TestLateAcquireDoesNotReviveConditionCheck(t *testing.T) {
	inWorld(t, func(w *world) {
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Kind: locktest.FaultLate, Wait: time.Second})
		first := w.acquire(w.process())
		w.release(first)
		w.release(w.acquire(w.process()))
		time.Sleep(2 * time.Second)

		in := &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{first.ConditionCheck()}}
		_, err := w.client.TransactWriteItems(w.t.Context(), in)
		if lockkit.WhyCancelled(err, 0) != lockkit.CancelledLeaseLost {
			t.Errorf("got %v, want a lost lease", err)
		}
	})
}

// The write that raises a token to its floor must fail if another process has raised it meanwhile.
func TestSlowTokenAboveDoesNotRepeatToken(t *testing.T) {
	inWorld(t, func(w *world) {
		floor := lockhook.TokenAbove(1e15)
		w.release(w.acquire(w.process()))
		w.db.Inject(locktest.Fault{Operation: "UpdateItem", Skip: 1, Kind: locktest.FaultDelay, Wait: 2 * time.Second})

		var slow *lockkit.Lease
		wait := background(func() { slow = w.acquire(w.process(), floor) })
		time.Sleep(time.Second)
		fast := w.acquire(w.process(), floor)
		w.release(fast)
		wait()
		defer w.release(slow)

		state, err := w.process().State(w.t.Context(), name)
		if err != nil {
			w.t.Fatal(err)
		}
		if state.Token <= fast.Token() {
			t.Errorf("stored token %d after token %d", state.Token, fast.Token())
		}
	})
}
