package acceptance

import (
	"cmp"
	"context"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
)

// The backfill's first invocation finishes the job's first tick, 02:00, instead of the requested tick.
func TestBackfillBeforeUnfinishedFirstTickCoversEachHourOnce(t *testing.T) {
	for name, spec := range map[string]string{
		"CatchUp":              `{"catchUp":"2h"}`,
		"ExpectedInterval":     `{"expectedInterval":"1h"}`,
		"unlimited first tick": `{}`,
		"long job":             `{"catchUp":"2h","finishWithin":"1h"}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				failing := true
				var counts [7]int // of the rows from 19:30 to 01:30
				work := func(ctx context.Context, run *singleton.Run) error {
					if failing {
						return cmp.Or(run.Checkpoint(ctx, "1"), simulation.ErrDown)
					}

					for i := range counts {
						row := time.Date(2000, 1, 2, 19+i, 30, 0, 0, time.UTC)
						if row.After(runtest.Since(run)) && !row.After(run.Tick) {
							counts[i]++
						}
					}
					return nil
				}
				f := s.Deploy(&simulation.Function{Name: "report", Runtime: simulation.GoStart, Spec: spec, Schedule: simulation.Hourly, Work: work})
				s.PassTicks(f, 1)
				failing = false

				out := s.Want(exitOK, "run report --from 2000-01-02T20:00:00Z --to 2000-01-03T01:00:59Z --force --yes")
				if counts != [7]int{1, 1, 1, 1, 1, 1, 1} {
					s.Errorf("the rows were processed %v times, want once each:\n%s", counts, out)
				}
			})
		})
	}
}

func TestBackfillDoesNotRepeatTickCoveredWithWorkLeft(t *testing.T) {
	withPagedReport(t, func(r *pagedReport) {
		r.failManualTick()

		runs := 0
		r.function.Work = func(context.Context, *singleton.Run) error {
			runs++
			return nil
		}
		if out := r.Want(exitOK, "run report --tick 04:00 --force --yes"); runs != 1 {
			r.Errorf("the handler ran %d times, want only the run that resumes 04:01:\n%s", runs, out)
		}
	})
}
