package trigger

import (
	"testing"
	"time"
)

func TestWithTickReplacesOnlyTheTick(t *testing.T) {
	for event, want := range map[string]string{
		`{"a": {"tick": 1},  "tick" : "2026-12-01T01:00:00Z" , "b": "<"}`: `{"a": {"tick": 1},  "tick" : "2026-12-01T02:00:00Z" , "b": "<"}`,
		`{"t\u0069ck":"2026-12-01T03:00:00.5Z"}`:                          `{"t\u0069ck":"2026-12-01T02:00:00Z"}`,
		`{"tick":"2026-12-01T03:00:00+01:00"}`:                            `{"tick":"2026-12-01T03:00:00+01:00"}`,
	} {
		if got := WithTick([]byte(event), time.Date(2026, 12, 1, 2, 0, 0, 0, time.UTC)); string(got) != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
