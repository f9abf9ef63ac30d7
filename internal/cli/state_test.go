package cli

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// omits checks that the last command did not print any of the words.
func (w *world) omits(words ...string) {
	w.Helper()
	for _, word := range words {
		if strings.Contains(w.out+w.err, word) {
			w.Errorf("%q found in:\n%s%s", word, w.out, w.err)
		}
	}
}

func TestStatusOfOverdueFirstTick(t *testing.T) { inVirtualTime(t, testStatusOfOverdueFirstTick) }

func testStatusOfOverdueFirstTick(t *testing.T) {
	w := newWorld(t)
	if err := w.History.Watch(t.Context(), "report", history.Watched{Since: minute().Add(-time.Hour)}); err != nil {
		t.Fatal(err)
	}
	w.want(exitOK, "status report", " never, overdue\n", "never delivered")
}

func TestSkippedFirstTickIsGapWithoutStart(t *testing.T) {
	inVirtualTime(t, testSkippedFirstTickIsGapWithoutStart)
}

func testSkippedFirstTickIsGapWithoutStart(t *testing.T) {
	e := newExport(t, time.Hour, 0)
	e.start()
	e.want(exitOK, "progress export --skip --reason x --yes")
	e.want(exitOK, "status export", "the time up to "+e.at(0), "--force")
	e.omits("1970")
	e.want(exitFailed, "why export --at "+e.at(0), "was skipped", "the time up to", "--force")
	e.omits("1970")
}

func TestUnfinishedRerunShowsCommandThatResumesIt(t *testing.T) {
	inVirtualTime(t, testUnfinishedRerunShowsCommandThatResumesIt)
}

func testUnfinishedRerunShowsCommandThatResumesIt(t *testing.T) {
	e := newExport(t, time.Hour, 0)
	e.want(exitOK, "run export --tick "+e.at(0))
	e.badPage.Store(2)
	resume := "run export --tick " + e.at(0) + " --force"
	e.want(exitFailed, resume+" --yes", "invalid row")
	e.want(exitOK, "status", "unfinished rerun")
	e.want(exitOK, "status export", `at cursor "2"`, resume)
	e.want(exitOK, "why export --at "+e.at(0), `at cursor "2"`, resume)
	e.badPage.Store(-1)
	e.want(exitOK, resume+" --yes")
	e.wantCompleted(0, 0, 1, 1, 2, 2, 3, 3, 4, 4, 5, 5)
	e.omits("rerun")
}

// DynamoDB rejects an update while a checkpoint's transaction includes the lock item.
func TestStopOutlastsCheckpoints(t *testing.T) { inVirtualTime(t, testStopOutlastsCheckpoints) }

func testStopOutlastsCheckpoints(t *testing.T) {
	e := newExport(t, time.Hour, 0)
	e.start()
	e.DB.Inject(locktest.Fault{Kind: locktest.FaultConflict, Operation: "UpdateItem", Count: 8})
	e.want(exitOK, "stop export --yes")
	e.wantReason(exitFailed, "stopped")
}

func TestResumeOfAdoptedFunctionPromisesNoCatchUp(t *testing.T) {
	inVirtualTime(t, testResumeOfAdoptedFunctionPromisesNoCatchUp)
}

func testResumeOfAdoptedFunctionPromisesNoCatchUp(t *testing.T) {
	local := newWorld(t)
	local.Manifest.Jobs[0].Function += trigger.LocalAlias
	recentTick := time.Now().UTC().AddDate(0, 0, -1).Format(time.DateOnly) + "T02:00:00Z"
	check := func(w *world) {
		w.want(exitOK, "pause report --reason test")
		w.want(exitOK, "resume report", "will not run automatically", "only if the handler reads the event's time")
		w.want(exitFailed, "why report --at "+recentTick, "only if the handler reads the event's time")
		w.omits("will cover")
	}
	check(local)
	check(newNightlyReport(t).world)
}

func TestProtectionIsUnverifiedUntilRunAcquiresLock(t *testing.T) {
	inVirtualTime(t, testProtectionIsUnverifiedUntilRunAcquiresLock)
}

