package schedule

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// field describes one of the six cron fields.
type field struct {
	name     string
	min, max int
	names    []string // value names, starting at min
	// If unbounded is true, a value outside min to max is accepted but never matches a date. A
	// range in such a field must be ascending.
	unbounded bool
}

var (
	minutes     = field{name: "minutes", max: 59}
	hours       = field{name: "hours", max: 23}
	daysOfMonth = field{name: "day of month", min: 1, max: 31}
	months      = field{name: "month", min: 1, max: 12, names: []string{"JANUARY", "FEBRUARY", "MARCH", "APRIL", "MAY", "JUNE", "JULY", "AUGUST", "SEPTEMBER", "OCTOBER", "NOVEMBER", "DECEMBER"}}
	daysOfWeek  = field{name: "day of week", min: 1, max: 7, names: []string{"SUNDAY", "MONDAY", "TUESDAY", "WEDNESDAY", "THURSDAY", "FRIDAY", "SATURDAY"}}
	years       = field{name: "year", min: 1970, max: 2199, unbounded: true}
)

// values parses a list into sorted, distinct values.
func (f field) values(list string) ([]int, error) {
	var all []int
	for item := range strings.SplitSeq(list, ",") {
		some, err := f.item(item)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}

// item parses a value, a range or "*", with an optional step. Like EventBridge, it reads /10 as */10.
func (f field) item(text string) ([]int, error) {
	span, steps, stepped := strings.Cut(text, "/")
	if stepped && span == "" {
		span = "*"
	}
	from, to, ranged := strings.Cut(span, "-")

	first := f.min
	last := f.max
	step := 1
	var err error
	if span != "*" {
		if first, err = f.value(from); err != nil {
			return nil, err
		}
		if ranged {
			if last, err = f.value(to); err != nil {
				return nil, err
			}
		}
	}

	if stepped {
		longest := f.max
		if span != "*" && f.name == minutes.name { // EventBridge accepts 0/60 as minutes, but rejects */60
			longest++
		}
		step, err = number(steps)
		if err != nil || step > longest {
			return nil, f.errorf("invalid step in %.40q: must be a number up to %d", text, f.max)
		}
	}

	plainValue := !ranged && !stepped
	if span != "*" && (plainValue || step == 0) {
		last = first
	}
	if last < first && f.unbounded {
		return nil, f.errorf("invalid range %.40q: must be ascending", text)
	}
	size := f.max - f.min + 1
	if last < first {
		last += size
	}

	step = max(step, 1)
	all := make([]int, 0, (last-first)/step+1)
	for v := first; v <= last; v += step {
		if v > f.max && !f.unbounded {
			all = append(all, v-size)
		} else {
			all = append(all, v)
		}
	}
	return all, nil
}

// value parses a number or a name, such as 1 or JAN.
func (f field) value(text string) (int, error) {
	for i, name := range f.names {
		if strings.EqualFold(text, name) || strings.EqualFold(text, name[:3]) {
			return f.min + i, nil
		}
	}
	n, err := number(text)
	inRange := f.min <= n && n <= f.max
	if err == nil && (f.unbounded || inRange) {
		return n, nil
	}
	names := ""
	if f.names != nil {
		names = fmt.Sprintf(", or %s to %s, where %[1]s is %[3]d", f.names[0][:3], f.names[len(f.names)-1][:3], f.min)
	}
	return 0, f.errorf("invalid value %.40q: must be %d to %d%s", text, f.min, f.max, names)
}

func (f field) errorf(format string, args ...any) error {
	return fmt.Errorf("field "+f.name+": "+format, args...)
}

// number parses an unsigned number of up to four digits.
func number(text string) (int, error) {
	if len(text) > 4 || strings.Trim(text, "0123456789") != "" {
		return 0, errors.New("not a number")
	}
	return strconv.Atoi(text)
}

// month describes the calendar layout of a month.
type month struct {
	first int // weekday of the first day; Sunday is 0
	last  int // last day of the month
}

func newMonth(year int, m time.Month) month {
	return month{int(time.Date(year, m, 1, 0, 0, 0, 0, time.UTC).Weekday()), time.Date(year, m+1, 0, 0, 0, 0, 0, time.UTC).Day()}
}

// weekday returns the day of the week for a day of the month. Sunday is 1.
func (m month) weekday(day int) int { return (m.first+day-1)%7 + 1 }

const (
	sunday   = 1
	saturday = 7
)

// A dayRule reports whether a day of a month is due.
type dayRule func(m month, day int) bool

// newDayRules parses the two day fields, one of which is "?". A day is due if any rule
// matches.
func newDayRules(ofMonth, ofWeek string) ([]dayRule, error) {
	if strings.Count(ofWeek, "#") > 1 {
		return nil, daysOfWeek.errorf("%.40q has more than one #: EventBridge allows only one", ofWeek)
	}
	list, read := ofMonth, dayOfMonth
	if ofMonth == "?" {
		list, read = ofWeek, dayOfWeek
	}
	var rules []dayRule
	for item := range strings.SplitSeq(strings.ToUpper(list), ",") {
		r, err := read(item)
		if err != nil {
			return nil, err
		}
		rules = append(rules, r)
	}
	return rules, nil
}

// dayOfMonth parses one item of the day-of-month field, such as 1-15, L (the last day), L-3 or
// 15W (the weekday nearest to the 15th).
func dayOfMonth(item string) (dayRule, error) {
	text, onWeekday := strings.CutSuffix(item, "W")
	back, fromLast := strings.CutPrefix(text, "L")
	if !onWeekday && !fromLast {
		days, err := daysOfMonth.item(item)
		return func(_ month, day int) bool { return slices.Contains(days, day) }, err
	}

	var n int
	var err error
	switch before, ok := strings.CutPrefix(back, "-"); {
	case !fromLast:
		n, err = daysOfMonth.value(text)
	case ok:
		n, err = number(before)
		if err != nil || n >= daysOfMonth.max {
			err = daysOfMonth.errorf("invalid value %.40q: must be L-1 to L-30", item)
		}
	case back != "":
		err = daysOfMonth.errorf("invalid value %.40q: must be L, L-3 or LW", item)
	}

	return func(m month, day int) bool {
		due := n
		if fromLast {
			due = m.last - n
		}
		if onWeekday {
			due = m.nearestWeekday(due)
		}
		return day == due
	}, err
}

// nearestWeekday returns the day from Monday to Friday that is closest to the given day in the
// same month. It returns 0 if the given day is outside the month.
func (m month) nearestWeekday(day int) int {
	if day < 1 || day > m.last {
		return 0
	}
	switch m.weekday(day) {
	case saturday:
		if day == 1 {
			return 3
		}
		return day - 1
	case sunday:
		if day == m.last {
			return day - 2
		}
		return day + 1
	default:
		return day
	}
}

// longAbbreviation matches TUES, THUR or THURS, alone or at the end of a range such as MON-THURS. Its groups
// omit the extra letters. Elsewhere the meaning of these names is unknown, and the observer must not start a tick
// that AWS never schedules: Quartz, whose syntax EventBridge uses, reads TUES-FRI as TUE.
var longAbbreviation = regexp.MustCompile(`^([A-Z]{3}-)?(?:(TUE)S|(THU)RS?)$`)

// standardWeekday replaces the alternative spellings in an item of the day-of-week field.
func standardWeekday(item string) string {
	if item == "L" {
		return "SAT"
	}
	return longAbbreviation.ReplaceAllString(item, "$1$2$3")
}

// dayOfWeek parses one item of the day-of-week field, such as MON-FRI, L (Saturday), 6L (the
// last Friday) or 6#3 (the third Friday).
func dayOfWeek(item string) (dayRule, error) {
	item = standardWeekday(item)
	if name, last := strings.CutSuffix(item, "L"); last {
		n, err := daysOfWeek.value(name)
		return func(m month, day int) bool { return m.weekday(day) == n && day+7 > m.last }, err
	}
	name, which, numbered := strings.Cut(item, "#")
	if !numbered {
		days, err := daysOfWeek.item(item)
		return func(m month, day int) bool { return slices.Contains(days, m.weekday(day)) }, err
	}
	n, err := daysOfWeek.value(name)
	k, parseErr := number(which)
	if err == nil && (parseErr != nil || k < 1 || k > 5) {
		err = daysOfWeek.errorf("invalid value %.40q: the number after # must be 1 to 5", item)
	}
	return func(m month, day int) bool { return m.weekday(day) == n && (day+6)/7 == k }, err
}
