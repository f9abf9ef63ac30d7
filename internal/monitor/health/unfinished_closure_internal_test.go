package health

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/runner/control"
)

func TestClosableNeedsTickThatNoRunCovers(t *testing.T) {
	for _, c := range []struct {
		name     string
		tick     time.Time
		tickless bool
		want     bool
	}{
		{"passed", clockAt(1), false, true},
		{"covered by the next run", clockAt(3), false, false},
		{"unknown", time.Time{}, false, false},
		{"job without ticks", clockAt(1), true, false},
	} {
		r := Report{Lock: control.State{Tick: clockAt(2)}, job: catalog.Job{Tickless: c.tickless}}
		if got := r.closable(c.tick); got != c.want {
			t.Errorf("%s: closable = %t, want %t", c.name, got, c.want)
		}
	}
}
