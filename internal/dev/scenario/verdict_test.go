package scenario

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/logline"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

var noon = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

func at(seconds int) time.Time { return noon.Add(time.Duration(seconds) * time.Second) }

func tick(n int) time.Time { return noon.Add(-time.Hour).Add(time.Duration(n) * 5 * time.Minute) }

// ran returns a run of tick n with token 100 + n, in a separate process.
func ran(n int, outcome singleton.Outcome) run {
	name := map[int]string{1: "T1", 2: "T2"}[n]
	return run{name: name, Run: board.Run{
		Job: "job", Environment: "job-" + name, Caller: name, Request: name, Attempt: 1, Tick: tick(n).UnixMilli(),
		Token: int64(100 + n), Delivered: at(n), Began: at(n).UnixMilli(), Ended: at(10 + n).UnixMilli(),
		Outcome: string(outcome), Result: &logline.Result{Result: singleton.Result{Outcome: outcome}},
	}}
}

// from marks r as a takeover from the given run.
func (r run) from(victim run) run {
	r.Result.Takeover = &singleton.Takeover{Token: victim.Token, Tick: time.UnixMilli(victim.Tick)}
	return r
}

func order(status string, history ...orders.Change) orders.Order {
	return orders.Order{Status: status, History: history}
}

func change(token int64, at time.Time) orders.Change {
	return orders.Change{Status: orders.Closed, Token: token, At: at}
}

// goodOrders returns a correct result for order-sweeper. T1 freezes at order b and loses its
// lease. T2 takes over and closes b and c. The retry of T1 is superseded.
func goodOrders() sweeperResult {
	lost := ran(1, singleton.Lost)
	lost.Marks = []board.Mark{{Kind: "refused", At: at(10).UnixMilli(), Text: "b"}}
	retry := ran(1, singleton.Superseded)
	retry.name, retry.Attempt, retry.Token, retry.Delivered = "T1'", 2, 0, at(30)
	return sweeperResult{
		placed: []placedOrder{{"a", true}, {"b", true}, {"c", true}, {"young", false}},
		orders: map[string]orders.Order{
			"a":     order("closed", change(101, at(1))),
			"b":     order("closed", change(102, at(8))),
			"c":     order("closed", change(102, at(9))),
			"young": order("placed"),
		},
		jobResult: jobResult{
			job: "job", lock: control.State{Tick: tick(2)},
			steps: []stepResult{{"freeze", [][]delivery{{{"T1", 1}}, {{"T2", 1}}, {{"T1", 2}}}}},
			runs:  []run{lost, ran(2, singleton.Completed).from(lost), retry},
			calls: []endpoint.Call{
				{Sent: at(1), Caller: "T1", OnLock: true},
				{Sent: at(9), Caller: "T1"},
				{Sent: at(31), Caller: "T1", OnLock: true},
				{Sent: at(40), Caller: "a stranger", OnLock: true},
			},
			expected: []expectation{
				{what: "the frozen run", deliveries: []delivery{{"T1", 1}}, outcomes: []string{"lost"}},
				{what: "the successor", deliveries: []delivery{{"T2", 1}}, outcomes: []string{"completed"}, takeover: true},
				{what: "the retry", deliveries: []delivery{{"T1", 2}}, outcomes: []string{"superseded"}, requests: 1},
			},
		},
	}
}

func printed(e result) (text string, ok bool) {
	var out bytes.Buffer
	line := newTimeline(&out, nil)
	line.printCosts([]result{e})
	ok = line.printVerdict([]result{e})
	return out.String(), ok
}

// wantFailure checks that the verdict failed and compares the failed checks with the golden file.
func wantFailure(t *testing.T, name, report string, ok bool) {
	t.Helper()
	report, failed := strings.CutSuffix(report, "\nverdict: FAILED\n")
	if ok || !failed {
		t.Errorf("%s: the report does not end in a failed verdict:\n%s", name, report)
	}
	sections := strings.Split(report, "\n\n")
	golden.Text(t, sections[len(sections)-1], name)
}

func TestVerdictAcceptsCorrectOrders(t *testing.T) {
	report, ok := printed(goodOrders())
	if !ok || !strings.HasSuffix(report, "\nverdict: ok\n") {
		t.Errorf("got:\n%s", report)
	}
	golden.Text(t, report)
}

