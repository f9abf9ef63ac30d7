package acceptance

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
)

// disappearance returns the first line and the run commands of the only alert that says "disappeared".
func disappearance(s *simulation.Installation) (firstLine string, runs []string) {
	s.Helper()
	for _, m := range s.TakeMessages() {
		if !strings.HasSuffix(m.Subject, "disappeared") {
			continue
		}
		firstLine, _, _ = strings.Cut(m.Text, "\n")
		for line := range strings.Lines(m.Text) {
			if step := (adviceStep{Command: strings.TrimSpace(line)}); step.has("run") {
				runs = append(runs, step.Command)
			}
		}
		return firstLine, runs
	}
	s.Fatal("no alert says that the job disappeared")
	return "", nil
}

func renameRule(s *simulation.Installation, f *simulation.Function) {
	s.DeleteTrigger(f.Name)
	s.Account.Edit(func() { s.Account.Rule("v2", f.Schedule, f.Name, "") })
}

func TestReplacedTriggerReportsFailedTick(t *testing.T) {
	slow.SkipIfShort(t)
	for name, replace := range map[string]func(*simulation.Installation, *simulation.Function){
		"renamed": renameRule,
		"moved to Scheduler": func(s *simulation.Installation, f *simulation.Function) {
			s.DeleteTrigger(f.Name)
			f.Scheduler = true
			s.Deploy(f)
		},
		"given an alias": func(s *simulation.Installation, f *simulation.Function) {
			f.Alias = "live"
			s.Deploy(f)
		},
	} {
		t.Run(name, func(t *testing.T) {
			afterFirstTick(t, &simulation.Function{Schedule: simulation.Nightly}, func(s *simulation.Installation, f *simulation.Function) {
				f.Fails = true
				s.PassTicks(f, 1)
				f.Fails = false
				replace(s, f)
				s.PassTicks(f, 1)
				line, runs := disappearance(s)
				if !strings.Contains(line, "work is unfinished") || !strings.Contains(line, "2000-01-04T02:00") || len(runs) != 1 {
					s.Fatalf("got the line %q and the commands %q", line, runs)
				}
				s.Want(exitOK, runs[0])
				s.Pass(30 * time.Minute)
				wantDoneOnce(s, f)
				s.Want(exitOK, "status --check")
				s.WantMessages()
			})
		})
	}
}

// The old lock has no run of the ticks that the new trigger delivers before the next check.
func TestReplacedTriggerOfFrequentJobListsOnlyItsOwnTicks(t *testing.T) {
	slow.SkipIfShort(t)
	for name, fails := range map[string]bool{"healthy": false, "failing": true} {
		t.Run(name, func(t *testing.T) {
			afterFirstTick(t, &simulation.Function{Schedule: simulation.EveryMinute}, func(s *simulation.Installation, f *simulation.Function) {
				f.Fails = fails
				s.Until(simulation.Night.Add(21 * time.Minute))
				f.Crashes = fails // Lambda's last retries fail too
				s.DeleteTrigger(f.Name)
				s.Pass(3 * time.Minute)
				f.Fails = false
				f.Crashes = false
				renameRule(s, f)
				s.Pass(15 * time.Minute)
				line, runs := disappearance(s)
				if strings.Contains(line, "work is unfinished") != fails {
					s.Error(line)
				}
				for _, command := range runs {
					s.Want(exitOK, command)
				}
				missing, repeated := s.Audit(f, simulation.Night.Add(21*time.Minute+time.Second))
				if len(missing)+len(repeated) > 0 {
					s.Errorf("missing %v, repeated %v", missing, repeated)
				}
			})
		})
	}
}

func TestRerunOfOneMinuteRateIncludesLastTick(t *testing.T) {
	slow.SkipIfShort(t)
	for name, renamed := range map[string]bool{"same rule": false, "renamed rule": true} {
		t.Run(name, func(t *testing.T) {
			afterFirstTick(t, &simulation.Function{Schedule: "rate(1 minute)"}, func(s *simulation.Installation, f *simulation.Function) {
				s.Pass(15 * time.Minute)
				f.Fails = true
				s.Pass(10 * time.Minute)
				f.Fails = false
				s.Pass(30 * time.Minute)
				end := time.Now().Add(-time.Minute)

				runs := regexp.MustCompile(`run export --from .* --force`).FindAllString(s.Shell("why export").Stdout, -1)
				if renamed {
					renameRule(s, f)
					s.Pass(15 * time.Minute)
					_, runs = disappearance(s)
				}
				if len(runs) == 0 {
					s.Fatal("no command reruns the ticks")
				}

				for _, command := range runs {
					s.Want(exitOK, command)
				}

				missing, repeated := s.Audit(f, end)
				if len(missing)+len(repeated) > 0 {
					s.Errorf("after %q: missing %v, repeated %v", runs, missing, repeated)
				}
			})
		})
	}
}

// Another function with the same schedule may do other work.
func TestRenamedFunctionGetsPlaceholderInRerun(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Nightly}, func(s *simulation.Installation, f *simulation.Function) {
		f.Fails = true
		s.PassTicks(f, 1)
		s.DeleteTrigger(f.Name)
		s.DeleteFunction(f)
		s.Deploy(&simulation.Function{Name: "invoices", Schedule: simulation.Nightly})
		s.Pass(30 * time.Minute)
		if _, runs := disappearance(s); len(runs) != 1 || !strings.Contains(runs[0], " run NEW_JOB --tick 2000-01-04T02:00") {
			s.Errorf("got the commands %q", runs)
		}
	})
}

func TestReplacedTriggerOfGoJobNamesFailedTick(t *testing.T) {
	afterFirstTick(t, &simulation.Function{Schedule: simulation.Nightly, Runtime: simulation.GoStart}, func(s *simulation.Installation, f *simulation.Function) {
		f.Fails = true
		s.PassTicks(f, 1)
		s.DeleteTrigger(f.Name)
		s.DeleteFunction(f)
		s.Pass(30 * time.Minute)
		if line, runs := disappearance(s); !strings.Contains(line, "work is unfinished: tick 2000-01-04T02:00") || len(runs) > 0 {
			s.Errorf("got the line %q and the commands %q", line, runs)
		}
	})
}

func TestNoticeOfCorrectRenameAdvisesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		f       simulation.Function
		overlap time.Duration // for which both rules exist
	}{
		"Go job":                 {f: simulation.Function{Runtime: simulation.GoStart}},
		"long job":               {f: simulation.Function{Spec: longSpec}},
		"old rule deleted later": {f: simulation.Function{Spec: longSpec}, overlap: 10 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			c.f.Schedule = simulation.Hourly
			c.f.Items = 1
			afterFirstTick(t, &c.f, func(s *simulation.Installation, old *simulation.Function) {
				oldLock := s.Job("export").Spec.Name
				s.Want(exitOK, "pause export --reason rename")
				renamed := s.Deploy(&simulation.Function{Name: "orders", Schedule: old.Schedule, Runtime: old.Runtime, Spec: old.Spec, Items: 1})
				s.Want(exitOK, "progress orders --reason rename --yes --start-from "+oldLock)
				s.Pass(c.overlap)
				s.DeleteTrigger(old.Name)
				s.DeleteFunction(old)
				s.PassTicks(renamed, 1)

				wantAbsent(s, s.WantMessages("export disappeared"), "--start-from", "pause")
				wantDoneOnce(s, renamed)
				s.Want(exitOK, "status --check")
			})
		})
	}
}
