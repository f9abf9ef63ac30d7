package acceptance

// These tests check what reports and results say about skipped items and ignored errors.

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

var closeRangeLine = regexp.MustCompile(`(?m)^ *(solotick .*--close --tick \S+\.\.\S+) --reason`)

// closePrintedRange runs the first command in a text that closes a range.
func closePrintedRange(s *simulation.Installation, text string) {
	s.Helper()
	match := closeRangeLine.FindStringSubmatch(text)
	if match == nil {
		s.Fatalf("no command closes a range:\n%s", text)
	}
	if out := s.Shell(match[1] + " --reason handled --yes"); out.Code != exitOK {
		s.Fatalf("the printed command failed:\n%s", out)
	}
}

// skipsKey returns a handler that has the same items in each tick, and skips one of them, if any has that key.
func skipsKey(bad string) singleton.Work {
	return func(ctx context.Context, run *singleton.Run) error {
		return singleton.Items(ctx, run, singleton.Loop[string]{
			Key: func(key string) string { return key },
			List: func(_ context.Context, after string) ([]string, bool, error) {
				return slices.DeleteFunc([]string{"a", "b", "c"}, func(key string) bool { return key <= after }), false, nil
			},
			Handle: func(_ context.Context, key, _ string) error {
				if key == bad {
					return singleton.Skip(simulation.ErrDown)
				}
				return nil
			},
		})
	}
}

func deploySkippingJob(s *simulation.Installation) *simulation.Function {
	return s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Spec: longSpec, Work: skipsKey("b")})
}

func TestWhyClosesEarlierTicksThatSkippedSameItems(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := deploySkippingJob(s)
		s.PassTicks(f, 4)
		f.Work = skipsKey("")
		const earlier = "--close --tick 2000-01-03T02:00:07Z..2000-01-03T04:00:07Z"
		s.Want(exitOK, "status report", earlier)
		followRuns(s, s.Want(exitOK, "why report", "After that retry", earlier).Stdout)

		closePrintedRange(s, s.Want(exitOK, "why report", "may already have handled these items", earlier).Stdout)
		s.Want(exitOK, "why report", "Nothing to do.")
	})
}

func TestRangeOfSkippedItemsClosesNoOtherWork(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		f := deploySkippingJob(s)
		s.PassTicks(f, 1)
		f.Work = skipsKey("c")
		s.PassTicks(f, 1)
		f.Work = skipsKey("b")
		s.PassTicks(f, 3)

		closePrintedRange(s, s.Want(exitOK, "why report", "only 2 of the 3 ticks").Stdout)
		s.Want(exitOK, "why report", "--tick 2000-01-03T03:00:07Z --skipped", "--tick 2000-01-03T06:00:07Z --skipped")
	})
}

func TestForcedRunPrintsRetryOfSkippedItems(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		s.PassTicks(deploySkippingJob(s), 1)
		s.Want(exitOK, "run report --tick 02:00 --force --yes", "It skipped 1 item", "run report --tick 2000-01-03T02:00:07Z --skipped")
	})
}

func TestForcedRunThatFailsAfterCommitIsCalledCompleted(t *testing.T) {
	for name, runtime := range map[string]simulation.Runtime{"plain function": simulation.Layer, "Go job": simulation.GoStart} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				f := s.Deploy(&simulation.Function{Name: "report", Schedule: simulation.Hourly, Runtime: runtime})
				s.PassTicks(f, 1)
				f.Work = errsAfterCommit
				s.Pass(time.Minute)

				for _, tick := range []string{"02:00", "now"} {
					out := s.Want(exitOK, "run report --force --yes --tick "+tick, "UTC was completed", "failed after Commit").Stdout
					if strings.Contains(out, "already") || strings.Contains(out, "another run") {
						s.Errorf("the result credits another run:\n%s", out)
					}
				}
			})
		})
	}
}

func TestLongListOfIgnoredErrorsHasCountAndRange(t *testing.T) {
	withPagedJob(t, func(j pagedJob) {
		j.f.Work = errsAfterCommit
		j.PassTicks(j.f, 23)
		j.Want(exitOK, "status export", "3 more", "any of the 23 ticks")

		closePrintedRange(j.Installation, j.Want(exitOK, "why export", "3 more", "any of the 23 ticks").Stdout)
		j.Want(exitOK, "why export", "Nothing to do")
	})
}
