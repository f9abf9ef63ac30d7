package project

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/dev/project/schema"
)

func TestGuaranteeNotesExplainEscapedTick(t *testing.T) {
	const advice = " unless you set SOLOTICK_INPUTS"
	schedule := schema.Trigger{Resource: "nightly", Scheduler: true, Input: `{"tick":"\u003caws.scheduler.scheduled-time\u003e"}`}

	notes := strings.Join(guaranteeNotes("report", &Adopted{Trigger: schedule}, advice, true), "\n")
	if !strings.Contains(notes, "jsonencode") {
		t.Errorf("the notes do not explain the escape:\n%s", notes)
	}
	if strings.Contains(notes, advice) {
		t.Errorf("the notes advise a setting that lets duplicates run:\n%s", notes)
	}
}
