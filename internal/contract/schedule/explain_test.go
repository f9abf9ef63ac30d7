package schedule

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestExplainNamesDaysAndTimes(t *testing.T) {
	for text, want := range map[string]string{
		"cron(30 18 ? * 1-5 *)":       "Sun-Thu at 18:30",
		"cron(30 18 ? * mon-fri *)":   "Mon-Fri at 18:30",
		"cron(0 8 ? * 7,01 *)":        "Sat, Sun at 08:00",
		"cron(0 8 ? * 6-2 *)":         "Fri-Mon at 08:00",
		"cron(0 8 ? * MON-THURS *)":   "Mon-Thu at 08:00",
		"cron(0 8 ? * 2-6/2 *)":       "Mon, Wed, Fri at 08:00",
		"cron(0 8 ? * 2#1 *)":         "the first Mon at 08:00",
		"cron(0 8 ? * 5L *)":          "the last Thu at 08:00",
		"cron(0 8 ? * L *)":           "Sat at 08:00",
		"cron(0 0 19 * ? *)":          "day 19 of the month at 00:00",
		"cron(0 0 1 1 ? 2099)":        "day 1 in month 1 in year 2099 at 00:00",
		"cron(0 4 ? * * *)":           "every day at 04:00",
		"cron(0,30 20,8 * * ? *)":     "every day at 08:00, 08:30, 20:00, 20:30",
		"cron(0 */5 * * ? *)":         "every day at 00:00, 05:00 and 3 more times",
		"cron(*/15 9-17 ? JAN 1-5 *)": "Sun-Thu in month JAN at 09:00, 09:15 and 34 more times",
	} {
		if got := Explain(text, ""); got != text+" means "+want+" (UTC)" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestExplainNamesTimeZone(t *testing.T) {
	if got := Explain("cron(30 18 * * ? *)", "Europe/Berlin"); !strings.HasSuffix(got, "18:30 (Europe/Berlin)") {
		t.Errorf("got %q", got)
	}
}

func TestExplainNamesOnlyDueWeekdays(t *testing.T) {
	for _, form := range []string{"%d-%d", "%d/%d", "%d,%d", "%d-%d/2"} {
		for pair := range 7 * 7 {
			text := "cron(0 6 ? * " + fmt.Sprintf(form, pair/7+1, pair%7+1) + " *)"
			s, err := Parse(text, "")
			if err != nil {
				t.Fatal(err)
			}

			var due [7]bool
			for tick := s.Next(searchStart); tick.Before(searchStart.AddDate(0, 0, 7)); tick = s.Next(tick) {
				due[tick.Weekday()] = true
			}
			if got := Explain(text, ""); namedWeekdays(got) != due {
				t.Errorf("got %q, but these days from Sunday are due: %v", got, due)
			}
		}
	}
}

// namedWeekdays returns the days that a sentence names, alone or in a range.
func namedWeekdays(sentence string) (named [7]bool) {
	name := func(day int) string { return time.Weekday(day % 7).String()[:3] }
	for first := range 7 {
		named[first] = named[first] || strings.Contains(sentence, name(first))
		for last := first + 1; last < first+7; last++ {
			for day := first; day <= last && strings.Contains(sentence, name(first)+"-"+name(last)); day++ {
				named[day%7] = true
			}
		}
	}
	return named
}

func TestExplainIgnoresOtherExpressions(t *testing.T) {
	for _, text := range []string{"", "rate(5 minutes)", "at(2026-12-01T02:00:00)", "cron(0 2 * * *)", "cron(0 2 ? * 0 *)"} {
		if got := Explain(text, ""); got != "" {
			t.Errorf("%q: got %q, want no explanation", text, got)
		}
	}
}
