package cli

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/ops/check"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

func TestScanSuggestsInputs(t *testing.T) { inVirtualTime(t, testScanSuggestsInputs) }

func testScanSuggestsInputs(t *testing.T) {
	w := newNightlyReport(t)
	w.account.Rule("first", "rate(1 day)", "report", `{"id": 9007199254740993}`)
	w.account.Rule("same", "rate(1 day)", "report", `{"id":9007199254740993}`)
	w.account.Schedule("variable", "rate(1 day)", "report", `{"run": "<aws.scheduler.execution-id>"}`)
	const inputs = `[{"task":"purge"},{"id":9007199254740993},{"run":"<aws.scheduler.execution-id>"}]`
	w.want(exitFailed, "scan", "\n  "+inputs+"\n")
	w.want(exitFailed, "scan --json", `"suggested_inputs"`)
	if w.want(exitFailed, "check report --json", "SOLOTICK_INPUTS"); strings.Contains(w.out+w.err, "9007199254740993") {
		t.Errorf("check reveals an input: %s%s", w.out, w.err)
	}

	w.account.Adopted("report", "SOLOTICK_INPUTS="+inputs)
	if w.want(exitOK, "scan"); strings.Contains(w.out, "SOLOTICK_INPUTS") {
		t.Errorf("got %s, want no suggestion after the value is set", w.out)
	}
}

func TestScanClaimsNoGuaranteeUntilARunAcquiresTheLock(t *testing.T) {
	inVirtualTime(t, testScanClaimsNoGuaranteeUntilARunAcquiresTheLock)
}

func testScanClaimsNoGuaranteeUntilARunAcquiresTheLock(t *testing.T) {
	for _, runtime := range []string{"provided.al2023", "custom", ""} {
		w := newNightlyReport(t)
		w.account.Functions["report"]["Runtime"] = runtime
		w.want(exitOK, "pause report --reason audit")
		w.want(exitOK, "resume report")
		if w.want(exitOK, "scan --json", `"guarantee": "unverified"`, "no run has acquired the lock"); strings.Contains(w.out, "once per tick") {
			t.Errorf("%q: got %s, want no guarantee", runtime, w.out)
		}
		w.want(exitOK, "run report --tick 2020-01-01T02:00:00Z")
		if w.want(exitOK, "scan --json", "once per tick"); strings.Contains(w.out, "problems") {
			t.Errorf("%q: got %s, want no warning after a run", runtime, w.out)
		}
	}
}

func TestScanListsSchedulesOfOtherTargets(t *testing.T) {
	inVirtualTime(t, testScanListsSchedulesOfOtherTargets)
}

func testScanListsSchedulesOfOtherTargets(t *testing.T) {
	const machine = "arn:aws:states:us-east-1:000000000000:stateMachine:m"
	w := newNightlyReport(t)
	w.account.Schedule("flow", "rate(1 day)", "", "")["Target"] = accounttest.Object{"Arn": machine}
	w.want(exitOK, "scan", "cannot protect", "schedule/team/flow", machine)
	w.want(exitOK, "scan --json", `"unprotected"`, machine)
	if w.want(exitOK, "scan report"); strings.Contains(w.out, machine) {
		t.Errorf("got %s, want only the named function", w.out)
	}
	w.account.Deny = "GetSchedule"
	if w.want(exitOK, "scan", "report"); !strings.Contains(w.err, "scheduler:GetSchedule") {
		t.Errorf("got %q, want a warning that names the permission", w.err)
	}
}

func TestScanReportsOldLayers(t *testing.T) { inVirtualTime(t, testScanReportsOldLayers) }

