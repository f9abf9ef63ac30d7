package acceptance

import (
	"context"
	"maps"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// pagedReport is an hourly job that clears a tick's output, and then writes three pages.
type pagedReport struct {
	*simulation.Installation
	function *simulation.Function

	pages  map[int]string // by the tick's hour
	starts map[int]int    // runs without a cursor, by the tick's hour

	failHour, failPage int
	failure            error
}

// withPagedReport runs a test after the ticks of 02:00 and 03:00.
func withPagedReport(t *testing.T, test func(*pagedReport)) {
	t.Helper()
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		r := &pagedReport{Installation: s, pages: map[int]string{}, starts: map[int]int{}}
		r.function = s.Deploy(&simulation.Function{Name: "report", Runtime: simulation.GoStart, Schedule: simulation.Hourly, Work: r.work})
		s.PassTicks(r.function, 2)
		test(r)
	})
}

func (r *pagedReport) work(ctx context.Context, run *singleton.Run) error {
	hour := run.Tick.Hour()
	if run.Cursor == "" {
		r.pages[hour] = ""
		r.starts[hour]++
	}

	return singleton.Pages(ctx, run, func(_ context.Context, page int) ([]types.TransactWriteItem, int, error) {
		if r.failure != nil && hour == r.failHour && page == r.failPage {
			return nil, 0, r.failure
		}
		r.pages[hour] += strconv.Itoa(page)
		return nil, (page + 1) % 3, nil
	})
}

// failRerun runs a forced rerun that fails at a page of the tick of 03:00.
func (r *pagedReport) failRerun(flags string, page int, failure error) {
	r.Helper()
	r.failHour = 3
	r.failPage = page
	r.failure = failure
	r.Want(exitFailed, "run report --force --yes "+flags)
	r.failure = nil
}

// failManualTick pauses the job during the tick of 04:00. It then runs a tick of 04:01, which fails at its last page.
func (r *pagedReport) failManualTick() {
	r.Helper()
	r.Want(exitOK, "pause report --reason test")
	r.PassTicks(r.function, 1)
	r.Want(exitOK, "resume report")

	r.failHour = 4
	r.failPage = 2
	r.failure = simulation.ErrDown
	r.Want(exitFailed, "run report --tick 04:01")
}

func (r *pagedReport) wantPages(hour int, want string) {
	r.Helper()
	if got := r.pages[hour]; got != want {
		r.Errorf("the tick of %02d:00 has the pages %q, want %q", hour, got, want)
	}
}

// onlyCommand returns the one printed command with a flag.
func onlyCommand(s *simulation.Installation, out simulation.Output, flag string) string {
	s.Helper()
	commands := regexp.MustCompile("solotick [^`\n]*"+flag+"[^`\n]*").FindAllString(out.Stdout, -1)
	if len(commands) != 1 {
		s.Fatalf("got %d commands with %s, want 1:\n%s", len(commands), flag, out)
	}
	return strings.Replace(commands[0], "...", "checked", 1)
}

func TestRerunWithoutCheckpointStaysListedWithoutPaging(t *testing.T) {
	withPagedReport(t, func(r *pagedReport) {
		r.failRerun("--tick 03:00 --resend", 0, simulation.ErrDown)
		onlyCommand(r.Installation, r.Shell("why report"), "--force")
		r.PassTicks(r.function, 1)
		r.TakeMessages()

		r.PassTicks(r.function, 1)
		r.WantMessages()
		r.Want(exitOK, "status report --check", "is unfinished")
		out := r.Want(exitOK, "why report", "If this tick was part of a backfill, its later ticks have not been rerun.")

		r.Want(exitOK, onlyCommand(r.Installation, out, "--resend"))
		r.wantPages(3, "012")
		r.Want(exitOK, "why report", "Nothing to do.")
	})
}

func TestStatusResumesStoppedPartitionsBeforeRerun(t *testing.T) {
	t.Parallel()
	simulate(t, func(s *simulation.Installation) {
		var failure error
		work := func(context.Context, *singleton.Run) error { return failure }
		f := s.Deploy(&simulation.Function{Name: "report", Spec: threePartitions, Schedule: simulation.Hourly, Work: work})
		s.PassTicks(f, 2)

		failure = simulation.ErrDown
		s.Want(exitFailed, "run report --tick 03:00 --force --yes")
		s.PassTicks(f, 1)
		if out := s.Shell("status report"); strings.Contains(out.Stdout, "blocked") {
			s.Errorf("status advises a resume while the observer retries the tick:\n%s", out)
		}
		s.Want(exitOK, "stop report --yes")
		s.Settle()
		failure = nil

		out := s.Shell("status report")
		s.Want(exitOK, onlyCommand(s, out, "resume"))
		s.Want(exitOK, onlyCommand(s, out, "--force"))
		s.Want(exitOK, "why report", "Nothing to do.")
	})
}

