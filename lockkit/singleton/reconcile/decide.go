package reconcile

import (
	"time"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// maxDelay limits the time between two attempts.
const maxDelay = 24 * time.Hour

// backoff computes retry delays from the job's lease duration and the time between the
// observer's periodic checks.
type backoff struct{ lease, period time.Duration }

// after returns the delay after the given number of attempts without progress. The first delay
// is one lease, or one period if that is shorter. Each later delay doubles and is at least a
// tenth of the period. Without that minimum, a job with a short lease would get more attempts.
func (b backoff) after(attempts int) time.Duration {
	delay := min(b.lease, b.period)
	for n := 1; n < attempts && delay < maxDelay; n++ {
		delay = max(2*delay, b.period/10)
	}
	return min(delay, maxDelay)
}

// target is a lock that may need an invocation: the job's own lock, or an unfinished partition.
type target struct {
	item      lockkit.Item
	lock      lockkit.Reading
	partition bool
}

// decide reports whether to invoke the job for a target now. The caller must store the
// returned retry state before invoking the job.
func decide(p wire.Progress, t target, delay backoff, now time.Time) (_ wire.Retry, invoke bool) {
	retry := p.Retry(t.item)
	// The schedule never invokes partitions directly. When a new tick arrives, the observer
	// therefore invokes each unfinished partition once, even during its retry delay or after
	// FinishWithin has passed.
	scheduled := t.partition && p.Pending.After(retry.Pending)
	switch {
	case p.Unfinished().IsZero(), p.Paused, p.Chain.StoppedBy != "", wire.Renewing(t.lock, now):
		return retry, false
	case scheduled:
	case !now.Before(p.Deadline()), now.Before(retry.Next):
		return retry, false
	}
	retry.Attempts++
	retry.Total++
	retry.Pending, retry.Next = p.Pending, now.Add(delay.after(retry.Attempts))
	return retry, true
}
