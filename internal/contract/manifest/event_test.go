package manifest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/manifest"
)

func TestInputMergesCustomFields(t *testing.T) {
	due := events.Tick{Time: time.Now().Truncate(time.Second)}
	encoded, err := events.Encode(due, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	daily := manifest.Job{Event: map[string]any{"report": "daily"}}
	for _, test := range []struct {
		job        manifest.Job
		tick, want string
	}{
		{manifest.Job{}, `{}`, `{}`},
		{daily, `{}`, `{"force":false,"report":"daily"}`},
		{daily, string(encoded), `{"report":"daily",` + string(encoded[1:])},
		{daily, events.ScheduleInput, `{"attempt":"<aws.scheduler.attempt-number>","execution_id":"<aws.scheduler.execution-id>","report":"daily","tick":"<aws.scheduler.scheduled-time>"}`},
	} {
		if got, err := test.job.Input([]byte(test.tick)); err != nil || string(got) != test.want {
			t.Errorf("%s becomes %s (%v), want %s", test.tick, got, err, test.want)
		}
	}
	for want, own := range map[string]map[string]any{`field "tick"`: {"tick": 1}, "unsupported type": {"f": func() {}}} {
		if _, err := (manifest.Job{Event: own}).Input([]byte(`{}`)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want %s", own, err, want)
		}
	}
}
