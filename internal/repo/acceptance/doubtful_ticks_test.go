package acceptance

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

func TestDisabledTriggerConfirmsNoTickOfReplacedSchedule(t *testing.T) {
	slow.SkipIfShort(t)
	afterFirstTick(t, &simulation.Function{Schedule: simulation.EveryMinute}, func(s *simulation.Installation, f *simulation.Function) {
		s.Until(time.Now().Truncate(10 * time.Minute).Add(10 * time.Minute))
		s.Reschedule(f, "cron(0/5 * * * ? *)")
		s.Pass(6 * time.Minute)
		s.Disable(f.Name)
		s.Pass(12 * time.Minute)
		s.Enable(f.Name)
		s.Pass(30 * time.Minute)
		s.Want(exitFailed, "status export --check", "1 tick was missed: 2000-01-03T02:25:00Z") // of the new schedule
	})
}

func TestRunDueOmitsTickThatBecomesDoubtfulDuringItsDelay(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly})
		s.DropTicks = true
		s.Until(s.NextDue(f, time.Now()).Add(time.Minute))
		s.Go(func() {
			time.Sleep(time.Minute)
			isQuery := func(r dynamotest.FaultRequest) bool { return r.Operation == "Query" }
			s.DB.Inject(dynamotest.Fault{Kind: dynamotest.FaultError, Count: -1, Code: "AccessDeniedException", Match: isQuery})
		})
		if out := s.Want(exitOK, "run --due --yes"); !strings.Contains(out.Stdout, "1 not run") {
			s.Errorf("the tick has run:\n%s", out)
		}
		wantRuns(s)
	})
}

func TestStatusDuringPauseDoesNotSayThatPauseEnded(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Hourly}, func(s *simulation.Installation, f *simulation.Function) {
		s.Want(exitOK, "pause export --reason repair")
		s.PassTicks(f, 2)
		if out := s.Want(exitOK, "status export", "2 ticks were missed"); strings.Contains(out.Stdout, "ended") {
			s.Error(out)
		}
	})
}

func TestPauseWarnsAboutHolderThatIgnoresIt(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.Want(exitOK, "progress sweeper --table solotick --skip --tick now --reason 'make it a job'")

		lease, err := s.Locks.Acquire(s.Context(), "sweeper", 30*time.Second)
		s.Must(err)
		s.Want(exitOK, "pause sweeper --table solotick --reason repair", "ignores a pause")
		s.Must(lease.Release(s.Context()))
		if out := s.Want(exitOK, "pause sweeper --table solotick --reason repair --replace"); strings.Contains(out.String(), "ignores") {
			s.Error(out)
		}
	})
}

func TestReleaseSaysHowToEndHolderThatIgnoresStop(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		lease, err := s.Locks.Acquire(s.Context(), "sweeper", 30*time.Second)
		s.Must(err)
		s.Want(exitFailed, "release sweeper --table solotick --reason repair", "terminate its process")
		s.Must(lease.Release(s.Context()))
	})
}
