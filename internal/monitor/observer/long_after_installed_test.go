package observer_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/simulation"
)

// addUpstream adds hourly functions, and removes the export's trigger.
func (s *exportJob) addUpstream(names ...string) {
	s.Account.Rule("hourly", hourlyCron, "missing", "")
	for _, name := range names {
		s.Account.Adopted(name, `SOLOTICK_SPEC={"finishWithin":"1h"}`)
		s.Account.Rule(name, hourlyCron, name, "")
	}
}

func (s *exportJob) setDeployed(at time.Time) {
	s.Account.Functions["export"]["LastModified"] = simulation.LastModified(at)
}

// complete runs a tick of an upstream function, and every invocation that follows.
func (s *exportJob) complete(name string, tick time.Time) {
	s.Helper()
	s.enqueue(name, name, tick)
	s.drain()
}

func TestDiscoveredJobRunsAfterUpstreamJob(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"1h","after":"import"}`, func(s *exportJob) {
		s.addUpstream("import")
		time.Sleep(50 * time.Minute)
		s.poll(0)
		time.Sleep(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour)))
		s.minute()
		s.wantPages(0)

		s.complete("import", time.Now().Truncate(time.Hour))
		s.wantPages(exportPages)
		s.poll(overdue.Every)

		delete(s.Account.Functions, "import")
		s.TakeMessages()
		if err := s.Check(); err != nil || !strings.Contains(fmt.Sprint(s.Messages()), `unknown job`) {
			s.Errorf("alerts after the upstream job was deleted: %v, error %v", s.Messages(), err)
		}
	})
}

func TestDiscoveredJobRunsOnceAfterRulesThatFireAtDifferentSeconds(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"1h","after":"import,rates"}`, func(s *exportJob) {
		s.addUpstream("import", "rates")
		s.poll(0)
		for range 3 {
			due := time.Now().Truncate(time.Hour).Add(time.Hour)
			time.Sleep(time.Until(due.Add(30 * time.Second)))
			s.complete("import", due.Add(10*time.Second))
			s.wantPages(0)
			s.complete("rates", due.Add(12*time.Second))
			s.wantPages(exportPages)
			clear(s.pages)
		}
	})
}

func TestDiscoveredJobStartsWithTickCompletedAfterItsDeployment(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		deployed time.Duration // after the upstream tick, whose run ends at three minutes
		pages    int
	}{
		"before the tick": {-time.Minute, exportPages},
		"during the run":  {2 * time.Minute, exportPages},
		"after the run":   {4 * time.Minute, 0},
	} {
		t.Run(name, func(t *testing.T) {
			inExportJob(t, `{"finishWithin":"1h","after":"import"}`, func(s *exportJob) {
				s.addUpstream("import")
				due := time.Now().Truncate(time.Hour)
				s.setDeployed(due.Add(c.deployed))
				time.Sleep(3 * time.Minute)
				s.complete("import", due)
				s.poll(5 * time.Minute)
				s.drain()
				s.wantPages(c.pages)
			})
		})
	}
}

func TestDiscoveredJobStartsWithTickCoveredAfterItsDeployment(t *testing.T) {
	t.Parallel()
	// The export is due at 00:30, and is deployed just before the last upstream tick.
	for last, pages := range map[time.Duration]int{time.Hour: exportPages, 2 * time.Hour: 0} {
		inExportJob(t, `{"finishWithin":"1h","after":"import","schedule":"cron(30 0 * * ? *)"}`, func(s *exportJob) {
			s.addUpstream("import")
			start := time.Now().Truncate(time.Hour)
			s.setDeployed(start.Add(last - time.Minute))
			for tick := start; !tick.After(start.Add(last)); tick = tick.Add(time.Hour) {
				time.Sleep(time.Until(tick))
				s.complete("import", tick)
			}
			s.poll(5 * time.Minute)
			s.drain()
			s.wantPages(pages)
		})
	}
}

func TestDiscoveredJobWithInvalidAfterGetsNoTicks(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"1h","after":"import"}`, func(s *exportJob) {
		s.addUpstream("import")
		s.Account.Adopted("import") // without finishWithin
		s.poll(overdue.Every, "export is failing")
		nextTick := func() {
			tick := time.Now().Truncate(time.Hour).Add(time.Hour)
			time.Sleep(time.Until(tick))
			s.complete("import", tick)
			s.minute()
		}
		nextTick()
		s.wantPages(0)
		nextTick()
		if text := s.poll(overdue.Every, "export is overdue"); !strings.Contains(text, "does not catch up") {
			s.Errorf("the alert does not name the cause: %s", text)
		}
		s.drain()
		s.wantPages(0)

		s.addUpstream("import")
		s.poll(overdue.Every)
		s.drain()
		nextTick()
		s.wantPages(exportPages)
		s.poll(overdue.Every, "export recovered")
	})
}
