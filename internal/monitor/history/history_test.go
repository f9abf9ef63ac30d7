package history_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

var noon = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

func store(tb testing.TB) (*dynamotest.DB, *history.Store) {
	tb.Helper()
	db := dynamotest.New()
	client := db.Client()
	if err := dynamotest.CreateTable(tb.Context(), client, "locks", "pk", "sk"); err != nil {
		tb.Fatal(err)
	}
	s, err := history.New(client, history.Config{Table: "locks", PartitionKey: "pk", SortKey: "sk", TTLAttribute: "expires"})
	if err != nil {
		tb.Fatal(err)
	}
	return db, s
}

func started(id, run string, tick time.Time) events.Envelope {
	return events.Envelope{ID: id, Detail: events.RunStarted{
		Header: events.Header{Version: events.SchemaVersion, Job: "j", Tick: tick, RunID: run, At: noon.Add(time.Second)}, Began: noon,
	}}
}

func ended(id, run string, tick time.Time, outcome string) events.Envelope {
	return events.Envelope{ID: id, Detail: events.RunEnded{
		Header: events.Header{Version: events.SchemaVersion, Job: "j", Tick: tick, RunID: run, At: noon.Add(2 * time.Second)}, Began: noon, Outcome: outcome,
	}}
}

func control(id string, at time.Time) events.Envelope {
	return events.Envelope{ID: id, Detail: events.ControlChanged{
		Header: events.Header{Version: events.SchemaVersion, Job: "j", At: at}, Control: events.ControlPause, By: "ana",
	}}
}

// manualRun returns a manual run's control event. An empty outcome means that the run is in
// progress.
func manualRun(id, run string, at time.Time, outcome string) events.Envelope {
	return events.Envelope{ID: id, Detail: events.ControlChanged{
		Header:  events.Header{Version: events.SchemaVersion, Job: "j", Tick: noon.Add(-time.Hour), At: at},
		Control: events.ControlRun, ControlID: run, By: "ana", Outcome: outcome,
	}}
}

// line summarizes an entry.
func line(e history.Entry) string {
	switch d := e.Detail.(type) {
	case events.RunStarted:
		return d.RunID + " started"
	case events.RunEnded:
		return d.RunID + " " + d.Outcome
	case events.ControlChanged:
		return strings.TrimSpace(fmt.Sprintf("%s %s %s", d.Control, d.ControlID, d.Outcome))
	default:
		return e.EventID + " " + d.DetailType()
	}
}

func list(tb testing.TB, s *history.Store, q history.Query) []string {
	tb.Helper()
	entries, err := s.List(tb.Context(), "j", q)
	if err != nil {
		tb.Fatal(err)
	}
	lines := []string{}
	for _, e := range entries {
		lines = append(lines, line(e))
	}
	return lines
}

func TestAnyOrderGivesTheSameHistory(t *testing.T) {
	all := []events.Envelope{
		started("1", "r1", noon), ended("2", "r1", noon, "completed"),
		started("3", "r2", noon), ended("4", "r2", noon, "lost"), // a retry of the same tick
		started("5", "r3", noon.Add(time.Hour)), // this run's RunEnded event never arrives
		ended("6", "r4", noon.Add(2*time.Hour), "skipped"),
		started("7", "m", time.Time{}), ended("8", "m", time.Time{}, "completed"), // without a tick
		control("9", noon.Add(30*time.Minute)),
		manualRun("10", "a", noon.Add(40*time.Minute), ""), manualRun("11", "a", noon.Add(40*time.Minute), "failed"),
		manualRun("12", "b", noon.Add(50*time.Minute), ""), // the operator did not wait for the outcome
	}
	want := []string{"r4 skipped", "r3 started", "run b", "run a failed", "pause", "r2 lost", "r1 completed", "m completed"}
	seed.Check(t, func(r *rapid.T) {
		_, s := store(t)
		order := rapid.Permutation(slices.Concat(all, all)).Draw(r, "order") // deliver each event twice
		stored := 0
		for _, e := range order {
			ok, err := s.Put(t.Context(), e)
			if err != nil {
				r.Fatal(err)
			}
			if ok {
				stored++
			}
		}
		if got := list(t, s, history.Query{}); !slices.Equal(got, want) {
			r.Fatalf("got %v, want %v", got, want)
		}
		if stored < 8 || stored > 12 {
			r.Fatalf("Put stored %d of 12 events", stored)
		}
	})
}

func TestListAppliesQuery(t *testing.T) {
	_, s := store(t)
	for i := range 30 {
		if _, err := s.Put(t.Context(), ended(fmt.Sprint(i), fmt.Sprintf("r%02d", i), noon.Add(time.Duration(i)*time.Minute), "completed")); err != nil {
			t.Fatal(err)
		}
	}
	at := func(i int) time.Time { return noon.Add(time.Duration(i) * time.Minute) }
	for _, test := range []struct {
		q           history.Query
		first, last string
		n           int
	}{
		{history.Query{}, "r29", "r00", 30},
		{history.Query{Limit: 2}, "r29", "r28", 2},
		{history.Query{From: at(10), To: at(12)}, "r12", "r10", 3},
		{history.Query{From: at(28)}, "r29", "r28", 2},
		{history.Query{To: at(1)}, "r01", "r00", 2},
		{history.Query{To: at(5), Limit: 1}, "r05", "r05", 1},
		{history.Query{From: at(5), Limit: 2, OldestFirst: true}, "r05", "r06", 2},
	} {
		got := list(t, s, test.q)
		if len(got) != test.n || !strings.HasPrefix(got[0], test.first) || !strings.HasPrefix(got[len(got)-1], test.last) {
			t.Errorf("%+v: got %v, want %d from %s to %s", test.q, got, test.n, test.first, test.last)
		}
	}
	if got, err := s.List(t.Context(), "other", history.Query{}); err != nil || len(got) != 0 {
		t.Errorf("a job without a history: %v, %v", got, err)
	}
}

