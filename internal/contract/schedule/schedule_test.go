package schedule

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/repo/seed"
)

func at(t *testing.T, s string) time.Time {
	t.Helper()
	v, err := time.Parse(time.RFC3339, s)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestNext(t *testing.T) {
	tests := map[string]struct {
		expression, zone, after string
		want                    []string // "" means that the schedule is never due again
	}{
		"nightly":                    {"cron(0 2 * * ? *)", "Europe/Berlin", "2026-12-16T23:00:00Z", []string{"2026-12-17T01:00:00Z", "2026-12-18T01:00:00Z"}},
		"UTC without a zone":         {"cron(30 9 * * ? *)", "", "2026-12-16T09:30:00Z", []string{"2026-12-17T09:30:00Z"}},
		"skipped in spring":          {"cron(30 2 * * ? *)", "Europe/Berlin", "2026-03-28T00:00:00Z", []string{"2026-03-28T01:30:00Z", "2026-03-30T00:30:00Z"}},
		"once in autumn":             {"cron(30 2 * * ? *)", "Europe/Berlin", "2026-10-24T12:00:00Z", []string{"2026-10-25T00:30:00Z", "2026-10-26T01:30:00Z"}},
		"once in autumn, west":       {"cron(30 1 * * ? *)", "America/New_York", "2026-10-31T12:00:00Z", []string{"2026-11-01T05:30:00Z", "2026-11-02T06:30:00Z"}},
		"half an hour":               {"cron(0/10 2 * * ? *)", "Australia/Lord_Howe", "2026-10-03T15:00:00Z", []string{"2026-10-03T15:30:00Z", "2026-10-03T15:40:00Z", "2026-10-03T15:50:00Z", "2026-10-04T15:00:00Z"}},
		"step of a whole hour":       {"cron(0/60 * * * ? *)", "", "2026-12-17T00:10:00Z", []string{"2026-12-17T01:00:00Z", "2026-12-17T02:00:00Z"}},
		"Sunday is 1":                {"cron(0 12 ? * 1 *)", "", "2026-12-17T00:00:00Z", []string{"2026-12-20T12:00:00Z"}},
		"weekdays by name":           {"cron(0 12 ? * MON-FRI *)", "", "2026-12-18T13:00:00Z", []string{"2026-12-21T12:00:00Z"}},
		"last day of the month":      {"cron(0 0 L * ? *)", "", "2027-02-01T00:00:00Z", []string{"2027-02-28T00:00:00Z", "2027-03-31T00:00:00Z"}},
		"third Friday":               {"cron(0 0 ? * 6#3 *)", "", "2026-12-01T00:00:00Z", []string{"2026-12-18T00:00:00Z"}},
		"last Friday":                {"cron(0 0 ? * 6L *)", "", "2026-12-01T00:00:00Z", []string{"2026-12-25T00:00:00Z"}},
		"second Monday by name":      {"cron(0 0 ? * MON#2 *)", "", "2026-12-01T00:00:00Z", []string{"2026-12-14T00:00:00Z"}},
		"weekday nearest to the 1st": {"cron(0 0 1W * ? *)", "", "2026-07-15T00:00:00Z", []string{"2026-08-03T00:00:00Z"}},
		"29th of February":           {"cron(0 0 29 2 ? *)", "", "2024-03-01T00:00:00Z", []string{"2028-02-29T00:00:00Z"}},
		"past year":                  {"cron(0 0 1 1 ? 2020)", "", "2026-01-01T00:00:00Z", []string{""}},
		"a day that does not exist":  {"cron(0 0 31 2 ? *)", "", "2026-01-01T00:00:00Z", []string{""}},
		"rate":                       {"rate(5 minutes)", "Europe/Berlin", "2026-12-16T09:32:10Z", []string{"2026-12-16T09:35:00Z", "2026-12-16T09:40:00Z"}},
		"rate days have 24 hours":    {"rate(1 day)", "Europe/Berlin", "2026-10-24T12:00:00Z", []string{"2026-10-25T00:00:00Z", "2026-10-26T00:00:00Z"}},
		"once":                       {"at(2026-12-24T18:00:00)", "Europe/Berlin", "2026-12-16T00:00:00Z", []string{"2026-12-24T17:00:00Z", ""}},
		"once, in a repeated hour":   {"at(2026-10-25T02:30:00)", "Europe/Berlin", "2026-10-01T00:00:00Z", []string{"2026-10-25T00:30:00Z", ""}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(test.expression, test.zone)
			if err != nil {
				t.Fatal(err)
			}
			now := at(t, test.after)
			for _, want := range test.want {
				next := s.Next(now)
				if want == "" {
					if !next.IsZero() {
						t.Fatalf("after %s: %s, want never again", now, next)
					}
					return
				}
				if !next.Equal(at(t, want)) {
					t.Fatalf("after %s: %s, want %s", now, next, want)
				}
				if last := s.Last(next.Add(time.Second)); !last.Equal(next) {
					t.Fatalf("Last(%s) = %s, want %s", next.Add(time.Second), last, next)
				}
				now = next
			}
		})
	}
}

