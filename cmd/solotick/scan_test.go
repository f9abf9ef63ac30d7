package main

import (
	"strings"
	"testing"
)

func TestScanSuggestsInputs(t *testing.T) {
	w := newAdoptedWorld(t)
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
