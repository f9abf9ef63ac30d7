package health

import (
	"testing"

	"github.com/solotick/solotick/internal/monitor/history"
)

// The last check saw an hourly schedule.
func TestMayPrecedeEdit(t *testing.T) {
	for name, c := range map[string]struct {
		delivered, due, now int // minutes
		want                bool
	}{
		"moved later":                {60, 75, 90, true},
		"moved earlier":              {60, 45, 90, true},
		"due on both schedules":      {120, 60, 130, false},
		"new schedule has fired":     {75, 90, 100, false},
		"old schedule was due again": {60, 105, 130, false},
	} {
		stored := history.Watched{Fingerprint: cronEveryHour, Changed: minuteAt(0)}
		if got := MayPrecedeEdit(minuteAt(c.due), stored, failedRuns(minuteAt(c.delivered)), minuteAt(c.now)); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
