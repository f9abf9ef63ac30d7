package alert

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/repo/unfinished"
)

// observe returns what a full check of an example's job finds.
func observe(e unfinished.Example, j catalog.Job, now time.Time) Observation {
	in := health.Input{Job: j, Lock: e.Lock, Watched: e.Watched, Evidence: &e.Evidence, Now: now}
	o := Observation{Report: health.Assess(in), Full: true}
	if health.GapQueries(e.Lock, now) == nil {
		return o
	}
	if gap, found := health.GapNotice(e.Lock, e.Watched, nil); found {
		o.Gap = &gap
	}
	return o
}

// asInStack returns a job as the observer of a project stack knows it, from its input.
func asInStack(t *testing.T, j catalog.Job) catalog.Job {
	t.Helper()
	j, err := catalog.FromEntry(j.Entry())
	if err != nil {
		t.Fatal(err)
	}
	return j
}

func TestAlertsPresentEveryKindOfEntry(t *testing.T) {
	for _, e := range unfinished.Examples(t) {
		if e.Entry.Kind == health.KindFailedRerun { // its operator has seen the failure
			continue
		}
		jobs := map[string]catalog.Job{"the installation": e.Job}
		if !e.Job.Adopted() {
			jobs["a project stack"] = asInStack(t, e.Job)
		}
		for observer, j := range jobs {
			before := Record{Job: j.Entry()}
			now := unfinished.Now.Add(3 * time.Minute) // a failure's alert waits for Lambda's retries
			r := before.Next(observe(e, j, now), now)
			_, body := Topic{}.Describe([]Record{r}, shell.Printable)
			want := Topic{}.commandLine(e.Entry.Steps(j.Name())[0].Args...)
			if e.Entry.Open { // the alert leaves the job's current problem to why
				want = e.Entry.Problem
			}
			if !r.NeedsAlert(before) || !strings.Contains(body, want) {
				t.Errorf("the alerts of %s do not present the kind %q with %q:\n%s", observer, e.Entry.Kind, want, body)
			}
		}
	}
}
