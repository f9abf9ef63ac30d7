package timeline

import (
	"context"
	"iter"

	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/ops/operator"
)

// A Listing is the part of a job's history that a query selects.
type Listing struct {
	Job   string
	Query history.Query
	Merge bool // apply [MergeContinuations] before the query's limit

	// Truncated reports that the limit has omitted older entries. It is valid after the entries have been read.
	Truncated bool
}

// Entries streams the listing, newest tick first. Iteration stops after an error.
func (l *Listing) Entries(ctx context.Context, c *operator.Client) iter.Seq2[Entry, error] {
	q := l.Query
	if l.Merge {
		q.Limit = 0
		return l.limit(MergeContinuations(readEntries(ctx, c, l.Job, q)))
	}

	if q.Limit > 0 {
		q.Limit++ // the extra entry shows whether there are more
	}
	return l.limit(readEntries(ctx, c, l.Job, q))
}

func (l *Listing) limit(entries iter.Seq2[Entry, error]) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		count := 0
		for e, err := range entries {
			count++
			l.Truncated = l.Query.Limit > 0 && count > l.Query.Limit
			if l.Truncated || !yield(e, err) {
				return
			}
		}
	}
}
