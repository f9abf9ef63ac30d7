package period_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/period"
)

var units = []period.Unit{period.Hour, period.Day, period.Week, period.Month, period.Quarter}

// keyAt returns the key that a wall clock shows.
func keyAt(unit period.Unit, local time.Time) string {
	switch unit {
	case period.Week:
		year, week := local.ISOWeek()
		return fmt.Sprintf("%04d-W%02d", year, week)
	case period.Quarter:
		return local.Format("2006-Q") + string("-111222333444"[local.Month()])
	default:
		return local.Format(map[period.Unit]string{period.Hour: "2006-01-02T15", period.Day: time.DateOnly, period.Month: "2006-01"}[unit])
	}
}

// watchClock finds a year's periods without date arithmetic. It reads a zone's clock every 15 minutes, and
// starts a period whenever the clock shows a key that it has not shown before.
func watchClock(unit period.Unit, zone *time.Location, year int) (periods []period.Period) {
	from := time.Date(year-1, 12, 1, 0, 0, 0, 0, time.UTC)
	current := period.Period{Key: keyAt(unit, from.In(zone))}

	for now := from; now.Before(from.Add(430 * 24 * time.Hour)); now = now.Add(15 * time.Minute) {
		if key := keyAt(unit, now.In(zone)); key > current.Key {
			current.End = now
			periods = append(periods, current)
			current = period.Period{Key: key, Start: now}
		}
	}
	return periods[1:] // the first period's start is unknown
}

// randomTicks returns ascending ticks up to the end of the periods. Most are at or near a period's end.
func randomTicks(random *rand.Rand, periods []period.Period) []time.Time {
	last := periods[len(periods)-1].End
	ticks := []time.Time{last}

	for range random.IntN(2 * min(len(periods), 400)) {
		distance := []time.Duration{0, time.Millisecond, 30 * time.Minute, 5 * time.Hour}[random.IntN(4)]
		tick := periods[random.IntN(len(periods))].End.Add(distance * time.Duration(random.IntN(7)-3))
		if tick.Before(last) {
			ticks = append(ticks, tick)
		}
	}
	slices.SortFunc(ticks, time.Time.Compare)
	return ticks
}

func TestGuaranteeAnyTicksYieldEachPeriodOnce(t *testing.T) {
	for name, year := range map[string]int{
		"UTC": 2020, "Europe/Berlin": 2026, "America/Santiago": 2024, "America/Havana": 2024, "Australia/Lord_Howe": 2025,
		"Pacific/Apia": 2011, "Asia/Magadan": 2014, "America/St_Johns": 2010, "Pacific/Kiritimati": 1994, "America/Asuncion": 2023,
	} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}

		for _, unit := range units {
			if unit == period.Hour && name != "UTC" {
				continue
			}
			t.Run(name+"/"+string(unit), func(t *testing.T) {
				random := seed.Rand(t)
				all := watchClock(unit, zone, year)
				for range seed.Cases(t, 30) {
					want := all[random.IntN(len(all)/3):]
					wantEachOnce(t, period.Calendar{Unit: unit, TimeZone: name, First: want[0].Key}, randomTicks(random, all), want)
				}
			})
		}
	}
}

// wantEachOnce checks that the first tick at or after each period's end gets that period.
func wantEachOnce(t *testing.T, calendar period.Calendar, ticks []time.Time, periods []period.Period) {
	t.Helper()
	var since time.Time
	for _, tick := range ticks {
		var want []period.Period
		for len(periods) > 0 && !periods[0].End.After(tick) {
			want = append(want, periods[0])
			periods = periods[1:]
		}

		got, err := calendar.Ended(singleton.NewRun(since, tick))
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%+v from %s to %s:\ngot  %v\nwant %v", calendar, since, tick, got, want)
		}
		since = tick
	}
}

// FuzzFirst checks that a calendar accepts exactly the keys that a clock can show, and starts at that key.
func FuzzFirst(f *testing.F) {
	for _, c := range sharedCases(f) {
		f.Add(c.First)
	}

	f.Fuzz(func(t *testing.T, first string) {
		for _, unit := range units {
			start, valid := findKey(unit, first)
			tick := start.AddDate(0, 4, 0)

			got, err := period.Calendar{Unit: unit, TimeZone: "UTC", First: first}.Ended(&singleton.Run{Tick: tick})
			if valid != (err == nil) {
				t.Fatalf("%s %q: valid is %t, but the error is %v", unit, first, valid, err)
			}
			if valid && (got[0].Key != first || !got[0].Start.Equal(start)) {
				t.Fatalf("%s %q: the first period is %v, want one from %s", unit, first, got[0], start)
			}
		}
	})
}

// findKey returns the first time with a key, by searching the key's year.
func findKey(unit period.Unit, key string) (start time.Time, found bool) {
	year, err := strconv.Atoi(key[:min(len(key), 4)])
	if err != nil || year < 1 {
		return time.Time{}, false
	}

	step := 24 * time.Hour
	if unit == period.Hour {
		step = time.Hour
	}
	for now := time.Date(year-1, 12, 25, 0, 0, 0, 0, time.UTC); now.Year() <= year; now = now.Add(step) {
		if keyAt(unit, now) == key {
			return now, true
		}
	}
	return time.Time{}, false
}
