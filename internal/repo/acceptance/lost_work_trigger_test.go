package acceptance

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// loseTicksOfTrigger disables an hourly function's trigger for three ticks, and waits for the alert that names them.
func loseTicksOfTrigger(s *simulation.Installation, spec string) *simulation.Function {
	f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Spec: spec, Items: 2})
	s.PassTicks(f, 2)
	s.Disable("report")
	s.PassTicks(f, 3)
	s.Enable("report")
	s.PassTicks(f, 1)
	return f
}

func TestTicksOfRestoredTriggerAreListed(t *testing.T) {
	for _, spec := range []string{"", `{"policy":"skip_when_alive"}`} {
		simulate(t, func(s *simulation.Installation) {
			f := loseTicksOfTrigger(s, spec)
			wantLostWork(s, "report")
			s.Want(exitOK, "why report", "3 ticks were missed", "while the trigger was off")
			if open := s.OpenIncidents(); len(open) > 0 {
				s.Errorf("got the open incidents %v", open)
			}

			followWhyUntilDone(s, "report")
			wantDoneOnce(s, f)
			wantNoLostWork(s, "report")
		})
	}
}

func TestTicksThatNextRunCoversAreNotListed(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := loseTicksOfTrigger(s, longSpec)
		wantDoneOnce(s, f)
		wantNoLostWork(s, "report")
	})
}

func TestLaterRecoveryDoesNotRepeatCommandOfOutage(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := loseTicksOfTrigger(s, "")
		f.Fails = true
		s.PassTicks(f, 1)
		f.Fails = false
		s.PassTicks(f, 3)

		for _, m := range s.Messages() {
			followRuns(s, m.Text)
		}
		wantDoneOnce(s, f)
	})
}

func TestTicksOfRestoredTriggerAreListedAfterFailedWrite(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		listsOutage := func(r dynamotest.FaultRequest) bool {
			return strings.Contains(string(r.Body), `\"cause\":\"disabled\"`)
		}
		s.DB.Inject(dynamotest.Fault{Operation: "PutItem", Match: listsOutage, Kind: dynamotest.FaultError, Code: "AccessDeniedException"})
		f := loseTicksOfTrigger(s, "")
		s.TakeObserverErrors()
		if !slices.ContainsFunc(s.DB.Requests(), func(r dynamotest.Request) bool { return r.Fault == dynamotest.FaultError }) {
			s.Fatal("no write has failed")
		}

		followWhyUntilDone(s, "report")
		wantDoneOnce(s, f)
	})
}

// The edit can have preceded the last tick before the check that saw it.
func TestTickThatEditMayHaveRemovedIsNotListed(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: "cron(5 * * * ? *)"})
		s.Until(nightMinute(70))
		s.Disable("report")
		s.Until(nightMinute(243))
		s.Reschedule(f, "cron(35 * * * ? *)")
		s.Enable("report")
		s.PassTicks(f, 2)

		s.Want(exitOK, "why report", "2 ticks were missed")
		followWhyUntilDone(s, "report")
		wantDoneOnce(s, f)
	})
}

// The operator runs every command of every alert, at random times, and then every command of why. In a third of
// the cases, the operator reads only why.
func TestOperatorRecoversFromRandomTriggerOutages(t *testing.T) {
	slow.SkipIfRace(t)
	first := seed.First(t)
	for i := range seed.Cases(t, 15) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(first, uint64(i)))
			simulate(t, func(s *simulation.Installation) { playTriggerOutages(s, random, i%3 > 0) })
		})
	}
}

func playTriggerOutages(s *simulation.Installation, random *rand.Rand, readsAlerts bool) {
	schedules := []string{simulation.Hourly, "cron(17 * * * ? *)", "cron(3/20 * * * ? *)", "cron(8,28 * * * ? *)"}
	f := s.Deploy(&simulation.Function{Name: "report", Schedule: schedules[random.IntN(len(schedules))], Scheduler: random.IntN(2) == 0})
	passUpTo := func(minutes int) { s.Pass(time.Duration(1+random.IntN(minutes)) * time.Minute) }
	followAlerts := func() {
		for _, m := range s.TakeMessages() {
			followRuns(s, m.Text)
		}
	}
	s.PassTicks(f, 2)

	for range 1 + random.IntN(3) {
		passUpTo(90)
		if random.IntN(3) == 0 {
			s.DeleteTrigger("report")
			passUpTo(240)
			s.Deploy(f)
		} else {
			s.Disable("report")
			passUpTo(240)
			s.Enable("report")
		}

		passUpTo(120)
		if readsAlerts && random.IntN(2) == 0 {
			followAlerts()
		}
	}

	s.Pass(3 * time.Hour)
	if readsAlerts {
		followAlerts()
	}
	followWhyUntilDone(s, "report")
	s.Pass(15 * time.Minute)

	wantDoneOnce(s, f)
	s.Want(exitOK, "status --check")
	for _, open := range s.OpenIncidents() {
		s.Errorf("an incident is open: %s", strings.TrimSpace(open.Summary))
	}
}
