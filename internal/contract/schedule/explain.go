package schedule

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// Explain returns a sentence such as "cron(30 18 ? * 1-5 *) means Sun-Thu at 18:30 (UTC)", or "" unless text is a
// valid cron expression. An expression from Unix or robfig/cron can be valid, but due at other times.
func Explain(text, zone string) string {
	parsed, err := parse(text, time.UTC)
	c, isCron := parsed.(cron)
	if err != nil || !isCron {
		return ""
	}

	return fmt.Sprintf("%s means %s at %s (%s)", text, c.explainDates(), c.explainTimes(), cmp.Or(zone, "UTC"))
}

// explainTimes lists the times of day. Of a long list, it names the first two, which show the step.
func (c cron) explainTimes() string {
	var times []string
	for _, hour := range c.hours {
		for _, minute := range c.minutes {
			times = append(times, fmt.Sprintf("%02d:%02d", hour, minute))
		}
	}

	if len(times) > 4 {
		return fmt.Sprintf("%s, %s and %d more times", times[0], times[1], len(times)-2)
	}
	return strings.Join(times, ", ")
}

// explainDates describes the date fields. Only weekdays have other numbers on Unix, so the other fields stay as written.
func (c cron) explainDates() string {
	ofMonth, month, ofWeek, year := c.fields[2], c.fields[3], c.fields[4], c.fields[5]

	var text string
	switch {
	case ofMonth == "*", ofWeek == "*":
		text = "every day"
	case ofMonth == "?":
		text = explainWeekdays(ofWeek)
	case month == "*":
		text = "day " + ofMonth + " of the month"
	default:
		text = "day " + ofMonth
	}

	if month != "*" {
		text += " in month " + month
	}
	if year != "*" {
		text += " in year " + year
	}
	return text
}

// explainWeekdays names the days of a valid day-of-week field.
func explainWeekdays(list string) string {
	var items []string
	for item := range strings.SplitSeq(strings.ToUpper(list), ",") {
		items = append(items, explainWeekday(standardWeekday(item)))
	}
	return strings.Join(items, ", ")
}

// explainWeekday names the days of an item that [dayOfWeek] accepts.
func explainWeekday(item string) string {
	if day, last := strings.CutSuffix(item, "L"); last {
		return "the last " + explainWeekday(day)
	}
	if day, which, numbered := strings.Cut(item, "#"); numbered {
		n, _ := number(which)
		return "the " + []string{"first", "second", "third", "fourth", "fifth"}[n-1] + " " + explainWeekday(day)
	}

	days, _ := daysOfWeek.item(item)
	var names []string
	for _, day := range days {
		names = append(names, time.Weekday(day - sunday).String()[:3])
	}

	if len(names) > 2 && !strings.Contains(item, "/") {
		return names[0] + "-" + names[len(names)-1]
	}
	return strings.Join(names, ", ")
}
