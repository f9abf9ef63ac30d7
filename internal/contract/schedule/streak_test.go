package schedule

import (
	"math"
	"testing"
	"time"
)

func TestStreakAgreesWithNext(t *testing.T) {
	clockChanges := map[string][]string{
		"UTC": {"2028-12-31"}, "Europe/Berlin": {"2027-03-28", "2027-10-31", "2040-12-31"},
		"America/Havana": {"2027-03-14", "2027-11-07"}, "Australia/Lord_Howe": {"2027-04-04", "2027-10-03"},
	}
	for zone, dates := range clockChanges {
		for _, text := range []string{"cron(0/5 * * * ? *)", "cron(0/7 22-3 * * ? *)", "cron(30 * ? * SUN *)"} {
			s, err := Parse(text, zone)
			if err != nil {
				t.Fatal(err)
			}
			for _, date := range dates {
				change, _ := time.Parse(time.DateOnly, date)
				checkStreaks(t, s, text+" in "+zone, change.Add(-day))
			}
		}
	}
}

// checkStreaks compares the streak of each of the next 600 due times with the results of Next.
func checkStreaks(t *testing.T, s Schedule, name string, after time.Time) {
	t.Helper()
	var dues []time.Time
	for due := s.Next(after); len(dues) < 1000; due = s.Next(due) {
		dues = append(dues, due)
	}

	for i, due := range dues[:600] {
		step := dues[i+1].Sub(due)
		n := s.Streak(due, step)
		if got, want := due.Add(time.Duration(n)*step), dues[i+n]; !got.Equal(want) {
			t.Fatalf("%s: a streak of %d from %s ends at %s, want %s", name, n, due, got, want)
		}
	}
}

func TestStreakLength(t *testing.T) {
	due := time.Date(2027, 1, 1, 23, 0, 0, 0, time.UTC)
	for text, want := range map[string]int{
		"cron(0/15 * * * ? *)":    3,
		"cron(0,15,20 * * * ? *)": 1,
		"rate(15 minutes)":        math.MaxInt,
		"rate(5 minutes)":         0,
	} {
		s, err := Parse(text, "")
		if err != nil {
			t.Fatal(err)
		}

		if got := s.From(due).Streak(due, 15*time.Minute); got != want {
			t.Errorf("%s: got a streak of %d, want %d", text, got, want)
		}
	}
}
