package acceptance

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/repo/simulation"
)

const repairLink = "docs/repairs.md#repair-a-lock"

// Removing the attribute, renaming the job or forcing a run would repeat all earlier work.
func TestInvalidLockAdviceLeadsToRepair(t *testing.T) {
	harmful := regexp.MustCompile(`remove it|another lock name, or|unless it is forced`)
	for name, c := range map[string]struct{ kind, partition, attribute string }{
		"tick of a plain function": {kind: "plain", attribute: "tick"},
		"tick of a Go job":         {kind: "go", attribute: "tick"},
		"tick of a long job":       {kind: "long", attribute: "tick"},
		"token of a Go job":        {kind: "go", attribute: "fence"},
		"token of a partition":     {kind: "partitioned", partition: "#p01", attribute: "fence"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				f := drillKinds[c.kind]
				f.Name = "report"
				f.Schedule = simulation.Hourly
				s.Deploy(&f)
				s.PassTicks(&f, 1)

				lock := (&drill{f: f}).lock() + c.partition
				item := lockItem(s, lock)
				item[c.attribute] = attribute.String("2026-12-30")
				s.Must(s.DB.Put("solotick", item))
				s.PassTicks(&f, 2)

				outputs := []string{
					s.Want(exitFailed, "why report", repairLink, "aws dynamodb get-item", `"LOCK#`+lock+`"`).Stdout,
					s.Want(exitOK, "status report", repairLink).Stdout,
				}
				for _, m := range s.Messages() {
					outputs = append(outputs, m.Text)
				}
				for _, text := range outputs {
					if advice := harmful.FindString(text); advice != "" {
						s.Errorf("the advice has %q:\n%s", advice, text)
					}
					if c.kind != "plain" && strings.Contains(text, "--force") { // a plain function has no interval
						s.Errorf("the advice has a forced run:\n%s", text)
					}
				}
			})
		})
	}
}

func TestSkipOffersToCloseOnlyTicksThatItSkipped(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Runtime: simulation.GoStart, Items: 2})
		s.PassTicks(f, 1)
		f.Fails = true
		s.PassTicks(f, 1)
		s.Want(exitOK, "pause report --reason blocked")

		if out := s.Want(exitOK, "progress report --skip --reason abandoned"); strings.Contains(out.String(), "--close") {
			s.Errorf("the command offers to close abandoned work:\n%s", out)
		}

		s.PassTicks(f, 2)
		out := s.Want(exitOK, "progress report --skip --tick 05:00 --reason done", "Only if that work is already done", "--close")
		s.Shell(quotedCommand(out.Stdout))
		s.Want(exitFailed, "why report --at 03:00", "--force")
	})
}

func TestStartFromRejectsOwnLock(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Runtime: simulation.GoStart})
		s.PassTicks(f, 1)

		// The manual's remedy for "already has progress" would erase the only copy of the tick.
		out := s.Want(exitCannotRun, "progress report --reason move --start-from "+(&drill{f: *f}).lock(), "own lock")
		if strings.Contains(out.Stderr, "already has progress") {
			s.Error(out)
		}
	})
}

func TestStartFromRejectsFutureTick(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		old := s.Deploy(&simulation.Function{Name: "export", Runtime: simulation.GoStart, Schedule: simulation.Hourly})
		s.PassTicks(old, 1)
		lock := s.Job("export").Spec.Name
		item := lockItem(s, lock)
		item["tick"] = attribute.Number(time.Now().AddDate(1, 0, 0).UnixMilli())
		s.Must(s.DB.Put("solotick", item))
		renamed := s.Deploy(&simulation.Function{Name: "renamed", Runtime: simulation.GoStart, Schedule: simulation.Hourly})

		s.Want(exitCannotRun, "progress renamed --reason rename --start-from "+lock, "is in the future")

		s.PassTicks(renamed, 1)
		wantDoneOnce(s, renamed)
	})
}

func TestForcePromptDoesNotCallManualRunRerun(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "export", Schedule: simulation.Hourly, Scheduler: true})
		s.PassTicks(f, 1)
		f.Fails = true
		s.PassTicks(f, 1)
		f.Fails = false
		s.Want(exitOK, "run export --tick 03:00 --by bob")
		s.PassTicks(f, 1)

		s.Answers = "n\n"
		s.Want(exitFailed, "run export --tick 03:00 --force", "was already run manually at", "by bob")
	})
}

// quotedCommand returns the first command that a message quotes, or "".
func quotedCommand(message string) string {
	_, rest, _ := strings.Cut(message, "`")
	command, _, _ := strings.Cut(rest, "`")
	return command
}
