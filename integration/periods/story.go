// Package periods has the ticks and the data with which the daily and monthly recipes are tested in every
// language.
package periods

import (
	"fmt"
	"time"
	_ "time/tzdata" // the tests need only Go

	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// Story is the life of a job that is due at 04:00 after each period.
type Story struct {
	Zone string
	// First is the first period: a day, or a month as YYYY-MM.
	First string

	clockChanges []boundary
}

// boundary is a tick near midnight, and the newest period that has ended by then.
type boundary struct{ tick, newest string }

// Days returns the stories of a daily job. The clocks also go forward during the missed ticks.
func Days() []Story {
	return []Story{
		{"Europe/Berlin", "2025-03-28", []boundary{
			{"2025-10-26T00:00:00+02:00", "2025-10-25"},
			{"2025-10-26T23:59:00+01:00", "2025-10-25"}, // this day has 25 hours
			{"2025-10-27T00:00:00+01:00", "2025-10-26"},
		}},
		{"America/Santiago", "2024-09-05", []boundary{
			{"2025-04-05T23:00:00-04:00", "2025-04-04"}, // the clocks have gone back at midnight
			{"2025-04-06T00:00:00-04:00", "2025-04-05"},
			{"2025-09-06T23:59:00-04:00", "2025-09-05"},
			{"2025-09-07T01:00:00-03:00", "2025-09-06"}, // this day has no midnight
			{"2025-09-08T00:00:00-03:00", "2025-09-07"},
		}},
	}
}

// Months returns the stories of a monthly job. The missed ticks span a new year and a leap day.
func Months() []Story {
	return []Story{
		{"Europe/Berlin", "2023-11", []boundary{
			{"2024-10-31T23:59:00+01:00", "2024-09"},
			{"2025-04-01T00:00:00+02:00", "2025-03"},
		}},
		{"America/Santiago", "2023-11", []boundary{
			{"2024-10-01T00:00:00-03:00", "2024-09"},
			{"2025-04-30T23:59:00-04:00", "2025-03"},
		}},
	}
}

// Check verifies that exactly the given periods are done. The job has done some again, as counted by repeats.
type Check func(periods []string, repeats int) error

// Run takes a new job through the shared sequence, two schedule edits and the zone's clock changes.
func (s Story) Run(deliver sequence.Deliver, check Check) error {
	zone, err := time.LoadLocation(s.Zone)
	if err != nil {
		return err
	}
	due := func(n int) time.Time {
		year, month, day := s.start(n + 1).Date()
		return time.Date(year, month, day, 4, 0, 0, 0, zone)
	}

	newest := map[sequence.Step]int{
		sequence.FirstRun: 0, sequence.MissedTicks: 3, sequence.ManualTick: 3, sequence.Retry: 4, sequence.ForcedRerun: 4, sequence.NextTick: 5,
	}
	repeats := 0
	err = sequence.Run(sequence.Sample{Schedule: due, Deliver: deliver, Check: func(state sequence.State) error {
		if state.Step == sequence.ForcedRerun {
			repeats = 3
		}
		return check(s.Through(s.period(newest[state.Step])), repeats)
	}})
	if err != nil {
		return err
	}

	edits := []boundary{
		{due(5).Add(time.Hour).Format(time.RFC3339), s.period(5)},      // moved to 05:00, so it fires twice that day
		{due(6).Add(-5 * time.Hour).Format(time.RFC3339), s.period(5)}, // changed to hourly
		{due(6).Add(-4 * time.Hour).Format(time.RFC3339), s.period(6)},
	}
	for _, b := range append(edits, s.clockChanges...) {
		if err := Tick(deliver, b.tick); err != nil {
			return fmt.Errorf("during tick %s: %w", b.tick, err)
		}
		if err := check(s.Through(b.newest), repeats); err != nil {
			return fmt.Errorf("after tick %s: %w", b.tick, err)
		}
	}
	return nil
}

// Tick delivers the scheduled tick with an RFC 3339 time.
func Tick(deliver sequence.Deliver, at string) error {
	tick, err := time.Parse(time.RFC3339, at)
	if err != nil {
		return err
	}
	return deliver(singletontest.At(tick), func() error { return nil })
}

// Through lists the periods from the first to the given one.
func (s Story) Through(newest string) (periods []string) {
	for n := 0; s.period(n) <= newest; n++ {
		periods = append(periods, s.period(n))
	}
	return periods
}

func (s Story) period(n int) string { return s.start(n).Format(time.DateOnly)[:len(s.First)] }

// start returns the date on which period n starts.
func (s Story) start(n int) time.Time {
	if month, err := time.Parse("2006-01", s.First); err == nil {
		return month.AddDate(0, n, 0)
	}
	day, _ := time.Parse(time.DateOnly, s.First) // the recipe rejects an invalid day
	return day.AddDate(0, 0, n)
}
