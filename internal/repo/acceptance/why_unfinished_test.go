package acceptance

import (
	"context"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

var suggestedRun = regexp.MustCompile(`(?m)^ *(solotick .*\brun report\b.*)$`)

// suggestedRuns returns the commands in a report that run the job "report".
func suggestedRuns(text string) (commands []string) {
	for _, match := range suggestedRun.FindAllStringSubmatch(text, -1) {
		commands = append(commands, match[1])
	}
	return commands
}

// wantOneRun returns the only command in a report that runs the job.
func wantOneRun(s *simulation.Installation, text string) string {
	s.Helper()
	commands := suggestedRuns(text)
	if len(commands) != 1 {
		s.Fatalf("got %d run commands, want 1:\n%s", len(commands), text)
	}
	return commands[0]
}

func TestWhyPrintsOneCommandForLostTick(t *testing.T) {
	slow.SkipIfShort(t)
	for name, lose := range map[string]func(*simulation.Installation, *simulation.Function){
		"paused": func(s *simulation.Installation, f *simulation.Function) {
			s.Want(exitOK, "pause report --reason repair")
			s.PassTicks(f, 1)
			s.Want(exitOK, "resume report")
		},
		"failed": func(s *simulation.Installation, f *simulation.Function) {
			f.Fails = true
			s.PassTicks(f, 1)
			f.Fails = false
		},
		"undelivered": func(s *simulation.Installation, f *simulation.Function) {
			s.DropTicks = true
			s.PassTicks(f, 1)
			s.DropTicks = false
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
				s.PassTicks(f, 1)
				lose(s, f)
				s.Pass(10 * time.Minute)
				command := wantOneRun(s, s.Want(exitFailed, "why report").Stdout)
				// A second responder pastes the same command.
				s.Want(exitOK, command)
				s.Shell(command)
				wantDoneOnce(s, f)
				s.Pass(time.Minute)
				s.Want(exitOK, "why report", "Nothing to do.")
			})
		})
	}
}

func TestWhyResumesJobBeforeItsRemedies(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		s.PassTicks(f, 1)
		f.Fails = true
		s.PassTicks(f, 1)
		f.Fails = false
		s.PassTicks(f, 1)
		s.Want(exitOK, "pause report --reason repair")
		text := s.Want(exitOK, "why report", "resume report").Stdout
		if strings.Index(text, "resume report") > strings.Index(text, wantOneRun(s, text)) {
			s.Errorf("the run comes before the end of the pause:\n%s", text)
		}
	})
}

func TestNothingToDoMeansThatListIsEmpty(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		s.PassTicks(f, 1)
		s.Want(exitOK, "pause report --reason repair")
		s.PassTicks(f, 2)
		s.Want(exitOK, "resume report")
		s.PassTicks(f, 1)
		s.Want(exitOK, "status report --check")
		s.Want(exitOK, "why report --at 02:00", "Nothing to do for that tick.", "why report\n")
		text := s.Want(exitOK, "why report", "Nothing to do for that tick.", "2 ticks were missed").Stdout
		s.Want(exitOK, wantOneRun(s, text))
		wantDoneOnce(s, f)
		s.Pass(time.Minute)
		s.Want(exitOK, "why report", "Nothing to do.")
	})
}

func TestWhyListsSkipsBeyondRecordedKeys(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Nightly, Runtime: simulation.GoStart, Items: 120})
		f.BadItem = func(item int) bool { return item%2 == 0 }
		s.PassTicks(f, 1)
		for _, m := range s.TakeMessages() {
			if strings.Contains(runLine.FindString(m.Text), "--skipped") {
				s.Errorf("the alert's command would leave 10 items:\n%s", m.Text)
			}
		}
		f.BadItem = nil
		s.Want(exitFailed, "run report --tick 02:00 --skipped")
		s.Pass(time.Minute)
		text := s.Want(exitOK, "why report", "10 items").Stdout
		if strings.Contains(text, "Nothing to do") {
			s.Error(text)
		}
		s.Want(exitOK, wantOneRun(s, text))
		s.Pass(time.Minute)
		s.Want(exitOK, "why report", "Nothing to do.")
	})
}

