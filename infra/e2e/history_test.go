//go:build e2e

package e2e

import (
	"fmt"
	"testing"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/internal/monitor/history"
)

// The event travels from the run through the bus and the observer to the lock table.
func TestRunAppearsInHistory(t *testing.T) {
	d := deployed
	job, table := d.job(t, functions.OrderSweeper.Name), d.manifest.Table
	store, err := history.New(d.db, history.Config{Table: table.Name, PartitionKey: table.PartitionKey, SortKey: table.SortKey})
	if err != nil {
		t.Fatal(err)
	}
	tick := newTick()
	result, failure := d.invoke(t, job.Function, delivery(tick))
	if failure != "" {
		t.Fatal(failure)
	}
	eventually(t, func() string {
		entries, err := store.List(t.Context(), job.Spec.Name, history.Query{From: tick})
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			if run, ok := e.Detail.(events.RunEnded); ok && run.Tick.Equal(tick) {
				t.Logf("history: %s, token %d, %d orders closed", run.Outcome, run.Token, run.Counts["closed"])
				if run.Outcome != string(result.Outcome) || run.Token != result.Token {
					t.Errorf("want %s, with token %d", result.Outcome, result.Token)
				}
				return ""
			}
		}
		return fmt.Sprintf("the end of the run is not in the history: %+v", entries)
	})
}
