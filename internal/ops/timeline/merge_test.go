package timeline

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
)

func TestMergeContinuationsStopsAtLimit(t *testing.T) {
	threeTicks := func(yield func(Entry, error) bool) {
		for i := range int64(3) {
			run := events.RunEnded{Header: events.Header{Tick: time.Unix(3-i, 0)}, Outcome: "completed"}
			if !yield(Entry{Detail: run}, nil) {
				return
			}
		}
	}
	count := 0
	listing := Listing{Query: history.Query{Limit: 1}}
	for range listing.limit(MergeContinuations(threeTicks)) {
		count++
	}
	if count != 1 {
		t.Errorf("%d entries, want 1", count)
	}
}
