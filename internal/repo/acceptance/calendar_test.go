package acceptance

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/period"
)

// dailyReport is a handler that uses a calendar. The simulation's first nightly tick ends its first day.
type dailyReport struct {
	s       *simulation.Installation
	invalid string // the day that the handler skips
	sent    []string
}

func (r *dailyReport) work(ctx context.Context, run *singleton.Run) error {
	days := period.Calendar{Unit: period.Day, TimeZone: "Europe/Berlin", First: "2000-01-02"}
	return days.Each(ctx, run, func(_ context.Context, day period.Period) (err error) {
		r.s.Edit(func() {
			if day.Key == r.invalid {
				err = singleton.Skip(errors.New("no exchange rate"))
				return
			}
			r.sent = append(r.sent, day.Key)
		})
		return err
	})
}

// wantSent checks the days that were sent since its last call.
func (r *dailyReport) wantSent(days ...string) {
	r.s.Helper()
	r.s.Edit(func() {
		if !slices.Equal(r.sent, days) {
			r.s.Errorf("sent %v, want %v", r.sent, days)
		}
		r.sent = nil
	})
}

func TestRunSkippedRedoesOnlyPeriodThatCatchUpSkipped(t *testing.T) {
	for name, spec := range map[string]string{"short job": "", "long job": `{"finishWithin":"6h"}`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(s *simulation.Installation) {
				report := &dailyReport{s: s, invalid: "2000-01-04"}
				s.Deploy(&simulation.Function{Name: "report", Runtime: simulation.GoStart, Spec: spec, Schedule: simulation.Nightly, Work: report.work})
				s.Pass(time.Hour)
				report.wantSent("2000-01-02")

				s.Disable("report")
				s.Pass(3 * simulation.Day)
				s.Enable("report")
				s.Pass(simulation.Day)
				report.wantSent("2000-01-03", "2000-01-05", "2000-01-06")

				s.Edit(func() { report.invalid = "" })
				s.Want(exitOK, "run report --tick 2000-01-07T02:00:00Z --skipped --yes")
				report.wantSent("2000-01-04")
				s.Want(exitOK, "status report --check")
			})
		})
	}
}

func TestFinalHandlerKeepsPeriodThatMainHandlerSkipped(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		main := &dailyReport{s: s, invalid: "2000-01-02"}
		final := &dailyReport{s: s}
		s.Deploy(&simulation.Function{
			Name: "report", Runtime: simulation.GoStart, Spec: `{"finishWithin":"6h","partitions":1}`, Schedule: simulation.Nightly,
			Work: main.work, Final: final.work,
		})
		s.Pass(time.Hour)
		main.wantSent()
		final.wantSent("2000-01-02")

		s.Edit(func() { main.invalid = "" })
		s.Want(exitOK, "run report --tick 2000-01-03T02:00:00Z --skipped --yes")
		main.wantSent("2000-01-02")
	})
}

func TestRunSkippedSucceedsBeforeFirstPeriodEnds(t *testing.T) {
	simulate(t, func(s *simulation.Installation) {
		months := period.Calendar{Unit: period.Month, TimeZone: "UTC", First: "2000-01"}
		result := singleton.Skip(errors.New("invalid row"))
		work := func(ctx context.Context, run *singleton.Run) error {
			if _, err := months.Ended(run); err != nil {
				return err
			}
			return singleton.Items(ctx, run, singleton.Loop[string]{
				List:   func(context.Context, string) ([]string, bool, error) { return []string{"row"}, false, nil },
				Key:    func(key string) string { return key },
				Handle: func(context.Context, string, string) error { return result },
			})
		}
		s.Deploy(&simulation.Function{Name: "report", Runtime: simulation.GoStart, Schedule: simulation.Nightly, Variables: []string{deployedDefault}, Work: work})
		s.Pass(time.Hour)
		s.Want(exitFailed, "status report --check")

		s.Edit(func() { result = nil })
		s.Want(exitOK, "run report --tick 2000-01-03T02:00:00Z --skipped --yes")

		s.Want(exitOK, "status report --check")
	})
}
