package overdue

import (
	"testing"
	"time"
)

func TestParseFingerprintRestoresSchedule(t *testing.T) {
	midnight := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for want, j := range map[time.Time]JobEntry{
		midnight.Add(4 * time.Hour): {Schedule: "cron(0 4 * * ? *)"},
		midnight.Add(3 * time.Hour): {Schedule: "cron(0 4 * * ? *)", TimeZone: "Europe/Berlin"},
		{}:                          {Schedule: "cron(0 4 * * ? *)", Disabled: true},
	} {
		if got := ParseFingerprint(j.Fingerprint()).Next(midnight); !got.Equal(want) {
			t.Errorf("%q is next due at %s, want %s", j.Fingerprint(), got, want)
		}
	}
}

// A job and its observer can be built with different Go versions, which quote and encode text differently.
func TestFingerprintKeepsEveryByte(t *testing.T) {
	j := JobEntry{Schedule: "cron(0 4 * * ? *)", TimeZone: "Zürich\U0001FAE9\xff"}
	if got, want := j.Fingerprint(), "cron(0 4 * * ? *) Zürich\U0001FAE9\xff"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
