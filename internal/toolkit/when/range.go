package when

import (
	"fmt"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// Range parses the --from and --to flags as an inclusive range. An empty string gives the
// zero time. If the end is a date, the range includes that whole day.
func Range(from, to string, zone *time.Location, now time.Time) (first, last time.Time, err error) {
	return parseRange("--from", from, "--to", to, zone, now)
}

// SpanSeparator separates the ends of a [Span].
const SpanSeparator = ".."

// Span is like [Range] for one argument of the form FIRST..LAST. It requires both ends.
func Span(text string, zone *time.Location, now time.Time) (first, last time.Time, err error) {
	from, to, _ := strings.Cut(text, SpanSeparator)
	from = strings.TrimSpace(from)
	to = strings.TrimSpace(to)
	if from == "" || to == "" || strings.HasPrefix(to, ".") {
		return first, last, fmt.Errorf("invalid range %s: must be FIRST..LAST, such as 02:00..05:00", show.Quote(text))
	}
	return parseRange("the start", from, "the end", to, zone, now)
}

// parseRange parses both ends of a range. Its errors use their names.
func parseRange(fromName, from, toName, to string, zone *time.Location, now time.Time) (first, last time.Time, err error) {
	read := func(name, text string, since time.Time) (t Time, err error) {
		if text != "" {
			if t, err = Parse(text, Options{Now: now, Zone: zone, Since: since}); err != nil {
				err = fmt.Errorf("%s: %w", name, err)
			}
		}
		return t, err
	}
	begin, err := read(fromName, from, time.Time{})
	if err != nil {
		return first, last, err
	}
	end, err := read(toName, to, begin.First)
	if err == nil && !end.Last.IsZero() && end.Last.Before(begin.First) {
		err = fmt.Errorf("%s %s is before %s %s: swap the values", toName, show.Moment(end.Last, zone), fromName, show.Moment(begin.First, zone))
	}
	return begin.First, end.Last, err
}
