package when

import (
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// Range parses the --from and --to flags as an inclusive range. An empty string gives the
// zero time. If the end is a date, the range includes that whole day.
func Range(from, to string, zone *time.Location, now time.Time) (first, last time.Time, err error) {
	read := func(flag, text string, since time.Time) (t Time, err error) {
		if text != "" {
			if t, err = Parse(text, Options{Now: now, Zone: zone, Since: since}); err != nil {
				err = fmt.Errorf("%s: %w", flag, err)
			}
		}
		return t, err
	}
	begin, err := read("--from", from, time.Time{})
	if err != nil {
		return first, last, err
	}
	end, err := read("--to", to, begin.First)
	if err == nil && !end.Last.IsZero() && end.Last.Before(begin.First) {
		err = fmt.Errorf("--to %s is before --from %s: swap the values", show.Moment(end.Last, zone), show.Moment(begin.First, zone))
	}
	return begin.First, end.Last, err
}
