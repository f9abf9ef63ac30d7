package operator

import (
	"cmp"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/toolkit/show"
)

// MinRetention returns the age after which a run may have expired from the history, or zero if nothing expires.
// A run's actual retention is unknown, because it depends on the job's schedule at that time.
func (c *Client) MinRetention() time.Duration {
	if c.History == nil || c.Manifest.Table.TTLAttribute == "" {
		return 0
	}
	return cmp.Or(c.Manifest.Retention, history.FrequentRetention)
}

// DescribeRetention returns a sentence that says how long the history is kept, or "" if nothing expires.
func (c *Client) DescribeRetention() string {
	const day = 24 * time.Hour
	switch {
	case c.MinRetention() == 0:
		return ""
	case c.Manifest.Retention > 0:
		return "The local history expires after " + show.Span(c.Manifest.Retention) + "."
	}
	return fmt.Sprintf("History expires after %d days, or as early as %d days if the job is due more often than every ten minutes.",
		history.Retention/day, history.FrequentRetention/day)
}
