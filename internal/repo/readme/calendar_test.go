package readme

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/period"
)

const day = 24 * time.Hour

// westOfGreenwich has the tested time zones.
var westOfGreenwich = map[string]bool{"Europe/Berlin": false, "Pacific/Auckland": false, "America/New_York": true, "Pacific/Honolulu": true}

// inRecipes returns the matches of a pattern in the page of recipes, and fails unless there are count matches.
func inRecipes(t *testing.T, count int, pattern string) [][]string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/recipes.md")
	if err != nil {
		t.Fatal(err)
	}

	matches := regexp.MustCompile(pattern).FindAllStringSubmatch(string(page), -1)
	if len(matches) != count {
		t.Fatalf("got %d matches of %s, want %d", len(matches), pattern, count)
	}
	return matches
}

// asRule returns a schedule with the hour that the manual advises for a rule.
func asRule(t *testing.T, expression, zone string) string {
	t.Helper()
	hours := inRecipes(t, 1, `Keep (\d\d):00 for a calendar east of Greenwich, and use (\d\d):00 west`)[0]

	fields := strings.Fields(expression)
	fields[1] = hours[1]
	if westOfGreenwich[zone] {
		fields[1] = hours[2]
	}
	return strings.Join(fields, " ")
}

// longestWait delivers a schedule's ticks until every period of 2027 is done. It returns the longest
// time from the end of a period to the tick that gets the period.
func longestWait(t *testing.T, calendar period.Calendar, expression, scheduleZone string) (longest time.Duration) {
	t.Helper()
	ticks, err := schedule.Parse(expression, scheduleZone)
	if err != nil {
		t.Fatal(err)
	}

	since := time.Date(2026, 12, 30, 0, 0, 0, 0, time.UTC)
	var doneUntil time.Time
	for doneUntil.Year() < 2028 {
		tick := ticks.Next(since)
		periods, err := calendar.Ended(singleton.NewRun(since, tick))
		if err != nil {
			t.Fatal(err)
		}

		for _, p := range periods {
			if !doneUntil.IsZero() && !p.Start.Equal(doneUntil) {
				t.Fatalf("%s starts at %s, want %s", p.Key, p.Start, doneUntil)
			}
			doneUntil = p.End
			longest = max(longest, tick.Sub(p.End))
		}
		since = tick
	}
	return longest
}

// wantWaitUnder checks a schedule in each time zone, both with Scheduler and as a rule.
func wantWaitUnder(t *testing.T, limit time.Duration, calendar period.Calendar, expression string) {
	t.Helper()
	for zone := range westOfGreenwich {
		calendar.TimeZone = zone
		if wait := longestWait(t, calendar, expression, zone); wait >= limit {
			t.Errorf("with the schedule %s, a %s in %s waits %s", expression, calendar.Unit, zone, wait)
		}

		rule := asRule(t, expression, zone)
		if wait := longestWait(t, calendar, rule, "UTC"); wait >= limit {
			t.Errorf("with the rule %s, a %s in %s waits %s", rule, calendar.Unit, zone, wait)
		}
	}
}

func TestCalendarSchedulesDoEachPeriodWithinDay(t *testing.T) {
	for _, row := range inRecipes(t, 5, "(?m)^\\| `(\\w+)`.* \\| `period\\.\\w+` \\| `(.+?)`.* \\| `(cron.+)` \\|$") {
		calendar := period.Calendar{Unit: period.Unit(row[1]), TimeZone: "UTC", First: row[2]}
		expression := row[3]
		if calendar.Unit != period.Hour {
			wantWaitUnder(t, day, calendar, expression)
		} else if wait := longestWait(t, calendar, expression, "UTC"); wait >= time.Hour {
			t.Errorf("with %s, an hour waits %s", expression, wait)
		}
	}
}

func TestCalendarScheduleClosesMonthOnFifth(t *testing.T) {
	expression := inRecipes(t, 1, "on the 5th, use `(.+?)`")[0][1]
	wantWaitUnder(t, 5*day, period.Calendar{Unit: period.Month, First: "2026-12"}, expression)
}

func TestCalendarScheduleBeforePeriodEndsIsPeriodLate(t *testing.T) {
	const zone = "America/New_York"
	months := period.Calendar{Unit: period.Month, TimeZone: zone, First: "2026-12"}
	weeks := period.Calendar{Unit: period.Week, TimeZone: zone, First: "2026-W52"}
	lastMinute := inRecipes(t, 1, "`(cron[^`]+)` is too early for a month")[0][1]

	for name, wait := range map[string]time.Duration{
		"last minute of the month": longestWait(t, months, lastMinute, zone),
		"rule at 04:00":            longestWait(t, months, "cron(0 4 1 * ? *)", "UTC"),
		"Sunday":                   longestWait(t, weeks, "cron(0 23 ? * SUN *)", zone),
	} {
		if wait < 6*day {
			t.Errorf("%s: the longest wait is only %s", name, wait)
		}
	}
}
