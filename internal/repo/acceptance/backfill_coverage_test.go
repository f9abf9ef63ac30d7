package acceptance

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var announcedTime = regexp.MustCompile(`covers (the time from .*|all time up to .*, and all earlier work may repeat)`)

// intervalLog is a handler that records its intervals.
type intervalLog struct {
	starts, ends []time.Time
	then         singleton.Work // the rest of the handler, or nil
}

func (l *intervalLog) work(ctx context.Context, run *singleton.Run) error {
	l.starts = append(l.starts, runtest.Since(run))
	l.ends = append(l.ends, run.Tick)
	if l.then == nil {
		return nil
	}
	return l.then(ctx, run)
}

// wantAnnounced runs a command, and checks that it announces once the time that the handler then receives. It
// returns the start of that time.
func (l *intervalLog) wantAnnounced(s *simulation.Installation, line string) time.Time {
	s.Helper()
	l.starts = nil
	l.ends = nil
	out := s.Want(exitOK, line)
	if len(l.starts) == 0 {
		s.Fatalf("the handler did not run:\n%s", out)
	}

	since := slices.MinFunc(l.starts, time.Time.Compare)
	end := show.Moment(slices.MaxFunc(l.ends, time.Time.Compare), time.UTC)
	want := "covers the time from " + show.Moment(since, time.UTC) + " to " + end + "."
	if since.IsZero() {
		want = "covers all time up to " + end + ", and all earlier work may repeat"
	}

	if got := announcedTime.FindAllString(out.Stderr, -1); !slices.Equal(got, []string{want}) {
		s.Errorf("%s: announced %q, want %q", line, got, want)
	}
	if announcedTime.MatchString(out.Stdout) {
		s.Errorf("%s: the announcement is on standard output:\n%s", line, out.Stdout)
	}
	return since
}

// afterDowntime deploys an hourly job, which completes 02:00 and 03:00, and misses the next two ticks. The test starts
// before 06:00.
func afterDowntime(t *testing.T, f simulation.Function, test func(*simulation.Installation, *intervalLog)) {
	t.Helper()
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		log := &intervalLog{}
		f.Name = "report"
		f.Schedule = simulation.Hourly
		f.Work = log.work
		s.Deploy(&f)

		s.Until(nightMinute(70))
		s.DropTicks = true
		s.Until(nightMinute(190))
		s.DropTicks = false
		test(s, log)
	})
}

func TestForcedRunAnnouncesHandlersInterval(t *testing.T) {
	for name, f := range map[string]simulation.Function{
		"Go":          {Runtime: simulation.GoStart},
		"Go with gap": {Runtime: simulation.GoStart, Spec: `{"catchUp":"1h"}`},
		"long":        {Spec: `{"finishWithin":"30m"}`},
		"schedule":    {Runtime: simulation.GoStart, Scheduler: true},
	} {
		t.Run(name, func(t *testing.T) {
			afterDowntime(t, f, func(s *simulation.Installation, log *intervalLog) {
				s.Until(nightMinute(250))
				for _, flags := range []string{"--tick 05:00", "--tick 02:00", "--tick 06:00 --json", "--from 02:30 --to 06:00"} {
					log.wantAnnounced(s, "run report --force --yes "+flags)
				}

				s.DropTicks = true
				s.Until(nightMinute(310))
				log.wantAnnounced(s, "run report --force --yes --from 06:00") // 07:00 is not completed
			})
		})
	}
}

func TestForcedRunAnnouncesOriginalInterval(t *testing.T) {
	failAtSecondItem := func(err error) singleton.Work {
		return func(ctx context.Context, run *singleton.Run) error {
			return singleton.Items(ctx, run, singleton.Loop[string]{
				Key: func(item string) string { return item },
				List: func(_ context.Context, after string) ([]string, bool, error) {
					return slices.DeleteFunc([]string{"a", "b"}, func(item string) bool { return item <= after }), false, nil
				},
				Handle: func(_ context.Context, item, _ string) error {
					if item == "b" {
						return err
					}
					return nil
				},
				Shared: true,
			})
		}
	}
	goJob := simulation.Function{Runtime: simulation.GoStart}

	t.Run("skipped items", func(t *testing.T) {
		afterDowntime(t, goJob, func(s *simulation.Installation, log *intervalLog) {
			log.then = failAtSecondItem(singleton.Skip(simulation.ErrDown))
			s.Until(nightMinute(250))

			log.then = failAtSecondItem(nil)
			if since := log.wantAnnounced(s, "run report --force --yes --tick 06:00"); !since.Before(nightMinute(61)) {
				s.Errorf("the rerun starts at %s, want 03:00", since)
			}
		})
	})
	t.Run("work left", func(t *testing.T) {
		afterDowntime(t, goJob, func(s *simulation.Installation, log *intervalLog) {
			log.then = failAtSecondItem(simulation.ErrDown)
			s.Until(nightMinute(250))
			log.then = nil
			s.Want(exitOK, "run report --tick 06:00")

			log.then = failAtSecondItem(nil)
			if since := log.wantAnnounced(s, "run report --force --yes --from 05:00 --to 06:00"); !since.Before(nightMinute(61)) {
				s.Errorf("the rerun starts at %s, want 03:00", since)
			}
		})
	})
	t.Run("resumed range", func(t *testing.T) {
		afterDowntime(t, goJob, func(s *simulation.Installation, log *intervalLog) {
			const command = "run report --force --yes --from 03:00 --to 06:00"
			s.Until(nightMinute(250))
			log.then = func(ctx context.Context, run *singleton.Run) error {
				if run.Tick.Before(nightMinute(180)) {
					return nil
				}
				return failAtSecondItem(simulation.ErrDown)(ctx, run)
			}
			s.Want(exitFailed, command)

			log.then = failAtSecondItem(nil)
			if since := log.wantAnnounced(s, command); since.Before(nightMinute(120)) {
				s.Errorf("the rerun resumes at %s, want 04:00", since)
			}
		})
	})
}

