package observer_test

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/observer"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestDiscoveredJobIsContinued(t *testing.T) {
	t.Parallel()
	for spec, partitions := range map[string]int{
		`{"finishWithin":"1h"}`: 0, `{"finishWithin":"1h","partitions":4}`: 4, `{"name":"export","timeout":"1m","finishWithin":"1h","partitions":2}`: 2,
	} {
		inExportJob(t, spec, func(s *exportJob) {
			s.poll(0)
			s.RestartObserver()
			listings := s.Account.Calls["ListRules"]
			s.deliver()
			s.wantPages(max(partitions, 1) * exportPages)
			if s.finals != min(partitions, 1) || s.Account.Calls["ListRules"] != listings {
				s.Errorf("%s: %d final steps, requests %v", spec, s.finals, s.Account.Calls)
			}
			s.poll(overdue.Every)
		})
	}
}

func TestContinuationInvokesAlias(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"1h"}`, func(s *exportJob) {
		s.target = "export:live"
		s.Account.Go(s.target, s.spec)
		s.Account.Rule("hourly", "cron(0 * * * ? *)", s.target, "")
		s.deliver()
		s.wantPages(exportPages)
	})
}

func TestEventFromUnknownJobPromptsOneDiscovery(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"1h","partitions":2}`, func(s *exportJob) {
		for _, name := range []string{"other", accounttest.FunctionARN + "export"} { // these locks have no unfinished tick
			s.Must(s.Publish(s.Context(), events.RunEnded{Header: events.Header{Job: name, RunID: "1", At: time.Now()}, Outcome: "continued"}))
			if err := s.DeliverHeld(); err != nil || len(s.Account.Calls) != 0 {
				s.Fatalf("error %v, requests %v", err, s.Account.Calls)
			}
		}
		s.deliver()
		s.wantPages(2 * exportPages)
		if calls := s.Account.Calls; calls["ListRules"] != 1 || calls["ListFunctions"] != 1 {
			s.Errorf("requests %v", calls)
		}
	})
}

func TestEveryMinuteCheckContinuesWithoutDiscovery(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"1h"}`, func(s *exportJob) {
		s.poll(0)
		s.RestartObserver()
		before := maps.Clone(s.Account.Calls)
		if s.minute(); !maps.Equal(before, s.Account.Calls) {
			s.Errorf("an idle check made requests: %v", s.Account.Calls)
		}
		s.loseNext = true
		s.deliver()
		s.wantPages(1)
		s.minute()
		s.wantPages(exportPages)
		if s.Account.Calls["ListRules"] != before["ListRules"] {
			s.Errorf("requests %v", s.Account.Calls)
		}
	})
}

func TestMissingTagIsNamedInAlert(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"1h"}`, func(s *exportJob) {
		tags := s.Account.Functions["export"]["Tags"]
		delete(s.Account.Functions["export"], "Tags")
		s.poll(0)
		s.deliver()
		for range 5 {
			s.minute()
		}
		s.wantPages(1)
		if got := s.Messages(); len(got) != 1 || !strings.Contains(got[0].Text, "solotick:continue=true") {
			s.Fatalf("alerts %v", got)
		}
		s.Account.Functions["export"]["Tags"] = tags
		for range 10 {
			s.minute()
		}
		s.wantPages(exportPages)
		s.poll(0, "export recovered")
	})
}

func TestRemovedTriggerOfUnfinishedTickAlerts(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"1h"}`, func(s *exportJob) {
		s.poll(0)
		s.loseNext = true
		s.deliver()
		s.Account.Rule("renamed", "cron(0 * * * ? *)", "export", "")
		delete(s.Account.Rules, "hourly")
		if text := s.poll(0, "export disappeared"); !strings.Contains(text, "tick 2000-01-01T00:00:00Z is unfinished") {
			s.Error(text)
		}
		s.minute()
		s.wantPages(1)
	})
}

func TestFailedDiscoveryKeepsContinuing(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"1h"}`, func(s *exportJob) {
		s.poll(0)
		s.loseNext = true
		s.deliver()
		s.Account.Deny = "ListRules"
		s.poll(overdue.Every)
		s.drain()
		s.wantPages(exportPages)
	})
}

func TestUndeliveredTickNeedsEnabledTrigger(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change func(*accounttest.Account)
		alerts []string
		pages  int
	}{
		"enabled":    {func(*accounttest.Account) {}, nil, exportPages},
		"disabled":   {func(a *accounttest.Account) { a.Rules["hourly"]["State"] = "DISABLED" }, []string{"export is disabled"}, 0},
		"removed":    {func(a *accounttest.Account) { delete(a.Rules, "hourly") }, nil, 0}, // the alert needs a second check,
		"unreadable": {func(a *accounttest.Account) { a.Deny = "ListRules" }, nil, 0},
	} {
		t.Run(name, func(t *testing.T) {
			inExportJob(t, `{"finishWithin":"1h"}`, func(s *exportJob) {
				s.completeTick()
				test.change(s.Account)
				s.poll(time.Hour+overdue.Every, test.alerts...)
				s.drain()
				s.wantPages(test.pages)
			})
		})
	}
}

// Lambda can queue a throttled function's event for hours, and a rule fires at any second of its
// minute.
func TestLateRuleEventDoesNotRepeatTickThatObserverStarted(t *testing.T) {
	t.Parallel()
	for _, second := range []time.Duration{0, 10 * time.Second, 59 * time.Second} {
		inExportJob(t, `{"finishWithin":"1h"}`, func(s *exportJob) {
			due := time.Now().Truncate(time.Hour).Add(time.Hour)
			s.completeTick()
			s.poll(time.Hour + overdue.Every)
			s.drain()
			s.wantPages(exportPages)
			s.deliverAt(due.Add(second))
			s.wantPages(exportPages)
		})
	}
}

func TestNewJobsShareOneDiscovery(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"1h"}`, func(s *exportJob) {
		s.poll(0)
		invoked := map[string]int{}
		s.Intercept = func(target string, _ []byte) bool {
			invoked[target]++
			return true
		}
		s.Account.Latency = 75 * time.Millisecond
		instances := map[*observer.Observer][]byte{}
		for i := range 10 {
			name := fmt.Sprint("new-", i)
			s.Deploy(&simulation.Function{Name: name, Runtime: simulation.GoWrap, Spec: s.spec, Schedule: hourlyCron, Work: s.writePage})
			s.Fire(name, midnight)
			s.Settle()
			s.RestartObserver()
			instances[s.Observer] = s.Held[slices.IndexFunc(s.Held, func(event []byte) bool { return bytes.Contains(event, []byte(events.TypeRunEnded)) })]
			s.Held = nil
		}
		clear(s.Account.Calls)
		var running sync.WaitGroup
		for o, event := range instances {
			running.Go(func() {
				if err := o.Handle(s.Context(), event); err != nil {
					t.Error(err)
				}
			})
		}
		running.Wait()
		if s.minute(); s.Account.Calls["ListRules"] != 1 || len(invoked) != 10 {
			t.Errorf("requests %v, invoked %v", s.Account.Calls, invoked)
		}
	})
}
