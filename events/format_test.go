package events_test

import (
	"reflect"
	"testing"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/stored"
)

// The history stores each detail under its detail-type.
func TestStoredFormatOfDetails(t *testing.T) {
	const header = `"version": 3, "job": "j", "tick": "2026-12-01T01:00:00Z", "token": 9007199254740993,
		"holder": "h", "request_id": "q", "run_id": "r", "at": "2026-12-01T01:00:00.5Z",`
	literals := map[string]string{
		"run started": `{` + header + `
			"began": "2026-12-01T01:00:00.25Z", "tick_source": "rule", "attempt": 2, "forced": true,
			"since": "2026-11-30T01:00:00Z", "runs_tick": "2026-12-01T02:00:00Z", "queued": true,
			"log_stream": "s", "partition": 0, "partitions": 4, "final": true}`,
		"run ended": `{` + header + `
			"began": "2026-12-01T01:00:00.25Z", "outcome": "failed", "tick_source": "manual", "attempt": 1, "forced": true,
			"since": "2026-11-30T01:00:00Z", "runs_tick": "2026-12-01T02:00:00Z", "queued": true, "marked": true, "committed": true,
			"held_by": "o", "held_since": "2026-12-01T00:59:00Z", "done_tick": "2026-11-29T01:00:00Z",
			"paused_by": "p", "paused_why": "y", "paused_at": "2026-11-28T01:00:00Z", "paused_until": "2026-12-03T01:00:00Z",
			"stopped_by": "x", "stopped_for": "2026-12-01T03:00:00Z",
			"takeover": {"holder": "f", "token": 5, "unknown_client": true, "tick": "2026-11-30T01:00:00Z",
				"started": "2026-11-30T01:00:01Z", "request_id": "g", "log_stream": "l"},
			"waited_ms": 1, "worked_ms": 2, "requests": 3, "counts": {"a": 4}, "log_stream": "s", "warning": "w", "error": "e",
			"skipped": [{"tick": "2026-12-01T01:00:00Z", "key": "k", "reason": "r", "partitions": 2}],
			"ignored": {"error": "i", "after_commit": true},
			"partition": 3, "partitions": 4, "final": true, "partition_done": true}`,
		"lock taken over": `{` + header + `
			"former_holder": "f", "former_token": 5, "unknown_client": true, "former_tick": "2026-11-30T01:00:00Z",
			"former_started": "2026-11-30T01:00:01Z", "former_request_id": "g", "former_log_stream": "l", "partition": 0}`,
		"control changed": `{` + header + `
			"control": "run", "control_id": "i", "by": "b", "why": "y", "until": "2026-12-02T01:00:00Z",
			"forced": true, "outcome": "failed", "error": "e"}`,
		"gap": `{` + header + `"from": "2026-11-20T01:00:00Z", "to": "2026-11-28T01:00:00Z"}`,
	}

	for _, detail := range full() {
		stored.Complete(t, detail)
		literal, found := literals[detail.DetailType()]
		if !found {
			t.Fatalf("no literal has the detail-type %q", detail.DetailType())
		}

		encoded, err := events.EncodeDetail(detail)
		if err != nil {
			t.Fatal(err)
		}
		stored.Values(t, map[string]string{stored.Compact(t, literal): string(encoded)})

		if got, err := events.DecodeDetail(detail.DetailType(), []byte(literal)); err != nil || !reflect.DeepEqual(got, detail) {
			t.Errorf("got %+v, %v, want %+v", got, err, detail)
		}
	}
}

func TestStoredFormatOfDetailValues(t *testing.T) {
	stored.Values(t, map[string]events.Kind{
		"schedule": events.KindSchedule, "rule": events.KindRule, "continuation": events.KindContinuation, "manual": events.KindManual,
	})
	stored.Values(t, map[string]events.Control{
		"pause": events.ControlPause, "resume": events.ControlResume, "stop": events.ControlStop, "release": events.ControlRelease,
		"run": events.ControlRun, "set_cursor": events.ControlSetCursor, "clear_cursor": events.ControlClearCursor,
		"skip": events.ControlSkip, "start_from": events.ControlStartFrom, "close": events.ControlClose,
		"start_at": events.ControlStartAt, "move": events.ControlMove,
	})
}
