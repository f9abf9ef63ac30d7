package when

import (
	"errors"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/base/duration"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func load(tb testing.TB, name string) *time.Location {
	tb.Helper()
	zone, err := time.LoadLocation(name)
	if err != nil {
		tb.Fatal(err)
	}
	return zone
}

// setLocalZone sets time.Local for the test.
func setLocalZone(tb testing.TB, name string) {
	tb.Helper()
	before := time.Local
	time.Local = load(tb, name)
	tb.Cleanup(func() { time.Local = before })
}

func at(tb testing.TB, text string) time.Time {
	tb.Helper()
	v, err := time.Parse(time.RFC3339, text)
	if err != nil {
		tb.Fatal(err)
	}
	return v
}

// now is Thursday 07:00:30 in Berlin and Wednesday 22:00:30 in San Francisco.
const now = "2026-12-17T06:00:30Z"

func TestParseFormats(t *testing.T) {
	setLocalZone(t, "America/Los_Angeles")
	f := Options{Now: at(t, now), Zone: load(t, "Europe/Berlin")}
	for text, want := range map[string]string{
		"2026-12-01T01:30:05Z":                    "2026-12-01T01:30:05Z",
		"2026-12-01T01:30:05.25Z":                 "2026-12-01T01:30:05.25Z",
		"2026-12-01T01:30Z":                       "2026-12-01T01:30:00Z",
		"2026-12-01t01:30z":                       "2026-12-01T01:30:00Z",
		"2026-12-01T01:30+05:30":                  "2026-11-30T20:00:00Z",
		"2026-12-01T01:30:00+0530":                "2026-11-30T20:00:00Z",
		"2026-12-01 01:30 -08":                    "2026-12-01T09:30:00Z",
		"2026-12-01 01:30":                        "2026-12-01T00:30:00Z",
		"2026/12/1 1:30":                          "2026-12-01T00:30:00Z",
		"01:30 on 1.12.2026":                      "2026-12-01T00:30:00Z",
		"17/11/2026 02:00":                        "2026-11-17T01:00:00Z",
		"11/17/2026 02:00":                        "2026-11-17T01:00:00Z",
		"1 Dec 2026, 01:30":                       "2026-12-01T00:30:00Z",
		"December 1st, 2026 1:30am":               "2026-12-01T00:30:00Z",
		"Tue Dec  1 01:30:00 UTC 2026":            "2026-12-01T01:30:00Z", // date(1)
		"Thursday 17 December, 2026 01:00:00 UTC": "2026-12-17T01:00:00Z", // CloudWatch alarm email
		"December 17, 2026, 02:00 (UTC+01:00)":    "2026-12-17T01:00:00Z", // AWS console
		"2026-12-17 01:00:00 +0000 UTC":           "2026-12-17T01:00:00Z", // the format of Go's Time.String

		"02:00": "2026-12-17T01:00:00Z", "07:00": "2026-12-17T06:00:00Z", "07:01": "2026-12-16T06:01:00Z", "9:00": "2026-12-16T08:00:00Z",
		"December 1, 2026, 02:00:00 (UTC-05:00)": "2026-12-01T07:00:00Z", // a console in another zone than the job's
		"Dec 1, 2026, 2:00:00\u202fPM":           "2026-12-01T13:00:00Z",
		"2am":                                    "2026-12-17T01:00:00Z", "2:30 p.m.": "2026-12-16T13:30:00Z", "12am": "2026-12-16T23:00:00Z", "12 PM": "2026-12-16T11:00:00Z",
		"noon": "2026-12-16T11:00:00Z", "midnight": "2026-12-16T23:00:00Z",
		"02:00 UTC": "2026-12-17T02:00:00Z", "02:00Z": "2026-12-17T02:00:00Z", "02:00 America/New_York": "2026-12-16T07:00:00Z", "02:00 asia/tokyo": "2026-12-16T17:00:00Z",
		"02:00 CET": "2026-12-17T01:00:00Z", "02:00 PST": "2026-12-16T10:00:00Z", "02:00 local": "2026-12-16T10:00:00Z", "02:00 JST": "2026-12-16T17:00:00Z",
		"yesterday 09:00": "2026-12-16T08:00:00Z", "at 9am yesterday": "2026-12-16T08:00:00Z", "yesterday\u300009:00": "2026-12-16T08:00:00Z",
		"YESTERDAY 09:00 UTC": "2026-12-16T09:00:00Z", "today 09:00": "2026-12-17T08:00:00Z", "tomorrow 09:00": "2026-12-18T08:00:00Z",
		"wednesday 09:00": "2026-12-16T08:00:00Z", "Fri 09:00": "2026-12-11T08:00:00Z",

		"now": "2026-12-17T06:00:00Z", "2h ago": "2026-12-17T04:00:00Z", "2h": "2026-12-17T04:00:00Z", "-2h": "2026-12-17T04:00:00Z",
		"1d": "2026-12-16T06:00:00Z", "2 hours": "2026-12-17T04:00:00Z", "1h 30m": "2026-12-17T04:30:00Z", "1h30m": "2026-12-17T04:30:00Z",
		"90s ago": "2026-12-17T05:59:00Z", "an hour ago": "2026-12-17T05:00:00Z", "1 day, 2 hours and 3 minutes ago": "2026-12-16T03:57:00Z",
		"２０２６－１２－０１　０１：３０": "2026-12-01T00:30:00Z", "2026\u201112\u201101 01:30": "2026-12-01T00:30:00Z", "2026–12–01 01:30 −08:00": "2026-12-01T09:30:00Z", "２h ago": "2026-12-17T04:00:00Z",
		"in 2h": "2026-12-17T08:00:30Z", "2\u00a0h": "2026-12-17T04:00:00Z",
	} {
		got, err := Parse(text, f)
		if err != nil || !got.First.Equal(at(t, want)) || !got.Last.Equal(got.First) || got.Day {
			t.Errorf("%s: got %s to %s, %v, want %s", text, got.First.UTC().Format(time.RFC3339Nano), got.Last.UTC(), err, want)
		}
	}
}

