// Package when parses times and durations as users type them and as solotick prints them.
//
// It never guesses: ambiguous input is an error that lists the interpretations.
// Natural-language date libraries do guess, which could make an operator run the wrong tick.
//
// # Grammar
//
// Parsing ignores case, commas, "at" and "on". It accepts full-width digits and typographic
// dashes.
//
//	time     = "now" | duration [ "ago" ] | "in" duration | moment [ "(" moment ")" ]
//	moment   = { day | clock | zone }          in any order; a day, a clock or both
//	day      = "today" | "yesterday" | "tomorrow" | weekday
//	         | 2026-12-17 | 2026/12/17 | 17.12.2026 | 17/12/2026 | 17 month 2026 | month 17 2026
//	clock    = 9:00 | 09:00:30.5 | 9am | 9:30 pm | "noon" | "midnight"
//	zone     = "Z" | "UTC" | +01:00 | "UTC+1" | "Europe/Berlin" | "CET" | "local"
//	duration = [ "-" ] { number unit }         such as 1d, 2 hours, 1h30m or 1h 30m
//
// A T may separate the date and clock, as in RFC 3339. A moment in parentheses must be the
// same instant in another zone, or only the time's zone. A weekday must match its date.
//
// # Meaning
//
// A duration counts back from now, and a time of day without a date means its most recent
// occurrence. With Options.Ahead, both refer to the future. A date alone means the whole day.
// The duration 1d is always 24 hours.
//
// An abbreviation such as CET is looked up in the job's zone and the local zone first. IST and
// CST are ambiguous. At a daylight saving change, a repeated time is ambiguous and a skipped
// time is invalid.
package when

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// Options configures Parse.
type Options struct {
	Now   time.Time
	Zone  *time.Location // the default time zone
	Ahead bool           // resolve relative times into the future
	// Since is the start of the range whose end is being parsed, if any. A time of day then
	// means an occurrence after Since. The exception is a range whose ends appear to be
	// swapped, such as 21:48 to 21:44.
	Since time.Time
}

// Time is a parsed instant or day.
type Time struct {
	First time.Time
	Last  time.Time // the end of a day; equal to First for an instant
	Day   bool      // the whole day from First to Last
	// Within is the precision of a relative time such as "2h ago". The instant that the user
	// meant may be up to this much later than First. Within is zero for absolute times.
	Within time.Duration
}

// String returns the shortest form that includes the UTC offset, or the date if t is a day.
func (t Time) String() string {
	switch {
	case t.Day:
		return t.First.Format(time.DateOnly)
	case t.First.Truncate(time.Minute).Equal(t.First):
		return t.First.Format("2006-01-02T15:04Z07:00")
	default:
		return t.First.Format(time.RFC3339Nano)
	}
}

// AmbiguousError reports input with several interpretations.
type AmbiguousError struct {
	Text  string
	Times []Time // in order
}

// Error lists the interpretations in a form that Parse accepts.
func (e *AmbiguousError) Error() string {
	all := make([]string, len(e.Times))
	for i, t := range e.Times {
		all[i] = t.String()
	}
	return fmt.Sprintf("ambiguous time %s: use %s", show.Quote(e.Text), strings.Join(all, " or "))
}

var (
	dateTimeSeparator = regexp.MustCompile(`([0-9]{4}-[0-9]{1,2}-[0-9]{1,2})[Tt]([0-9])`)
	amPM              = regexp.MustCompile(`(?i)([0-9])\s+([ap])\.?m\b\.?`)
	parentheses       = regexp.MustCompile(`^([^()]*)\(([^()]*)\)$`)
)

// toASCII converts full-width characters, typographic dashes and spaces to ASCII.
func toASCII(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= '！' && r <= '～': // full-width ASCII
			return r - '！' + '!'
		case unicode.Is(unicode.Pd, r), r == '\u2212':
			return '-'
		case unicode.Is(unicode.Zs, r):
			return ' '
		}
		return r
	}, text)
}

// IsNow reports whether text is the word "now".
func IsNow(text string) bool {
	words := lower(text)
	return words == "now" || words == "just now"
}

// lower converts text to lowercase and collapses whitespace.
func lower(text string) string { return strings.ToLower(strings.Join(strings.Fields(text), " ")) }

// Parse parses a time. See the package comment for the syntax.
func Parse(text string, o Options) (Time, error) {
	text = toASCII(text)
	words := lower(text)
	if IsNow(text) {
		return Time{First: o.Now.Truncate(time.Minute), Last: o.Now.Truncate(time.Minute)}, nil
	}
	before, ago := strings.CutSuffix(words, " ago")
	after, in := strings.CutPrefix(words, "in ")
	switch {
	case ago:
		return relativeTo(before, o.Now, true)
	case in:
		return relativeTo(after, o.Now, false)
	}
	_, err := ParseDuration(text)
	if err == nil {
		return relativeTo(strings.TrimPrefix(words, "-"), o.Now, !o.Ahead || strings.HasPrefix(words, "-"))
	}
	if errors.Is(err, errVagueUnit) {
		return Time{}, err
	}
	times, err := o.moments(text)
	switch {
	case err != nil:
		return Time{}, err
	case len(times) > 1:
		return Time{}, &AmbiguousError{Text: text, Times: times}
	}
	return times[0], nil
}

// relativeTo parses a duration and adds it to now, or subtracts it if back is true.
//
// A past offset in whole minutes, such as "2h ago", counts from the start of the current
// minute, so that different machines get the same tick. Any other offset counts from the
// current second, so that "in 5m" is not cut short by up to a minute.
func relativeTo(text string, now time.Time, back bool) (Time, error) {
	length, err := ParseDuration(text)
	if err != nil {
		return Time{}, err
	}
	unit := time.Second
	if back && length%time.Minute == 0 {
		unit = time.Minute
	}
	if back {
		length = -length
	}
	at := now.Truncate(unit).Add(length)
	return Time{First: at, Last: at, Within: unit}, nil
}