func testScanReportsOldLayers(t *testing.T) {
	const layer = "arn:aws:lambda:us-east-1:000000000000:layer:solotick:"
	w := newNightlyReport(t)
	w.account.Functions["report"]["Layers"] = []accounttest.Object{{"Arn": layer + "9"}}
	w.account.Layer = layer + "9"
	if w.want(exitOK, "scan --json"); strings.Contains(w.out, "problems") {
		t.Errorf("got %s for the current layer", w.out)
	}
	w.account.Layer = layer + "11"
	w.want(exitOK, "scan --json", "redeploy it with "+layer+"11")
	w.account.Adopted("report", `SOLOTICK_SPEC={"finishWithin": "1h"}`)["Layers"] = []accounttest.Object{{"Arn": layer + "9"}}
	w.want(exitFailed, "scan --json", "old solotick layer")
	w.account.Adopted("report")["Layers"] = []accounttest.Object{{"Arn": layer + "9"}}

	w.account.Deny = "GetParameter"
	newer := w.account.Adopted("newer")
	newer["Layers"], newer["Role"] = []accounttest.Object{{"Arn": layer + "10"}}, w.account.Functions["report"]["Role"]
	if w.want(exitOK, "scan --json", "redeploy it with "+layer+"10"); strings.Count(w.out, "redeploy") != 1 {
		t.Errorf("got %s, want one old layer", w.out)
	}
}

func TestScanSuggestsOnlyInputsThatFit(t *testing.T) {
	inVirtualTime(t, testScanSuggestsOnlyInputsThatFit)
}

func testScanSuggestsOnlyInputsThatFit(t *testing.T) {
	w := newNightlyReport(t)
	w.account.Adopted("report")
	for i := range 5 {
		w.account.Rule(fmt.Sprint("tenant-", i), "rate(1 day)", "report", fmt.Sprintf(`{"tenant": "%01000d"}`, i))
	}
	w.want(exitFailed, "scan --json", "lists hashes")
	var report struct{ Functions []check.Scanned }
	if err := json.Unmarshal([]byte(w.out), &report); err != nil || len(report.Functions[0].Inputs) > 200 {
		t.Fatalf("got %v and %s, want a short value", err, w.out)
	}
	w.account.Adopted("report", "SOLOTICK_INPUTS="+report.Functions[0].Inputs)
	w.want(exitOK, "scan", "one at a time")

	w.account.Adopted("report", "CERTIFICATE="+strings.Repeat("x", 3900))
	if w.want(exitFailed, "scan --json", "Lambda allows 4096"); strings.Contains(w.out, "suggested_inputs") {
		t.Errorf("got %s, want no suggestion", w.out)
	}
}

func TestScanRecognizesGoFunctions(t *testing.T) { inVirtualTime(t, testScanRecognizesGoFunctions) }

func testScanRecognizesGoFunctions(t *testing.T) {
	for _, runtime := range []string{"provided.al2023", "go1.x", ""} {
		w := newNightlyReport(t)
		w.account.Function("report")["Runtime"] = runtime
		w.want(exitOK, "scan --json", `"blocked"`, "solotick.Wrap(handler)")

		w.account.Go("report", "{}")["Runtime"] = runtime
		w.want(exitOK, "scan --json", `"state": "job"`, `"unverified"`, "gets no alerts")
		w.account.Function(installation.Observer)
		w.want(exitOK, "run report --tick 2020-01-01T02:00:00Z")
		if w.want(exitOK, "scan --json", "once per tick"); strings.Contains(w.out, "problems") {
			t.Errorf("%q: got %s, want no warning after a run", runtime, w.out)
		}

		w.account.Go("report", `{"lease": "soon"}`)["Runtime"] = runtime
		w.want(exitFailed, "scan --json", "soon")
		w.account.Go("report", `{"name": "report"}`, "SOLOTICK_LOCK_TABLE=locks")["Runtime"] = runtime
		w.want(exitOK, "scan --json", `"managed"`)
	}
}

func TestScanWarnsThatGoFunctionIgnoresFence(t *testing.T) {
	inVirtualTime(t, testScanWarnsThatGoFunctionIgnoresFence)
}

func testScanWarnsThatGoFunctionIgnoresFence(t *testing.T) {
	w := newNightlyReport(t)
	w.account.Go("report", "{}", "SOLOTICK_FENCE=dynamodb")
	w.want(exitOK, "scan --json", "SOLOTICK_FENCE has no effect")
	w.want(exitOK, "check report --json", "was not invoked")
}

