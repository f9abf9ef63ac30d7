package records

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func hour(n int) time.Time { return time.Date(2030, 1, 1, n, 0, 0, 0, time.UTC) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newStore(t *testing.T) (*Store, *dynamotest.DB) {
	t.Helper()
	db := dynamotest.New()
	must(t, dynamotest.CreateTable(t.Context(), db.Client(), "locks", "pk", "sk"))
	s, err := New(db.Client(), history.Config{Table: "locks", PartitionKey: "pk", SortKey: "sk"})
	must(t, err)
	return s, db
}

func TestConcurrentClosuresNeedOnlyGetItemAndUpdateItem(t *testing.T) {
	s, db := newStore(t)
	allow := db.Inject(dynamotest.Fault{Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1, Match: func(r dynamotest.FaultRequest) bool {
		return (r.Operation != "GetItem" && r.Operation != "UpdateItem") || strings.Contains(string(r.Body), "LOCK#")
	}})
	var operators sync.WaitGroup
	for n := range maxAttempts {
		operators.Go(func() {
			if err := s.Close(t.Context(), "export", health.Closure{First: hour(n), Last: hour(n), At: hour(12)}); err != nil {
				t.Error(err)
			}
		})
	}
	operators.Wait()
	all, err := s.Closures(t.Context(), "export")
	must(t, err)
	allow()
	entries, err := s.history.List(t.Context(), "export", history.Query{})
	if len(all) != maxAttempts || len(entries) > 0 || err != nil {
		t.Errorf("got %d closures, and the history %v: %v", len(all), entries, err)
	}
}

func TestClosuresAreBoundedAndKeepTrigger(t *testing.T) {
	all := withClosure(nil, health.Closure{Trigger: true})
	for n := range 2 * maxClosures {
		all = withClosure(all, health.Closure{First: hour(n), Last: hour(n)})
	}
	if _, found := all.Trigger(); len(all) != maxClosures || !found {
		t.Errorf("got %d closures; the trigger's is kept: %t", len(all), found)
	}
}

func FuzzClosures(f *testing.F) {
	f.Add(`[{"first":"2030-01-01T01:00:00Z","last":"2030-01-01T03:00:00Z","at":"2030-01-01T04:00:00Z"}]`)
	f.Add(`[{"first":"0001-01-01T00:00:00Z","last":"9999-01-01T00:00:00Z","at":"9999-01-01T00:00:00Z"},{"trigger":true},null]`)
	f.Add("[")
	j := catalog.FromManifest(manifest.Job{Spec: job.Spec{Name: "export", Schedule: "cron(0 * * * ? *)"}, Function: "export" + trigger.LocalAlias})
	lock := control.State{Exists: true, Tick: hour(0)}
	assess := func(closures health.Closures) health.Report {
		watched := health.Watched(j, history.Watched{}, lock, hour(0))
		return health.Assess(health.Input{Job: j, Lock: lock, Watched: watched, Evidence: &health.StoredEvidence{Closures: closures}, Now: hour(9)})
	}
	open := assess(nil)
	f.Fuzz(func(t *testing.T, record string) {
		if closed := assess(decodeClosures(record)); closed.Level() < open.Level() {
			t.Errorf("the closures make the job %s", closed.Level())
		}
	})
}