func TestForcedRunWithoutScheduleAnnouncesStart(t *testing.T) {
	const stackRun = "run report --stack " + installation.Name
	for _, interval := range []time.Duration{0, time.Hour} {
		simulation.Run(t, simulation.Options{CLI: simulatedCLI, Stack: true, Manual: true}, func(s *simulation.Installation) {
			log := &intervalLog{}
			s.DeployJob(manifest.Job{Spec: job.Spec{Name: "report", Timeout: time.Minute, ExpectedInterval: interval}}).Work = log.work
			s.Want(exitOK, stackRun+" --tick 01:00")

			since := log.wantAnnounced(s, stackRun+" --force --yes --tick 01:00")
			if since.IsZero() != (interval == 0) {
				s.Errorf("with ExpectedInterval %s, the rerun starts at %s", interval, since)
			}
		})
	}
}

func TestForcedRunAnnouncesIntervalBeforePrompt(t *testing.T) {
	afterDowntime(t, simulation.Function{Runtime: simulation.GoStart}, func(s *simulation.Installation, log *intervalLog) {
		s.Answers = "n\n"
		out := s.Want(exitFailed, "run report --force --tick 03:00")
		if before, _, _ := strings.Cut(out.Stderr, "[y/N]"); !announcedTime.MatchString(before) {
			s.Errorf("no announcement precedes the prompt:\n%s", out)
		}

		s.Answers = "y\n"
		log.wantAnnounced(s, "run report --force --tick 03:00")
	})
}

func TestForcedRunOfPlainFunctionAnnouncesNoInterval(t *testing.T) {
	afterDowntime(t, simulation.Function{}, func(s *simulation.Installation, _ *intervalLog) {
		if out := s.Want(exitOK, "run report --force --yes --tick 03:00"); announcedTime.MatchString(out.String()) {
			s.Error(out)
		}
	})
}

func TestForcedRunWarnsIfItSplitsEarlierRun(t *testing.T) {
	for name, f := range map[string]simulation.Function{
		"rule":       {Runtime: simulation.GoStart},
		"schedule":   {Runtime: simulation.GoStart, Scheduler: true},
		"partitions": {Spec: `{"finishWithin":"30m","partitions":2}`},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				wantWarning := func(flags string, want bool) {
					s.Helper()
					out := s.Shell("run report --force " + flags)
					if got := strings.Contains(out.Stderr, "#rerun-ticks-that-one-run-covered"); got != want {
						s.Errorf("%s: warned is %t, want %t:\n%s", flags, got, want, out)
					}
				}
				f.Name = "report"
				f.Schedule = simulation.Hourly
				s.Deploy(&f)

				s.Until(nightMinute(70))
				s.Want(exitOK, "pause report --reason test")
				s.Until(nightMinute(239))
				s.Want(exitOK, "resume report")
				s.Until(nightMinute(310)) // the run of 06:00 covers three ticks
				s.Answers = "n\n"

				wantWarning("--tick 03:00", false)
				wantWarning("--tick 04:00", true)
				wantWarning("--tick 06:00", true)
				wantWarning("--tick 07:00", false)
				wantWarning("--from 03:00 --to 05:00", true)
				wantWarning("--from 05:00 --to 07:00", true)

				wantWarning("--from 04:00 --to 06:00 --yes", false)
				s.Pass(time.Minute)
				wantWarning("--tick 04:00", false)
				wantWarning("--tick 06:00", false)
			})
		})
	}
}
