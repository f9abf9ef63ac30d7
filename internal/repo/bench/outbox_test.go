//go:build bench

package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"testing"
	"time"
)

// This file has what the benchmarks of both outboxes share.

const (
	sqlLatency    = time.Millisecond
	dynamoLatency = 5 * time.Millisecond
	slowCall      = 200 * time.Millisecond
)

// campaign is a number of rows that are all due.
type campaign struct {
	call          time.Duration
	workers, rows int
}

func campaigns() []campaign {
	return scaled(
		[]campaign{{slowCall, 10, 1000}, {slowCall, 100, 10_000}, {10 * time.Millisecond, 100, 10_000}},
		[]campaign{{time.Millisecond, 10, 121}},
	)
}

func (c campaign) String() string {
	return fmt.Sprintf("%d calls of %s, %d workers", c.rows, c.call, c.workers)
}

// result is one sender's measurement of a campaign.
type result struct {
	seconds  float64
	requests int64
}

func (c campaign) reportResult(t *testing.T, sender string, r result) {
	t.Helper()
	measured := fmt.Sprintf("%.2f s, %.2f requests a message", r.seconds, float64(r.requests)/float64(c.rows))
	report(t, row{goalOutbox, fmt.Sprintf("%s: %s", c, sender), "", measured, control})
}

// reportRatio has no goal if the limit is zero.
func (c campaign) reportRatio(t *testing.T, goal, what string, ours, baseline result, limit float64) {
	t.Helper()
	relative := math.Round(100*ours.seconds/baseline.seconds) / 100
	r := row{goal, fmt.Sprintf("%s: %s", c, what), "", fmt.Sprintf("%.2f", relative), control}
	if limit > 0 {
		r.want = fmt.Sprint("at most ", limit)
		r.verdict = check(relative <= limit)
	}
	report(t, r)
}

// plainLimit applies only to slow calls. With fast ones, the time follows the number of requests.
func (c campaign) plainLimit() float64 {
	if c.call == slowCall {
		return 1.1
	}
	return 0
}

// sendPlainly is the plain loop. It has no lock, and would send a row that is canceled after the list.
func sendPlainly[T any](ctx context.Context, c campaign, nextPage func() ([]T, error), mark func(context.Context, T) error) error {
	queue := make(chan T, 1000) // the workers continue during the next list
	errs := make([]error, c.workers)
	var workers sync.WaitGroup
	for i := range c.workers {
		workers.Go(func() {
			for message := range queue {
				time.Sleep(c.call)
				errs[i] = errors.Join(errs[i], mark(ctx, message))
			}
		})
	}

	page, err := nextPage()
	for ; err == nil && len(page) > 0; page, err = nextPage() {
		for _, message := range page {
			queue <- message
		}
	}
	close(queue)
	workers.Wait()
	return errors.Join(append(errs, err)...)
}
