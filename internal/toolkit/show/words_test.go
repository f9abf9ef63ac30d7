package show

import (
	"testing"
	"time"
)

func TestAgoRoundsDown(t *testing.T) {
	now := time.Date(2026, 12, 17, 2, 0, 0, 0, time.UTC)
	for before, want := range map[time.Duration]string{
		999 * time.Millisecond:                "just now",
		1900 * time.Millisecond:               "1s ago",
		2*time.Minute + 1700*time.Millisecond: "2m 1s ago",
		24*time.Hour - time.Millisecond:       "23h 59m ago",
	} {
		if got := Ago(now, now.Add(-before)); got != want {
			t.Errorf("%s before is %q, want %q", before, got, want)
		}
	}
}

func TestBetweenHandlesDurationOverflow(t *testing.T) {
	now := time.Date(2026, 12, 17, 2, 0, 0, 0, time.UTC)
	for years, want := range map[int]string{1: "365d", 292: "106650d", 293: "293 years", 900: "900 years", -1000: "-1000 years"} {
		if got := Between(now, now.AddDate(years, 0, 0), 0); got != want {
			t.Errorf("%d years are %q, want %q", years, got, want)
		}
	}
}
