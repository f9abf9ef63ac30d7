package scenario

import (
	"maps"
	"strings"
	"testing"

	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

// goodReports returns a correct result for nightly-report. T1 is killed after counting two
// orders, and T2 resumes from its checkpoint.
func goodReports() reportResult {
	victim := ran(1, board.Killed)
	victim.Result = nil
	return reportResult{
		jobResult: jobResult{
			job: "job", lock: control.State{Tick: tick(2)}, runs: []run{victim, ran(2, singleton.Completed).from(victim)},
			expected: []expectation{
				{what: "the victim", deliveries: []delivery{{"T1", 1}}, outcomes: []string{board.Killed}},
				{what: "the successor", deliveries: []delivery{{"T2", 1}}, outcomes: []string{"completed"}, takeover: true},
			},
		},
		sales: []sale{{"a", tick(1), 1}, {"b", tick(1), 2}, {"c", tick(2), 4}},
		reports: []orders.Report{
			{Tick: tick(0), After: tick(-1), UpTo: tick(0), Token: 101},
			{Tick: tick(2), After: tick(0), UpTo: tick(2), Orders: 3, Total: 7, Token: 102},
		},
		counted: map[int64]counted{101: {0, 2}, 102: {2, 2}},
	}
}

func TestVerdictAcceptsCorrectReports(t *testing.T) {
	report, ok := printed(goodReports())
	for _, want := range []string{"at 2 orders", "3 of 3", "2 reports total 3"} {
		if !ok || !strings.Contains(report, want) {
			t.Errorf("%q is missing in:\n%s", want, report)
		}
	}
}

func TestVerdictRejectsWrongReports(t *testing.T) {
	for name, change := range map[string]func(*reportResult){
		"a page counted twice": func(e *reportResult) { e.reports[1].Orders, e.reports[1].Total = 5, 10 },
		"missing page":         func(e *reportResult) { e.reports[1].Orders, e.reports[1].Total = 1, 4 },
		"wrong total":          func(e *reportResult) { e.reports[1].Total = 8 },
		"a gap": func(e *reportResult) {
			e.reports[1] = orders.Report{Tick: tick(2), After: tick(1), UpTo: tick(2), Orders: 1, Total: 4, Token: 102}
		},
		"no report":     func(e *reportResult) { e.reports = e.reports[:1] },
		"in no report":  func(e *reportResult) { e.sales = append(e.sales, sale{"d", tick(3), 8}) },
		"unknown token": func(e *reportResult) { e.reports[1].Token = 777 },
		"restarted":     func(e *reportResult) { e.counted[102] = counted{} },
		"killed early":  func(e *reportResult) { delete(e.counted, 101) },
		"no successor":  func(e *reportResult) { e.runs[1].Result.Takeover.Token = 5 },
	} {
		e := goodReports()
		change(&e)
		report, ok := printed(e)
		wantFailure(t, name, report, ok)
	}
}

func TestReadCounted(t *testing.T) {
	var events []lambda.Event
	for _, line := range []string{
		`{"message":"report started","requestId":"r","token":7,"orders":4}`,
		`{"message":"page counted","requestId":"r","token":7,"orders":8}`,
		`{"message":"sweep started","requestId":"r","token":8}`,
		`{"message":"report started","requestId":"r","token":7,"orders":0}`,
		`not JSON`,
	} {
		events = append(events, lambda.Event{Kind: lambda.EventLog, Line: line})
	}
	if got := readCounted(events); !maps.Equal(got, map[int64]counted{7: {4, 8}}) {
		t.Errorf("%+v", got)
	}
}
