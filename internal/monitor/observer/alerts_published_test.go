package observer

import (
	"testing"

	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func TestPublishedMarkIsWrittenUntilItIsStored(t *testing.T) {
	withEmptyTable(t, func(w *singletontest.World, _ *Observer, items ownitems.Table) {
		ctx := w.T.Context()
		mark := &publishedMark{items: items, key: "mark"}
		denyOperation(w, "PutItem", 1)
		for call, want := range []bool{false, true, false} {
			mark.set(ctx)
			if written, err := ownitems.Get[bool](ctx, items, mark.key); written != want || err != nil {
				w.T.Errorf("call %d: written = %t, %v, want %t", call, written, err, want)
			}
			if err := items.Clear(ctx, mark.key); err != nil {
				w.T.Fatal(err)
			}
		}
	})
}
