package reconcile

import (
	"time"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// maxDelay limits the time between two attempts.
const maxDelay = 24 * time.Hour

// target is a lock that may need an invocation: the job's own lock, or an unfinished partition.
type target struct {
	item      lockkit.Item
	lock      lockkit.Reading
	partition bool
}

// decide reports whether to invoke the job for a target now, and returns the retry state to
// store first. firstDelay is the wait after the first attempt without progress.
func decide(p wire.Progress, t target, firstDelay time.Duration, now time.Time) (_ wire.Retry, invoke bool) {
	retry := p.Retry(t.item)
	// A scheduled delivery runs only the job's own lock, so the observer passes it on to partitions.
	scheduled := t.partition && p.Pending.After(retry.Pending)
	switch {
	case p.Unfinished().IsZero(), p.Paused, p.Chain.StoppedBy != "", wire.Renewing(t.lock, now):
		return retry, false
	case scheduled:
	case !now.Before(p.Deadline()), now.Before(retry.Next):
		return retry, false
	}
	delay := firstDelay
	for n := 0; n < retry.Attempts && delay < maxDelay; n++ {
		delay *= 2
	}
	retry.Attempts++
	retry.Total++
	retry.Pending, retry.Next = p.Pending, now.Add(min(delay, maxDelay))
	return retry, true
}
