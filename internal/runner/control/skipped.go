package control

import (
	"context"
	"errors"
	"fmt"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit"
)

// SelectSkipped stores the skipped items that a retry will handle. The retry is the forced run with
// the given rerun ID, as `solotick run --skipped` sends it. The selection replaces any earlier one,
// and an empty ID removes it.
//
// SelectSkipped returns a [ChangedError] if a run has acquired the lock since seen was read, because
// that run may have handled the items.
func (c *Controls) SelectSkipped(ctx context.Context, seen State, rerunID string, items []events.SkippedItem) error {
	const op = "selection of skipped items"
	if len(items) > events.MaxSkipped {
		return c.invalid(seen, op, "%d items are selected: must be at most %d", len(items), events.MaxSkipped)
	}

	store := wire.Store{Locks: c.locks}
	item, err := store.Get(ctx, seen.Job)
	if err != nil {
		return c.fail(seen.Job, op, err)
	}

	if token, _ := attribute.Integer(item[lockitem.AttrFence]); token == seen.Token && seen.Exists {
		skips := wire.ReadSkips(item)
		skips.RetryID = rerunID
		skips.Retry = items
		if err = store.Swap(ctx, seen.Job, item, lockkit.Item{wire.AttrSkipped: skips.Value()}); err == nil {
			return nil
		}
		if !errors.Is(err, wire.ErrConflict) {
			return c.fail(seen.Job, op, err)
		}
	}

	now, err := c.Look(ctx, seen.Job)
	if err != nil {
		return err
	}
	return &ChangedError{Op: op, Want: fmt.Sprintf("a lock with token %d", seen.Token), Now: now}
}
