package overdue

import (
	"testing"

	"github.com/solotick/solotick/internal/repo/stored"
)

// The observer stores entries in its alert records and lists of jobs. A stack stores the input in a schedule.
func TestStoredFormatOfJobEntry(t *testing.T) {
	stored.JSON[Input](t, `{
		"overdue": [{
			"job": "lock", "schedule": "rate(1 hour)", "time_zone": "UTC", "takes_s": 1, "disabled": true, "label": "report", "tickless": true,
			"max_age_s": 4, "finish_within_s": 5, "lease_s": 6, "window_s": 7,
			"after": "export", "due": "rate(1 day)", "catch_up_s": 8, "invalid_after": "problem", "alert_after_s": 9
		}],
		"schedules": {"lock": "name"}, "time": "2030-01-01T00:00:00Z"
	}`)
}

func TestStoredFormatOfFingerprint(t *testing.T) {
	stored.Values(t, map[string]string{
		"rate(1 hour) UTC": JobEntry{Schedule: "rate(1 hour)", TimeZone: "UTC"}.Fingerprint(),
		"rate(1 day) ":     JobEntry{Due: "rate(1 day)"}.Fingerprint(),
		"disabled":         JobEntry{Disabled: true}.Fingerprint(),
	})
}
