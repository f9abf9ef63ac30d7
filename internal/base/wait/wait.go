// Package wait provides cancelable sleeps, retries and bounded concurrency.
package wait

import (
	"context"
	"time"
)

// For sleeps for d. It returns false if ctx is canceled first.
func For(ctx context.Context, d time.Duration) bool {
	// Expired timers can crash the Go 1.26 race detector in a synctest bubble.
	if d <= 0 {
		return ctx.Err() == nil
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// Retry calls the given function until it returns true or ctx is canceled. The delay between
// attempts doubles each time.
func Retry(ctx context.Context, delay time.Duration, try func() (done bool)) {
	for !try() && For(ctx, delay) {
		delay *= 2
	}
}