func TestParseTimeOfDayPicksNearest(t *testing.T) {
	for _, c := range []struct {
		text, now, past, future string
	}{
		{"02:00", "2026-12-17T06:00:00Z", "2026-12-17T01:00:00Z", "2026-12-18T01:00:00Z"},
		{"02:00", "2026-12-17T00:30:00Z", "2026-12-16T01:00:00Z", "2026-12-17T01:00:00Z"},
		{"02:00", "2026-12-17T01:00:00Z", "2026-12-17T01:00:00Z", "2026-12-18T01:00:00Z"},
		{"23:59:30", "2026-12-17T06:00:00Z", "2026-12-16T22:59:30Z", "2026-12-17T22:59:30Z"},
		{"02:30", "2026-03-29T06:00:00Z", "2026-03-28T01:30:00Z", "2026-03-30T00:30:00Z"}, // Daylight saving skips 02:30 that day.
		{"2026-12-10 02:00", "2026-12-17T06:00:00Z", "2026-12-10T01:00:00Z", "2026-12-10T01:00:00Z"},
		{"2026-12-10T02:00", "2026-12-17T06:00:00Z", "2026-12-10T01:00:00Z", "2026-12-10T01:00:00Z"},
		{"2026-12-10T02:00:00Z", "2026-12-17T06:00:00Z", "2026-12-10T02:00:00Z", "2026-12-10T02:00:00Z"},
	} {
		past, err := Parse(c.text, Options{Now: at(t, c.now), Zone: load(t, "Europe/Berlin")})
		if err != nil || !past.First.Equal(at(t, c.past)) {
			t.Errorf("the last %s at %s: %s, %v, want %s", c.text, c.now, past.First.UTC(), err, c.past)
		}
		future, err := Parse(c.text, Options{Now: at(t, c.now), Zone: load(t, "Europe/Berlin"), Ahead: true})
		if err != nil || !future.First.Equal(at(t, c.future)) {
			t.Errorf("the next %s at %s: %s, %v, want %s", c.text, c.now, future.First.UTC(), err, c.future)
		}
	}
}