// moments returns every time that text could mean, where text is a date, a time of day or
// both. It returns an error if there is no such time.
func (o Options) moments(text string) ([]Time, error) {
	first := dateTimeSeparator.ReplaceAllString(amPM.ReplaceAllString(text, "${1}${2}m"), "$1 $2")
	inParens := ""
	if found := parentheses.FindStringSubmatch(strings.TrimSpace(first)); found != nil {
		first, inParens = found[1], found[2]
	}
	m, err := parseMoment(first)
	if err == nil && inParens != "" {
		var second *moment
		if second, err = parseMoment(inParens); err == nil {
			return o.inBoth(text, m, second)
		}
	}
	if err != nil {
		return nil, o.invalidTime(text, err)
	}
	return o.candidates(text, m)
}

// inBoth resolves input such as "02:00 CET (01:00 UTC)", where second is the part in
// parentheses. It returns the times that match both parts, or an error if there are none.
func (o Options) inBoth(text string, m, second *moment) ([]Time, error) {
	onlyZone := second.days == nil && second.relative == nil && second.clock == nil
	if onlyZone && m.zones == nil { // as in the AWS console: 02:00 (UTC+01:00)
		m.zones = second.zones
	}
	if second.days == nil {
		second.days = m.days
		second.relative = m.relative
	}
	if second.clock == nil { // The parentheses contain only a zone.
		second.clock = m.clock
	}
	times, err := o.candidates(text, m)
	if err != nil {
		return nil, err
	}
	others, err := o.candidates(text, second)
	if err != nil {
		return nil, err
	}
	times = common(times, others)
	if len(times) == 0 {
		return nil, o.invalidTime(text, fmt.Errorf("the part in parentheses is a different time, %s", others[0].First.Format(time.RFC3339)))
	}
	return times, nil
}

// invalidTime returns a parse error with examples of valid times.
func (o Options) invalidTime(text string, why error) error {
	zone := o.Zone.String()
	if o.Zone == time.Local {
		zone = "the local time zone"
	}
	return fmt.Errorf("invalid time %s: %w; use a value such as 02:00, yesterday 02:00, 2h ago, 2026-12-17 02:00 (in %s) or 2026-12-17T01:00Z", show.Quote(text), why, zone)
}

// units maps the accepted unit names to durations.
var units = map[string]time.Duration{
	"ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "μs": time.Microsecond, "ms": time.Millisecond,
	"s": time.Second, "sec": time.Second, "secs": time.Second, "second": time.Second, "seconds": time.Second,
	"m": time.Minute, "min": time.Minute, "mins": time.Minute, "minute": time.Minute, "minutes": time.Minute,
	"h": time.Hour, "hr": time.Hour, "hrs": time.Hour, "hour": time.Hour, "hours": time.Hour,
	"d": day, "day": day, "days": day,
	"w": 7 * day, "week": 7 * day, "weeks": 7 * day,
}

const day = 24 * time.Hour

var (
	// Parts may be separated by any whitespace and by "and".
	part   = regexp.MustCompile(`^[\s\p{Zs},]*(?:and[\s\p{Zs}]+)?([0-9]+(?:\.[0-9]*)?|\.[0-9]+|an?[\s\p{Zs}])[\s\p{Zs}]*([\p{L}µ]+)`)
	number = regexp.MustCompile(`^[0-9]+(\.[0-9]+)?$`)
)

// ParseDuration parses a duration such as 1d, 2 hours, 1h 30m or 90s. It accepts a superset of the
// [time.ParseDuration] syntax.
func ParseDuration(text string) (time.Duration, error) {
	text = toASCII(text)
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}
	rest, negative := strings.CutPrefix(strings.TrimSpace(text), "-")
	rest = strings.TrimSpace(rest)
	if rest == "" {
		return 0, invalidDuration(text, rest)
	}
	total := time.Duration(0)
	for rest != "" {
		found := part.FindStringSubmatch(rest)
		if found == nil {
			return 0, invalidDuration(text, rest)
		}
		unit, known := units[strings.ToLower(found[2])]
		if !known || found[2] == "M" {
			return 0, invalidUnit(text, found[2])
		}
		n, err := strconv.ParseFloat(found[1], 64)
		if err != nil {
			n = 1 // "an hour"
		}
		n *= float64(unit)
		if n >= float64(math.MaxInt64-total) {
			return 0, fmt.Errorf("invalid duration %s: must be at most 292 years", show.Quote(text))
		}
		total += time.Duration(n)
		rest = strings.TrimSpace(rest[len(found[0]):])
	}
	if negative {
		total = -total
	}
	return total, nil
}

func invalidDuration(text, rest string) error {
	if number.MatchString(rest) {
		return fmt.Errorf("missing unit in duration %s: use %ss, %sm, %sh or %sd", show.Quote(text), rest, rest, rest, rest)
	}
	return fmt.Errorf("invalid duration %s: expected a value such as 90s, 2h, 1h 30m or 1d", show.Quote(text))
}

func invalidUnit(text, unit string) error {
	switch strings.ToLower(unit) {
	case "m", "mo", "month", "months", "y", "yr", "yrs", "year", "years":
		return fmt.Errorf("invalid duration %s: %w", show.Quote(text), errVagueUnit)
	}
	return fmt.Errorf("unknown unit %s in duration %s: use s, m, h, d or w, such as 1h 30m", show.Quote(unit), show.Quote(text))
}

var errVagueUnit = errors.New("months and years have no fixed length; use m for minutes, days such as 30d, or a date")
