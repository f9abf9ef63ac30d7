package events_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/golden"
)

var (
	due = time.Date(2026, 12, 1, 2, 0, 0, 0, time.UTC)
	now = due.Add(3 * time.Second)
)

func sample(tb testing.TB, name string) []byte {
	tb.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", name+".json"))
	if err != nil {
		tb.Fatal(err)
	}
	return b
}

func TestDecodeAcceptsEachForm(t *testing.T) {
	for name, want := range map[string]events.Tick{
		"schedule":     {Time: due, Source: events.KindSchedule, ID: "d32c5kddcf5bb8c3", Attempt: 1},
		"rule":         {Time: due, Source: events.KindRule, ID: "53dc4d37-cffa-4f76-80c9-8b7d4a4d2eaa"},
		"manual":       {Source: events.KindManual},
		"manual-tick":  {Time: due, Source: events.KindManual},
		"manual-force": {Time: due, Source: events.KindManual, Force: true},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := events.Decode(sample(t, name), now)
			if err != nil || got != want {
				t.Errorf("got %+v, %v, want %+v", got, err, want)
			}
		})
	}
}

func TestDecodeAcceptsScheduleInput(t *testing.T) {
	filled := strings.NewReplacer(
		"<aws.scheduler.scheduled-time>", "2026-12-01T02:00:00Z",
		"<aws.scheduler.execution-id>", "d32c5kddcf5bb8c3",
		"<aws.scheduler.attempt-number>", "3",
	).Replace(events.ScheduleInput)
	got, err := events.Decode([]byte(filled), now)
	if err != nil || got.Attempt != 3 || !got.Time.Equal(due) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestDecodeConvertsZones(t *testing.T) {
	got, err := events.Decode([]byte(`{"tick":"2026-12-01T03:00:00.250+01:00"}`), now)
	if want := due.Add(250 * time.Millisecond); err != nil || got.Time != want {
		t.Errorf("got %v, %v, want %v", got.Time, err, want)
	}
}

func TestDecodeTrimsWhitespace(t *testing.T) {
	got, err := events.Decode([]byte(" \t\r\n{ \"tick\" : \"2026-12-01T02:00:00Z\" } \t\r\n"), now)
	if want := (events.Tick{Time: due, Source: events.KindManual}); err != nil || got != want {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

// Decode must ignore the detail of a rule's event, even if it contains an <aws.scheduler.*>
// placeholder or a duplicate field.
func TestDecodeIgnoresRuleDetail(t *testing.T) {
	for _, detail := range []string{`{"note":"<aws.scheduler.scheduled-time>"}`, `{"note":"\u003caws.scheduler.x>"}`, `{"a":1,"a":2}`} {
		got, err := events.Decode([]byte(`{"id":"x","detail-type":"Scheduled Event","source":"aws.events","time":"2026-12-01T02:00:00Z","detail":`+detail+`}`), now)
		if want := (events.Tick{Time: due, Source: events.KindRule, ID: "x"}); err != nil || got != want {
			t.Errorf("detail %s: got %+v, %v, want %+v", detail, got, err, want)
		}
	}
}

var invalidInputs = map[string]string{
	"empty":                  "",
	"blank":                  " \n",
	"null":                   "null",
	"number":                 "1764554400",
	"string":                 `"2026-12-01T02:00:00Z"`,
	"array":                  `[{"tick":"2026-12-01T02:00:00Z"}]`,
	"true":                   "true",
	"cut off":                `{"tick":"2026-`,
	"vertical tab":           "\v{}",
	"no-break space":         "\u00a0{}",
	"next line at the end":   "{}\u0085",
	"form feed alone":        "\f",
	"two ticks":              `{"tick":"2026-12-01T01:00:00Z","tick":"2026-12-01T02:00:00Z"}`,
	"the same tick twice":    `{"tick":"2026-12-01T02:00:00Z","tick":"2026-12-01T02:00:00Z"}`,
	"two ticks, one escaped": `{"tick":"2026-12-01T01:00:00Z","t\u0069ck":"2026-12-01T02:00:00Z"}`,
	"two forces":             `{"tick":"2026-12-01T02:00:00Z","force":false,"force":true}`,
	"two attempts":           `{"tick":"2026-12-01T02:00:00Z","execution_id":"x","attempt":"1","attempt":"2"}`,
	"two execution ids":      `{"tick":"2026-12-01T02:00:00Z","execution_id":"x","execution_id":"y","attempt":"1"}`,
	"rule with two times":    `{"id":"x","detail-type":"Scheduled Event","source":"aws.events","time":"2026-12-01T01:00:00Z","time":"2026-12-01T02:00:00Z"}`,
	"rule with two sources":  `{"id":"x","detail-type":"Scheduled Event","source":"aws.s3","source":"aws.events","time":"2026-12-01T02:00:00Z"}`,
	"rule, keyword for id":   `{"id":"<aws.scheduler.execution-id>","detail-type":"Scheduled Event","source":"aws.events","time":"2026-12-01T02:00:00Z"}`,
	"rule, keyword for time": `{"id":"x","detail-type":"Scheduled Event","source":"aws.events","time":"<aws.scheduler.scheduled-time>"}`,
	"two values":             `{} {}`,
	"invalid UTF-8":          "\xff\xfe{",
	"number tick":            `{"tick":1764554400}`,
	"millisecond tick":       `{"tick":1764554400000}`,
	"float tick":             `{"tick":-1.5e9}`,
	"number in a string":     `{"tick":"1764554400"}`,
	"null tick":              `{"tick":null}`,
	"empty tick":             `{"tick":""}`,
	"tick object":            `{"tick":{"time":"x"}}`,
	"no zone":                `{"tick":"2026-12-01T02:00:00"}`,
	"space for T":            `{"tick":"2026-12-01 02:00:00Z"}`,
	"zone without colon":     `{"tick":"2026-12-01T02:00:00+0100"}`,
	"zone name":              `{"tick":"2026-12-01T02:00:00 CET"}`,
	"one-digit hour":         `{"tick":"2026-12-01T2:00:00Z"}`,
	"decimal comma":          `{"tick":"2026-12-01T02:00:00,5Z"}`,
	"date only":              `{"tick":"2026-12-01"}`,
	"hour 24":                `{"tick":"2026-12-01T24:00:00Z"}`,
	"now":                    `{"tick":"now"}`,
	"microseconds":           `{"tick":"2026-12-01T02:00:00.000001Z"}`,
	"too far ahead":          `{"tick":"2026-12-01T02:05:03.001Z"}`,
	"far future":             `{"tick":"9999-12-31T23:59:59Z"}`,
	"epoch":                  `{"tick":"1970-01-01T00:00:00Z"}`,
	"year one":               `{"tick":"0001-01-01T00:00:00Z"}`,
	"console's sample":       `{"id":"cdc73f9d","detail-type":"Scheduled Event","source":"aws.events","account":"123456789012","time":"1970-01-01T00:00:00Z","region":"us-east-1","resources":[],"detail":{}}`,
	"force alone":            `{"force":true}`,
	"force in a string":      `{"tick":"2026-12-01T02:00:00Z","force":"true"}`,
	"force null":             `{"tick":"2026-12-01T02:00:00Z","force":null}`,
	"capital key":            `{"Tick":"2026-12-01T02:00:00Z"}`,
	"unknown fields":         `{"a":1,"b":1,"c":1,"d":1,"e":1,"f":1,"g":1,"h":1}`,
	"unsubstituted":          events.ScheduleInput,
	"one unsubstituted":      `{"tick":"2026-12-01T02:00:00Z","execution_id":"<aws.scheduler.execution-id>","attempt":"1"}`,
	"escaped keyword":        `{"tick":"\u003caws.scheduler.scheduled-time>","execution_id":"x","attempt":"1"}`,
	"keyword in another key": `{"<aws.scheduler.schedule-arn>":1}`,
	"schedule without id":    `{"tick":"2026-12-01T02:00:00Z","attempt":"1"}`,
	"schedule without tick":  `{"execution_id":"x","attempt":"1"}`,
	"schedule with force":    `{"tick":"2026-12-01T02:00:00Z","execution_id":"x","attempt":"1","force":true}`,
	"attempt number":         `{"tick":"2026-12-01T02:00:00Z","execution_id":"x","attempt":1}`,
	"attempt zero":           `{"tick":"2026-12-01T02:00:00Z","execution_id":"x","attempt":"0"}`,
	"attempt padded":         `{"tick":"2026-12-01T02:00:00Z","execution_id":"x","attempt":"+1"}`,
	"empty id":               `{"tick":"2026-12-01T02:00:00Z","execution_id":"","attempt":"1"}`,
	"long id":                `{"tick":"2026-12-01T02:00:00Z","execution_id":"` + strings.Repeat("x", 257) + `","attempt":"1"}`,
	"Scheduler's default":    `{"version":"0","id":"x","detail-type":"Scheduled Event","source":"aws.scheduler","account":"1","time":"2026-12-01T02:00:00Z","region":"eu-central-1","resources":[],"detail":"{}"}`,
	"S3 event":               `{"version":"0","id":"x","detail-type":"Object Created","source":"aws.s3","time":"2026-12-01T02:00:00Z","detail":{}}`,
	"S3 notification":        `{"Records":[{"eventSource":"aws:s3"}]}`,
	"HTTP API":               `{"version":"2.0","routeKey":"$default","rawPath":"/","requestContext":{"http":{"method":"GET"}},"isBase64Encoded":false}`,
	"REST API":               `{"resource":"/","path":"/","httpMethod":"GET","headers":null,"body":null}`,
	"rule without time":      `{"id":"x","detail-type":"Scheduled Event","source":"aws.events"}`,
	"rule without id":        `{"detail-type":"Scheduled Event","source":"aws.events","time":"2026-12-01T02:00:00Z"}`,
	"rule without source":    `{"id":"x","detail-type":"Scheduled Event","time":"2026-12-01T02:00:00Z"}`,
	"rule with number time":  `{"id":"x","detail-type":"Scheduled Event","source":"aws.events","time":1764554400}`,
	"emoji at the limit":     `{"tick":"` + strings.Repeat("é🙂", 50) + `"}`,
	"control characters":     `{"tick":"a\nb\u0000\u001b[31m"}`,
}

// jsonError matches a message of package json, with our text before and after it.
var jsonError = regexp.MustCompile(`((?:not JSON|envelope|invalid detail) \().+?(\): "|\); expected)|json: error calling .+`)

// maskJSONError hides the standard library's wording, which differs between Go versions.
func maskJSONError(err error) error {
	if err == nil {
		return nil
	}
	return errors.New(jsonError.ReplaceAllString(err.Error(), "${1}$$JSON_ERROR${2}"))
}

func TestDecodeRejectsInvalidInput(t *testing.T) {
	for name, input := range invalidInputs {
		t.Run(name, func(t *testing.T) {
			got, err := events.Decode([]byte(input), now)
			if err == nil {
				t.Fatalf("accepted as %+v", got)
			}
			in, ok := errors.AsType[*events.InputError](err)
			if !ok || !errors.Is(err, events.ErrInput) || in.Got == "" || in.Want == "" || in.Fix == "" {
				t.Errorf("error lacks Got, Want or Fix: %#v", err)
			}
			golden.Error(t, maskJSONError(err))
			checkText(t, err)
			if got != (events.Tick{}) {
				t.Errorf("nonzero tick returned with an error: %+v", got)
			}
		})
	}
}

// checkText asserts that an error is safe to print.
func checkText(tb testing.TB, err error) {
	tb.Helper()
	s := err.Error()
	if !utf8.ValidString(s) || strings.ContainsAny(s, "\x00\x1b\n") || len(s) > 2000 {
		tb.Errorf("error of %d bytes is not safe to print: %q", len(s), s)
	}
}

func TestDecodeAllowsClockSkew(t *testing.T) {
	at := now.Add(events.MaxAhead)
	if _, err := events.Decode([]byte(`{"tick":"`+at.Format(time.RFC3339)+`"}`), now); err != nil {
		t.Error(err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(continuation(`{"partition":3}`))
	for _, name := range []string{"schedule", "rule", "manual", "manual-tick", "manual-force"} {
		f.Add(sample(f, name))
	}
	for _, input := range invalidInputs {
		f.Add([]byte(input))
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		tick, err := events.Decode(input, now)
		if err != nil {
			checkText(t, err)
			return
		}
		if err := tick.Check(now); err != nil {
			t.Fatalf("Decode returned a tick that Check rejects: %v", err)
		}
		if !json.Valid(input) {
			t.Fatalf("accepted invalid JSON")
		}
		again, err := events.Encode(tick, now)
		if err != nil {
			t.Fatalf("%+v does not encode: %v", tick, err)
		}
		if back, err := events.Decode(again, now); err != nil || back != tick {
			t.Fatalf("round trip of %+v: got %+v from %s (%v)", tick, back, again, err)
		}
	})
}
