// Package when reads times and lengths of time as people type them, and as solotick
// prints them. Libraries for spoken times guess where a text has two meanings, and take
// 25:00 for a date. An operator's tool must not run another day's tick than was meant, so
// here a text has one meaning or is an error that shows those it may have.
//
// # Grammar
//
// Upper and lower case are the same, and so are the digits and dashes of every keyboard and
// of pages that were copied from. Commas, "at" and "on" count for nothing.
//
//	time    = "now" | length [ "ago" ] | "in" length | moment [ "(" moment ")" ]
//	moment  = { day | clock | zone }          in any order; a day, a clock or both
//	day     = "today" | "yesterday" | "tomorrow" | weekday
//	        | 2026-12-17 | 2026/12/17 | 17.12.2026 | 17/12/2026 | 17 month 2026 | month 17 2026
//	clock   = 9:00 | 09:00:30.5 | 9am | 9:30 pm | "noon" | "midnight"
//	zone    = "Z" | "UTC" | +01:00 | "UTC+1" | "Europe/Berlin" | "CET" | "local"
//	length  = [ "-" ] { number unit }         such as 1d, 2 hours, 1h30m or 1h 30m
//
// Between a date and a clock there may be a T, as RFC 3339 has it. A second moment in
// brackets is the same one in another zone. A weekday beside a date is checked.
//
// # Meaning
//
// A length counts back from now, or ahead where the time is one that is still to come. So
// does a clock without a day: it is the last such time, or the next. A day alone is the
// whole of it. A day has 24 hours as a length. Letters such as CET are those of the job's
// zone or of this machine's, then what they stand for elsewhere; IST and CST are several
// zones. Where the clocks are set back a time comes twice, and where they are set forward
// it is no time.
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

// Options say how a text is to be read.
type Options struct {
	Now   time.Time
	Zone  *time.Location // of a text that names none
	Ahead bool           // the time is one that is still to come
	// Since is the begin of a range whose end is read: a clock that was last before it is
	// the next one after it, unless the range is reversed. Zero: there is none.
	Since time.Time
}

// Time is what a text means.
type Time struct {
	First time.Time
	Last  time.Time // the end of a day, or First
	Day   bool      // all that is from First to Last
	// Within is how exactly the time was counted from now; zero: it was not. What is meant
	// may lie that much later.
	Within time.Duration
}

// String is the shortest text that means this time in every zone; for a day, its date.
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

// AmbiguousError says that a text has several meanings.
type AmbiguousError struct {
	Text  string
	Times []Time // in order
}

// Error shows the readings so that each of them can be typed.
func (e *AmbiguousError) Error() string {
	all := make([]string, len(e.Times))
	for i, t := range e.Times {
		all[i] = t.String()
	}
	return fmt.Sprintf("%s can mean %s: write the one that you mean", show.Quote(e.Text), strings.Join(all, " or "))
}

var (
	joined  = regexp.MustCompile(`([0-9]{4}-[0-9]{1,2}-[0-9]{1,2})[Tt]([0-9])`)
	halfDay = regexp.MustCompile(`(?i)([0-9])\s+([ap])\.?m\b\.?`)
	inside  = regexp.MustCompile(`^([^()]*)\(([^()]*)\)$`)
)

// plain has the digits and signs of ASCII in the place of those that look like them: of a
// Japanese or Chinese keyboard, and the dashes that editors and wikis make of a hyphen.
func plain(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= '！' && r <= '～': // the whole of ASCII, in the width of ideographs
			return r - '！' + '!'
		case unicode.Is(unicode.Pd, r), r == '\u2212':
			return '-'
		}
		return r
	}, text)
}

// IsNow reports whether a text is the word for the present minute.
func IsNow(text string) bool {
	words := lower(text)
	return words == "now" || words == "just now"
}

// lower returns the words of a text in lower case.
func lower(text string) string { return strings.ToLower(strings.Join(strings.Fields(text), " ")) }

