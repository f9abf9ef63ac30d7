package period_test

import (
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
)

// Days end at 05:00 UTC in New York, and at 15:00 UTC in Tokyo.
func TestAlternatingCalendarsKeepWorking(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		hours    []int // of each day's ticks
		tokyoDay int   // the first day with a tick for Tokyo
	}{
		"one tick for each":   {[]int{6, 15}, 1},
		"more ticks for one":  {[]int{0, 6, 12, 15, 18}, 1},
		"second one is newer": {[]int{6, 15}, 5},
	} {
		t.Run(name, func(t *testing.T) {
			withZoneJob(t, func(j *zoneJob) {
				west, east := reportIn(newYork), reportIn(tokyo)
				east.First = firstStart.AddDate(0, 0, c.tokyoDay-1).Format(time.DateOnly)

				for day := 1; day <= 7; day++ {
					for _, h := range c.hours {
						work := west.each
						if h == 15 && day >= c.tokyoDay {
							work = east.each
						}
						j.must(j.deliver(events.Tick{Time: hour(24*(day-1) + h)}, work))
					}
				}

				j.wantEachDayOnce(west, 6)
				if want := 8 - c.tokyoDay; len(east.keys) != want {
					t.Errorf("got %v for Tokyo, want %d days", east.keys, want)
				}
			})
		})
	}
}

// Monday's first tick covers the weekend, whose days Tokyo's calendar never gets.
func TestAlternatingCalendarsMayOmitWeekends(t *testing.T) {
	withZoneJob(t, func(j *zoneJob) {
		west, east := reportIn(newYork), reportIn(tokyo)
		for _, day := range []int{1, 4, 5} {
			j.must(j.deliver(events.Tick{Time: hour(24*(day-1) + 6)}, west.each))
			j.must(j.deliver(events.Tick{Time: hour(24*(day-1) + 15)}, east.each))
		}

		if want := []string{"2030-03-01", "2030-03-04", "2030-03-05"}; !slices.Equal(east.keys, want) {
			j.T.Errorf("got %v for Tokyo, want %v", east.keys, want)
		}
	})
}

// Only New York's calendar runs on the weekend, and Tokyo's calendar did not precede it.
func TestThreeCalendarsMayOmitWeekends(t *testing.T) {
	withZoneJob(t, func(j *zoneJob) {
		west, east, berlin := reportIn(newYork), reportIn(tokyo), reportIn("Europe/Berlin")
		for day := 1; day <= 5; day++ {
			j.must(j.deliver(westTick(day), west.each))
			if day != 2 && day != 3 {
				j.must(j.deliver(eastTick(day), east.each))
				j.must(j.deliver(events.Tick{Time: hour(24*day - 1)}, berlin.each))
			}
		}

		j.wantEachDayOnce(west, 4)
		for _, r := range []*report{east, berlin} {
			if want := []string{"2030-03-01", "2030-03-04", "2030-03-05"}; !slices.Equal(r.keys, want) {
				j.T.Errorf("got %v for %s, want %v", r.keys, r.TimeZone, want)
			}
		}
	})
}

// alternate runs New York's tick and then Tokyo's tick on a range of days, which must succeed.
func (j *zoneJob) alternate(first, last int, west, east *report) {
	j.T.Helper()
	for day := first; day <= last; day++ {
		j.must(j.deliver(westTick(day), west.each))
		j.must(j.deliver(eastTick(day), east.each))
	}
}

func westTick(day int) events.Tick { return events.Tick{Time: hour(24*(day-1) + 6)} }
func eastTick(day int) events.Tick { return events.Tick{Time: hour(24*(day-1) + 15)} }

// Tokyo's calendar has already done the day with which New York's calendar begins.
func TestAddedWesternCalendarGetsItsFirstDay(t *testing.T) {
	withZoneJob(t, func(j *zoneJob) {
		west, east := reportIn(newYork), reportIn(tokyo)
		for day := 1; day <= 5; day++ {
			j.must(j.deliver(eastTick(day), east.each))
		}

		west.First = "2030-03-05"
		j.alternate(6, 8, west, east)

		j.wantEachDayOnce(east, 8)
		if want := []string{"2030-03-05", "2030-03-06", "2030-03-07"}; !slices.Equal(west.keys, want) {
			j.T.Errorf("got %v for New York, want %v", west.keys, want)
		}
	})
}

func TestAlternatingCalendarsContinueAfterMissedTick(t *testing.T) {
	withZoneJob(t, func(j *zoneJob) {
		west, east := reportIn(newYork), reportIn(tokyo)
		j.alternate(1, 3, west, east)
		j.must(j.deliver(westTick(4), west.each))
		j.must(j.deliver(westTick(5), west.each))

		missed := eastTick(4)
		missed.Force = true
		j.must(j.deliver(missed, east.each))
		j.must(j.deliver(eastTick(5), east.each))
		j.alternate(6, 7, west, east)

		j.wantEachDayOnce(west, 6)
		j.wantEachDayOnce(east, 7)
	})
}

// The rerun does the day that is still running in New York, as after a change of zone.
func TestAlternatingCalendarsContinueAfterRerun(t *testing.T) {
	withZoneJob(t, func(j *zoneJob) {
		west, east := reportIn(newYork), reportIn(tokyo)
		j.alternate(1, 3, west, east)
		j.must(j.deliver(events.Tick{Time: eastTick(3).Time.Add(time.Hour)}, west.each))

		repeated := eastTick(3)
		repeated.Force = true
		j.must(j.deliver(repeated, reportIn(tokyo).each))
		j.alternate(4, 5, west, east)

		j.wantEachDayOnce(west, 4)
		j.wantEachDayOnce(east, 5)
	})
}