func TestVerdictRejectsWrongOrders(t *testing.T) {
	for name, corrupt := range map[string]func(*sweeperResult){
		"closed twice, the second time by the stale holder": func(e *sweeperResult) {
			e.orders["b"] = order("closed", change(102, at(8)), change(101, at(12)))
		},
		"closed twice by one run": func(e *sweeperResult) {
			e.orders["b"] = order("closed", change(102, at(8)), change(102, at(8)))
		},
		"closed once, by the stale holder": func(e *sweeperResult) {
			e.orders["c"] = order("closed", change(101, at(12)))
		},
		"closed by an unknown token": func(e *sweeperResult) {
			e.orders["c"] = order("closed", change(777, at(9)))
		},
		"left open": func(e *sweeperResult) {
			e.orders["c"] = order("placed")
		},
		"vanished":        func(e *sweeperResult) { delete(e.orders, "c") },
		"reopened":        func(e *sweeperResult) { e.orders["c"] = order("placed", change(102, at(9))) },
		"closed too soon": func(e *sweeperResult) { e.orders["young"] = order("closed", change(102, at(9))) },
		"wrong tick": func(e *sweeperResult) {
			e.lock.Tick = tick(1)
		},
		"no tick":          func(e *sweeperResult) { e.lock.Tick = time.Time{} },
		"still held":       func(e *sweeperResult) { e.lock.Exists, e.lock.Owner = true, "x" },
		"nothing rejected": func(e *sweeperResult) { e.runs[0].Marks = nil },
		"other outcome":    func(e *sweeperResult) { e.runs[0].Outcome = "failed" },
		"killed": func(e *sweeperResult) {
			e.runs[1].Result, e.runs[1].Outcome = nil, board.Killed
		},
		"not delivered": func(e *sweeperResult) {
			e.runs = e.runs[:2]
		},
		"delivered too often": func(e *sweeperResult) {
			more := e.runs[2]
			more.Attempt, more.name = 3, "T1''"
			e.runs = append(e.runs, more)
		},
		"too many requests": func(e *sweeperResult) {
			e.calls = append(e.calls, endpoint.Call{Sent: at(32), Caller: "T1", OnLock: true})
		},
		"no takeover":   func(e *sweeperResult) { e.runs[1].Result.Takeover = nil },
		"a failed step": func(e *sweeperResult) { e.failed = errors.New("step x: waited 1m0s") },
	} {
		e := goodOrders()
		corrupt(&e)
		report, ok := printed(e)
		wantFailure(t, name, report, ok)
	}
}

func TestCheckOutcomesIgnoresOrder(t *testing.T) {
	for _, order := range [][]string{{"completed", "duplicate"}, {"duplicate", "completed"}, {"completed", "completed"}} {
		e := goodOrders()
		e.runs[0].Outcome, e.runs[1].Outcome = order[0], order[1]
		e.expected = []expectation{{what: "a pair", deliveries: []delivery{{"T1", 1}, {"T2", 1}}, outcomes: []string{"completed", "duplicate"}}}
		failures := 0
		e.checkOutcomes(func(string, ...any) { failures++ })
		if want := slices.Contains(order, "duplicate"); want != (failures == 0) {
			t.Errorf("%v: %d failures", order, failures)
		}
	}
}

// The README quotes these lines.
func TestPrintStepsSortsOnlyConcurrentRuns(t *testing.T) {
	e := goodOrders()
	e.runs[0].Outcome = "duplicate"
	e.runs[1].Outcome = "completed"
	e.steps = []stepResult{
		{"together", [][]delivery{{{"T1", 1}, {"T2", 1}}}},
		{"in turn", [][]delivery{{{"T1", 1}}, {{"T2", 1}}}},
	}

	var out strings.Builder
	newTimeline(&out, nil).printSteps(e.jobResult)
	if got := strings.Join(strings.Fields(out.String()), " "); !strings.HasSuffix(got, "together completed, duplicate in turn duplicate, completed") {
		t.Errorf("got %q", got)
	}
}

// If one process runs a tick and then its retry, each run must be charged only for its own
// requests.
func TestCostOfSeparatesRunsOfOneProcess(t *testing.T) {
	e := goodOrders()
	for i, want := range []cost{{lock: 1, other: 1}, {}, {lock: 1}} {
		if got := e.costOf(e.runs[i]); got != want {
			t.Errorf("%s: %+v, want %+v", e.runs[i].name, got, want)
		}
	}
}
