// Package wait lets time pass for as long as a context allows.
package wait

import (
	"context"
	"time"
)

// For waits for d, and reports whether ctx goes on; at its end it returns at once.
func For(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// Retry calls try until it reports that it is done or ctx ends. It pauses before each
// further call, twice as long every time.
func Retry(ctx context.Context, pause time.Duration, try func() (done bool)) {
	for !try() && For(ctx, pause) {
		pause *= 2
	}
}
