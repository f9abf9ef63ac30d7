package ui

import (
	"context"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/ops/plainlock"
)

// listLocks scans a table for its locks, unless the last scan is recent. A scan is expensive, so neither a new
// connection nor a failed scan brings the next one forward. After a failure, the earlier list stays.
func (r *reading) listLocks(ctx context.Context, c *operator.Client) error {
	r.client = c
	if wallClock().Sub(r.listed) < overdue.Every {
		return nil
	}

	locks, warning, err := plainlock.List(ctx, c)
	switch {
	case err == nil:
		r.jobs = locks
		r.scanWarning = warning
	case r.scanned:
		r.scanWarning = "the list is out of date: " + err.Error()
	default:
		return err
	}

	r.scanned = true
	r.listed = wallClock()
	return nil
}
