package observer

import (
	"testing"

	"github.com/solotick/solotick/internal/monitor/alert"
)

func TestOnlyFullCheckUpdatesLostJob(t *testing.T) {
	for full, want := range map[bool]int{true: 1, false: 0} {
		c := &check{full: full, polled: []polledJob{{}}, known: map[string]alert.Record{"": {LostAt: 1}}}
		if got := len(new(Observer).findChanges(t.Context(), c).updates); got != want {
			t.Errorf("full = %t: %d updates, want %d", full, got, want)
		}
	}
}
