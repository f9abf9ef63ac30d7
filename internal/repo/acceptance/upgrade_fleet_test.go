package acceptance

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
)

// deployFleet deploys 30 healthy functions, whose triggers are all due at [simulation.Night]. Those whose names start
// with "unlocked" have a trigger that takes no lock. A change needs a new table-6cc49702.jsonl.
func deployFleet(s *simulation.Installation) (fleet []*simulation.Function) {
	const (
		long        = `{"finishWithin":"1h"}`
		partitioned = `{"finishWithin":"1h","partitions":2}`
		tick        = `{"tick":"<aws.scheduler.scheduled-time>"}`
	)
	for _, f := range []*simulation.Function{
		{Name: "rule"},
		{Name: "schedule", Scheduler: true},
		{Name: "rate", Schedule: "rate(1 day)"},
		{Name: "frequent", Schedule: "cron(0,5,10 2 * * ? *)"},
		{Name: "weekly", Schedule: "cron(0 2 ? * MON *)"},
		{Name: "monthly", Schedule: simulation.Monthly},
		{Name: "alias", Alias: "live"},
		{Name: "tick", Scheduler: true, Input: tick},
		{Name: "tenant", Scheduler: true, Input: `{"tick":"<aws.scheduler.scheduled-time>","tenant":"a"}`},
		{Name: "listed", Input: "{}", Variables: []string{"SOLOTICK_INPUTS=[{}]"}},
		{Name: "zappa"},
		{Name: "idle-triggers"},
		{Name: "loop", Items: 3},
		{Name: "go-wrap", Runtime: simulation.GoWrap},
		{Name: "go-start", Runtime: simulation.GoStart, Items: 2},
		{Name: "long", Spec: long, Items: 4, ItemTakes: 10 * time.Second},
		{Name: "long-go", Runtime: simulation.GoStart, Spec: long, Items: 2, Alias: "live"},
		{Name: "partitioned", Spec: partitioned, Items: 3},
		{Name: "after", Spec: `{"finishWithin":"1h","after":"long"}`, Items: 2},
		{Name: "api"},
		{Name: "off"},
		{Name: "unlocked-empty", Input: "{}"},
		{Name: "unlocked-null", Runtime: simulation.GoWrap, Scheduler: true, Input: "null"},
		{Name: "unlocked-constant-tick", Input: `{"tick":"2000-01-01T00:00:00Z"}`},
		{Name: "unlocked-varying", Scheduler: true, Input: `{"tick":"<aws.scheduler.scheduled-time>","id":"<aws.scheduler.execution-id>"}`},
		{Name: "unlocked-old-alias", Alias: "live"},
		{Name: "unlocked-warm"},
		{Name: "unlocked-warm-long", Spec: long},
		{Name: "unlocked-warm-start", Runtime: simulation.GoStart},
		{Name: "unlocked-several"},
	} {
		if f.Schedule == "" && f.Name != "after" && f.Name != "api" {
			f.Schedule = simulation.Nightly
		}
		fleet = append(fleet, s.Deploy(f))
	}

	useZappaInput(s, "zappa")
	s.Disable("off")
	s.RollBackAlias(s.Function("unlocked-old-alias"))
	s.Account.Edit(func() {
		s.Account.Schedule("once", "at(2000-01-20T10:00:00)", "idle-triggers", "{}")
		s.Account.Schedule("ended", simulation.Nightly, "idle-triggers", "{}")["EndDate"] = simulation.Night.Add(-time.Hour).Unix()
		s.Account.Rule("spare", simulation.Nightly, "idle-triggers", "{}")["State"] = "DISABLED"

		for _, name := range []string{"unlocked-warm", "unlocked-warm-long", "unlocked-warm-start", "unlocked-several"} {
			s.Account.Rule("ping-"+name, simulation.Nightly, name, `{"warmer":true}`)
		}
		s.Account.Rule("second", simulation.Nightly, "unlocked-several", "")
		s.Account.Rule("invoices", simulation.Nightly, "unlocked-several", `{"task":"invoices"}`)
	})
	return fleet
}

func TestUpgradePagesOnlyForUnlockedTriggers(t *testing.T) { upgradeFleet(t, 2) }

func TestUpgradedFleetStaysQuietForNinetyDays(t *testing.T) {
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	upgradeFleet(t, 90)
}

// upgradeFleet continues from the table that release 6cc49702 had written for the fleet by minute 30, without sending
// a message. The operator closes every second incident, and ignores the others.
func upgradeFleet(t *testing.T, quietDays int) {
	t.Helper()
	t.Parallel()
	simulation.Run(t, simulation.Options{CLI: simulatedCLI, Start: nightMinute(31)}, func(s *simulation.Installation) {
		fleet := deployFleet(s)
		loadItems(s, "testdata/table-6cc49702.jsonl")

		var subjects []string
		for _, f := range fleet {
			if strings.HasPrefix(f.Name, "unlocked") {
				subjects = append(subjects, f.Name+" bypasses the lock")
			}
		}
		slices.Sort(subjects)

		s.Until(nightMinute(45))
		s.WantMessages()
		s.Until(nightMinute(75))
		commands := closingCommand.FindAllString(s.WantMessages(subjects...), -1)
		if len(commands) != len(subjects) {
			s.Fatalf("got the commands %q, want one in each page", commands)
		}

		for i := 0; i < len(commands); i += 2 {
			s.Want(exitOK, commands[i])
		}
		s.Pass(15 * time.Minute)
		s.TakeMessages()
		events := len(s.Alerts())

		for day := range quietDays {
			if day == 8 { // the checks take most of the test's time
				s.Edit(func() { s.CheckEvery = 6 * time.Hour })
			}
			s.Pass(simulation.Day)
			s.WantMessages()
			s.TakeObserverLog() // limits the test's memory
			s.DB.ResetRequests()
		}

		wantPages(s, len(subjects))
		if later := s.Alerts()[events:]; len(later) > 0 {
			s.Errorf("unexpected events: %v", later)
		}
		if errs := s.TakeObserverErrors(); len(errs) > 0 {
			s.Errorf("the observer failed: %v", errs)
		}
		wantOnlyIncidentsUnhealthy(s)
	})
}

// wantOnlyIncidentsUnhealthy checks that a job is bypassed if its function has an open incident, and otherwise
// needs no attention.
func wantOnlyIncidentsUnhealthy(s *simulation.Installation) {
	s.Helper()
	open := map[string]bool{}
	for _, e := range s.OpenIncidents() {
		open[e.Function] = true
	}

	var status struct {
		Jobs []struct{ Name, Health string }
	}
	s.JSON(&status, "status")
	for _, j := range status.Jobs {
		function, _, _ := strings.Cut(j.Name, "#")
		want := "healthy"
		if open[function] {
			want = "bypassed"
		} else if function == "off" {
			want = "off"
		}

		if j.Health != want {
			s.Errorf("%s is %s, want %s", j.Name, j.Health, want)
		}
	}
}
