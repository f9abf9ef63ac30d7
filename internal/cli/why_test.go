package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func TestWhyReportsTickBeforeFirstRunAsUncovered(t *testing.T) {
	inVirtualTime(t, testWhyReportsTickBeforeFirstRunAsUncovered)
}

func testWhyReportsTickBeforeFirstRunAsUncovered(t *testing.T) {
	w := newWorld(t)
	w.want(exitOK, "run report --tick "+minute().Format(time.RFC3339))
	w.wantGolden("stack", exitFailed, "why report --at 2020-01-01T02:00:00Z", "--tick 2020-01-01T02:00:00Z --force")
	w.wantGolden("table", exitFailed, "--table locks why report --at 2020-01-01T02:00:00Z")
	w.wantGolden("covered", exitOK, "why report --at "+minute().Add(-time.Hour).Format(time.RFC3339))
}

// With --table, exec writes no history, but the lock item records the last outcome.
func TestWhyReportsLastRunWithoutTick(t *testing.T) {
	w := newWorld(t)
	w.want(exitOK, "--table locks exec backup --tick 2026-12-01T02:00:00Z -- true")
	w.want(exitFailed, "--table locks exec backup -- false")
	w.want(exitFailed, "--table locks why backup", "backup failed at", "exit status 1", "\n  solotick --table locks exec backup -- COMMAND\n")
	w.want(exitOK, "--table locks exec backup -- true")
	w.wantWhy(exitOK, "backup --table locks", "completed", "backup was completed", "Nothing to do")
}

func TestRateScheduleIgnoresManualTicks(t *testing.T) {
	inVirtualTime(t, testRateScheduleIgnoresManualTicks)
}

func testRateScheduleIgnoresManualTicks(t *testing.T) {
	w := newWorld(t)
	w.want(exitOK, "run sweeper --tick "+minute().Add(-17*time.Second).Format(time.RFC3339))
	w.want(exitOK, "status sweeper --json", `"done_tick"`)
	if strings.Contains(w.out, `"next"`) {
		t.Errorf("the next tick was derived from a manual tick:\n%s", w.out)
	}
	due := minute().Add(-2 * time.Minute)
	if _, err := w.Deliver(t.Context(), "sweeper", due); err != nil {
		t.Fatal(err)
	}
	w.want(exitOK, "run sweeper") // another manual run
	w.want(exitOK, "status sweeper --json", `"next"`, due.Add(5*time.Minute).Format(time.RFC3339))
}

// A newly deployed job may have only manual runs.
func TestWhyFindsManualRunsBeforeFirstDelivery(t *testing.T) {
	inVirtualTime(t, testWhyFindsManualRunsBeforeFirstDelivery)
}

func testWhyFindsManualRunsBeforeFirstDelivery(t *testing.T) {
	w := newWorld(t)
	w.want(exitFailed, "why sweeper", "has never run")
	tick := minute().Add(-time.Hour)
	w.want(exitOK, "run sweeper --by ana --tick "+tick.Format(time.RFC3339))
	w.wantWhy(exitOK, "sweeper", "completed", "sweeper tick "+tick.Format("2006-01-02 15:04")+" UTC", "Note: ana ")
	w.want(exitOK, "run sweeper --by bob")
	w.wantWhy(exitOK, "sweeper", "completed", "sweeper was completed", "Note: bob ")
}

func TestWhyFindsManualRunBetweenRateTicks(t *testing.T) {
	inVirtualTime(t, testWhyFindsManualRunBetweenRateTicks)
}

func testWhyFindsManualRunBetweenRateTicks(t *testing.T) {
	w := newWorld(t)
	due := minute().Add(-20*time.Minute + 42*time.Second)
	if _, err := w.Deliver(t.Context(), "sweeper", due); err != nil {
		t.Fatal(err)
	}
	manual := due.Add(2*time.Minute + 11*time.Second)
	w.want(exitOK, "run sweeper --tick "+manual.Format(time.RFC3339))
	for _, tick := range []time.Time{due, manual} {
		for _, text := range []string{tick.Format("2006-01-02T15:04:05Z"), tick.Format("2006-01-02T15:04Z")} {
			w.wantWhy(exitOK, "sweeper --at "+text, "completed", "sweeper tick "+tick.Format("2006-01-02 15:04:05")+" UTC")
		}
	}
}

// A rate schedule can be due in the middle of a minute. "--tick now" must select that exact time,
// because an earlier run may already have processed the start of the minute.
func TestTickNowSelectsRateTickInCurrentMinute(t *testing.T) {
	inVirtualTime(t, testTickNowSelectsRateTickInCurrentMinute)
}

