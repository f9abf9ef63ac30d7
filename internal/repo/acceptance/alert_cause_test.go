package acceptance

// The person on call reads an alert before any command. It must say if its error may be fixed already, and must not
// lose an error that is current.

import (
	"bytes"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const noRunStarted = `no run has started since \S+ so the function may now be throttled or fail at startup; before that: `

var frequentReport = job.Spec{Name: "report", Schedule: simulation.FiveMinutes, Timeout: time.Minute}

// failOnce completes the tick at [simulation.Night], and lets the next tick fail once.
func (s *shop) failOnce(fault everydayFailure) {
	s.Until(simulation.Night)
	tick := s.NextDue(&simulation.Function{Schedule: s.spec.Schedule}, time.Now())
	s.deploy(fault.handler)
	s.Until(tick)
}

// nextMessage waits for the next message about the job.
func (s *shop) nextMessage() string {
	s.Helper()
	for range 26 * 6 {
		for _, m := range s.TakeMessages() {
			if strings.Contains(m.Subject, "report") {
				return m.Text
			}
		}
		s.Pass(10 * time.Minute)
	}

	s.Fatal("got no message")
	return ""
}

// wantOnlyCause checks that a message has a cause, and does not suspect a failed start.
func (s *shop) wantOnlyCause(message, cause string) {
	s.Helper()
	s.wantMatch("the alert", message, cause)
	if regexp.MustCompile(noRunStarted).MatchString(message) {
		s.Error("the alert suspects a failed start")
	}
}

func TestAlertSuspectsFailedStartAfterWrongFix(t *testing.T) {
	for name, spec := range map[string]job.Spec{"frequent": frequentReport, "long": longReport} {
		for _, fixed := range []everydayFailure{missingTable, outOfMemory} {
			inShop(t, name+"/"+fixed.name, spec, func(s *shop) {
				s.failOnce(fixed)
				s.deploy(nil)
				s.wantMatch("the alert", s.nextMessage(), noRunStarted)
			})
		}
	}
}

func TestAlertAfterResumeSuspectsFailedStart(t *testing.T) {
	inShop(t, "long", longReport, func(s *shop) {
		s.failOnce(missingTable)
		s.wantOnlyCause(s.nextMessage(), missingTable.cause)

		s.deploy(nil)
		s.followAdvice()
		s.wantMatch("the alert", s.nextMessage(), noRunStarted)
	})
}

func TestAlertKeepsErrorIfLaterInvocationIsLost(t *testing.T) {
	for name, spec := range map[string]job.Spec{"frequent": frequentReport, "long": longReport} {
		inShop(t, name, spec, func(s *shop) {
			s.failOnce(missingTable)
			s.Edit(func() {
				s.DropTicks = true
				s.Intercept = func(string, []byte) bool { return true }
			})
			s.wantMatch("the alert", s.nextMessage(), missingTable.cause)
		})
	}
}

// The upstream job completes just before each check, so the latest attempt is too recent to show a failed start.
func TestReminderSuspectsFailedStartAfterUpstreamCompletes(t *testing.T) {
	inShop(t, "after", afterReport, func(s *shop) {
		s.DeployJob(manifest.Job{Spec: job.Spec{Name: "import", Schedule: simulation.Hourly}}).Work = handlerReturning(nil)
		s.deploy(missingTable.handler)
		s.Until(simulation.Night.Add(150 * time.Minute))

		s.deploy(nil)
		s.Edit(func() { s.CheckEvery = time.Hour })
		s.TakeMessages()
		s.wantMatch("the reminder", s.nextMessage(), noRunStarted)
	})
}

func TestAlertOfLongJobSuspectsDeniedLock(t *testing.T) {
	inShop(t, "long", longReport, func(s *shop) {
		s.Until(simulation.Night)
		s.DB.Inject(dynamotest.Fault{
			Kind: dynamotest.FaultError, Code: "AccessDeniedException", Count: -1,
			Match: func(r dynamotest.FaultRequest) bool { // only a run's requests have its log stream
				return bytes.Contains(r.Body, []byte("reportFunction")) && bytes.Contains(r.Body, []byte("LOCK#"))
			},
		})
		s.wantMatch("the alert", s.nextMessage(), `unable to acquire its lock`)
	})
}

func TestAlertNamesEditedSchedule(t *testing.T) {
	inShop(t, "frequent", frequentReport, func(s *shop) {
		s.Until(simulation.Night)
		s.EditTrigger("report", func(schedule accounttest.Object) { schedule["ScheduleExpression"] = "rate(5 days)" })
		s.wantMatch("the alert", s.nextMessage(), `its schedule is rate\(5 days\) in UTC, but the observer expects rate\(5 minutes\)`)
	})
}

func TestAlertBlamesEditedScheduleForMissingRun(t *testing.T) {
	inShop(t, "frequent", frequentReport, func(s *shop) {
		s.failOnce(missingTable)
		s.EditTrigger("report", func(schedule accounttest.Object) { schedule["ScheduleExpression"] = "rate(5 days)" })
		s.wantOnlyCause(s.nextMessage(), missingTable.cause)
	})
}

func TestAlertOffersToSkipItemOnlyAsLastResort(t *testing.T) {
	inBilling(t, "error", billingJobs[2], func(b *billing) {
		b.deployFault(missingGrant)
		b.wantMatch("the alert", b.nextMessage(), `If you cannot fix the data or the code.*--skip-item`)
	})
}
