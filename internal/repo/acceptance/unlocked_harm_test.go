package acceptance

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// Locking an unlisted input automatically would fail the tests in this file.

func TestDirectCallsWithTriggersInputStayConcurrent(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Nightly, Input: "{}", Takes: 5 * time.Second})
		s.Until(nightMinute(33))

		s.ResetCalls()
		for range 10 {
			s.Go(func() {
				if err := s.Invoke("report", []byte("{}")).Err; err != nil {
					s.Errorf("a call failed: %v", err)
				}
			})
		}
		s.Pass(time.Minute)

		if peak := s.PeakConcurrency(); peak != 10 {
			s.Errorf("%d calls ran concurrently, want 10", peak)
		}
	})
}

func TestAcceptedClockReaderLosesNoMinute(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		runs := map[int]int{} // by the minute that the handler has read
		f := &simulation.Function{Name: "report", Schedule: simulation.EveryMinute, Timeout: 15 * time.Minute, Input: `"schedule:run"`}
		f.Work = func(context.Context, *singleton.Run) error {
			minute := int(time.Now().Truncate(time.Minute).Sub(simulation.Night) / time.Minute)
			s.Edit(func() { runs[minute]++ })
			if minute == 15 {
				time.Sleep(5 * time.Minute)
			}
			return nil
		}
		s.Deploy(f)
		s.Until(nightMinute(5))
		s.Want(exitOK, closingCommand.FindString(s.WantMessages("report bypasses the lock")))

		s.Until(nightMinute(25))
		s.WantMessages("report had its incident closed")
		for minute := range 25 {
			if runs[minute] != 1 {
				s.Errorf("minute %d ran %d times", minute, runs[minute])
			}
		}
	})
}

// useZappaInput gives a rule the input transformer that Zappa creates.
func useZappaInput(s *simulation.Installation, name string) {
	paths := accounttest.Object{}
	fields := []string{`"kwargs": {}`}
	for field := range strings.FieldsSeq("time detail-type source account region detail version resources id") {
		paths[field] = "$." + field
		fields = append(fields, fmt.Sprintf("%q: <%s>", field, field))
	}

	s.EditTrigger(name, func(rule accounttest.Object) {
		rule["Targets"] = []accounttest.Object{{
			"Arn":              accounttest.FunctionARN + name,
			"InputTransformer": accounttest.Object{"InputPathsMap": paths, "InputTemplate": "{" + strings.Join(fields, ", ") + "}"},
		}}
	})
}

func TestZappaJobTakesLockAndObeysPause(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		s.Deploy(&simulation.Function{Name: "shop", Schedule: simulation.Hourly})
		useZappaInput(s, "shop")
		wantAbsent(s, s.Want(exitOK, "scan", "Zappa").String(), "remove") // Zappa allows no change of the input

		s.Until(nightMinute(15))
		s.Want(exitOK, "pause shop --reason migration")
		s.Until(nightMinute(75))

		s.WantMessages()
		if calls := s.Calls()["shop"]; calls != 1 {
			s.Errorf("%d calls, want only the call before the pause", calls)
		}
	})
}
