package acceptance

import (
	"context"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestForcedRerunAfterLostFirstEventsInventsNoMissedTicks(t *testing.T) {
	for name, c := range map[string]struct {
		rerunAt int
		tick    string
	}{
		"after a check":               {55, "02:15"},
		"before a check":              {36, "02:15"},
		"newest tick, before a check": {36, "02:30"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				s.Deploy(&simulation.Function{Name: "report", Schedule: quarterCron})
				s.Until(nightMinute(-5))
				s.Edit(func() { s.OtherObserver = func(context.Context, []byte) error { return nil } })
				s.Until(nightMinute(35))
				s.Edit(func() { s.OtherObserver = nil })
				s.Until(nightMinute(c.rerunAt))

				s.Want(exitOK, "run report --force --yes --tick "+c.tick)
				s.Pass(20 * time.Minute)

				s.Want(exitOK, "status --check")
				s.Want(exitOK, "why report", "Nothing to do.")
				s.WantMessages()
			})
		})
	}
}

// Early releases of the CLI pass --force to the function even if no tick has completed.
func TestForcedFirstRunListsTicksOfFailedDeployment(t *testing.T) {
	f := &simulation.Function{Schedule: quarterCron, Crashes: true}
	afterThreeTicks(t, f, func(s *simulation.Installation) {
		repairDeployment(s, f)
		payload, err := s.Job("report").Found.Payload(events.Tick{Time: nightMinute(30), Source: events.KindManual, Force: true})
		s.Must(err)
		s.Must(s.Invoke("report", payload).Err)
		s.Until(nightMinute(55))

		s.Want(exitFailed, "status report --check", "2 ticks were missed")
	})
}

var waitPattern = regexp.MustCompile(`Wait until (\S+ \d\d:\d\d) UTC`)

func TestWhySaysHowLongLambdaRetriesFirstTickOfRule(t *testing.T) {
	for name, c := range map[string]struct{ retrySucceeds, ranManually bool }{
		"retry succeeds":     {retrySucceeds: true},
		"retry fails":        {},
		"after a manual run": {retrySucceeds: true, ranManually: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
				if c.ranManually {
					runFirstTickManually(s)
				}
				s.Edit(func() { f.Crashes = true })
				s.Until(nightMinute(2))
				s.Edit(func() { f.Crashes = !c.retrySucceeds })

				advice := s.Want(exitFailed, "why report").Stdout
				command := printedRun(s, "report")
				match := waitPattern.FindStringSubmatch(advice)
				if match == nil {
					s.Fatalf("why does not say how long to wait:\n%s", advice)
				}
				until, err := time.Parse("2006-01-02 15:04", match[1])
				s.Must(err)

				s.Until(until)
				s.Edit(func() { f.Crashes = false })
				if out := s.Shell("why report"); waitPattern.MatchString(out.Stdout) {
					s.Errorf("why still says to wait:\n%s", out)
				}

				s.Shell(command) // after a successful retry, the run is a duplicate
				s.Pass(10 * time.Minute)
				wantNothingLeft(s, f)
			})
		})
	}
}

func TestWhyAdvisesNoWaitIfRetryCannotRepeatRun(t *testing.T) {
	for name, c := range map[string]struct {
		scheduler bool
		tick      int
	}{
		"first tick of a schedule": {true, 0},
		"second tick of a rule":    {false, 15},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				f := s.Deploy(&simulation.Function{Name: "report", Schedule: quarterCron, Scheduler: c.scheduler})
				s.Until(nightMinute(c.tick - 1))
				s.Edit(func() { f.Crashes = true })
				s.Until(nightMinute(c.tick + 2))
				s.Edit(func() { f.Crashes = false })

				advice := s.Want(exitFailed, "why report", "run report --tick").Stdout
				if strings.Contains(advice, "Wait until") {
					s.Error(advice)
				}

				runPrintedReruns(s, advice)
				s.Pass(5 * time.Minute)
				wantNothingLeft(s, f)
			})
		})
	}
}
