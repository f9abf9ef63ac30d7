package when

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/seed"
)

var spanNow = time.Date(2026, 12, 20, 21, 53, 0, 0, time.UTC)

func TestSpanReadsPrintedTimes(t *testing.T) {
	r := seed.Rand(t)
	for range 200 {
		from := spanNow.Add(-time.Duration(r.Int64N(1e10)) * time.Millisecond)
		to := from.Add(time.Duration(r.Int64N(1e9)) * time.Millisecond)
		text := from.Format(time.RFC3339Nano) + []string{"..", " .. "}[r.IntN(2)] + to.Format(time.RFC3339Nano)
		if first, last, err := Span(text, time.UTC, spanNow); err != nil || !first.Equal(from) || !last.Equal(to) {
			t.Fatalf("%s: %s to %s, %v", text, first, last, err)
		}
	}
}

func TestSpanIncludesItsLastDay(t *testing.T) {
	first, last, err := Span("17.12.2026..18.12.2026", time.UTC, spanNow)
	if err != nil || first.Day() != 17 || last.Day() != 18 || last.Hour() != 23 {
		t.Errorf("%s to %s, %v", first, last, err)
	}
}

func TestSpanRejectsInvalidRange(t *testing.T) {
	for text, want := range map[string]string{
		"..": "FIRST..LAST", "02:00..": "FIRST..LAST", "02:00...03:00": "FIRST..LAST",
		" ..02:00":     "FIRST..LAST", //nolint:gocritic // the start is only a space
		"21:48..21:44": "swap", "soon..02:00": "the start", "01:00..02:00..03:00": "the end",
	} {
		if _, _, err := Span(text, time.UTC, spanNow); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want an error with %q", text, err, want)
		}
	}
}

func FuzzSpan(f *testing.F) {
	for _, text := range []string{"02:00..05:00", "2026-12-01..yesterday", "2h ago .. now", "....", "1.5h..1h"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if first, last, err := Span(text, time.UTC, spanNow); err == nil && (first.IsZero() || last.Before(first)) {
			t.Errorf("%q: %s to %s", text, first, last)
		}
	})
}