func TestWhyKnowsEveryTickThatIgnoredAnError(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Runtime: simulation.GoStart, Items: 4, FailAt: 1})
		s.PassTicks(f, 1)
		f.IgnoresError = true
		s.PassTicks(f, 3)
		f.IgnoresError = false
		if alerts := s.TakeMessages(); len(alerts) != 1 || !strings.Contains(alerts[0].Text, "history report") {
			s.Errorf("want one alert that points to the other ticks: %v", alerts)
		}
		for _, at := range []string{"05:00", "03:00", "04:00"} {
			text := s.Want(exitOK, "why report --at "+at, "ignored an error of its loop", simulation.ErrDown.Error()).Stdout
			s.Want(exitOK, wantOneRun(s, text))
			s.Pass(time.Minute)
			if after := s.Want(exitOK, "why report --at "+at, "Nothing to do").Stdout; strings.Contains(after, simulation.ErrDown.Error()) {
				s.Errorf("the rerun has replaced the warning:\n%s", after)
			}
		}
		wantDoneOnce(s, f)
	})
}

func TestWhyGroupsTicksOfOneBadKey(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Runtime: simulation.GoStart})
		f.Work = func(ctx context.Context, run *singleton.Run) error {
			return singleton.Items(ctx, run, singleton.Loop[string]{
				List:   func(context.Context, string) ([]string, bool, error) { return []string{"ann"}, false, nil },
				Key:    func(key string) string { return key },
				Handle: func(context.Context, string, string) error { return singleton.Skip(simulation.ErrDown) },
			})
		}
		s.PassTicks(f, 8)
		text := s.Want(exitOK, "why report", "8 ticks from").Stdout
		if wantOneRun(s, text); strings.Count(text, "\n") > 8 {
			s.Errorf("the output grows with the ticks:\n%s", text)
		}
		s.Want(exitOK, "why report --at 04:00", "--tick 2000-01-03T04:00:07Z --skipped")
	})
}

func TestWhyDoesNotRepeatTickWhoseReleaseFailed(t *testing.T) {
	for name, runtime := range map[string]simulation.Runtime{"plain": simulation.Layer, "catches up": simulation.GoStart} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Runtime: runtime})
				s.PassTicks(f, 1)
				heal := make(chan func(), 1)
				f.Work = func(context.Context, *singleton.Run) error {
					heal <- s.DB.Inject(dynamotest.Fault{Kind: dynamotest.FaultFailBefore, Count: -1, Match: func(r dynamotest.FaultRequest) bool {
						return r.Operation == "UpdateItem" && strings.Contains(string(r.Body), "LOCK#")
					}})
					return nil
				}
				s.Until(simulation.Night.Add(time.Hour + 50*time.Second))
				(<-heal)()
				for _, wait := range []time.Duration{0, 20 * time.Minute} {
					s.Pass(wait)
					text := s.Want(exitOK, "why report", "was completed").Stdout
					if len(suggestedRuns(text)) > 0 || !strings.Contains(strings.ToLower(text), "do not run") {
						s.Errorf("want a warning, and no run:\n%s", text)
					}
				}
			})
		})
	}
}

func TestAdviceChecksLogBeforeRerunningBypassedTicks(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Runtime: simulation.GoWrap})
		s.PassTicks(f, 1)
		f.Bypass = true
		s.PassTicks(s.Deploy(f), 3)
		reports := []string{s.Want(exitFailed, "why report").Stdout}
		f.Bypass = false
		s.TakeMessages()
		s.PassTicks(s.Deploy(f), 1)
		s.Pass(15 * time.Minute)
		recovery := s.TakeMessages()
		if len(recovery) != 1 {
			s.Fatalf("want the recovery: %v", recovery)
		}
		reports = append(reports, recovery[0].Text, s.Want(exitOK, "why report").Stdout, s.Want(exitFailed, "why report --at 04:00").Stdout)
		for _, text := range reports {
			caution := strings.Index(text, "check the log first")
			if caution < 0 || caution > strings.Index(text, wantOneRun(s, text)) || !strings.Contains(text, "--close --tick") {
				s.Errorf("want the log first, and a command that closes the ticks:\n%s", text)
			}
		}
	})
}