func TestLastAgreesWithNext(t *testing.T) {
	seed.Check(t, func(t *rapid.T) {
		expression := rapid.SampledFrom([]string{
			"cron(0/7 * * * ? *)", "cron(0 2 * * ? *)", "cron(* 3 ? * MON *)", "cron(15 10 L * ? *)", "rate(5 minutes)", "rate(3 days)", "cron(0 0 29 2 ? *)",
		}).Draw(t, "expression")
		s, err := Parse(expression, rapid.SampledFrom([]string{"", "Europe/Berlin", "Australia/Lord_Howe", "Asia/Kathmandu"}).Draw(t, "zone"))
		if err != nil {
			t.Fatal(err)
		}
		now := time.Unix(rapid.Int64Range(1.6e9, 2e9).Draw(t, "now"), 0)
		last := s.Last(now)
		switch {
		case last.IsZero() || last.After(now):
			t.Fatalf("Last(%s) = %s", now, last)
		case !s.Next(last.Add(-time.Second)).Equal(last):
			t.Fatalf("%s is not due", last)
		case !s.Next(last).After(now):
			t.Fatalf("%s is due after %s and before %s", s.Next(last), last, now)
		}
	})
}

func TestLastIsZeroIfNeverDue(t *testing.T) {
	s, err := Parse("at(2026-12-24T18:00:00)", "")
	if err != nil {
		t.Fatal(err)
	}
	if last := s.Last(at(t, "2026-12-01T00:00:00Z")); !last.IsZero() {
		t.Errorf("got %s", last)
	}
	if last := (Schedule{}).Last(time.Now()); !last.IsZero() {
		t.Errorf("the zero value: got %s", last)
	}
}

func TestEvery(t *testing.T) {
	for expression, want := range map[string]time.Duration{"rate(1 minute)": time.Minute, "rate(2 hours)": 2 * time.Hour, "rate(7 days)": 7 * 24 * time.Hour, "cron(0 2 * * ? *)": 0} {
		s, err := Parse(expression, "")
		if err != nil {
			t.Fatal(err)
		}
		if every, is := s.Every(); every != want || is != (want > 0) {
			t.Errorf("%s: %s, %t", expression, every, is)
		}
	}
}

func TestFromAlignsRate(t *testing.T) {
	s, err := Parse("rate(2 hours)", "")
	if err != nil {
		t.Fatal(err)
	}
	s = s.From(at(t, "2026-12-16T09:03:17Z"))
	if next := s.Next(at(t, "2026-12-20T12:00:00Z")); !next.Equal(at(t, "2026-12-20T13:03:17Z")) {
		t.Errorf("next %s", next)
	}
	if last := s.Last(at(t, "2026-12-10T12:00:00Z")); !last.Equal(at(t, "2026-12-10T11:03:17Z")) {
		t.Errorf("last %s", last)
	}
}

func TestBadExpressions(t *testing.T) {
	for _, test := range []struct{ expression, zone, want string }{
		{"", "", "empty"},
		{"cron(0 2 * * *)", "", "5 fields"},
		{"cron(0 25 * * ? *)", "", "cron(0 25 * * ? *)"},
		{"cron(0 2 ? * 8 *)", "", `"8"`},
		{"cron(0 2 ? * 3#1,6#3 *)", "", "more than one #"},
		{"cron(0 2 ? * MON#6 *)", "", "1 to 5"},
		{"cron(0 2 L-31 * ? *)", "", "L-1 to L-30"},
		{"cron(0 2 L3 * ? *)", "", "must be L, L-3 or LW"},
		{"cron(0/70 2 * * ? *)", "", "up to 59"},
		{"cron(0 2 * * ? 2030-2027)", "", `range "2030-2027"`},
		{"cron(0 2 " + strings.Repeat("1,", 130) + "1 * ? *)", "", "256"},
		{"rate(106752 days)", "", "106751 days"},
		{"cron(0 2 ? * 0 *)", "", `field day of week: invalid value "0": must be 1 to 7, or SUN to SAT, where SUN is 1`},
		{"rate(1 minutess)", "", "rate(1 minutess)"},
		{"rate(99999999999 days)", "", "too large"},
		{"at(2026-03-29T02:30:00)", "Europe/Berlin", "clock change"},
		{"cron(0 2 * * ? *)", "Europe/Atlantis", "Europe/Atlantis"},
	} {
		if _, err := Parse(test.expression, test.zone); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%q in %q: %v, want substring %q", test.expression, test.zone, err, test.want)
		}
	}
}
