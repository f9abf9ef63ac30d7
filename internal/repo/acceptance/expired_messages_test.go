package acceptance

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// The handler ends like the samples pending.go and today.go.
func TestAlertForExpiredMessagesOffersClosure(t *testing.T) {
	f := &simulation.Function{Schedule: simulation.Hourly, Runtime: simulation.GoStart}
	afterFirstTick(t, f, func(s *simulation.Installation, f *simulation.Function) {
		due := s.NextDue(f, time.Now())
		f.Work = func(ctx context.Context, run *singleton.Run) error {
			if run.Tick.Sub(due) > time.Minute {
				return nil
			}
			return errors.Join(run.Commit(ctx), errors.New("10 unsent messages expired"))
		}
		s.PassTicks(f, 2)

		text := s.WantMessages("export completed despite an error")
		if !strings.Contains(text, "10 unsent messages expired") {
			s.Errorf("the alert does not name the messages:\n%s", text)
		}
		wantIncident(s, false)

		runAdvice(s, text, "--close")
		s.Want(0, "status --check")
	})
}

// runAdvice runs the first command of an alert that has the flag.
func runAdvice(s *simulation.Installation, alert, flag string) {
	s.Helper()
	for line := range strings.Lines(alert) {
		if args, isCommand := strings.CutPrefix(strings.TrimSpace(line), "solotick "); isCommand && strings.Contains(args, flag) {
			s.Want(0, strings.Replace(args, "...", "checked", 1)+" --yes")
			return
		}
	}
	s.Fatalf("no command has %s:\n%s", flag, alert)
}

func wantIncident(s *simulation.Installation, open bool) {
	s.Helper()
	if got := len(s.OpenIncidents()) > 0; got != open {
		s.Fatalf("an incident is open: %t, want %t; events: %+v", got, open, s.Alerts())
	}
}
