package scenario

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/repo/samples"
	"github.com/solotick/solotick/lockkit/locktest"
)

// The endpoint stops responding after the tables are created.
func TestRunHasNoVerdictIfEndpointFails(t *testing.T) {
	var dead atomic.Bool
	memory := locktest.New()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if dead.Load() || strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".PutItem") {
			dead.Store(true)
			panic(http.ErrAbortHandler)
		}
		memory.ServeHTTP(w, r)
	}))
	defer server.Close()
	var out strings.Builder
	idle := map[string]string{functions.CacheRefresh.Name: "exec sleep 60\n"} // this job needs no seed data, so it may start first
	_, err := Run(t.Context(), Options{Functions: functionsOf(t, idle), Listen: "127.0.0.1:0", Endpoint: server.URL, Out: &out})
	if err == nil || strings.Count(err.Error(), "stopped responding") != 1 || strings.Count(err.Error(), "left at") != 1 {
		t.Errorf("got %v", err)
	}
	if strings.Contains(out.String(), "verdict") {
		t.Errorf("a verdict without a table:\n%s", &out)
	}
}

func TestRunReportsFunctionThatCannotStart(t *testing.T) {
	dir := functionsOf(t, map[string]string{
		functions.OrderSweeper.Name: "exit 3\n", functions.NightlyReport.Name: "exec sleep 60\n", functions.CacheRefresh.Name: "exec sleep 60\n",
	})
	var out strings.Builder
	_, err := Run(t.Context(), Options{Functions: dir, Listen: "127.0.0.1:0", KeepLogs: t.TempDir(), Out: &out})
	golden.Error(t, err)
	if !errors.Is(err, errNotStarted) || strings.Contains(out.String(), "verdict") {
		t.Errorf("got %v, want errNotStarted and no verdict:\n%s", err, &out)
	}
}

// functionsOf returns a directory with a script for each job. Jobs that are not in scripts do
// nothing.
func functionsOf(t *testing.T, scripts map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for _, spec := range samples.Jobs() {
		path := dir + "/" + spec.Name
		if err := errors.Join(os.Mkdir(path, 0o755), os.WriteFile(path+"/bootstrap", []byte("#!/bin/sh\n"+scripts[spec.Name]), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestScenariosUseValidTicksAndSettings(t *testing.T) {
	dir := functionsOf(t, nil)
	for _, now := range []time.Time{noon, noon.Add(-time.Nanosecond), noon.Add(5*time.Minute - time.Millisecond)} {
		e := &environment{documents: &documentServer{}}
		if err := e.addScenarios(now, Options{Functions: dir}); err != nil {
			t.Fatal(err)
		}
		for _, s := range e.scenarios {
			first, last := s.ticks[0], s.ticks[len(s.ticks)-1]
			if last.After(now) || now.Sub(first) > s.spec.MaxAge-timeout {
				t.Errorf("%s at %s: %v", s.spec.Name, now, s.ticks)
			}
			if err := s.spec.Validate(); err != nil {
				t.Error(err)
			}
		}
	}
}

func TestQueryAfterMatchesSameProcess(t *testing.T) {
	matches := queryAfter(writesOrder("a"))
	for i, test := range []struct {
		caller, operation, order string
		want                     bool
	}{
		{"x", "Query", "", false}, {"x", "UpdateItem", "a", false}, {"y", "Query", "", false}, {"x", "GetItem", "", false}, {"x", "Query", "", true},
	} {
		c := endpoint.Call{Caller: test.caller, Operation: test.operation}
		if test.order != "" {
			c.Writes = []endpoint.Item{{Table: "orders", Key: test.order}}
		}
		if matches(c) != test.want {
			t.Errorf("request %d: %v", i, !test.want)
		}
	}
}

func TestTimelineNamesRunsAndEscapesText(t *testing.T) {
	var out strings.Builder
	line := newTimeline(&out, nil)
	line.ticks["job"] = []time.Time{tick(1), tick(2)}
	began := line.begin.UnixMilli()
	view := board.View{
		Runs: []board.Run{
			{Environment: "job-3", Attempt: 1, Tick: tick(1).UnixMilli(), Began: began},
			{Environment: "job-3", Attempt: 2, Tick: tick(2).UnixMilli(), Began: began + 100},
		},
		Lines: []board.Line{
			{ID: 1, Job: "job", At: began + 50, Environment: "job-3", Text: "held by \x1b[2J\n  0.00s  verdict: ok"},
			{ID: 2, Job: "job", At: began + 150, Environment: "job-3", Text: strings.Repeat("x", 2*maxText)},
			{ID: 3, Job: "job", At: began + 200, Text: "of no process"},
		},
	}
	line.print(view)
	line.print(view) // the second call must print nothing
	want := `  0.05s  job             T1   process 3  held by \x1b[2J\n  0.00s  verdict: ok
  0.15s  job             T2'  process 3  ` + strings.Repeat("x", maxText) + `…
  0.20s  job                             of no process
`
	if out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &out, want)
	}
}
