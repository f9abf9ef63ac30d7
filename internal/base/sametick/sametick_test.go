package sametick

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func at(t *testing.T, clock string) time.Time {
	t.Helper()
	parsed, err := time.Parse(time.DateTime, "2030-01-01 "+clock)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

// Each pair of comparisons disagrees in some row. If a new comparison agrees with another one in every row, use that one.
func TestComparisons(t *testing.T) {
	comparisons := map[string]func(a, b time.Time) bool{
		"Firing": Firing, "Minute": Minute, "Near": Near, "FiredIn": FiredIn, "Typed": Typed,
		"Punctual": Punctual, "Unscheduled": Unscheduled, "Follows": Follows, "LaterMinute": LaterMinute,
		"HourlyCron": func(due, tick time.Time) bool { return InPeriod(due, due.Add(time.Hour), tick, 0) },
		"HourlyRate": func(due, tick time.Time) bool { return InPeriod(due, due.Add(time.Hour), tick, time.Minute) },
		"LastDue":    func(due, tick time.Time) bool { return InPeriod(due, time.Time{}, tick, 0) },
	}
	rows := []struct{ a, b, want string }{
		{"10:00:00", "10:00:00", "Firing Minute Near FiredIn Typed Unscheduled Punctual HourlyCron HourlyRate LastDue"},
		{"10:00:00", "10:00:29", "Firing Minute Near FiredIn Typed Unscheduled Punctual HourlyCron HourlyRate LastDue"},
		{"10:00:00", "10:00:30", "Minute Near FiredIn Typed Unscheduled Punctual HourlyCron HourlyRate LastDue"},
		{"10:00:00", "10:00:59.999", "Minute Near FiredIn Typed Unscheduled Punctual HourlyCron HourlyRate LastDue"},
		{"10:00:00", "10:01:00", "Punctual HourlyCron HourlyRate LastDue"},
		{"10:00:00", "10:02:00", "HourlyCron HourlyRate LastDue"},
		{"10:00:00", "10:59:00", "HourlyCron LastDue"},
		{"10:00:00", "11:00:00", "LastDue"},
		{"10:00:00", "09:59:31", "Firing Near Unscheduled Punctual HourlyRate LaterMinute"},
		{"10:00:00", "09:59:30", "Near Punctual HourlyRate LaterMinute"},
		{"10:00:00", "09:59:00", "Punctual HourlyRate LaterMinute Follows"},
		{"10:00:00", "09:58:59", "Punctual LaterMinute Follows"},
		{"10:00:41", "10:00:00", "Minute Near Unscheduled Punctual HourlyRate"},
		{"10:00:41", "10:00:41.999", "Firing Minute Near Typed Unscheduled Punctual HourlyCron HourlyRate LastDue"},
		{"10:00:41", "10:00:42", "Firing Minute Near Unscheduled Punctual HourlyCron HourlyRate LastDue"},
		{"10:00:41", "10:01:05", "Firing Near Punctual HourlyCron HourlyRate LastDue"},
	}

	withResults := map[string]string{}
	for name, compare := range comparisons {
		var results strings.Builder
		for _, row := range rows {
			got := compare(at(t, row.a), at(t, row.b))
			if want := slices.Contains(strings.Fields(row.want), name); got != want {
				t.Errorf("%s(%s, %s) = %t, want %t", name, row.a, row.b, got, want)
			}
			if got {
				results.WriteString(row.a + row.b)
			}
		}

		if other, found := withResults[results.String()]; found {
			t.Errorf("%s and %s agree in every row", name, other)
		}
		withResults[results.String()] = name
	}
}
