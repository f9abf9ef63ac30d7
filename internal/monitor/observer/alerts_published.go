package observer

import (
	"context"
	"sync/atomic"

	"github.com/solotick/solotick/internal/monitor/ownitems"
)

// publishedMark records in the lock table that this observer has published an alert event. No setting
// shows whether a team uses those events. Without the mark, the observer may never have had the
// permission or the route, so an unpublished event is not a failure.
type publishedMark struct {
	items  ownitems.Table
	key    string
	stored atomic.Bool // this instance has written the mark
}

// set stores the mark, once for each instance. If the write fails, the next call repeats it.
func (m *publishedMark) set(ctx context.Context) {
	if alreadyStored := m.stored.Swap(true); alreadyStored {
		return
	}
	if err := m.items.Set(ctx, m.key, true); err != nil {
		m.stored.Store(false)
	}
}

// absent reports whether the table can be read and has no mark.
func (m *publishedMark) absent(ctx context.Context) bool {
	marked, err := ownitems.Get[bool](ctx, m.items, m.key)
	return err == nil && !marked
}
