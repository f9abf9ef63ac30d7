package cli

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

// wantCleanScan checks that scan reports a job without problems.
func (w *nightlyReport) wantCleanScan() {
	w.Helper()
	if w.want(exitOK, "scan --json", `"state": "job"`); strings.Contains(w.out, "problems") {
		w.Errorf("got %s, want no problem", w.out)
	}
}

func TestScanAcceptsTimeoutOfThirtyMinutes(t *testing.T) {
	inVirtualTime(t, testScanAcceptsTimeoutOfThirtyMinutes)
}

func testScanAcceptsTimeoutOfThirtyMinutes(t *testing.T) {
	w := newNightlyReport(t)
	deploy := func(settings string, timeout int) {
		w.account.Adopted("report", "SOLOTICK_SPEC="+settings)["Timeout"] = timeout
	}
	w.account.Function(installation.Observer)
	deploy(`{}`, 1800)
	w.wantCleanScan()
	deploy(`{"workTime": "20m"}`, 1800)
	w.wantCleanScan()

	deploy(`{"workTime": "20m"}`, 900)
	w.want(exitFailed, "scan --json", "need a timeout of 20m44s", "raise the function's timeout")
	deploy(`{"workTime": "25h"}`, 1800)
	w.want(exitFailed, "scan --json", "WorkTime is 25h0m0s", "24h0m0s")
}

func TestScanWarnsAboutSuccessDestination(t *testing.T) {
	inVirtualTime(t, testScanWarnsAboutSuccessDestination)
}

func testScanWarnsAboutSuccessDestination(t *testing.T) {
	const next = accounttest.FunctionARN + "next"
	sendsTo := func(condition string) accounttest.Object {
		return accounttest.Object{"DestinationConfig": accounttest.Object{condition: accounttest.Object{"Destination": next}}}
	}
	w := newNightlyReport(t)
	w.account.Function(installation.Observer)
	w.account.Function("report")["EventInvokeConfig"] = sendsTo("OnSuccess")
	w.want(exitOK, "scan --json", `"state": "ready"`, next+" also receives duplicate ticks", `\"after\"`)
	w.account.Adopted("report", `SOLOTICK_SPEC={"policy": "skip_at_once"}`)["EventInvokeConfig"] = sendsTo("OnSuccess")
	w.want(exitOK, "scan --json", "duplicate and skipped ticks")
	w.account.Adopted("report")["EventInvokeConfig"] = sendsTo("OnFailure")
	w.wantCleanScan()

	long := w.account.Adopted("report", `SOLOTICK_SPEC={"finishWithin": "1h"}`)
	long["EventInvokeConfig"], long["Tags"] = sendsTo("OnSuccess"), accounttest.Object{installation.ContinueTag: installation.ContinueTagValue}
	w.want(exitOK, "scan --json", `"state": "job"`, "duplicate and unfinished ticks")

	w.account.Deny = "GetFunctionEventInvokeConfig"
	w.want(exitOK, "scan --json", "cannot check for an on-success destination")
	w.account.Adopted("report")
	w.wantCleanScan()
}
