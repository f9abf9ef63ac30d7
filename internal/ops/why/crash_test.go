package why_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

func TestLambdaReportedQuotesOnlyTheDeadRun(t *testing.T) {
	later := tick2AM.Add(time.Minute)
	for name, c := range map[string]struct {
		deadError string
		letter    *why.Letter
		request   *events.ControlChanged
		want      string
	}{
		"own error":            {deadError: "killed", want: "killed."},
		"secret":               {deadError: "postgres://app:hunter2@db/shop", want: "postgres://app:***@db/shop."},
		"control characters":   {deadError: "a\x1b[2Jb", want: `a\x1b[2Jb.`},
		"long":                 {deadError: strings.Repeat("a", 5000), want: strings.Repeat("a", 498) + "..." + strings.Repeat("a", 498) + "."},
		"another run's letter": {letter: &why.Letter{Tick: tick2AM, RequestID: "other", Error: "denied", At: later}},
		"undated letter":       {letter: &why.Letter{Tick: tick2AM, Error: "denied"}},
		"later manual failure": {deadError: "killed", request: &events.ControlChanged{Header: events.Header{Tick: tick2AM, At: later}, Error: "init"}},
	} {
		t.Run(name, func(t *testing.T) {
			f := facts()
			f.Latest, f.Dead = true, true
			f.State.Owner = "owner"
			f.State.Run = &control.Record{Tick: tick2AM, RequestID: "q", Started: tick2AM}
			f.DeadError, f.Letter, f.FailedRequest = c.deadError, c.letter, c.request

			text := why.Decide(f).Text
			if _, got, _ := strings.Cut(text, "Lambda reported: "); got != c.want {
				t.Errorf("got %q, want the quote %q", text, c.want)
			}
		})
	}
}

func TestFailedRepairKeepsReasonCode(t *testing.T) {
	for undelivered, want := range map[bool]why.Reason{false: why.DeadLetter, true: why.Undelivered} {
		f := facts()
		f.Letter = &why.Letter{Tick: tick2AM, Undelivered: undelivered, Error: "denied"}
		f.Runs = []events.Detail{ended("failed", func(r *events.RunEnded) { r.TickSource, r.Error = events.KindManual, "no table" })}

		if got := why.Decide(f).Reason; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