func TestParseErrorNamesZone(t *testing.T) {
	for zone, want := range map[*time.Location]string{time.Local: "(in the local time zone)", load(t, "Europe/Berlin"): "(in Europe/Berlin)"} {
		if _, err := Parse("soon", Options{Now: time.Now(), Zone: zone}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", zone, err)
		}
	}
}

func TestParseAhead(t *testing.T) {
	f := Options{Now: at(t, now), Zone: load(t, "Europe/Berlin"), Ahead: true}
	for text, want := range map[string]string{
		"09:00": "2026-12-17T08:00:00Z", "07:00": "2026-12-18T06:00:00Z", "2h": "2026-12-17T08:00:30Z", "1d": "2026-12-18T06:00:30Z",
		"tomorrow 09:00": "2026-12-18T08:00:00Z", "tomorrow": "2026-12-17T23:00:00Z", "friday 09:00": "2026-12-18T08:00:00Z", "2027-01-01": "2026-12-31T23:00:00Z",
		"2h ago": "2026-12-17T04:00:00Z",
	} {
		if got, err := Parse(text, f); err != nil || !got.First.Equal(at(t, want)) {
			t.Errorf("%s: got %s, %v, want %s", text, got.First.UTC(), err, want)
		}
	}
}

func TestParseDateCoversWholeDay(t *testing.T) {
	f := Options{Now: at(t, now), Zone: load(t, "Europe/Berlin")}
	for text, want := range map[string][2]string{
		"yesterday":                    {"2026-12-15T23:00:00Z", "2026-12-16T22:59:59.999Z"},
		"2026-10-25":                   {"2026-10-24T22:00:00Z", "2026-10-25T22:59:59.999Z"}, // 25 hours
		"2026-12-01 UTC":               {"2026-12-01T00:00:00Z", "2026-12-01T23:59:59.999Z"},
		"monday":                       {"2026-12-13T23:00:00Z", "2026-12-14T22:59:59.999Z"},
		"2018-11-04 America/Sao_Paulo": {"2018-11-04T03:00:00Z", "2018-11-05T01:59:59.999Z"}, // That day started at 01:00.
	} {
		if got, err := Parse(text, f); err != nil || !got.Day || !got.First.Equal(at(t, want[0])) || !got.Last.Equal(at(t, want[1])) {
			t.Errorf("%s: got %s to %s, %v, want %s", text, got.First.UTC(), got.Last.UTC(), err, want)
		}
	}
}

func TestParseRangeEnd(t *testing.T) {
	for _, c := range []struct{ since, text, now, want string }{
		{"2026-12-17T05:50:00Z", "05:55", now, "2026-12-17T05:55:00Z"},
		{"2026-12-17T05:50:00Z", "05:50", now, "2026-12-17T05:50:00Z"},
		{"2026-12-17T05:50:00Z", "06:30", now, "2026-12-17T06:30:00Z"},
		{"2026-12-17T05:50:00Z", "20:00", now, "2026-12-17T20:00:00Z"},
		{"2026-12-17T05:50:00Z", "midnight", now, "2026-12-18T00:00:00Z"},
		{"2026-12-10T05:50:00Z", "05:40", now, "2026-12-17T05:40:00Z"},
		// The range from 23:50 to 00:10 must have the same end whether the current time is 23:55,
		// 00:05 or the next morning.
		{"2026-12-16T23:50:00Z", "00:10", "2026-12-16T23:55:00Z", "2026-12-17T00:10:00Z"},
		{"2026-12-16T23:50:00Z", "00:10", "2026-12-17T00:05:00Z", "2026-12-17T00:10:00Z"},
		{"2026-12-16T23:50:00Z", "00:10", now, "2026-12-17T00:10:00Z"},
		// Reversed ranges keep the end before the start, so the caller can reject them.
		{"2026-12-17T05:50:00Z", "05:40", now, "2026-12-17T05:40:00Z"},
		{"2026-12-16T23:50:00Z", "23:40", "2026-12-17T00:05:00Z", "2026-12-16T23:40:00Z"},
		{"2026-12-18T09:00:00Z", "08:00", now, "2026-12-18T08:00:00Z"},
		{"2026-12-16T06:05:00Z", "05:55", now, "2026-12-16T05:55:00Z"},
		// The range from 16:00 to 06:00 is parsed once after the next 06:00 has passed, and once
		// before.
		{"2026-12-16T16:00:00Z", "06:00", now, "2026-12-17T06:00:00Z"},
		{"2026-12-16T16:00:00Z", "06:00", "2026-12-16T17:00:00Z", "2026-12-16T06:00:00Z"},
	} {
		got, err := Parse(c.text, Options{Now: at(t, c.now), Zone: time.UTC, Since: at(t, c.since)})
		if err != nil || !got.First.Equal(at(t, c.want)) {
			t.Errorf("from %s to %s at %s: got %s, %v, want %s", c.since, c.text, c.now, got.First.UTC(), err, c.want)
		}
	}
}

