package samples

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/integration/periods"
	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func monthlyProgram(story periods.Story) singletontest.Program {
	return func(p *singletontest.Process) singleton.Work {
		return func(ctx context.Context, run *solotick.Run) error {
			return billMonths(ctx, run, story.Zone, story.First, p.Client())
		}
	}
}

// Sample: integration/samples/monthly.go.
func TestMonthlyRecipeBillsEachMonthOnce(t *testing.T) {
	for _, spec := range periodJobs {
		for _, story := range periods.Months() {
			t.Run(spec.Name+"/"+story.Zone, func(t *testing.T) {
				singletontest.Test(t, func(w *singletontest.World) {
					fees := periods.NewFees(w.T, w.Client())
					must(w.T, story.Run(sequence.InWorld(w, spec, monthlyProgram(story)), fees.Check))
				})
			})
		}
	}
}

func TestMonthlyRecipeSurvivesCrashes(t *testing.T) {
	slow.SkipIfShort(t)
	slow.SkipIfRace(t)
	t.Parallel()
	story := periods.Months()[0]
	first := time.Date(2024, 2, 1, 3, 0, 0, 0, time.UTC)

	for _, spec := range periodJobs {
		var fees *periods.Fees
		singletontest.CrashEverywhere(t, spec, monthlyProgram(story),
			func(*singletontest.World) error { return fees.Check(story.Through("2024-04"), 0) },
			singletontest.Setup(func(w *singletontest.World) { fees = periods.NewFees(w.T, w.Client()) }),
			singletontest.Ticks(first, first.AddDate(0, 3, 0)), alwaysDeliverNextTick())
	}
}

func TestMonthlyRecipeLosesNoFeeToInvalidInput(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		fees := periods.NewFees(w.T, w.Client())
		spec := periodJobs[0]
		story := periods.Months()[0]
		billFrom := func(first string) error {
			return periods.Tick(sequence.InWorld(w, spec, monthlyProgram(periods.Story{Zone: story.Zone, First: first})), "2024-03-01T03:00:00Z")
		}

		for _, first := range []string{"", "YYYY-MM", "2024-1", "2023-13", "2023-11-01"} {
			wantErrorText(w.T, billFrom(first), fmt.Sprintf("invalid first month %q", first))
		}
		wantErrorText(w.T, billFrom("2015-11"), "cannot bill 100 months")
		wantErrorText(w.T, w.Deliver(spec, monthlyProgram(story), events.Tick{}).Err, "needs a tick")

		for _, attribute := range []string{"firstMonth", "lastMonth", "price"} {
			repair := fees.Corrupt(attribute, "2024-02-15")
			wantErrorText(w.T, billFrom(story.First), "customer joins: invalid "+attribute)
			repair()
		}

		must(w.T, billFrom(story.First))
		must(w.T, fees.Check(story.Through("2024-02"), 0))
	})
}
