package discovery_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

func TestAfterIsResolvedAndValidated(t *testing.T) {
	a := accounttest.New()
	const long = `SOLOTICK_SPEC={"finishWithin": "1h"}`
	a.Adopted("import", long)
	a.Rule("import", daily, "import", "")
	a.Adopted("two", long)
	a.Rule("first", daily, "two", "")
	a.Rule("second", daily, "two", "")
	a.Adopted("constant", `SOLOTICK_INPUTS=[{"a":1}]`)
	a.Rule("constant", daily, "constant", `{"a": 1}`)
	a.Rule("triggered", daily, "triggered", "")
	a.Adopted("plain")
	a.Rule("plain", daily, "plain", "")
	a.Go("started", `{"name": "started"}`)
	a.Rule("started", daily, "started", "")
	a.Adopted("aliased:live", `SOLOTICK_SPEC={"finishWithin": "1h", "after": "import"}`)
	a.Rule("aliased", daily, "aliased:live", "")
	cases := map[string]struct{ after, locks, problem string }{
		"report":    {"import", "import#rule/import", ""},
		"mail":      {"report", "report", ""},
		"selected":  {"two#rule/first", "two#rule/first", ""},
		"ambiguous": {"two", "", "has 2 jobs"},
		"unknown":   {"no such job", "", "unknown job"},
		"tickless":  {"constant", "", "has no ticks"},
		"skipping":  {"plain", "", "does not catch up"},
		"native":    {"started", "started", ""},
		"aliased":   {"import", "", "remove rule/aliased"},
		"cycle":     {"cycle", "", "cycle after cycle"},
		"triggered": {"import", "", "remove rule/triggered"},
	}
	for name, c := range cases {
		a.Adopted(name, `SOLOTICK_SPEC={"finishWithin": "1h", "after": "`+c.after+`"}`)
	}
	for name, c := range cases {
		jobs := discovery.Jobs(find(t, a, discovery.Query{Names: []string{name}}))
		if len(jobs) != 1 {
			t.Fatalf("%s has %d jobs", name, len(jobs))
		}
		j, problems := jobs[0], jobs[0].Function.Problems()
		if c.problem == "" && (len(problems) > 0 || j.Spec.After != accounttest.FunctionARN+c.locks) {
			t.Errorf("%s runs after %q, with problems %v", name, j.Spec.After, problems)
		}
		if c.problem != "" && (len(problems) != 1 || !strings.Contains(problems[0].Text, c.problem) || j.Problem() != problems[0].Text) {
			t.Errorf("%s: got problems %v, want %q", name, problems, c.problem)
		}
	}
}

func TestAfterRejectsTriggerOfVersionWithOtherSettings(t *testing.T) {
	const after = `SOLOTICK_SPEC={"finishWithin": "1h", "after": "import"}`
	for _, specs := range [][2]string{{after, "SOLOTICK_SPEC={}"}, {"SOLOTICK_SPEC={}", after}} {
		a := accounttest.New()
		a.Adopted("import", `SOLOTICK_SPEC={"finishWithin": "1h"}`)
		a.Rule("import", daily, "import", "")
		a.Adopted("report", specs[0])
		a.Adopted("report:live", specs[1])
		a.Rule("nightly", daily, "report:live", "")
		var problems []discovery.Problem
		for _, f := range find(t, a, discovery.Query{}) {
			problems = append(problems, f.Problems()...)
		}
		if len(problems) != 1 || !strings.Contains(problems[0].Text, "remove rule/nightly") {
			t.Errorf("$LATEST has %s and the alias has %s: got problems %v", specs[0], specs[1], problems)
		}
	}
}

func TestAfterTakesScheduleFromSeveralSources(t *testing.T) {
	a := accounttest.New()
	for _, name := range []string{"import", "rates"} {
		a.Adopted(name, `SOLOTICK_SPEC={"finishWithin": "1h"}`)
		a.Rule(name, daily, name, "")
	}
	want := map[string]string{"import": daily, "rates": daily, "left": "", "diamond": "", "both": daily, "below": daily}
	for name, after := range map[string]string{"left": "import", "diamond": "left, import", "both": "import, rates", "below": "both, left"} {
		a.Adopted(name, `SOLOTICK_SPEC={"finishWithin": "1h", "after": "`+after+`"}`)
	}
	got := map[string]string{}
	for _, j := range discovery.Jobs(find(t, a, discovery.Query{})) {
		got[j.Name] = j.Spec.Schedule + j.Problem()
	}
	if !maps.Equal(got, want) {
		t.Errorf("got schedules %v, want %v", got, want)
	}
}

func TestSettingsThatLoseWorkCauseWarnings(t *testing.T) {
	a := accounttest.New()
	a.Adopted("import", `SOLOTICK_SPEC={"finishWithin": "6h"}`)
	a.Rule("import", daily, "import", "")
	a.Adopted("report", `SOLOTICK_SPEC={"finishWithin": "1h", "after": "import", "catchUp": "2h"}`)
	a.Adopted("digest")
	a.Schedule("digest", daily, "digest", `{"version": "0", "id": "x", "detail-type": "Scheduled Event", "source": "aws.events", "account": "1",
		"time": "<aws.scheduler.scheduled-time>", "region": "eu-central-1", "resources": [], "detail": {"report": "daily"}}`)
	for name, want := range map[string]string{"report": "raise CatchUp to 31h", "digest": `remove "version"`} {
		problems := find(t, a, discovery.Query{Names: []string{name}})[0].Problems()
		if len(problems) != 1 || !problems[0].Warning || !strings.Contains(problems[0].Text, want) {
			t.Errorf("%s: %+v", name, problems)
		}
	}
}
