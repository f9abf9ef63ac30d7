package schedule

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// checkAll returns the result of [Graph.Check] for each job.
func checkAll(specs []job.Spec, now time.Time) (errs []error) {
	g := NewGraph(specs)
	for _, s := range specs {
		errs = append(errs, g.Check(s.Name, now))
	}
	return errs
}

func TestGraphValidatesAfter(t *testing.T) {
	const hourly, one, two = "cron(0 * * * ? *)", "cron(0 1 * * ? *)", "cron(0 2 * * ? *)"
	spec := func(name, schedule, after string) job.Spec {
		return job.Spec{Name: name, Schedule: schedule, After: after, FinishWithin: 2 * time.Hour}
	}
	berlin := spec("b", one, "")
	berlin.TimeZone = "Europe/Berlin"
	for name, c := range map[string]struct {
		specs []job.Spec
		want  string
	}{
		"diamond":             {[]job.Spec{spec("a", "rate(1 day)", ""), spec("b", "", "a"), spec("c", "", "a"), spec("d", "", "b, c")}, ""},
		"daily after hourly":  {[]job.Spec{spec("a", hourly, ""), spec("b", two, "a")}, ""},
		"daily after a rate":  {[]job.Spec{spec("a", "rate(2 hours)", ""), spec("b", two, "a")}, ""},
		"same cron":           {[]job.Spec{spec("a", one, ""), spec("b", one, ""), spec("c", "", "a,b")}, ""},
		"shortly before":      {[]job.Spec{spec("a", two, ""), spec("b", one, "a")}, ""},
		"unknown":             {[]job.Spec{spec("a", hourly, ""), spec("b", "", "x")}, `unknown job "x"`},
		"itself":              {[]job.Spec{spec("a", "", "a")}, "a after a"},
		"cycle":               {[]job.Spec{spec("a", hourly, "b"), spec("b", "", "a"), spec("c", "", "b")}, `job "c": the jobs form a cycle: a after b after a`},
		"no ticks":            {[]job.Spec{spec("a", "", ""), spec("b", "", "a")}, `"a" has no ticks`},
		"two rates":           {[]job.Spec{spec("a", "rate(1 hour)", ""), spec("b", "rate(1 hour)", ""), spec("c", "", "a,b")}, "different ticks"},
		"two zones":           {[]job.Spec{spec("a", one, ""), berlin, spec("c", "", "a,b")}, "different ticks"},
		"an hour after":       {[]job.Spec{spec("a", one, ""), spec("b", two, "a")}, "wait 23h"},
		"through another job": {[]job.Spec{spec("a", one, ""), spec("b", "", "a"), spec("c", two, "b")}, `23h for the next tick of "a"`},
		"worst phase":         {[]job.Spec{spec("a", "rate(3 hours)", ""), spec("b", two, "a")}, "wait 3h"},
		"weekend":             {[]job.Spec{spec("a", "cron(* * ? * MON-FRI *)", ""), spec("b", "cron(* * * * ? *)", "a")}, "wait 48h"},
		"rate schedule":       {[]job.Spec{spec("a", hourly, ""), spec("b", "rate(1 day)", "a")}, "must be a cron expression"},
		"repeated name":       {[]job.Spec{spec("a", hourly, ""), spec("b", "", "a, a")}, "distinct job names"},
		"empty name":          {[]job.Spec{spec("a", hourly, ""), spec("b", "", "a,")}, "distinct job names"},
		"no FinishWithin":     {[]job.Spec{spec("a", hourly, ""), {Name: "b", After: "a"}}, "requires FinishWithin"},
	} {
		errs := checkAll(c.specs, time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC))
		for _, s := range c.specs {
			errs = append(errs, s.Validate())
		}
		if err := errors.Join(errs...); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestUnknownJobSuggestsOnlyUsableJobs(t *testing.T) {
	specs := []job.Spec{
		{Name: "itself", After: "typo"},
		{Name: "downstream", After: "itself"},
		{Name: "manual"},
		{Name: "import", Schedule: "rate(1 hour)"},
		{Name: "report", After: "import"},
	}
	for n, want := range map[int]string{3: "", 5: "import, report"} {
		if _, got, _ := strings.Cut(checkAll(specs[:n], time.Now())[0].Error(), "such as "); got != want {
			t.Errorf("%d jobs: suggested %q, want %q", n, got, want)
		}
	}
	g := NewGraph(specs)
	g.Spelling = map[string]string{"import": "${Import}"}
	if err := g.Check("itself", time.Now()); !strings.HasSuffix(err.Error(), "such as ${Import}, report") {
		t.Errorf("with another spelling: got %v", err)
	}
}

// A walk of every path would not finish: the last job has 4^39 of them.
func TestGraphAcceptsDensePipeline(t *testing.T) {
	slow.SkipIfShort(t)
	for name, schedule := range map[string]func(stage int) string{
		"no schedules":  func(int) string { return "" },
		"one schedule":  func(int) string { return "cron(0 2 * * ? *)" },
		"earlier times": func(stage int) string { return fmt.Sprintf("cron(%d 1 * * ? *)", 59-stage) },
	} {
		specs, after := []job.Spec{{Name: "source", Schedule: "cron(0 2 * * ? *)"}}, "source"
		for stage := range 40 {
			var names []string
			for i := range 4 {
				names = append(names, fmt.Sprint("job-", stage, "-", i))
				specs = append(specs, job.Spec{Name: names[i], After: after, Schedule: schedule(stage), FinishWithin: time.Hour})
			}
			after = strings.Join(names, ",")
		}
		if err := errors.Join(checkAll(specs, time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC))...); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestCatchUpWarningCoversUpstreamDelay(t *testing.T) {
	for _, c := range []struct {
		cron    string
		catchUp time.Duration
		want    string
	}{
		{"cron(0 * * * ? *)", 2 * time.Hour, "CatchUp to 8h"},
		{"cron(0 2 * * ? *)", 2 * time.Hour, "CatchUp to 31h"},
		{"cron(0 * * * ? *)", 8 * time.Hour, ""},
		{"cron(0 * * * ? *)", 0, ""},
	} {
		g := NewGraph([]job.Spec{
			{Name: "import", Schedule: c.cron, FinishWithin: 6 * time.Hour},
			{Name: "report", After: "import", FinishWithin: time.Hour, CatchUp: c.catchUp},
		})
		if got := g.CatchUpWarning("report"); !strings.Contains(got, c.want) || (got == "") != (c.want == "") || g.Check("report", time.Now()) != nil {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestUnknownTimeZoneSuggestsSpelling(t *testing.T) {
	for zone, want := range map[string]string{"america/new york": "America/New_York", "utc": "UTC", "Nowhere": "Europe/Berlin"} {
		if got := suggestZone(zone); got != want {
			t.Errorf("%s: got %s", zone, got)
		}
	}
}
