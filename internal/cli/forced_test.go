package cli

import (
	"context"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// A forced run normally processes the time since the previous tick. If an unprocessed interval (a
// gap) ends at the forced tick, the run processes that whole interval instead.
func TestForcedRunInterval(t *testing.T) { inVirtualTime(t, testForcedRunInterval) }

func testForcedRunInterval(t *testing.T) {
	w := newWorld(t)
	var since time.Time
	w.SetHandler("report", func(_ context.Context, run *singleton.Run) error { since = runtest.Since(run); return nil })
	tick := minute().Add(-time.Hour)
	w.want(exitOK, "run report --tick "+minute().Format(time.RFC3339))
	w.want(exitOK, "run report --yes --force --tick "+tick.Format(time.RFC3339), "was completed")
	rules, err := schedule.Parse(report.Schedule, report.TimeZone)
	if err != nil {
		t.Fatal(err)
	}
	if want := rules.Last(tick.Add(-time.Second)); !since.Equal(want) {
		t.Errorf("since %s, want %s", since, want)
	}
	key, err := w.Locks.Key("report")
	if err != nil {
		t.Fatal(err)
	}
	item := w.DB.Item(testTable, key)
	item[lockitem.AttrGap] = &types.AttributeValueMemberN{Value: "17500000001760000000"}
	if err := w.DB.Put(testTable, item); err != nil {
		t.Fatal(err)
	}
	w.want(exitOK, "status report", "not covered", "2025-06-15", "`solotick run report --tick 2025-10-09T08:53:20Z --force`")
	w.want(exitOK, "run report --yes --force --tick "+time.Unix(1760000000, 0).UTC().Format(time.RFC3339), "was completed")
	if since.Unix() != 1750000000 {
		t.Errorf("since %s, want the beginning of the gap", since)
	}
}
