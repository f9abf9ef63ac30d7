package schedule

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/repo/seed"
)

// part is one item of a cron field, such as 1-5. Its has function decides whether a value
// matches, without using the parser under test.
type part struct {
	text string
	has  func(local time.Time, value int) bool
}

// list generates a cron field with values from first to last.
func list(t *rapid.T, name string, first, last int, special ...part) (string, func(time.Time, int) bool) {
	size := last - first + 1
	value := rapid.IntRange(first, last)
	draw := rapid.Custom(func(t *rapid.T) part {
		if len(special) > 0 && rapid.Bool().Draw(t, "special") {
			return rapid.SampledFrom(special).Draw(t, "item")
		}
		from, to, step := value.Draw(t, "from"), value.Draw(t, "to"), rapid.IntRange(1, size-1).Draw(t, "step")
		between := func(to, step int) func(time.Time, int) bool {
			return func(_ time.Time, v int) bool {
				away := (v - from + size) % size
				return away <= (to-from+size)%size && away%step == 0
			}
		}
		return rapid.SampledFrom([]part{
			{"*", func(time.Time, int) bool { return true }},
			{fmt.Sprint("*/", step), func(_ time.Time, v int) bool { return (v-first)%step == 0 }},
			{fmt.Sprint("/", step), func(_ time.Time, v int) bool { return (v-first)%step == 0 }},
			{fmt.Sprint(from), func(_ time.Time, v int) bool { return v == from }},
			{fmt.Sprint(from, "/", step), between(last, step)},
			{fmt.Sprint(from, "-", to), between(to, 1)},
			{fmt.Sprint(from, "-", to, "/", step), between(to, step)},
		}).Draw(t, "form")
	})
	parts := rapid.SliceOfN(draw, 1, 3).Draw(t, name)
	var texts []string
	for _, p := range parts {
		texts = append(texts, p.text)
	}
	return strings.Join(texts, ","), func(local time.Time, v int) bool {
		return slices.ContainsFunc(parts, func(p part) bool { return p.has(local, v) })
	}
}