func TestRerunWarnsOfOverlappingTickOnlyBeforeItStarts(t *testing.T) {
	withPagedReport(t, func(r *pagedReport) {
		// A manual tick covers 04:00, and completes with its last page left.
		r.failManualTick()
		r.function.Work = func(context.Context, *singleton.Run) error { return nil }
		r.Want(exitOK, "run report --tick 04:01", "work left")
		r.function.Work = r.work

		const rerun = "run report --tick 04:00 --force --yes"
		const caution = "keeps its position"
		for _, command := range []string{rerun, rerun + " --restart"} {
			out := r.Want(exitFailed, command)
			if !strings.Contains(out.Stderr, caution) {
				r.Errorf("the new rerun has no warning:\n%s", out)
			}
			if strings.Contains(out.Stderr, "To finish it first") {
				r.Errorf("the started rerun advises a command that would discard it:\n%s", out)
			}
		}

		r.failure = nil
		if out := r.Want(exitOK, rerun); strings.Contains(out.Stderr, caution) {
			r.Errorf("the resumed rerun advises a command that would discard it:\n%s", out)
		}
		r.wantPages(4, "012")
	})
}

func TestCloseDismissesRerunWithoutCheckpoint(t *testing.T) {
	for name, c := range map[string]struct {
		spec    string
		failure error
	}{
		"failed":           {"", simulation.ErrDown},
		"killed":           {"", simulation.ErrKilled},
		"long job, failed": {longSpec, simulation.ErrDown},
		"long job, killed": {longSpec, simulation.ErrKilled},
	} {
		t.Run(name, func(t *testing.T) {
			withPagedReport(t, func(r *pagedReport) {
				r.function.Spec = c.spec
				r.Deploy(r.function)
				r.failRerun("--tick 03:00", 0, c.failure)
				r.Pass(2 * time.Minute)

				r.Want(exitOK, onlyCommand(r.Installation, r.Shell("why report"), "--close"))
				r.Want(exitOK, "why report", "Nothing to do: ana")
				r.PassTicks(r.function, 1)
				r.Want(exitOK, "why report", "Nothing to do.")
			})
		})
	}
}

func TestCloseOfRerunKeepsScheduledTicksCursor(t *testing.T) {
	withPagedReport(t, func(r *pagedReport) {
		r.failRerun("--tick 03:00", 0, simulation.ErrDown)
		r.failHour = 4
		r.failPage = 2
		r.failure = simulation.ErrDown
		r.PassTicks(r.function, 1)
		r.failure = nil

		r.Want(exitCannotRun, "progress report --close --tick 02:00 --reason typo")
		dismiss := onlyCommand(r.Installation, r.Shell("why report"), "--close")
		r.Want(exitOK, dismiss)
		r.Want(exitOK, dismiss, "nothing to close")
		r.Want(exitOK, "run report --tick 04:00")

		r.wantPages(4, "012")
		if r.starts[4] != 1 {
			r.Errorf("the scheduled tick started %d times, want 1", r.starts[4])
		}
		r.Want(exitOK, "why report", "Nothing to do.")
	})
}

func TestRepeatedRangeWithoutCheckpointRunsEveryTick(t *testing.T) {
	withPagedReport(t, func(r *pagedReport) {
		r.failRerun("--from 02:00", 0, simulation.ErrDown)
		clear(r.starts)

		r.Want(exitOK, "run report --force --from 02:00 --yes", "discards")
		if want := map[int]int{2: 1, 3: 1}; !maps.Equal(r.starts, want) {
			r.Errorf("got the starts %v, want %v", r.starts, want)
		}
	})
}

func TestRestartAsksBeforeDiscardingOtherTicksRerun(t *testing.T) {
	for page, name := range []string{"without checkpoint", "with checkpoint"} {
		t.Run(name, func(t *testing.T) {
			withPagedReport(t, func(r *pagedReport) {
				const restart = "run report --force --restart --tick 02:00"
				r.failRerun("--tick 03:00", page, simulation.ErrDown)

				r.Answers = "y\nn\n"
				r.Want(exitFailed, restart, "discards")
				r.Want(exitFailed, "run report --force --restart --from 02:00", "discards")
				r.Want(exitOK, "why report", "is unfinished")

				r.Want(exitOK, restart+" --yes", "discards")
				if r.starts[2] != 2 {
					r.Errorf("the tick started %d times, want 2", r.starts[2])
				}
			})
		})
	}
}

