package reconcile

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/runner/wire"
)

func hour(n int) time.Time { return time.Date(2026, 1, 1, n, 0, 0, 0, time.UTC) }

// The job has completed 02:00, and the observer last read that its upstream jobs completed 10:00.
func TestUpstreamGapIsNoted(t *testing.T) {
	for name, c := range map[string]struct{ upstream, want wire.Gap }{
		"no gap":                   {},
		"already completed":        {upstream: wire.Gap{From: hour(1), To: hour(2)}},
		"may have replaced others": {wire.Gap{From: hour(12), To: hour(13)}, wire.Gap{From: hour(10), To: hour(13)}},
		"gap of an added job":      {wire.Gap{From: hour(1), To: hour(6)}, wire.Gap{From: hour(2), To: hour(6)}},
		"start of an added job":    {wire.Gap{To: hour(6)}, wire.Gap{From: hour(2), To: hour(6)}},
	} {
		p := wire.Progress{Done: hour(2), Upstream: wire.Upstream{Read: true, Done: hour(10)}}
		upstream{done: hour(14), tick: hour(2), gaps: []wire.Gap{c.upstream}}.apply(&p)
		if p.Upstream.Gap != c.want {
			t.Errorf("%s: got %v, want %v", name, p.Upstream.Gap, c.want)
		}
	}
}

func TestPauseKeepsFirstTick(t *testing.T) {
	for _, before := range []wire.Upstream{{}, {Read: true, Done: hour(1)}} {
		p, u := wire.Progress{Paused: true, Upstream: before}, upstream{done: hour(2), tick: hour(2), recent: true}
		u.apply(&p)
		p.Paused = false
		if got := u.apply(&p); !got.Equal(hour(2)) {
			t.Errorf("last read %+v: got tick %s after the pause", before, got)
		}
	}
}