// Parse reads a time; see the package comment for what it may look like.
func Parse(text string, o Options) (Time, error) {
	text = plain(text)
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
	_, err := Length(text)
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

// relativeTo is a length away from now. Whole minutes are counted from a whole one, so that
// all machines that are asked within it say the same; what lies ahead would come too soon.
func relativeTo(text string, now time.Time, back bool) (Time, error) {
	length, err := Length(text)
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

// moments returns what a text means that is no length: several where that is open, and
// never none without an error.
func (o Options) moments(text string) ([]Time, error) {
	first := joined.ReplaceAllString(halfDay.ReplaceAllString(text, "${1}${2}m"), "$1 $2")
	beside := ""
	if found := inside.FindStringSubmatch(strings.TrimSpace(first)); found != nil {
		first, beside = found[1], found[2]
	}
	m, err := parseMoment(first)
	if err == nil && beside != "" {
		var second *moment
		if second, err = parseMoment(beside); err == nil {
			return o.inBoth(text, m, second)
		}
	}
	if err != nil {
		return nil, o.notATime(text, err)
	}
	return o.readings(text, m)
}

// inBoth returns the times that two moments have in common.
func (o Options) inBoth(text string, m, second *moment) ([]Time, error) {
	if second.days == nil {
		second.days, second.relative = m.days, m.relative
	}
	if second.clock == nil { // a zone alone
		second.clock = m.clock
	}
	times, err := o.readings(text, m)
	if err != nil {
		return nil, err
	}
	others, err := o.readings(text, second)
	if err != nil {
		return nil, err
	}
	times = common(times, others)
	if len(times) == 0 {
		return nil, o.notATime(text, fmt.Errorf("what is in brackets is another time, %s", others[0].First.Format(time.RFC3339)))
	}
	return times, nil
}

// notATime says what a time looks like.
func (o Options) notATime(text string, why error) error {
	zone := o.Zone.String()
	if o.Zone == time.Local {
		zone = "this machine's time zone"
	}
	return fmt.Errorf("%s is no time (%w): expected one such as 02:00, yesterday 02:00, 2h ago, 2026-12-17 02:00 (in %s) or 2026-12-17T01:00Z", show.Quote(text), why, zone)
}

// units are how people write them.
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
	// The spaces between the parts are of any kind, and there may be an "and".
	part   = regexp.MustCompile(`^[\s\p{Zs},]*(?:and[\s\p{Zs}]+)?([0-9]+(?:\.[0-9]*)?|\.[0-9]+|an?[\s\p{Zs}])[\s\p{Zs}]*([\p{L}µ]+)`)
	number = regexp.MustCompile(`^[0-9]+(\.[0-9]+)?$`)
)

// Length reads a length of time, such as 1d, 2 hours, 1h 30m or 90s. Whatever
// [time.ParseDuration] reads means the same.
func Length(text string) (time.Duration, error) {
	text = plain(text)
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}
	rest, negative := strings.CutPrefix(strings.TrimSpace(text), "-")
	if rest = strings.TrimSpace(rest); rest == "" {
		return 0, notALength(text, rest)
	}
	total := time.Duration(0)
	for rest != "" {
		found := part.FindStringSubmatch(rest)
		if found == nil {
			return 0, notALength(text, rest)
		}
		unit, known := units[strings.ToLower(found[2])]
		if !known || found[2] == "M" {
			return 0, notAUnit(text, found[2])
		}
		n, err := strconv.ParseFloat(found[1], 64)
		if err != nil {
			n = 1 // "an hour"
		}
		if n *= float64(unit); n >= float64(math.MaxInt64-total) {
			return 0, fmt.Errorf("%s is more than the 292 years that can be reckoned with", show.Quote(text))
		}
		total += time.Duration(n)
		rest = strings.TrimSpace(rest[len(found[0]):])
	}
	if negative {
		total = -total
	}
	return total, nil
}

func notALength(text, rest string) error {
	if number.MatchString(rest) {
		return fmt.Errorf("%s has no unit: expected %ss, %sm, %sh or %sd", show.Quote(text), rest, rest, rest, rest)
	}
	return fmt.Errorf("%s is no length of time: expected one such as 90s, 2h, 1h 30m or 1d", show.Quote(text))
}

func notAUnit(text, unit string) error {
	switch strings.ToLower(unit) {
	case "m", "mo", "month", "months", "y", "yr", "yrs", "year", "years":
		return fmt.Errorf("%s %w", show.Quote(text), errVagueUnit)
	}
	return fmt.Errorf("%s has the unit %s: expected s, m, h, d or w, such as 1h 30m", show.Quote(text), show.Quote(unit))
}

var errVagueUnit = errors.New("can be months or years, which have no fixed length: write m for minutes, days such as 30d, or a date")