func TestParseListsAmbiguousTimes(t *testing.T) {
	setLocalZone(t, "America/Chicago")
	for _, c := range []struct{ text, zone, want string }{
		{"01/02/2026", "Europe/Berlin", "2026-01-02 or 2026-02-01"},
		{"01/02/2026 02:00", "Europe/Berlin", "2026-01-02T02:00+01:00 or 2026-02-01T02:00+01:00"},
		{"2026-10-25 02:30", "Europe/Berlin", "2026-10-25T02:30+02:00 or 2026-10-25T02:30+01:00"},
		{"02:00 IST", "Europe/Berlin", "2026-12-17T02:00+05:30 or 2026-12-17T02:00+02:00 or 2026-12-17T02:00+01:00"},
		{"02:00 CST", "Asia/Shanghai", "2026-12-16T02:00-06:00 or 2026-12-17T02:00+08:00"},
		{"thursday 02:00", "Europe/Berlin", "2026-12-10T02:00+01:00 or 2026-12-17T02:00+01:00"},
	} {
		_, err := Parse(c.text, Options{Now: at(t, now), Zone: load(t, c.zone)})
		if got, ok := errors.AsType[*AmbiguousError](err); !ok || got.Text != c.text || len(got.Times) != strings.Count(c.want, " or ")+1 || !strings.HasSuffix(err.Error(), c.want) {
			t.Errorf("%s: got %v, want an AmbiguousError that lists %s", c.text, err, c.want)
		}
	}
}

func TestParseRejectsInvalidInput(t *testing.T) {
	f := Options{Now: at(t, now), Zone: load(t, "Europe/Berlin")}
	for _, text := range []string{
		"", "  ", "25:00", "2026-13-01 02:00", "30 Feb 2026", "2", "0930", "90",
		"1M", "2 months", "2 parsecs", "monday 2026-12-17",
		"2026-03-29 02:30", "2026-07-01 02:00 CET",
		"02:00 XYZ", "someday", "UTC", "13pm",
		"02:00 03:00", "yesterday 2026-12-01", "2026-12-17 02:00 CET (02:00 UTC)", "never",
		"300y", "400000d ago", "noon\x1b[2J", "02:00 +15:00", "02:00 ../../etc/passwd",
	} {
		_, err := Parse(text, f)
		golden.Error(t, err, text)
		if err != nil && strings.Contains(err.Error(), "\x1b") {
			t.Errorf("%q: the error contains an escape character: %q", text, err)
		}
	}
}

