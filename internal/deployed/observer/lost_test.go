package observer

import (
	"testing"

	"github.com/solotick/solotick/internal/deployed/alert"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/overdue"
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
		known := alert.Record{Job: overdue.Job{Name: "lock", Label: c.label, Schedule: c.schedule}}
		poll := check{Listing: Listing{Jobs: c.jobs}, known: map[string]alert.Record{"lock": known}}
		if got := len(poll.withoutTrigger()) > 0; got != c.examined {
			t.Errorf("%s: examined is %t, want %t", name, got, c.examined)
		}
	}
}
