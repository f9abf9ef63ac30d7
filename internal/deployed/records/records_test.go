package records

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/deployed/trigger"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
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

// An observer of an earlier release reads and writes only the record of [history.Store.Missed].
func TestLedgerIsSharedWithEarlierReleases(t *testing.T) {
	const format = `{"schedule":"cron(0 * * * ? *) ","missed":[{"first":%d,"last":%d,"cause":"failed"}]%s}`
	s, _ := newStore(t)
	j := catalog.FromManifest(manifest.Job{Spec: job.Spec{Name: "export", Schedule: "cron(0 * * * ? *)"}, Function: "export" + trigger.LocalAlias})
	lock := control.State{Exists: true, Tick: hour(9)}
	w := health.Watched(j, history.Watched{}, lock, hour(0))
	released := func(first, last int, completed string) string {
		return fmt.Sprintf(format, hour(first).UnixMilli(), hour(last).UnixMilli(), completed)
	}
	wantMissed := func(want int) {
		t.Helper()
		in := health.Input{Job: j, Lock: lock, Watched: w, Now: hour(9)}
		in.Evidence = s.Read(t.Context(), in)
		must(t, in.Evidence.MissedUnread)
		if got, _ := health.CountMissed(health.Assess(in).Missed); got != want {
			t.Errorf("got %d missed ticks, want %d: %+v", got, want, in.Evidence.Ledger)
		}
	}
	must(t, s.history.UpdateMissed(t.Context(), "export", func(string) string { return released(2, 4, "") }))
	wantMissed(3)

	rerun, _ := health.LedgerEventOf(events.RunEnded{Header: events.Header{Job: "export", Tick: hour(2)}, Forced: true, Marked: true})
	stored, err := s.Ledger(t.Context(), "export", true)
	must(t, err)
	must(t, s.UpdateLedger(t.Context(), "export", stored, func(l health.EncodedLedger) health.EncodedLedger { return rerun.Apply(l, w, health.Records{}, hour(9)) }))
	want := released(3, 4, fmt.Sprintf(`,"completed":[%d],"copy":true`, hour(2).UnixMilli()))
	if got, err := s.history.Missed(t.Context(), "export"); got != want || err != nil {
		t.Errorf("earlier releases read %s (%v), want %s", got, err, want)
	}

	// After a downgrade, the earlier observer records another rerun.
	downgraded := released(4, 4, fmt.Sprintf(`,"completed":[%d,%d]`, hour(2).UnixMilli(), hour(3).UnixMilli()))
	must(t, s.history.UpdateMissed(t.Context(), "export", func(string) string { return downgraded }))
	wantMissed(1)
}

// One invocation can complete an overdue tick and the next tick. Two observers then update the ledger concurrently.
func TestDelayedCopyDoesNotRestoreCompletedTick(t *testing.T) {
	s, _ := newStore(t)
	j := catalog.FromManifest(manifest.Job{Spec: job.Spec{Name: "export", Schedule: "cron(0 * * * ? *)"}, Function: "export" + trigger.LocalAlias})
	lock := control.State{Exists: true, Tick: hour(9)}
	w := health.Watched(j, history.Watched{}, lock, hour(0))
	update := func(change func(health.EncodedLedger) health.EncodedLedger) {
		stored, err := s.Ledger(t.Context(), "export", true)
		must(t, err)
		must(t, s.UpdateLedger(t.Context(), "export", stored, change))
	}
	complete := func(since, tick int) {
		run := events.RunEnded{Header: events.Header{Job: "export", Tick: hour(tick)}, Since: hour(since), TickSource: events.KindSchedule, Marked: true}
		e, _ := health.LedgerEventOf(run)
		update(func(l health.EncodedLedger) health.EncodedLedger { return e.Apply(l, w, health.Records{}, hour(9)) })
	}
	update(func(health.EncodedLedger) health.EncodedLedger {
		const twoOverdue = `{"missed":[{"first":%d,"last":%d,"cause":"failed","schedule":"cron(0 * * * ? *) "}]}`
		return health.EncodedLedger{Record: fmt.Sprintf(twoOverdue, hour(7).UnixMilli(), hour(8).UnixMilli())}
	})

	complete(8, 9)
	delayed, err := s.history.Missed(t.Context(), "export")
	must(t, err)
	complete(6, 8)
	must(t, s.history.UpdateMissed(t.Context(), "export", func(string) string { return delayed }))

	in := health.Input{Job: j, Lock: lock, Watched: w, Now: hour(9)}
	in.Evidence = s.Read(t.Context(), in)
	if got := health.Assess(in).Missed; len(got) != 1 || !got[0].Last.Equal(hour(7)) {
		t.Errorf("missed ticks = %v, want only 07:00", got)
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
