package why_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/ops/why"
)

func TestTickDroppedByPauseHasNoCauseToFix(t *testing.T) {
	const message = trigger.NotRun + "the job is paused"
	request := events.ControlChanged{Header: events.Header{Tick: tick2AM}, Outcome: "paused", Error: message}
	for name, f := range map[string]why.Facts{
		"dead letter": {Letter: &why.Letter{Tick: tick2AM, Attempts: 1, Error: message}},
		"manual run":  {FailedRequest: &request},
	} {
		f.Spec.Name = "report"
		f.Tick = tick2AM
		f.Now = tick2AM.Add(time.Hour)
		f.FormatCommand = shell.Solotick{}.Command
		if d := why.Decide(f); !strings.Contains(d.Text, "paused") || d.Next != "To run it now:" {
			t.Errorf("%s: %s %s", name, d.Text, d.Next)
		}
	}
}

// An adopted function fails a tick during a pause, so its event can also be a dead letter.
func TestPauseExplainsDeadLetter(t *testing.T) {
	run := history.Run{Header: events.Header{Tick: tick2AM, At: tick2AM, RequestID: "1"}, Outcome: "paused", PausedBy: "ana"}
	for request, want := range map[string]why.Reason{"1": why.Paused, "2": why.DeadLetter} {
		f := why.Facts{Runs: []history.Run{run}, Letter: &why.Letter{Tick: tick2AM, Attempts: 1, RequestID: request}}
		f.Spec.Name = "report"
		f.Tick = tick2AM
		f.Now = tick2AM.Add(time.Hour)
		f.FormatCommand = shell.Solotick{}.Command
		if d := why.Decide(f); d.Reason != want {
			t.Errorf("request %s: got %s, want %s: %s", request, d.Reason, want, d.Text)
		}
	}
}