func lastDay(t time.Time) int { return time.Date(t.Year(), t.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day() }

func ofMonth(t *rapid.T) (string, func(time.Time, int) bool) {
	n := rapid.IntRange(1, 30).Draw(t, "n")
	weekdayNear := func(local time.Time, wanted, v int) bool {
		best := 0
		for d := 1; d <= lastDay(local) && 1 <= wanted && wanted <= lastDay(local); d++ {
			weekday := time.Date(local.Year(), local.Month(), d, 0, 0, 0, 0, time.UTC).Weekday()
			if weekday != time.Saturday && weekday != time.Sunday && (best == 0 || max(d-wanted, wanted-d) < max(best-wanted, wanted-best)) {
				best = d
			}
		}
		return v == best
	}
	return list(t, "days of month", 1, 31,
		part{"L", func(local time.Time, v int) bool { return v == lastDay(local) }},
		part{fmt.Sprint("L-", n), func(local time.Time, v int) bool { return v == lastDay(local)-n }},
		part{"LW", func(local time.Time, v int) bool { return weekdayNear(local, lastDay(local), v) }},
		part{fmt.Sprint(n, "W"), func(local time.Time, v int) bool { return weekdayNear(local, n, v) }},
	)
}

func ofWeek(t *rapid.T) (string, func(time.Time, int) bool) {
	n := rapid.IntRange(1, 7).Draw(t, "weekday")
	return list(t, "days of week", 1, 7,
		part{"L", func(_ time.Time, v int) bool { return v == 7 }},
		part{fmt.Sprint(n, "L"), func(local time.Time, v int) bool {
			return v == n && local.AddDate(0, 0, 7).Month() != local.Month()
		}},
	)
}

// isSecond reports whether local is the second occurrence of a wall-clock time.
func isSecond(local time.Time) bool {
	for _, back := range []time.Duration{30 * time.Minute, time.Hour} {
		if local.Add(-back).Format(time.DateTime) == local.Format(time.DateTime) {
			return true
		}
	}
	return false
}

func TestNextMatchesBruteForceSearch(t *testing.T) {
	seed.Check(t, func(t *rapid.T) {
		minutes, minuteFits := list(t, "minutes", 0, 59)
		hours, hourFits := list(t, "hours", 0, 23)
		months, monthFits := list(t, "months", 1, 12)
		days, dayFits := ofMonth(t)
		weekdays, weekdayFits := "?", func(time.Time, int) bool { return true }
		if rapid.Bool().Draw(t, "by week") {
			days, dayFits = "?", weekdayFits
			weekdays, weekdayFits = ofWeek(t)
		}
		expression := fmt.Sprintf("cron(%s %s %s %s %s *)", minutes, hours, days, months, weekdays)
		zone := rapid.SampledFrom([]string{"UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "Asia/Kathmandu"}).Draw(t, "zone")
		s, err := Parse(expression, zone)
		if err != nil {
			t.Fatal(err)
		}
		location, err := time.LoadLocation(zone)
		if err != nil {
			t.Fatal(err)
		}
		start := time.Unix(rapid.Int64Range(1.6e9, 2.2e9).Draw(t, "start"), 0).UTC()
		got := s.Next(start)
		for at := start.Truncate(time.Minute).Add(time.Minute); at.Sub(start) < 200*day; at = at.Add(time.Minute) {
			local := at.In(location)
			if !monthFits(local, int(local.Month())) || !dayFits(local, local.Day()) || !weekdayFits(local, int(local.Weekday())+1) {
				at = at.Add(time.Duration(59-local.Minute()) * time.Minute)
				continue
			}
			if minuteFits(local, local.Minute()) && hourFits(local, local.Hour()) && !isSecond(local) {
				if !got.Equal(at) {
					t.Fatalf("%s in %s after %s: %s, want %s", expression, zone, start, got, at)
				}
				return
			}
		}
		if !got.IsZero() && got.Sub(start) < 200*day {
			t.Fatalf("%s in %s after %s: %s, which does not match", expression, zone, start, got)
		}
	})
}

func TestOnlyValidStepCanOmitItsStart(t *testing.T) {
	for item, valid := range map[string]bool{"/10": true, "5,/30": true, "/": false, "//10": false, "/60": false, "-5/10": false, "5,": false} {
		if _, err := Parse("cron("+item+" * * * ? *)", ""); (err == nil) != valid {
			t.Errorf("%q: got the error %v, want valid = %t", item, err, valid)
		}
	}
}

func TestLongestBoundsAllIntervals(t *testing.T) {
	for _, c := range []struct {
		expression, zone string
		want             time.Duration
	}{
		{"cron(0 2 * * ? *)", "", day},
		{"cron(0 4 * * ? *)", "Europe/Berlin", 25 * time.Hour},
		{"cron(30 2 * * ? *)", "Europe/Berlin", 47 * time.Hour}, // 02:30 does not exist on the day that daylight saving time starts
		{"cron(0 4 ? * MON-FRI *)", "Europe/Berlin", 73 * time.Hour},
		{"cron(0 0 1 * ? *)", "", 31 * day},
		{"cron(0 0 L * ? *)", "", 31 * day},
		{"cron(0 0 31 * ? *)", "", 61 * day},
		{"cron(0 0 1 1 ? *)", "", 366 * day},
		{"cron(0 0 29 2 ? *)", "", (8*365 + 1) * day}, // 2100 is not a leap year
		{"cron(0/20 8-17 * * ? *)", "", 14*time.Hour + 20*time.Minute},
		{"cron(0/20 8-17 * * ? *)", "Asia/Tokyo", 14*time.Hour + 20*time.Minute},
		{"cron(0/5 * * * ? *)", "", 5 * time.Minute},
		{"cron(0 * * * ? *)", "Europe/Berlin", 2 * time.Hour}, // the repeated hour counts once
		{"cron(0 0 1 1 ? 2027,2030)", "", 1096 * day},
		{"cron(0 0 1 1 ? 2027)", "", 0},
		{"cron(0 0 31 2 ? *)", "", 0},
		{"rate(7 days)", "Europe/Berlin", 7 * day},
		{"at(2027-01-01T00:00:00)", "", 0},
	} {
		s, err := Parse(c.expression, c.zone)
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Longest(); got != c.want {
			t.Errorf("%s in %q: %s, want %s", c.expression, c.zone, got, c.want)
		}
		before := s.Next(searchStart)
		for range 2000 {
			next := s.Next(before)
			if next.IsZero() {
				break
			}
			if next.Sub(before) > c.want {
				t.Fatalf("%s in %q: %s follows %s", c.expression, c.zone, next, before)
			}
			before = next
		}
	}
}

// Parse never panics, and a parsed schedule yields increasing times.
func FuzzParse(f *testing.F) {
	for _, expression := range []string{
		"cron(/10 * * * ? *)", "cron(5,/30 /1 /2 /3 ? /4)", "cron(/ /0 ? * //2 *)", "cron(0 6 ? * TUES,WED-THURS *)",
		"cron(0/5 20-2 ? * MON-FRI *)", "cron(0 0 L-3 2 ? 2027/3)", "cron(0 0 31W * ? *)", "cron(0 9 ? * FRI#5 *)", "rate(5 minutes)", "at(2027-03-28T02:30)",
	} {
		f.Add(expression, "Europe/Berlin", int64(1.8e9))
	}
	f.Fuzz(func(t *testing.T, expression, zone string, seconds int64) {
		s, err := Parse(expression, zone)
		if err != nil {
			return
		}
		if _, isCron := s.expression.(cron); isCron && Explain(expression, zone) == "" {
			t.Fatalf("%q has no explanation", expression)
		}

		now := time.Unix(seconds%4e9, 0)
		next := s.Next(now)
		if next.IsZero() {
			return
		}
		if !next.After(now) {
			t.Fatalf("%q in %q: %s follows %s", expression, zone, next, now)
		}
		if again := s.Next(next.Add(-time.Second)); !again.Equal(next) {
			t.Fatalf("%q in %q: due at %s, but Next from one second earlier is %s", expression, zone, next, again)
		}
		if second := s.Next(next); s.Longest() == 0 && !second.IsZero() && second.Year() < searchStart.Year()+maxYears && next.After(searchStart) {
			t.Fatalf("%q in %q is due at %s and %s, but Longest is zero", expression, zone, next, second)
		}
	})
}