func TestWhyShowsWarningOfContinuedRun(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Runtime: simulation.GoStart, Spec: `{"finishWithin":"1h"}`})
		f.Work = func(ctx context.Context, run *singleton.Run) error {
			return singleton.Items(ctx, run, singleton.Loop[string]{
				ListPage: func(_ context.Context, token string) ([]string, string, error) {
					page := map[string][]string{"": {"ann"}, "x": {"ann"}, "xx": {"slow"}, "xxx": {"bob"}}[token]
					return page, strings.TrimPrefix(token+"x", "xxxx"), nil
				},
				Key: func(key string) string { return key },
				Handle: func(_ context.Context, key, _ string) error {
					if key == "slow" && run.Cursor == "" {
						return singleton.RetryAfter(time.Minute)
					}
					return nil
				},
			})
		}
		s.PassTicks(f, 1)
		s.Want(exitOK, "why report", "2 invocations", "an item is on two pages")
	})
}

func TestWhyOffersNoTickFromBeforeScheduleEdit(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Nightly})
		s.PassTicks(f, 1)
		f.Fails = true
		s.PassTicks(f, 1)
		f.Fails = false
		s.Reschedule(f, "cron(10 2 * * ? *)")
		s.Pass(30 * time.Minute)
		text := s.Want(exitFailed, "why report", "may never have been due").Stdout
		s.Want(exitOK, wantOneRun(s, text))
		wantDoneOnce(s, f)
		if text := s.Shell("why report").Stdout; len(suggestedRuns(text)) > 0 {
			s.Errorf("the work of that day is done:\n%s", text)
		}
		s.Reschedule(f, "cron(0 1 * * ? *)")
		s.Pass(30 * time.Minute)
		if text := s.Shell("why report").Stdout; len(suggestedRuns(text)) > 0 {
			s.Errorf("the earlier time was never due:\n%s", text)
		}
	})
}

func TestWhyReadsAtInJobsTimeZone(t *testing.T) {
	slow.SkipIfShort(t)
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: "cron(0 9 * * ? *)", Scheduler: true})
		s.EditTrigger("report", func(schedule map[string]any) { schedule["ScheduleExpressionTimezone"] = "Australia/Sydney" })
		s.PassTicks(f, 1)
		f.Fails = true
		s.PassTicks(f, 1)
		// The alert has the time in UTC, which is on the previous day.
		for _, at := range []string{"2000-01-03T22:00:00Z", "2000-01-04", "09:00"} {
			s.Want(exitFailed, "why report --at "+at, "--tick 2000-01-03T22:00:00Z")
		}
	})
}

func TestPrintedCommandsNameTheirRegion(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		s.PassTicks(f, 1)
		f.Fails = true
		s.PassTicks(f, 1)
		f.Fails = false
		s.TakeMessages()
		s.PassTicks(f, 1)
		want := "solotick --region " + s.Account.Config().Region + " run report --tick 2000-01-03T03:00:00Z --force"
		s.Want(exitOK, "why report", want)
		s.Want(exitOK, "status report", want)
		if recovery := s.TakeMessages(); len(recovery) != 1 || wantOneRun(s, recovery[0].Text) != want {
			s.Errorf("want a recovery with %s: %v", want, recovery)
		}
	})
}

func TestWhyLogCommandStartsAtFirstUnrecordedTick(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		wantLogSince := func(line, since string) {
			s.Helper()
			if out := s.Shell(line); !strings.Contains(out.Stdout, "/report --since "+since) {
				s.Errorf("no command shows all log streams since %s:\n%s", since, out)
			}
		}
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		s.PassTicks(f, 1)

		s.DropTicks = true
		s.PassTicks(f, 4)
		wantLogSince("why report", "2000-01-03T02:59:5")

		s.DropTicks = false
		s.PassTicks(f, 1)
		wantLogSince("why report", "2000-01-03T02:59:5")
		wantLogSince("why report --at 05:00", "2000-01-03T04:59:5")

		f.Fails = true
		s.PassTicks(f, 1)
		wantLogSince("why report", "2000-01-03T02:59:5")
	})
}
