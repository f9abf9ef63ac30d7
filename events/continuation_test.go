package events_test

import (
	"errors"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
)

func continuation(marker string) []byte {
	return []byte(`{"solotick_continue":` + marker + `,"tick":"2001-09-09T01:46:40Z"}`)
}

func TestContinuationRoundTrip(t *testing.T) {
	for marker, want := range map[string]events.Tick{
		`{}`:               {},
		`{"partition":0}`:  {Partitioned: true},
		`{"partition":99}`: {Partitioned: true, Partition: 99},
	} {
		want.Time, want.Source = time.Unix(1e9, 0).UTC(), events.KindContinuation
		if got, err := events.Decode(continuation(marker), now); err != nil || got != want {
			t.Errorf("%s: decoded %+v, %v", marker, got, err)
		}
		if got, err := events.Encode(want, now); err != nil || string(got) != string(continuation(marker)) {
			t.Errorf("%s: encoded %s, %v", marker, got, err)
		}
	}
}

func TestDecodeRejectsInvalidContinuation(t *testing.T) {
	for _, marker := range []string{
		`true`, `null`, `{"partition":-1}`, `{"partition":"1"}`, `{"partition":1.5}`, `{"partition":null}`,
		`{"partition":1,"partition":2}`, `{"partitions":4}`, `{},"force":true`,
	} {
		_, err := events.Decode(continuation(marker), now)
		if _, ok := errors.AsType[*events.InputError](err); !ok {
			t.Errorf("%s: got %v, want an InputError", marker, err)
		}
	}
}
