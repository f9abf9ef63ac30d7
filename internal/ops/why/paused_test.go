package why_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/trigger"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/shell"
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
