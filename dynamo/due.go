package dynamo

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/internal/base/calendar"
)

// due is a value of the index's sort key.
type due struct {
	text    string
	invalid error

	time    time.Time // from which to send
	keyTime time.Time // for the idempotency key; a date is at midnight UTC

	isDate, inMilliseconds bool
}

func (t *table) parseDue(text string) due {
	if t.dueIsNumber {
		return t.parseUnix(text)
	}

	value, _, _ := strings.Cut(text, "#")
	if date, err := time.Parse(time.DateOnly, value); err == nil && !date.IsZero() {
		return due{text: text, time: calendar.FirstMoment(date, t.zone), keyTime: date, isDate: true}
	}

	// The index sorts text by its bytes, so another offset or an hour with one digit would be in the wrong place.
	const seconds = "2006-01-02T15:04:05"
	for _, layout := range []string{seconds + "Z", seconds + "+00:00"} {
		if at, err := time.Parse(layout, value); err == nil && !at.IsZero() && strings.HasPrefix(value, at.Format(seconds)) {
			return due{text: text, time: at, keyTime: at}
		}
	}
	return due{text: text, invalid: fmt.Errorf("%s is %q, but must be RFC 3339 in UTC or a date, which #ID may follow", t.dueKey, text)}
}

// parseUnix rejects numbers that probably have another meaning, such as 20270104080000 or the year 9999 in seconds.
func (t *table) parseUnix(text string) due {
	switch n, _ := strconv.ParseInt(text, 10, 64); {
	case n >= 1e8 && n < 1e11:
		return due{text: text, time: time.Unix(n, 0), keyTime: time.Unix(n, 0)}
	case n >= 9e11 && n < 1e13:
		return due{text: text, time: time.UnixMilli(n), keyTime: time.UnixMilli(n), inMilliseconds: true}
	default:
		return due{text: text, invalid: fmt.Errorf("%s is %q, but must be a whole number of Unix seconds or milliseconds", t.dueKey, text)}
	}
}

// nextDueRange returns the first sort key after a future row at which rows can be due again, or "" if there is none.
// The index has each date just before the times of that day in UTC. West of UTC, those times begin before the date is
// due. East of UTC, the date is due before the previous day's times end.
func (t *table) nextDueRange(future due, until time.Time) string {
	nextDate := future.keyTime.Truncate(24*time.Hour).AddDate(0, 0, 1)
	switch {
	case future.isDate && !future.keyTime.After(until):
		return future.keyTime.Format(time.DateOnly) + "T"
	case !t.dueIsNumber && !calendar.FirstMoment(nextDate, t.zone).After(until):
		return nextDate.Format(time.DateOnly)
	default:
		return ""
	}
}
