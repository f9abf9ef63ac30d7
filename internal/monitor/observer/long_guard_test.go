package observer_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
)

const noLockAlert = "either takes no lock or fails at startup"

// deploy sets the modification time of a function, and lets a second pass before and after it.
func (s *exportJob) deploy(target string) {
	time.Sleep(time.Second)
	s.Account.Functions[target]["LastModified"] = simulation.LastModified(time.Now())
	time.Sleep(time.Second)
}

// withoutRuns runs the observer's schedule while invocations of the function leave no record. It
// returns the number of those invocations and the text of the alerts.
func (s *exportJob) withoutRuns(d time.Duration) (invocations int, alerts string) {
	s.Helper()
	s.TakeMessages()
	for end := time.Now().Add(d); time.Now().Before(end); {
		at := time.Now().Truncate(overdue.WorkEvery).Add(overdue.WorkEvery)
		time.Sleep(time.Until(at))
		s.Must(s.Observer.Handle(s.Context(), []byte(`{"overdue":[],"time":"`+at.UTC().Format(time.RFC3339)+`"}`)))
	}
	for _, m := range s.Messages() {
		alerts += m.Text
	}
	invocations, s.queue = len(s.queue), nil
	return invocations, alerts
}

// completeTick completes the tick at the start of the test, which proves the deployed code.
func (s *exportJob) completeTick() {
	s.Helper()
	due := time.Now().Truncate(time.Hour)
	s.deploy(s.target)
	s.poll(0)
	s.deliverAt(due)
	s.wantPages(exportPages)
	clear(s.pages)
}

func TestUndeliveredTickNeedsRunSinceDeployment(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for name, c := range map[string]struct {
		given   func(*exportJob)
		started bool
	}{
		"settings deployed before the code": {func(s *exportJob) { s.deploy("export") }, false},
		"code rolled back":                  {func(s *exportJob) { s.completeTick(); s.deploy("export") }, false},
		"alias moved to an older version": {func(s *exportJob) {
			s.target = "export:live"
			s.Account.Go(s.target, s.spec)["Timeout"] = 60
			s.Account.Rule("hourly", "cron(0 * * * ? *)", s.target, "")
			s.completeTick()
			s.Account.Functions[s.target]["LastModified"] = "1999-01-01T00:00:00.000+0000"
		}, false},
		"run since the deployment": {(*exportJob).completeTick, true},
		"runtime that starts the wrapper": {func(s *exportJob) {
			tags := s.Account.Functions["export"]["Tags"]
			s.Account.Adopted("export", "SOLOTICK_SPEC="+s.spec)["Tags"] = tags
			s.deploy("export")
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			inExportJob(t, `{"finishWithin":"6h"}`, func(s *exportJob) {
				c.given(s)
				n, alerts := s.withoutRuns(80 * time.Minute)
				if (c.started && n < 3) || (!c.started && n > 0) || strings.Contains(alerts, noLockAlert) == c.started {
					t.Errorf("%d invocations, alerts %q", n, alerts)
				}
			})
		})
	}
}

func TestUnfinishedTickGetsOneInvocationAfterRollback(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	for name, spec := range map[string]string{"plain": `{"finishWithin":"6h"}`, "partitions": `{"finishWithin":"6h","partitions":3}`} {
		for when, discovered := range map[string]bool{"before discovery": false, "after discovery": true} {
			t.Run(name+" "+when, func(t *testing.T) {
				inExportJob(t, spec, func(s *exportJob) {
					s.deploy("export")
					s.poll(0)
					s.loseNext = true
					s.deliver()
					if s.deploy("export"); discovered {
						s.poll(0)
					}
					if n, alerts := s.withoutRuns(15 * time.Minute); n != 1 || !strings.Contains(alerts, noLockAlert) {
						t.Fatalf("%d invocations, alerts %q", n, alerts)
					}
					s.deploy("export") // the code takes the lock again
					for range 2 {
						time.Sleep(time.Hour) // the longest retry delay
						s.minute()
					}
					s.wantPages(exportPages * (1 + 2*strings.Count(spec, "partitions")))
				})
			})
		}
	}
}

func TestUnfinishedTickContinuesAfterAliasMovesBack(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"6h"}`, func(s *exportJob) {
		s.target = "export:live"
		s.Account.Go(s.target, s.spec)["Timeout"] = 60
		s.Account.Rule("hourly", "cron(0 * * * ? *)", s.target, "")
		s.deploy(s.target)
		working := s.Account.Functions[s.target]["LastModified"]
		s.poll(0)
		s.loseNext = true
		s.deliver()
		s.deploy(s.target) // this version fails at startup
		if n, _ := s.withoutRuns(15 * time.Minute); n != 1 {
			t.Fatalf("%d invocations", n)
		}
		s.Account.Functions[s.target]["LastModified"] = working
		time.Sleep(time.Hour) // the longest retry delay
		s.minute()
		s.wantPages(exportPages)
	})
}

// addFollower deploys the function "report", which runs after "export", and takes its invocations.
func (s *exportJob) addFollower() (invocations *int) {
	invocations, invoke := new(int), s.Intercept
	s.Account.Go("report", `{"finishWithin":"6h","after":"export"}`)
	s.deploy("report")
	s.Intercept = func(target string, payload []byte) bool {
		if target != "report" {
			return invoke(target, payload)
		}
		*invocations++
		return true
	}
	return invocations
}

func TestAfterTickGetsOneInvocationWithoutRun(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	inExportJob(t, `{"finishWithin":"6h"}`, func(s *exportJob) {
		invocations := s.addFollower()
		s.completeTick()
		s.withoutRuns(3 * time.Minute) // a denied invocation does not count
		s.Account.Functions["report"]["Tags"] = accounttest.Object{installation.ContinueTag: installation.ContinueTagValue}
		s.Account.Fail("Invoke", "ResourceConflictException") // nor does one that Lambda rejects
		s.withoutRuns(7 * time.Minute)
		s.Account.Fail("Invoke", "")
		if s.withoutRuns(49 * time.Minute); *invocations != 1 {
			t.Fatalf("%d invocations for the first tick", *invocations)
		}
		time.Sleep(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour)))
		s.deliver()
		if s.withoutRuns(50 * time.Minute); *invocations != 2 {
			t.Errorf("%d invocations for two ticks", *invocations)
		}
	})
}

func TestAfterJobWithoutRunAlerts(t *testing.T) {
	t.Parallel()
	inExportJob(t, `{"finishWithin":"6h"}`, func(s *exportJob) {
		invocations := s.addFollower()
		s.Account.Functions["report"]["Tags"] = s.Account.Functions["export"]["Tags"]
		s.completeTick()
		if _, alerts := s.withoutRuns(20 * time.Minute); *invocations != 1 || !strings.Contains(alerts, noLockAlert) {
			t.Errorf("%d invocations, alerts %q", *invocations, alerts)
		}
	})
}
