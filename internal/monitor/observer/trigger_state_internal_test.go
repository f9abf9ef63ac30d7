package observer

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/health"
)

func TestClosureAppliesOnceToCurrentLoss(t *testing.T) {
	at := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		name     string
		applied  int64
		offSince time.Time
		want     bool
	}{
		{"new", 0, at, true},
		{"already applied", at.UnixMilli(), at, false},
		{"before the loss", 0, at.Add(time.Hour), false},
	} {
		closure := closureIfNew(&health.Closure{At: at}, alert.Record{Closed: c.applied}, c.offSince)
		if got := closure != nil; got != c.want {
			t.Errorf("%s: applies = %t, want %t", c.name, got, c.want)
		}
	}
}
