package why_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/runner/control"
)

// failLongTick makes three attempts of a long job's tick fail.
func (f *failures) failLongTick(deadline time.Time, message string) {
	f.Spec.FinishWithin = 2 * time.Hour
	f.State.Chain = &control.Chain{Tick: tick2AM, Deadline: deadline, Attempts: 3, PeriodAttempts: 3}
	f.State.Prev = &control.Record{Tick: tick2AM, RequestID: "z", Started: minuteAfterTick(5), Ended: minuteAfterTick(6), Outcome: "failed", Err: message}
	f.Health = health.Assess(health.Input{Job: f.Job, Lock: f.State, Now: f.Now})
}

func TestFailedRerunHidesNoErrorOfOtherTick(t *testing.T) {
	f := newFailures()
	f.fail(0, "a", "denied")
	f.deadLetter(0, "a", 1, "denied")
	f.State.Prev = &control.Record{
		Tick: tick2AM.AddDate(0, 0, -10), RequestID: "b", Started: minuteAfterTick(5), Ended: minuteAfterTick(6), Outcome: "failed", Err: "archived",
	}

	want := regexp.MustCompile(`queue: denied\. A rerun of tick 2026-12-07 .*: archived\.$`)
	if got := why.Decide(f.Facts).Text; !want.MatchString(got) {
		t.Errorf("got %q, want %s", got, want)
	}
}

func TestOverdueTickQuotesAllOfHistorysError(t *testing.T) {
	f := newFailures()
	f.failLongTick(now.Add(-time.Minute), "start…end")
	f.WholeError = "start" + strings.Repeat("-", 2000) + "end"

	if got := printed(f.Facts); strings.Count(got, f.WholeError) != 1 {
		t.Errorf("got %s, want the whole error once", got)
	}
}

func TestKnownCauseKeepsWarningAfterLastFailure(t *testing.T) {
	f := newFailures()
	f.MayIgnoreWrapper = true
	f.Deployed = minuteAfterTick(10)
	f.failLongTick(now.Add(time.Hour), "denied")

	got := printed(f.Facts)
	if strings.Count(got, "denied") != 1 {
		t.Errorf("got %s, want the error once", got)
	}
	if !strings.Contains(got, "takes no lock") {
		t.Errorf("got %s, want a warning about the new code", got)
	}
}

func TestFailedRunHidesNoErrorOfDelivery(t *testing.T) {
	f := newFailures()
	f.fail(0, "a", "denied")
	earlier := minuteAfterTick(-5)
	f.Queues = []why.Queue{{Ticks: 1, Undelivered: true, Oldest: earlier, Newest: earlier, Error: "cannot assume the role", PurgeCommand: "purge"}}

	want := regexp.MustCompile(`Dead letters: 1 undelivered, .*: cannot assume the role\.`)
	if got := printed(f.Facts); !want.MatchString(got) {
		t.Errorf("got %s, want %s", got, want)
	}
}