func TestStoreReportsErrors(t *testing.T) {
	_, s := store(t)
	for want, e := range map[string]events.Envelope{
		"ID and Detail": {},
		"Job":           {ID: "1", Detail: events.Gap{}},
	} {
		if _, err := s.Put(t.Context(), e); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	for _, c := range []history.Config{{}, {Table: "locks"}, {Table: "locks", PartitionKey: "pk"}} {
		if _, err := history.New(dynamotest.New().Client(), c); err == nil {
			t.Errorf("%+v: got nil, want an error", c)
		}
	}
	missing, err := history.New(dynamotest.New().Client(), history.Config{Table: "none", PartitionKey: "pk", SortKey: "sk"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := missing.Put(t.Context(), ended("1", "r", noon, "failed")); err == nil || !strings.Contains(err.Error(), `event 1 (run ended of job "j") in table "none"`) {
		t.Errorf("a missing table: %v", err)
	}
	if _, err := missing.List(t.Context(), "j", history.Query{}); err == nil || !strings.Contains(err.Error(), `job "j" in table "none"`) {
		t.Errorf("a missing table: %v", err)
	}
}

func TestWatchedRoundTrip(t *testing.T) {
	_, s := store(t)
	if w, err := s.Watched(t.Context(), "j"); err != nil || w != (history.Watched{}) {
		t.Errorf("initial state: %+v, %v", w, err)
	}
	want := history.Watched{Fingerprint: "rate(1 day)", Changed: noon, Since: noon.Add(time.Hour), Paused: true}
	if err := s.Watch(t.Context(), "j", want); err != nil {
		t.Fatal(err)
	}
	if w, err := s.Watched(t.Context(), "j"); err != nil || w != want {
		t.Errorf("got %+v, %v, want %+v", w, err, want)
	}
	if got := list(t, s, history.Query{}); len(got) != 0 {
		t.Errorf("the monitoring item appears in the history: %v", got)
	}
}

func TestDeliveredReturnsNewestScheduledTick(t *testing.T) {
	_, s := store(t)
	put := func(id string, tick time.Time, source events.Kind) {
		e := ended(id, id, tick, "completed")
		d := e.Detail.(events.RunEnded)
		d.TickSource = source
		e.Detail = d
		if _, err := s.Put(t.Context(), e); err != nil {
			t.Fatal(err)
		}
	}
	put("a", noon, events.KindSchedule)
	put("b", noon.Add(time.Hour), events.KindSchedule)
	for i := range 30 {
		put(fmt.Sprint(i), noon.Add(2*time.Hour+time.Duration(i)*time.Minute), events.KindManual)
	}
	for after, want := range map[time.Time]time.Time{{}: noon.Add(time.Hour), noon.Add(90 * time.Minute): {}} {
		if got, err := s.Delivered(t.Context(), "j", after); err != nil || !got.Equal(want) {
			t.Errorf("after %s: %s, %v, want %s", after, got, err, want)
		}
	}
}

func TestAllReadsPagesOnDemand(t *testing.T) {
	slow.SkipIfShort(t)
	db, s := store(t)
	const entries = 4000 // more than one page
	for i := range entries {
		if _, err := s.Put(t.Context(), ended(fmt.Sprint(i), fmt.Sprint(i), noon.Add(time.Duration(i)*time.Minute), "failed")); err != nil {
			t.Fatal(err)
		}
	}
	db.ResetRequests()
	read := 0
	for _, err := range s.All(t.Context(), "j", history.Query{}) {
		if err != nil {
			t.Fatal(err)
		}
		if read++; read == 5 {
			break
		}
	}
	if got := len(db.Requests()); read != 5 || got != 1 {
		t.Errorf("%d requests for %d entries", got, read)
	}
	if all, err := s.List(t.Context(), "j", history.Query{}); err != nil || len(all) != entries || len(db.Requests()) < 3 {
		t.Errorf("got %d entries in %d requests, %v", len(all), len(db.Requests())-1, err)
	}
}

func TestDeliveredLooksPastContinuations(t *testing.T) {
	_, s := store(t)
	source := events.KindSchedule
	for i := range 150 {
		run := ended("id", fmt.Sprintf("%03d", i), noon, "continued").Detail.(events.RunEnded)
		run.TickSource, source = source, events.KindContinuation
		if _, err := s.Put(t.Context(), events.Envelope{ID: "id", Detail: run}); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := s.Delivered(t.Context(), "j", noon.Add(-time.Hour)); err != nil || !got.Equal(noon) {
		t.Errorf("got %s, %v; want %s", got, err, noon)
	}
}

func TestDeliveredFindsTickOfAdoptedRule(t *testing.T) {
	for _, qualifier := range []string{"", ":live"} {
		_, s := store(t)
		run := ended("id", "run", noon, "completed").Detail.(events.RunEnded)
		run.Job, run.TickSource = trigger.Config{}.LockName("arn:aws:lambda:us-east-1:111122223333:function:report"+qualifier, "rule/hourly"), events.KindRule
		if _, err := s.Put(t.Context(), events.Envelope{ID: "id", Detail: run}); err != nil {
			t.Fatal(err)
		}
		if got, err := s.Delivered(t.Context(), run.Job, time.Time{}); err != nil || !got.Equal(noon) {
			t.Errorf("%s: got %s, %v; want %s", run.Job, got, err, noon)
		}
	}
}
