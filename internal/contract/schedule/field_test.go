package schedule

import (
	"slices"
	"testing"
	"time"
)

func TestLongWeekdayAbbreviations(t *testing.T) {
	saturdayNoon := at(t, "2026-12-19T12:00:00Z")
	for days, want := range map[string][]time.Weekday{
		"TUES":           {time.Tuesday},
		"thur":           {time.Thursday},
		"THURS":          {time.Thursday},
		"TUES,THURS,SAT": {time.Tuesday, time.Thursday, time.Saturday},
		"SUN-TUES":       {time.Sunday, time.Monday, time.Tuesday},
		"WED-THUR,MON":   {time.Monday, time.Wednesday, time.Thursday},
	} {
		s, err := Parse("cron(0 6 ? * "+days+" *)", "")
		if err != nil {
			t.Error(err)
			continue
		}

		var got []time.Weekday
		for tick := s.Next(saturdayNoon); tick.Before(saturdayNoon.AddDate(0, 0, 7)); tick = s.Next(tick) {
			got = append(got, tick.Weekday())
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s is due on %v, want %v", days, got, want)
		}
	}
}

func TestLongWeekdayAbbreviationsAreInvalidElsewhere(t *testing.T) {
	for _, days := range []string{"TUES-FRI", "TUES-THURS", "MON,THUR-SAT", "TUES#2", "THURSL", "TUES/2", "MON-THURS/2", "WEDS", "THUS"} {
		if _, err := Parse("cron(0 6 ? * "+days+" *)", ""); err == nil {
			t.Errorf("%s was accepted", days)
		}
	}
}
