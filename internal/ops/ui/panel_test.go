package ui_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton"
)

// nextReading is long enough for one more reading of the list.
const nextReading = 35 * time.Second

// pause replaces the pause of the job "report".
func (p *site) pause(by, why string) {
	p.Helper()
	client, jobs := p.Client("report")
	lock, err := client.Controls.Look(p.Context(), jobs[0].Spec.Name)
	p.Must(err)
	if lock.Paused != nil {
		p.Must(client.Controls.Resume(p.Context(), lock.Job, lock.Paused.ID))
	}

	_, err = client.Controls.Pause(p.Context(), lock.Job, control.Pause{By: by, Why: why})
	p.Must(err)
}

func TestPanelGivesCurrentTriggerToList(t *testing.T) {
	simulation.Run(t, manual, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		p := newSite(s)
		p.watch(5 * time.Second)
		s.Disable("report")

		panel := p.panel("report")
		if !strings.Contains(fmt.Sprint(panel.Status), "disabled") {
			t.Errorf("the panel does not know that the trigger is disabled: %+v", panel)
		}
		for _, wait := range []time.Duration{time.Second, nextReading} {
			if row := p.watch(wait).Jobs[0]; !strings.Contains(row.Health.Why, "disabled") || row.Revision != panel.Row.Revision {
				t.Errorf("after %s, the list has %+v, and the panel has %+v", wait, row, panel.Row)
			}
		}
	})
}

type doFunc func(*http.Request) (*http.Response, error)

func (f doFunc) Do(r *http.Request) (*http.Response, error) { return f(r) }

// delayNextResponse delays the response to the next AWS request after each call of the returned function.
func (p *site) delayNextResponse(d time.Duration) (arm func()) {
	var armed atomic.Bool
	p.config.HTTPClient = doFunc(func(r *http.Request) (*http.Response, error) {
		response, err := p.Do(r)
		if armed.Swap(false) {
			time.Sleep(d)
		}
		return response, err
	})
	return func() { armed.Store(true) }
}

func TestSlowReadingKeepsNewerRowOfPanel(t *testing.T) {
	simulation.Run(t, manual, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		p := newSite(s)
		delay := p.delayNextResponse(2 * time.Second)
		p.watch(5 * time.Second)
		time.Sleep(nextReading)

		delay()
		var tab sync.WaitGroup
		tab.Go(func() { p.watch(5 * time.Second) })
		time.Sleep(time.Second)
		p.pause("ana", "migration")
		p.panel("report")
		tab.Wait()

		if row := p.watch(time.Second).Jobs[0]; row.Paused == nil {
			t.Errorf("the list has lost the pause: %+v", row)
		}
	})
}

func TestListReplacesRowThatPanelReadDuringDiscovery(t *testing.T) {
	simulation.Run(t, manual, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		p := newSite(s)
		delay := p.delayNextResponse(5 * time.Second)
		p.watch(5 * time.Second)
		time.Sleep(10 * time.Minute)

		delay()
		var tab sync.WaitGroup
		tab.Go(func() { p.watch(10 * time.Second) })
		time.Sleep(time.Second)
		p.panel("report")
		p.pause("ana", "migration")
		tab.Wait()

		if row := p.watch(time.Second).Jobs[0]; row.Paused == nil {
			t.Errorf("the list has read the pause, but shows %+v", row)
		}
	})
}

func TestRevisionChangesWithJob(t *testing.T) {
	simulation.Run(t, manual, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		p := newSite(s)
		p.watch(5 * time.Second)
		fire := func(after time.Duration) {
			s.Fire("report", simulation.Night.Add(after))
			s.Settle()
		}

		for _, step := range []struct {
			name   string
			change func()
		}{
			{"run", func() { fire(0) }},
			{"pause", func() { p.pause("ana", "migration") }},
			{"other operator", func() { p.pause("ben", "migration") }},
			{"other reason", func() { p.pause("ben", "audit") }},
			{"paused run, which only the history shows", func() { fire(time.Hour) }},
		} {
			before := p.panel("report").Row.Revision
			if p.watch(nextReading).Jobs[0].Revision != before {
				t.Errorf("the revision changed before the step %q", step.name)
			}

			step.change()
			if p.watch(nextReading).Jobs[0].Revision == before {
				t.Errorf("the revision ignores the step %q", step.name)
			}
		}
	})
}

func TestRevisionIgnoresHeartbeats(t *testing.T) {
	simulation.Run(t, simulation.Options{}, func(s *simulation.Installation) {
		work := func(context.Context, *singleton.Run) error {
			time.Sleep(5 * time.Minute)
			return nil
		}
		for name, spec := range map[string]string{"short": `{}`, "partitioned": `{"finishWithin":"1h","partitions":2}`} {
			s.Deploy(&simulation.Function{Name: name, Schedule: simulation.Hourly, Runtime: simulation.GoStart, Spec: spec, Timeout: 15 * time.Minute, Work: work})
		}
		s.Until(simulation.Night.Add(2 * time.Minute))
		p := newSite(s)

		for _, row := range p.watch(5 * time.Second).Jobs {
			panel := p.panel(row.Name)
			if !strings.Contains(fmt.Sprint(panel.Status), "running") {
				t.Errorf("%s is not running: %+v", row.Name, panel.Status)
			}
			if strings.Contains(row.Health.Why, "running for") {
				t.Errorf("%s has a second timer: %s", row.Name, row.Health.Why)
			}

			for _, later := range p.watch(nextReading).Jobs {
				if later.Name == row.Name && later.Revision != panel.Row.Revision {
					t.Errorf("the revision of %s has changed", row.Name)
				}
			}
		}
	})
}

func TestRevisionOfDownstreamJobIsStableAfterUpstreamEdit(t *testing.T) {
	simulation.Run(t, simulation.Options{}, func(s *simulation.Installation) {
		upstream := s.Deploy(&simulation.Function{Name: "import", Schedule: simulation.Hourly, Spec: `{"finishWithin":"1h"}`})
		s.Deploy(&simulation.Function{Name: "summary", Spec: `{"finishWithin":"1h","after":"import"}`})
		s.PassTicks(upstream, 1)
		s.DropTicks = true
		s.Until(simulation.Night.Add(61 * time.Minute))
		p := newSite(s)
		if row := p.watch(5 * time.Second).Jobs[1]; !strings.Contains(row.Health.Why, "waiting for import") {
			t.Fatalf("summary is not waiting: %+v", row)
		}
		s.Disable("import")

		panel := p.panel("summary")
		if row := p.watch(nextReading).Jobs[1]; row.Revision != panel.Row.Revision {
			t.Errorf("the list has %+v, and the panel has %+v", row, panel.Row)
		}
	})
}