func testProtectionIsUnverifiedUntilRunAcquiresLock(t *testing.T) {
	for _, runtime := range []string{"provided.al2023", ""} {
		w := newNightlyReport(t)
		w.account.Functions["report"]["Runtime"] = runtime
		w.want(exitOK, "pause report --reason test", "unverified")
		w.want(exitOK, "status report", "unverified", " unknown\n")
		w.want(exitFailed, "why report", "unverified")
		w.want(exitOK, "resume report")
		w.want(exitOK, "run report")
		for _, args := range []string{"status report", "why report", "pause report --reason test"} {
			w.solotick(strings.Fields(args)...)
			w.omits("unverified")
		}
	}
}

func TestWhyNamesMissingPolicy(t *testing.T) { inVirtualTime(t, testWhyNamesMissingPolicy) }

func testWhyNamesMissingPolicy(t *testing.T) {
	w := newNightlyReport(t)
	w.account.Adopted("unpermitted")
	w.account.Rule("minutely", "rate(1 minute)", "unpermitted", "")
	for range 2 { // A pause creates the lock item.
		// The observer has monitored the job for an hour since it was adopted or resumed.
		if err := w.History.Watch(t.Context(), accounttest.FunctionARN+"unpermitted#rule/minutely", history.Watched{Since: minute().Add(-time.Hour)}); err != nil {
			t.Fatal(err)
		}
		w.wantWhy(exitFailed, "unpermitted", "blocked", "overdue", "attach the policy solotick-us-east-1", "solotick scan unpermitted")
		w.want(exitOK, "pause unpermitted --reason test")
		w.want(exitOK, "resume unpermitted")
	}
	w.want(exitFailed, "why report")
	w.omits("attach the policy")
}

func TestJobsWithConstantInputsAreNamedByRule(t *testing.T) {
	inVirtualTime(t, testJobsWithConstantInputsAreNamedByRule)
}

func testJobsWithConstantInputsAreNamedByRule(t *testing.T) {
	w := newNightlyReport(t)
	w.account.Adopted("tenants", trigger.InputsVariable+`=[{"tenant":"north"},{"tenant":"south"}]`)
	w.account.Rule("North", "rate(1 day)", "tenants", `{"tenant":"north"}`)
	w.account.Rule("South", "rate(1 day)", "tenants", `{"tenant":"south"}`)
	for _, args := range []string{"status tenants", "why tenants", "pause tenants --reason test", "resume tenants"} {
		w.solotick(strings.Fields(args)...)
		if w.omits("#input/"); !strings.Contains(w.out, "tenants#rule/North") || !strings.Contains(w.out, "tenants#rule/South") {
			t.Errorf("%s: %s%s", args, w.out, w.err)
		}
	}
	w.want(exitOK, "status", "LANGUAGE", "Python")
}

func TestWhyPromisesOnlyRetriesThatAreOn(t *testing.T) {
	inVirtualTime(t, testWhyPromisesOnlyRetriesThatAreOn)
}

func testWhyPromisesOnlyRetriesThatAreOn(t *testing.T) {
	w := newNightlyReport(t)
	tick := events.Tick{Time: minute(), Source: events.KindRule}
	failure := errors.New("disk full")
	_, err := singleton.Do(t.Context(), w.Locks, job.Spec{Name: accounttest.FunctionARN + "report#rule/nightly"}, tick,
		func(context.Context, *singleton.Run) error { return failure }, singleton.WithPublisher(w))
	if !errors.Is(err, failure) {
		t.Fatal(err)
	}
	due := tick.Time.Format(time.RFC3339)
	w.want(exitFailed, "why report --at "+due, "Lambda will retry", "1 of 3")
	w.account.Deny = "GetFunctionEventInvokeConfig"
	w.want(exitFailed, "why report --at "+due, "solotick run report --tick "+due)
	w.account.Deny, w.account.Functions["report"]["EventInvokeConfig"] = "", accounttest.Object{"MaximumRetryAttempts": 0}
	w.want(exitFailed, "why report --at "+due, "solotick run report --tick "+due)
	w.omits("will retry")
}