func TestScanListsUpstreamJobAsTrigger(t *testing.T) {
	inVirtualTime(t, testScanListsUpstreamJobAsTrigger)
}

func testScanListsUpstreamJobAsTrigger(t *testing.T) {
	w := newNightlyReport(t)
	w.account.Function(installation.Observer)
	for name, spec := range map[string]string{"report": `{"finishWithin": "1h"}`, "summary": `{"finishWithin": "1h", "after": "report"}`} {
		w.account.Adopted(name, "SOLOTICK_SPEC="+spec)["Tags"] = accounttest.Object{installation.ContinueTag: installation.ContinueTagValue}
	}
	w.account.Functions["summary"]["Role"] = w.account.Functions["report"]["Role"]
	w.want(exitOK, "scan summary", "after report", "once per tick")
}

func TestScanGivesStartJobOneLock(t *testing.T) { inVirtualTime(t, testScanGivesStartJobOneLock) }

func testScanGivesStartJobOneLock(t *testing.T) {
	w := newNightlyReport(t)
	w.account.Go("report", `{"name": "other"}`)["Timeout"] = 300
	w.account.Rule("hourly", "rate(1 hour)", "report", "")
	if w.want(exitOK, "status report --json", accounttest.FunctionARN+`report"`); strings.Contains(w.out, "#rule") {
		t.Errorf("got %s, want one job", w.out)
	}
	w.account.Rule("purge", "rate(1 hour)", "report", `{"task": "purge"}`)
	w.want(exitFailed, "scan --json", "rejected by solotick.Start")
}

func TestScanNamesWhatALongJobLacks(t *testing.T) { inVirtualTime(t, testScanNamesWhatALongJobLacks) }

func testScanNamesWhatALongJobLacks(t *testing.T) {
	w := newNightlyReport(t)
	f := w.account.Adopted("report", `SOLOTICK_SPEC={"finishWithin": "1h"}`)
	w.want(exitFailed, "scan --json", "has no observer", "solotick --region us-east-1 install", "solotick:continue=true")
	w.account.Function(installation.Observer)
	f["Tags"] = accounttest.Object{installation.ContinueTag: "yes"}
	w.want(exitFailed, "scan --json", "solotick:continue=true")
	w.want(exitFailed, "why report --json", "solotick:continue=true")
	w.want(exitFailed, "check report --json", "solotick:continue=true")

	f["Tags"] = accounttest.Object{installation.ContinueTag: installation.ContinueTagValue}
	if w.want(exitOK, "scan --json"); strings.Contains(w.out, "problems") {
		t.Errorf("got %s, want no problem", w.out)
	}
	w.account.Deny = "ListTags"
	w.want(exitOK, "scan --json", "lambda:ListTags")

	w.account.Schedule("purge", "rate(1 day)", "report", `{"key": "`+accounttest.Secret+`"}`)
	if w.want(exitFailed, "scan --json", "requires a tick", "aws.scheduler.scheduled-time"); strings.Contains(w.out, accounttest.Secret) {
		t.Errorf("got %s, want no input and no suggestion to declare it", w.out)
	}
}

func TestSharedJobsThatReadTheirIntervalCatchUp(t *testing.T) {
	inVirtualTime(t, testSharedJobsThatReadTheirIntervalCatchUp)
}

func testSharedJobsThatReadTheirIntervalCatchUp(t *testing.T) {
	for spec, catchesUp := range map[string]bool{`{}`: false, `{"finishWithin": "1h"}`: true, `{"name": "report"}`: true} {
		w := newNightlyReport(t)
		w.account.Go("report", spec)["Timeout"] = 300
		w.want(exitOK, "pause report --reason audit")
		if w.want(exitOK, "resume report"); strings.Contains(w.out, "will not run") == catchesUp {
			t.Errorf("%s: %s", spec, w.out)
		}
	}
}
