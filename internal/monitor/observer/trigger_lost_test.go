package observer

import (
	"testing"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/catalog"
)

func TestCheckExaminesOnlyJobsThatMayHaveLostTheirTrigger(t *testing.T) {
	const rate = "rate(1 hour)"
	listed := func(lock, trigger, problem string) []catalog.Job {
		j := catalog.FromTable(lock)
		j.Label = "report"
		j.Trigger.ARN = trigger
		j.Problem = problem
		return []catalog.Job{j}
	}
	for name, c := range map[string]struct {
		label, schedule string // of the known job
		jobs            []catalog.Job
		examined        bool
	}{
		"not listed":                 {label: "report", schedule: rate, examined: true},
		"listed without its trigger": {label: "report", schedule: rate, jobs: listed("lock", "", ""), examined: true},
		"job of a stack":             {schedule: rate},
		"listed with its trigger":    {label: "report", schedule: rate, jobs: listed("lock", "rule", "")},
		"first trigger":              {label: "report", jobs: listed("another lock", "rule", "")},
		"invalid settings":           {label: "report", schedule: rate, jobs: listed("lock", "", "invalid")},
	} {
		known := alert.Record{Job: overdue.JobEntry{Name: "lock", Label: c.label, Schedule: c.schedule}}
		poll := check{Listing: Listing{Jobs: c.jobs}, known: map[string]alert.Record{"lock": known}}
		if got := len(poll.withoutTrigger()) > 0; got != c.examined {
			t.Errorf("%s: examined is %t, want %t", name, got, c.examined)
		}
	}
}

func TestCandidatesForLostTrigger(t *testing.T) {
	for _, c := range []struct {
		name string
		edit func(known *alert.Record, listed *catalog.Job)
		want bool
	}{
		{"trigger removed", func(*alert.Record, *catalog.Job) {}, true},
		{"job of a stack", func(r *alert.Record, _ *catalog.Job) { r.Job.Label = "" }, false},
		{"trigger remains", func(_ *alert.Record, j *catalog.Job) { j.Trigger.ARN = "rule" }, false},
		{"invalid settings", func(_ *alert.Record, j *catalog.Job) { j.Problem = "invalid" }, false},
		{"invalid settings after the loss", func(r *alert.Record, j *catalog.Job) {
			r.LostAt = 1
			j.Problem = "invalid"
		}, true},
		{"bypassed without a trigger", func(r *alert.Record, _ *catalog.Job) {
			r.Trigger = ""
			r.State = alert.Bypassed
		}, false},
		{"first trigger", func(r *alert.Record, j *catalog.Job) {
			r.Trigger = ""
			j.Spec.Name = "other lock"
		}, false},
		{"first trigger after a bypass", func(r *alert.Record, j *catalog.Job) {
			r.Trigger = ""
			r.State = alert.Bypassed
			j.Spec.Name = "other lock"
		}, true},
		{"function without a trigger deleted", func(r *alert.Record, j *catalog.Job) {
			r.Trigger = ""
			*j = catalog.Job{Label: "other"}
		}, true},
	} {
		known := alert.Record{Trigger: "nightly"}
		known.Job.Label = "billing"
		listed := catalog.Job{Label: "billing"}
		listed.Spec.Name = "lock"
		c.edit(&known, &listed)
		current := check{Listing: Listing{Jobs: []catalog.Job{listed}}, known: map[string]alert.Record{"lock": known}}
		if got := len(current.withoutTrigger()) == 1; got != c.want {
			t.Errorf("%s: is candidate = %t, want %t", c.name, got, c.want)
		}
	}
}
