package health

import (
	"slices"
	"time"
)

// latest returns the newest of one or more times.
func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// earliest returns the oldest time that is not zero, or else zero.
func earliest(times ...time.Time) time.Time {
	times = slices.DeleteFunc(times, time.Time.IsZero)
	if len(times) == 0 {
		return time.Time{}
	}
	return slices.MinFunc(times, time.Time.Compare)
}

// sameSecond reports whether two times are less than a second apart. Stored gaps are rounded to seconds.
func sameSecond(a, b time.Time) bool { return a.Sub(b).Abs() < time.Second }

// fromMilli returns the UTC time for Unix milliseconds, or the zero time for 0.
func fromMilli(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

// toMilli returns a time in Unix milliseconds, or 0 for the zero time.
func toMilli(t time.Time) int64 { return max(t.UnixMilli(), 0) }

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// exactTime formats a time in UTC with its fraction of a second, which a command needs to identify a tick.
func exactTime(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