// Every printed time must parse correctly in any zone.
func TestPrintedTimesRoundTrip(t *testing.T) {
	zones := []string{"UTC", "Europe/Berlin", "America/New_York", "Asia/Kolkata", "Asia/Shanghai", "Australia/Lord_Howe", "America/Sao_Paulo", "Europe/Dublin", "Asia/Kathmandu", "Pacific/Apia", "Africa/Casablanca", "Pacific/Guam"}
	before := time.Local
	defer func() { time.Local = before }()
	seed.Check(t, func(r *rapid.T) {
		zone := load(t, rapid.SampledFrom(zones).Draw(r, "zone"))
		time.Local = load(t, rapid.SampledFrom(zones).Draw(r, "machine"))
		moment := time.Unix(rapid.Int64Range(1_700_000_000, 2_000_000_000).Draw(r, "seconds"), 0)
		if rapid.Bool().Draw(r, "minute") {
			moment = moment.Truncate(time.Minute)
		}
		f := Options{Now: moment.Add(time.Duration(rapid.Int64Range(0, 1e6).Draw(r, "later")) * time.Second), Zone: zone, Ahead: rapid.Bool().Draw(r, "ahead")}
		for _, text := range []string{show.Moment(moment, zone), moment.In(zone).Format(time.RFC3339), moment.UTC().Format(time.RFC3339Nano), moment.UTC().String()} {
			if got, err := Parse(text, f); err != nil || !got.First.Equal(moment) {
				r.Fatalf("%s: got %s, %v, want %s", text, got.First.In(zone), err, moment.In(zone))
			}
		}
		length := time.Duration(rapid.Int64Range(0, 1e7).Draw(r, "length")) * time.Second
		text := show.Span(length)
		if got, err := duration.Parse(text); err != nil || show.Span(got) != text {
			r.Fatalf("%s: got %s, %v", text, got, err)
		}
		if got, err := duration.Parse(length.String()); err != nil || got != length {
			r.Fatalf("%s: got %s, %v", length, got, err)
		}
	})
}

// If a user copies a tick's printed age, such as "3h 20m ago", into a command shortly
// afterward, the parsed time must select that tick.
func TestPrintedAgeRoundTrip(t *testing.T) {
	seed.Check(t, func(r *rapid.T) {
		tick := time.UnixMilli(rapid.Int64Range(1_700_000_000_000, 2_000_000_000_000).Draw(r, "tick"))
		age := time.Duration(rapid.Int64Range(1000, 1e9).Draw(r, "age")) * time.Millisecond
		later := time.Duration(rapid.Int64Range(0, 20_000).Draw(r, "later")) * time.Millisecond
		text := show.Ago(tick.Add(age), tick)
		got, err := Parse(text, Options{Now: tick.Add(age + later), Zone: time.UTC})
		if err != nil {
			r.Fatalf("%s: %v", text, err)
		}
		shown := time.Second // precision of the printed age
		if age >= time.Hour {
			shown = time.Minute
		}
		if age >= 24*time.Hour {
			shown = time.Hour
		}
		if from, to := got.First.Sub(tick), got.First.Add(got.Within).Sub(tick); to <= 0 || from > later+shown {
			r.Fatalf("%s resolves to between %s and %s after the tick", text, from, to)
		}
	})
}

// Parse must accept each alternative that an AmbiguousError suggests, without reporting
// another ambiguity.
func FuzzParse(f *testing.F) {
	for _, text := range []string{
		"2026-12-17 02:00 CET (01:00 UTC)", "yesterday 9:30 pm", "1h 30m ago", "01/02/2026 02:00 IST", "Thu Dec 17 01:00:00 UTC 2026", "in 2 days",
		"01.01.0000 BST", "2026-01-01 BST", "01/02/2026 UTC", "01/02/2026 Asia/Tokyo", "01/02/1800 12:00", "((", "9" + strings.Repeat("0", 400) + "d",
	} {
		f.Add(text, int64(1_766_000_000), false)
	}
	zone := load(f, "Europe/Berlin")
	f.Fuzz(func(t *testing.T, text string, unix int64, ahead bool) {
		how := Options{Now: time.Unix(unix%4_000_000_000, 0), Zone: zone, Ahead: ahead}
		got, err := Parse(text, how)
		if err == nil && (got.First.IsZero() || got.Last.Before(got.First)) {
			t.Errorf("%q: %s to %s", text, got.First, got.Last)
		}
		if ambiguous, is := err.(*AmbiguousError); is { //nolint:errorlint // it is never wrapped
			for _, one := range ambiguous.Times {
				if _, offset := one.First.Zone(); offset%60 != 0 { // RFC 3339 cannot express such a historical offset
					continue
				}
				if again, err := Parse(one.String(), how); err != nil || !again.First.Equal(one.First) {
					t.Errorf("%q: candidate %s parses as %s, %v", text, one, again.First, err)
				}
			}
		}
	})
}
