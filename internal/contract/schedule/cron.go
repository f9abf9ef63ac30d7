package schedule

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"
)

// cron is a cron expression in a time zone.
type cron struct {
	minutes, hours, months, years []int
	days                          []dayRule
	location                      *time.Location
	fields                        []string // as written, for Explain
}

// maxYears is how many years EventBridge looks ahead for the next due time.
const maxYears = 100

func newCron(text string, location *time.Location) (expression, error) {
	f := strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || r == '\t' })
	if len(f) != 6 {
		return nil, fmt.Errorf("cron expression has %d fields: must have six (minutes, hours, day of month, month, day of week, year)", len(f))
	}
	if (f[2] == "?") == (f[4] == "?") {
		return nil, errors.New(`exactly one of day of month and day of week must be "?"`)
	}
	c := cron{location: location, fields: f}
	var errs [5]error
	c.minutes, errs[0] = minutes.values(f[0])
	c.hours, errs[1] = hours.values(f[1])
	c.days, errs[2] = newDayRules(f[2], f[4])
	c.months, errs[3] = months.values(f[3])
	c.years, errs[4] = years.values(f[5])
	c.years = slices.DeleteFunc(c.years, func(y int) bool { return y < years.min || y > years.max })
	return c, errors.Join(errs[:]...)
}

func (c cron) next(t time.Time) time.Time {
	from := wallTime(t, c.location).Truncate(time.Minute) // skip earlier wall-clock times
	for date := range c.dates(from) {
		passed := from.Sub(date) // negative after the first day
		for _, hour := range c.hours {
			if timeOfDay(hour, 59) < passed {
				continue
			}
			for _, minute := range c.minutes {
				if timeOfDay(hour, minute) < passed {
					continue
				}
				wall := date.Add(timeOfDay(hour, minute))
				if at, exists := firstAt(wall, c.location); exists && at.After(t) {
					return at
				}
			}
		}
	}
	return time.Time{}
}

// streak implements [Schedule.Streak] by comparing times of day. It therefore stops at the end of the day, because the
// next day may not be due, and at a clock change, where the wall clock no longer shows the elapsed time.
func (c cron) streak(due time.Time, step time.Duration) (n int) {
	local := due.In(c.location)
	start := timeOfDay(local.Hour(), local.Minute())

	untilClockChange := day
	if _, change := local.ZoneBounds(); !change.IsZero() {
		untilClockChange = change.Sub(due)
	}

	firstHour, _ := slices.BinarySearch(c.hours, local.Hour())
	for _, hour := range c.hours[firstHour:] {
		for _, minute := range c.minutes {
			ahead := timeOfDay(hour, minute) - start
			if ahead <= 0 {
				continue
			}

			if ahead != time.Duration(n+1)*step || ahead >= untilClockChange {
				return n
			}
			n++
		}
	}
	return n
}

// dates yields the due days from the given wall-clock date, for up to maxYears.
func (c cron) dates(from time.Time) iter.Seq[time.Time] {
	fromYear, fromMonth, fromDay := from.Date()
	return func(yield func(time.Time) bool) {
		firstYear, _ := slices.BinarySearch(c.years, fromYear)
		for _, year := range c.years[firstYear:] {
			if year > fromYear+maxYears {
				return
			}
			for _, m := range c.months {
				begin := 1
				if year == fromYear && m == int(fromMonth) {
					begin = fromDay
				} else if year == fromYear && m < int(fromMonth) {
					continue
				}
				month := newMonth(year, time.Month(m))
				for d := begin; d <= month.last; d++ {
					if c.due(month, d) && !yield(time.Date(year, time.Month(m), d, 0, 0, 0, 0, time.UTC)) {
						return
					}
				}
			}
		}
	}
}

func (c cron) due(m month, day int) bool {
	return slices.ContainsFunc(c.days, func(r dayRule) bool { return r(m, day) })
}

// timeOfDay returns the duration since midnight.
func timeOfDay(hour, minute int) time.Duration {
	return time.Duration(hour)*time.Hour + time.Duration(minute)*time.Minute
}

// wallTime returns the local clock reading at t, labeled as UTC.
func wallTime(t time.Time, location *time.Location) time.Time {
	return t.Add(offset(t, location)).UTC()
}

// offset returns the location's UTC offset at t.
func offset(t time.Time, location *time.Location) time.Duration {
	if location == time.UTC { // the usual zone needs no search
		return 0
	}

	_, seconds := t.In(location).Zone()
	return time.Duration(seconds) * time.Second
}

// firstAt returns the first instant with the given wall-clock time. It returns false if a
// clock change skips that time.
func firstAt(wall time.Time, location *time.Location) (time.Time, bool) {
	// Try the offset before a clock change first, because it gives the earlier instant.
	for _, near := range []time.Duration{-day, day} {
		ahead := offset(wall.Add(near), location)
		at := wall.Add(-ahead)
		if offset(at, location) == ahead {
			return at, true
		}
	}
	return time.Time{}, false
}

// searchStart is the first day that the longest method examines. The date is fixed so that CDK
// synthesis is deterministic. The next 100 years include leap and common years that start on
// every weekday.
var searchStart = time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)

// maxDays is the number of due days that longest examines. It covers ten years of a daily
// schedule, and all 100 years of a schedule that is due only on February 29.
const maxDays = 4000

func (c cron) longest() time.Duration {
	var times []time.Duration // due times within a day
	var within time.Duration  // longest interval within a day without a clock change
	for _, h := range c.hours {
		for _, m := range c.minutes {
			times = append(times, timeOfDay(h, m))
			if n := len(times); n > 1 {
				within = max(within, times[n-1]-times[n-2])
			}
		}
	}

	var longest time.Duration
	var before time.Time
	days := 0
	for date := range c.dates(searchStart) {
		days++
		if days > maxDays {
			break
		}

		ahead := offset(date.Add(-day), c.location)
		if ahead == offset(date.Add(day-ahead), c.location) { // no clock change on this day
			first := date.Add(times[0] - ahead)
			ends := date.Add(times[len(times)-1] - ahead)
			longest = max(longest, within, since(before, first))
			before = ends
			continue
		}

		for _, t := range times {
			if at, exists := firstAt(date.Add(t), c.location); exists {
				longest = max(longest, since(before, at))
				before = at
			}
		}
	}

	return longest
}

// since returns the time between two due times, or 0 if there is no previous due time.
func since(before, at time.Time) time.Duration {
	if before.IsZero() {
		return 0
	}
	return at.Sub(before)
}
