package when

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// moment holds the parsed words of an absolute time. See the grammar in the package comment.
type moment struct {
	days     []time.Time // candidate dates, each as midnight UTC
	relative *int        // days from today
	weekday  *time.Weekday
	clock    *time.Duration // wall-clock time since midnight
	zones    []string       // zone names, as typed
	// These fields hold a date with a month name, such as 17 Dec 2026.
	month   time.Month
	numbers []int
}

// dateOf returns t's date as midnight UTC.
func dateOf(t time.Time) time.Time {
	y, m, d := t.Date()
	return time.Date(y, m, d, 0, 0, 0, 0, time.UTC)
}

var (
	dateForm   = regexp.MustCompile(`^(?:[0-9]{4}[-/][0-9]{1,2}[-/][0-9]{1,2}|[0-9]{1,2}[./-][0-9]{1,2}[./-][0-9]{4})$`)
	clockForm  = regexp.MustCompile(`^([0-9]{1,2})(?::([0-9]{2})(?::([0-9]{2})(?:[.,]([0-9]{1,9}))?)?)?([ap]m)?(z|[+-][0-9]{1,2}(?::?[0-9]{2})?)?$`)
	numberForm = regexp.MustCompile(`^([0-9]{1,4})(?:st|nd|rd|th)?$`)
)

// parseMoment parses an absolute time, such as "yesterday 02:00 UTC", word by word.
func parseMoment(text string) (*moment, error) {
	m := &moment{}
	for _, word := range strings.FieldsFunc(text, isSeparator) {
		if err := m.add(word); err != nil {
			return nil, err
		}
	}
	if m.month != 0 || m.numbers != nil {
		return m, m.setDate()
	}
	if m.days == nil && m.relative == nil && m.weekday == nil && m.clock == nil && m.zones == nil {
		return nil, errors.New("empty value")
	}
	return m, nil
}

// isSeparator reports whether r is a comma or a Unicode space. Japanese and French keyboards
// produce non-ASCII spaces.
func isSeparator(r rune) bool { return r == ',' || unicode.IsSpace(r) }

// add parses a word and records it in m.
func (m *moment) add(word string) error {
	lower := strings.ToLower(word)
	if lower == "at" || lower == "on" {
		return nil
	}
	if days, ok := map[string]int{"yesterday": -1, "today": 0, "tomorrow": 1}[lower]; ok {
		return setOnce(&m.relative, days, "date")
	}
	if value, ok := map[string]time.Duration{"midnight": 0, "noon": 12 * time.Hour}[lower]; ok {
		return setOnce(&m.clock, value, "time of day")
	}

	if found := numberForm.FindStringSubmatch(lower); found != nil {
		n, err := strconv.Atoi(found[1])
		m.numbers = append(m.numbers, n)
		return err
	}

	if found := clockForm.FindStringSubmatch(lower); found != nil {
		value, err := clock(found)
		if err != nil {
			return err
		}
		if found[6] != "" {
			m.zones = append(m.zones, found[6])
		}
		return setOnce(&m.clock, value, "time of day")
	}

	if days, err := dates(lower); days != nil || err != nil {
		if m.days != nil {
			return errors.New("more than one date")
		}
		m.days = days
		return err
	}

	if d, ok := lookupName(lower, time.Sunday, time.Saturday); ok {
		return setOnce(&m.weekday, d, "weekday")
	}
	if n, ok := lookupName(lower, time.January, time.December); ok && m.month == 0 {
		m.month = n
		return nil
	}

	m.zones = append(m.zones, word)
	return nil
}

func setOnce[T any](to **T, value T, what string) error {
	if *to != nil {
		return errors.New("more than one " + what)
	}
	*to = &value
	return nil
}

// clock returns the time of day from a match of clockForm.
func clock(found []string) (time.Duration, error) {
	var value [3]int
	for i, digits := range found[1:4] {
		value[i], _ = strconv.Atoi(digits) // An empty match gives 0.
	}
	switch half := found[5]; {
	case half != "" && (value[0] < 1 || value[0] > 12):
		return 0, fmt.Errorf("invalid hour %d%s: must be 1 to 12", value[0], half)
	case half == "" && found[2] == "":
		return 0, fmt.Errorf("missing minutes after hour %d", value[0])
	case half != "":
		value[0] %= 12
		if half == "pm" {
			value[0] += 12
		}
	}
	if value[0] > 23 || value[1] > 59 || value[2] > 59 {
		return 0, errors.New("time of day must be at most 23:59:59")
	}
	fraction, _ := strconv.Atoi((found[4] + "000000000")[:9])
	return time.Duration(value[0])*time.Hour + time.Duration(value[1])*time.Minute + time.Duration(value[2])*time.Second + time.Duration(fraction), nil
}

// dates returns every date that a numeric word could mean: 01/02/2026 is February 1 or January
// 2. It returns nil if word is not a date.
func dates(word string) (all []time.Time, err error) {
	if !dateForm.MatchString(word) {
		return nil, nil
	}
	forms := []string{"2006-1-2", "2-1-2006"}
	if !strings.Contains(word, ".") {
		forms = append(forms, "1-2-2006") // US order, with the month first
	}
	for _, form := range forms {
		d, err := time.Parse(form, strings.NewReplacer("/", "-", ".", "-").Replace(word))
		if err == nil && !slices.ContainsFunc(all, d.Equal) {
			all = append(all, d)
		}
	}
	if all == nil {
		return nil, errNoSuchDay
	}
	return all, nil
}

var errNoSuchDay = errors.New("no such date")

// setDate builds the date from the month name and the two numbers, which are the day and year.
func (m *moment) setDate() error {
	switch {
	case m.month == 0 && m.zones != nil:
		return fmt.Errorf("unknown word %s", show.Quote(m.zones[0]))
	case m.month == 0 && len(m.numbers) == 1:
		n := m.numbers[0]
		return fmt.Errorf("%d is ambiguous: use %s%dh or %dd", n, suggestClock(n), n, n)
	case m.month == 0 || len(m.numbers) != 2 || m.days != nil || m.relative != nil:
		return errors.New("a date needs one day, month and year, such as 17 Dec 2026")
	}
	day := min(m.numbers[0], m.numbers[1])
	year := max(m.numbers[0], m.numbers[1])
	d := time.Date(year, m.month, day, 0, 0, 0, 0, time.UTC)
	if d.Day() != day || year < 1000 {
		return errNoSuchDay
	}
	m.days = []time.Time{d}
	return nil
}

// suggestClock suggests a time of day for a bare number, such as "9:00, " for 900.
func suggestClock(n int) string {
	hour, minute := n, 0
	if n >= 100 {
		hour, minute = n/100, n%100
	}
	if hour > 23 || minute > 59 {
		return ""
	}
	return fmt.Sprintf("%d:%02d, ", hour, minute)
}

// lookupName finds a weekday or month by a prefix of at least three letters.
func lookupName[T interface {
	~int
	String() string
}](word string, first, last T) (T, bool) {
	word = strings.TrimSuffix(word, ".")
	for n := first; n <= last && len(word) >= 3; n++ {
		if strings.HasPrefix(strings.ToLower(n.String()), word) {
			return n, true
		}
	}
	return 0, false
}