func TestClearCursorPrintsCommandForDiscardedRerun(t *testing.T) {
	withPagedReport(t, func(r *pagedReport) {
		r.failRerun("--tick 03:00", 2, simulation.ErrDown)
		r.PassTicks(r.function, 1)
		r.Want(exitCannotRun, "progress report --close --tick 03:00 --reason test", "has a checkpoint")

		out := r.Want(exitOK, "progress report --clear-cursor --reason test --yes", "discard")
		r.Want(exitOK, onlyCommand(r.Installation, out, "--force"))
		r.wantPages(3, "012")
	})
}

func TestFailedRerunOfMissedTicksHasOneCommand(t *testing.T) {
	for _, missed := range []int{1, 3} {
		simulate(t, func(s *simulation.Installation) {
			f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
			s.PassTicks(f, 1)
			s.DropTicks = true
			s.PassTicks(f, missed)
			s.DropTicks = false
			s.PassTicks(f, 1)

			f.Fails = true
			s.Want(exitFailed, printedRun(s, "report"))
			f.Fails = false
			onlyCommand(s, s.Shell("why report"), "--force")
			s.PassTicks(f, 1)

			onlyCommand(s, s.Shell("status report"), "--force")
			s.Want(exitOK, onlyCommand(s, s.Shell("why report"), "--force"))
			wantDoneOnce(s, f)
		})
	}
}

func TestWhyFinishesRerunBeforeMissedTick(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly})
		s.PassTicks(f, 1)
		s.DropTicks = true
		s.PassTicks(f, 1)
		s.DropTicks = false
		s.PassTicks(f, 1)

		f.Fails = true
		s.Want(exitFailed, "run report --force --tick 02:00")
		f.Fails = false
		s.PassTicks(f, 1)

		out := s.Shell("why report")
		onlyCommand(s, out, "--close --tick 2000-01-03T02:00")
		onlyCommand(s, out, "--close --tick 2000-01-03T03:00")

		s.Want(exitOK, printedRun(s, "report"))
		s.Want(exitOK, printedRun(s, "report"))
		for minute, want := range map[int]int{0: 2, 60: 1} {
			if got, _ := s.Effects(f, nightMinute(minute)); got != want {
				s.Errorf("the tick of %s ran %d times, want %d", nightMinute(minute), got, want)
			}
		}
	})
}

func TestFailedRerunOfListedTickHasOneCommand(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := s.Deploy(&simulation.Function{Name: "report", Runtime: simulation.GoStart, Schedule: simulation.Hourly, Items: 2})
		s.PassTicks(f, 1)
		f.IgnoresError = true
		s.PassTicks(f, 1)
		f.IgnoresError = false

		f.Work = func(context.Context, *singleton.Run) error { return simulation.ErrDown }
		s.Want(exitFailed, printedRun(s, "report"))
		f.Work = nil

		onlyCommand(s, s.Shell("why report"), "run report")
		s.Want(exitOK, onlyCommand(s, s.Shell("status report"), "run report"))
		wantDoneOnce(s, f)
	})
}

func TestFailedRerunsOfTwoTicksInOneMinuteStayListed(t *testing.T) {
	for name, failsAt := range map[string]struct{ scheduled, manual int }{
		"no checkpoint":    {0, 0},
		"one checkpoint":   {2, 0},
		"both checkpoints": {2, 1},
	} {
		t.Run(name, func(t *testing.T) {
			withPagedReport(t, func(r *pagedReport) {
				r.Want(exitOK, "run report --tick 03:00:40")
				r.PassTicks(r.function, 1)

				bySecond := map[int]string{}
				r.function.Work = func(ctx context.Context, run *singleton.Run) error {
					r.pages[3] = bySecond[run.Tick.Second()]
					defer func() { bySecond[run.Tick.Second()] = r.pages[3] }()
					return r.work(ctx, run)
				}
				r.failRerun("--tick 03:00:07", failsAt.scheduled, simulation.ErrDown)
				r.failRerun("--tick 03:00:40", failsAt.manual, simulation.ErrDown)

				r.Want(exitOK, printedRun(r.Installation, "report")+" --yes")
				r.Want(exitOK, printedRun(r.Installation, "report")+" --yes")
				if want := map[int]string{7: "012", 40: "012"}; !maps.Equal(bySecond, want) {
					r.Errorf("got the pages %v, want %v", bySecond, want)
				}
				r.Want(exitOK, "why report", "Nothing to do.")
			})
		})
	}
}
