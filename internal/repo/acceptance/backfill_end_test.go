package acceptance

import (
	"regexp"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
)

var omittedTickCommand = regexp.MustCompile("warning: --to .*`(solotick .*)`")

// afterPausedTicks runs a test after a pause has dropped the ticks from 02:05 to 02:20, and 02:25 has completed.
func afterPausedTicks(t *testing.T, f *simulation.Function, test func(*simulation.Installation)) {
	t.Helper()
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		f.Name = "report"
		s.Deploy(f)
		s.Until(nightMinute(1))
		s.Want(exitOK, "pause report --reason move")
		s.Until(nightMinute(24))
		s.Want(exitOK, "resume report")
		s.Until(nightMinute(26))
		test(s)
	})
}

func TestRangeWarnsOfTickLaterInItsLastMinute(t *testing.T) {
	for name, f := range map[string]*simulation.Function{
		"plain":       {},
		"Go with gap": {Runtime: simulation.GoStart, Items: 1, Spec: `{"catchUp":"5m"}`},
	} {
		t.Run(name, func(t *testing.T) {
			f.Schedule = simulation.FiveMinutes
			afterPausedTicks(t, f, func(s *simulation.Installation) {
				out := s.Want(exitOK, "run report --from 02:05 --to 02:20 --force --yes", "3 of 3", "02:20:07 UTC")
				command := omittedTickCommand.FindStringSubmatch(out.Stderr)
				if command == nil {
					s.Fatalf("standard error has no command:\n%s", out)
				}
				if missing, _ := s.Audit(f, time.Now()); len(missing) != 1 {
					s.Errorf("missing %v, want only the last tick", missing)
				}

				s.Want(exitOK, command[1])
				s.Pass(5 * time.Minute)
				wantNothingLeft(s, f)
			})
		})
	}
}

func TestAdjacentRangesOfRateRepeatNoTick(t *testing.T) {
	f := &simulation.Function{Schedule: simulation.FiveMinutes}
	afterPausedTicks(t, f, func(s *simulation.Installation) {
		s.Want(exitCannotRun, "run report --from 02:05 --to 02:05 --force --yes", "--tick 2000-01-03T02:05:07Z")
		s.Want(exitOK, "run report --from 02:05 --to 02:10 --force --yes --json", "--tick 2000-01-03T02:10:07Z")

		for _, flags := range []string{"--from 02:10 --to 02:17", "--from 02:17 --to 02:20:59"} {
			if out := s.Want(exitOK, "run report --force --yes "+flags); omittedTickCommand.MatchString(out.Stderr) {
				s.Errorf("%s omits no tick:\n%s", flags, out)
			}
		}
		wantDoneOnce(s, f)
	})
}

func TestRangeOfCronRuleIncludesItsLastMinute(t *testing.T) {
	f := &simulation.Function{Schedule: "cron(0/5 * * * ? *)"}
	afterPausedTicks(t, f, func(s *simulation.Installation) {
		if out := s.Want(exitOK, "run report --from 02:05 --to 02:20 --force --yes"); omittedTickCommand.MatchString(out.Stderr) {
			s.Error(out)
		}
		wantDoneOnce(s, f)
	})
}