func testTickNowSelectsRateTickInCurrentMinute(t *testing.T) {
	w := newWorld(t)
	var due, began time.Time
	var got [3]string
	for !began.Equal(minute()) { // Retry if the minute changed during the attempt.
		w = newWorld(t)
		began, due = minute(), time.Now().UTC().Truncate(time.Second)
		if _, err := w.Deliver(t.Context(), "sweeper", due.Add(-5*time.Minute)); err != nil {
			t.Fatal(err)
		}
		for i, name := range []string{"sweeper", "sweeper", "report"} {
			w.solotick("run", name, "--tick", "now")
			got[i] = w.out + w.err
		}
	}
	for i, want := range []string{
		"sweeper tick " + show.Moment(due, time.UTC) + " was completed", "sweeper tick " + show.Moment(due, time.UTC) + " was not run again",
		"report tick " + show.Moment(began, operator.Zone(catalog.FromManifest(w.Manifest.Jobs[0]))) + " was completed",
	} {
		if !strings.HasPrefix(got[i], want) {
			t.Errorf("%s, want %s", got[i], want)
		}
	}
}

// Machines that share a crontab must get the same tick.
func TestExecTickNowIsStartOfMinute(t *testing.T) {
	w := newWorld(t)
	if _, err := w.Deliver(t.Context(), "sweeper", time.Now().UTC().Truncate(time.Second).Add(-5*time.Minute)); err != nil {
		t.Fatal(err)
	}
	w.want(exitOK, "exec sweeper --tick now -- sh -c env", ":00Z\n")
}

// Every spelling of "now" selects the latest due time.
func TestWhyAtNow(t *testing.T) { inVirtualTime(t, testWhyAtNow) }

func testWhyAtNow(t *testing.T) {
	w := newWorld(t, nightly)
	for _, now := range []string{"now", "Now", "just now"} {
		if w.solotick("why", "nightly", "--json", "--at", now); strings.Contains(w.out, `"not_due"`) || !strings.Contains(w.out, " 04:00 ") {
			t.Errorf("%s: %s%s", now, w.out, w.err)
		}
	}
}

func TestFutureTickIsRejected(t *testing.T) {
	w := newWorld(t, nightly)
	for _, args := range [][]string{
		{"run", "nightly", "--tick", "tomorrow"}, {"run", "sweeper", "--tick", "in 2 minutes"}, {"--table", "locks", "exec", "backup", "--tick", "in 1m", "--", "true"},
	} {
		if code := w.solotick(args...); code != exitCannotRun || !strings.Contains(w.err, "--tick is 20") || !strings.Contains(w.err, "--tick now") {
			t.Errorf("%v: %d, %s%s", args, code, w.out, w.err)
		}
	}
	if w.solotick("run", "nightly", "--tick", "tomorrow"); !strings.Contains(w.err, " 04:00 ") {
		t.Errorf("the due time is missing: %s", w.err)
	}
}

func TestWhyAtFutureTime(t *testing.T) { inVirtualTime(t, testWhyAtFutureTime) }

func testWhyAtFutureTime(t *testing.T) {
	w := newWorld(t)
	if _, err := w.Deliver(t.Context(), "sweeper", minute()); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"report", "sweeper"} {
		w.wantWhy(exitFailed, name+" --at 2099-01-01T00:00:00Z", "not_due", "future", "next tick", "\n  solotick run "+name+" --tick now\n")
	}
	w.wantWhy(exitFailed, "report --table locks --at 2099-01-01T00:00:00Z", "not_due", "2099-01-01")
}

// A dead holder must be reported even if the requested tick completed.
func TestWhyReportsDeadHolderOfAnotherTick(t *testing.T) {
	inVirtualTime(t, testWhyReportsDeadHolderOfAnotherTick)
}

func testWhyReportsDeadHolderOfAnotherTick(t *testing.T) {
	w := newWorld(t)
	tick := minute().Format(time.RFC3339)
	w.want(exitOK, "run report --tick "+tick)
	w.simulateHolder("report", "pod", 2*time.Second, 2*time.Second)
	w.wantWhy(exitOK, "report --at "+tick, "completed", "died", "next tick", "\n  solotick run report\n")
	w.want(exitOK, "run report", "was completed")
}

// A dead letter proves that its invocation ended, even if the last heartbeat is recent. A dead
// letter with another request ID proves nothing, because the tick may have been rerun.
func TestWhyUsesDeadLetterToDetectDeadHolder(t *testing.T) {
	inVirtualTime(t, testWhyUsesDeadLetterToDetectDeadHolder)
}

func testWhyUsesDeadLetterToDetectDeadHolder(t *testing.T) {
	w := newWorld(t)
	tick := minute()
	end := w.Begin(lambdacontext.NewContext(t.Context(), &lambdacontext.LambdaContext{AwsRequestID: "report1"}), "report", tick)
	args := "report --at " + tick.Format(time.RFC3339)
	w.ExhaustRetries("report", tick, "signal: killed") // request ID report0
	w.wantWhy(exitOK, args, "running")
	w.ExhaustRetries("report", tick, "signal: killed")
	w.wantWhy(exitFailed, args, "dead_holder", "has died", "takes over")
	end()
}
