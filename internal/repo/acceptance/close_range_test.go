package acceptance

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestCloseRangeKeepsTickThatFailsLater(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := failTicks(s, &simulation.Function{Timeout: 2 * time.Minute}, 2)
		f.Takes = 90 * time.Second
		f.Fails = true
		s.Until(s.NextDue(f, time.Now()).Add(30 * time.Second))
		s.Want(exitOK, closeExport+"today..today")

		s.Pass(15 * time.Minute)
		f.Fails = false
		s.PassTicks(f, 1)
		s.Want(exitFailed, "status export --check", "1 tick was missed: 2000-01-03T05:00:00Z")
	})
}

func TestForcedRangeWarnsOfTickThatLambdaHasRetried(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := failTicks(s, &simulation.Function{}, 2)
		f.Fails = true
		s.Until(s.NextDue(f, time.Now()).Add(30 * time.Second))
		const rerun = "run export --from 2000-01-03T03:00:00Z --to 2000-01-03T05:00:00Z --force"
		s.Want(exitOK, "status export", rerun)

		f.Fails = false
		s.Pass(5 * time.Minute)
		s.Answers = "n\n"
		s.Want(exitFailed, rerun, "probably completed: the tick of 2000-01-03 05:00 UTC")
	})
}

func TestClosedGapStaysClosedAfterScheduleEdit(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := failTicks(s, &simulation.Function{Runtime: simulation.GoStart}, 1)
		s.Want(exitOK, "progress export --skip --reason 'the source data is lost'")
		s.Want(exitOK, closeExport+"03:00")
		s.PassTicks(f, 1)
		s.Want(exitOK, "why export", "Nothing to do.")

		s.Reschedule(f, "cron(45 * * * ? *)")
		s.PassTicks(f, 2)
		s.Want(exitOK, "why export", "Nothing to do.")
	})
}

func TestWhyAdvisesNoRerunOfNewDueTimeInClosedGap(t *testing.T) {
	for name, f := range map[string]*simulation.Function{"plain function": {}, "Go job": {Runtime: simulation.GoStart}} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				failTicks(s, f, 1)
				s.Want(exitOK, "progress export --skip --reason 'the work is done'")
				s.Want(exitOK, closeExport+"03:00")

				s.Reschedule(f, "cron(45 * * * ? *)")
				s.Pass(12 * time.Minute)

				out := s.Want(exitOK, "why export", "02:45 UTC was skipped", "Nothing to do", "closed it")
				if strings.Contains(out.Stdout, "--force") {
					s.Errorf("why advises a rerun:\n%s", out.Stdout)
				}
			})
		})
	}
}

// The operator sets the last completed tick twice, with no run in between. The lock item joins the two gaps.
func TestJoinedGapIsClosedOnlyIfBothPartsAre(t *testing.T) {
	for name, c := range map[string]struct{ closesFirst, closesSecond, wantRerun bool }{
		"both parts":  {closesFirst: true, closesSecond: true},
		"first part":  {closesFirst: true, wantRerun: true},
		"second part": {closesSecond: true, wantRerun: true},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				f := failTicks(s, &simulation.Function{Runtime: simulation.GoStart}, 4)
				skipTo := func(tick string) (closeCommand string) {
					return quotedCommand(s.Want(exitOK, "progress export --skip --reason done --tick "+tick).Stdout)
				}

				closeFirst := skipTo("2000-01-03T04:00:07Z")
				if c.closesFirst {
					s.Want(exitOK, closeFirst)
				}

				closeSecond := skipTo("2000-01-03T06:00:07Z")
				switch {
				case c.closesFirst && c.closesSecond:
					s.Want(exitOK, closeSecond)
				case c.closesSecond:
					s.Want(exitCannotRun, closeSecond, "close as a whole")
				}

				for _, schedule := range []string{f.Schedule, "cron(45 * * * ? *)"} {
					s.Reschedule(f, schedule)
					s.PassTicks(f, 1)
					why := s.Shell("why export").Stdout
					if advisesRerun := strings.Contains(why, "--force"); advisesRerun != c.wantRerun {
						s.Errorf("with %s, advisesRerun is %t, want %t:\n%s", schedule, advisesRerun, c.wantRerun, why)
					}
				}
			})
		})
	}
}
