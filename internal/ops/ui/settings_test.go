package ui_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestPanelKnowsNewUpstreamJobOfStack(t *testing.T) {
	simulation.Run(t, manual, func(s *simulation.Installation) {
		p := newSite(s)
		p.asStack()
		deploy := func(specs ...job.Spec) {
			m := manifest.Manifest{Table: manifest.Table{Name: installation.Name, PartitionKey: "pk", SortKey: "sk"}}
			for _, spec := range specs {
				m.Jobs = append(m.Jobs, manifest.Job{Spec: spec, Function: spec.Name})
			}
			p.Account.Edit(func() { p.Account.Cloud.Manifest = func() manifest.Manifest { return m } })
		}
		deploy(job.Spec{Name: "summary", Schedule: simulation.Hourly, FinishWithin: time.Hour})
		p.watch(5 * time.Second)
		deploy(job.Spec{Name: "summary", After: "import", FinishWithin: time.Hour}, job.Spec{Name: "import", Schedule: simulation.Hourly, FinishWithin: time.Hour})

		panel := p.panel("summary")
		if panel.Row.Next == 0 {
			t.Errorf("the panel lacks the due time of the upstream job: %+v", panel.Status)
		}
		if row := p.watch(nextReading).Jobs[0]; row.Revision != panel.Row.Revision {
			t.Errorf("the list has %+v, and the panel has %+v", row, panel.Row)
		}
	})
}

func TestPanelKnowsThatUpstreamTriggerIsEnabledAgain(t *testing.T) {
	simulation.Run(t, simulation.Options{}, func(s *simulation.Installation) {
		upstream := s.Deploy(&simulation.Function{Name: "import", Schedule: simulation.Hourly, Spec: `{"finishWithin":"1h"}`})
		s.Deploy(&simulation.Function{Name: "summary", Spec: `{"finishWithin":"1h","after":"import"}`})
		s.PassTicks(upstream, 1)
		s.Disable("import")
		s.Until(simulation.Night.Add(61 * time.Minute))
		p := newSite(s)
		p.watch(5 * time.Second)
		if got := fmt.Sprint(p.panel("summary").Status); !strings.Contains(got, "disabled") {
			t.Fatalf("summary does not wait for a disabled job: %s", got)
		}
		s.Enable("import")

		panel := p.panel("summary")
		if got := fmt.Sprint(panel.Status); strings.Contains(got, "disabled") {
			t.Errorf("the panel has the old trigger: %s", got)
		}
		if row := p.watch(5 * time.Second).Jobs[1]; row.Revision != panel.Row.Revision {
			t.Errorf("the list has %+v, and the panel has %+v", row, panel.Row)
		}
	})
}

func TestPanelShowsUnfinishedTickOfJobThatBecameLong(t *testing.T) {
	simulation.Run(t, manual, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		p := newSite(s)
		p.watch(5 * time.Second)
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Spec: `{"finishWithin":"1h"}`, Fails: true})
		s.Fire("report", simulation.Night)
		s.Settle()

		panel := p.panel("report")
		if got := fmt.Sprint(panel.Status); !strings.Contains(got, "unfinished tick") {
			t.Errorf("the panel lacks the unfinished tick: %s", got)
		}
		if row := p.watch(nextReading).Jobs[0]; row.Health.Text == "healthy" {
			t.Errorf("the list has %+v", row.Health)
		}
	})
}

func TestSlowPanelGivesCurrentTriggerToList(t *testing.T) {
	simulation.Run(t, manual, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		p := newSite(s)
		delay := p.delayNextResponse(2 * time.Second)
		p.watch(5 * time.Second)
		time.Sleep(nextReading)
		s.Disable("report")

		delay()
		var tab sync.WaitGroup
		tab.Go(func() { p.panel("report") })
		time.Sleep(time.Second)
		p.watch(time.Second / 2)
		tab.Wait()

		if row := p.watch(nextReading).Jobs[0]; !strings.Contains(row.Health.Why, "disabled") {
			t.Errorf("the list has the old trigger: %+v", row)
		}
	})
}

func TestPanelOfUnchangedJobCostsListNothing(t *testing.T) {
	simulation.Run(t, manual, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "import", Schedule: simulation.Hourly, Spec: `{"finishWithin":"1h"}`})
		s.Deploy(&simulation.Function{Name: "summary", Spec: `{"finishWithin":"1h","after":"import"}`})
		s.Deploy(&simulation.Function{Name: "mail", Spec: `{"finishWithin":"1h","after":"summary"}`})
		s.Deploy(&simulation.Function{Name: "go", Schedule: "rate(1 hour)", Runtime: simulation.GoStart, Scheduler: true})
		s.Deploy(&simulation.Function{Name: "aliased", Alias: "live", Schedule: simulation.Hourly})
		s.Deploy(&simulation.Function{Name: "constant", Schedule: simulation.Hourly, Input: `{"task":1}`})
		s.Deploy(&simulation.Function{Name: "lost", Schedule: simulation.Hourly})
		s.Must(s.Check())
		s.DeleteTrigger("lost")
		s.Must(s.Check())
		s.Account.Edit(func() { s.Account.Rule("warm", "rate(5 minutes)", "import", `{"warm":true}`) })
		client, jobs := s.Client("import")
		unlocked := jobs[0].Unlocked
		s.Must(client.Records.Close(s.Context(), unlocked.Key, health.Closure{Trigger: true, Accepts: unlocked.Names(), At: time.Now()}))
		p := newSite(s)

		view := p.watch(5 * time.Second)
		if len(view.Jobs) != 7 {
			t.Fatalf("got the jobs %q", names(view))
		}
		for _, row := range view.Jobs {
			if panel := p.panel(row.Name); panel.Row == nil || panel.Row.Revision != row.Revision {
				t.Errorf("the list has %+v, and the panel has %+v", row, panel)
			}
			p.takeRequests()
			p.watch(time.Second / 2)
			p.wantRequests("after the panel of "+row.Name, nil)
		}
	})
}
