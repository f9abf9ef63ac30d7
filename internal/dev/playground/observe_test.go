package playground

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

// History entries expire in a long-running playground. Lock items do not.
func TestHistoryExpires(t *testing.T) {
	p, _, err := Open(t.Context(), Options{Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close(t.Context())
	if _, err := p.controls.Pause(t.Context(), "job", control.Pause{By: "you", Why: "x"}); err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	if _, err := p.history.Put(t.Context(), events.Envelope{ID: "1", Detail: events.Gap{Header: events.Header{Job: "job", At: now}}}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		after time.Duration
		kept  int
	}{{p.manifest().Retention - time.Minute, 1}, {p.manifest().Retention + time.Minute, 0}} {
		p.Endpoint.Memory().Expire(now.Add(c.after))
		if entries, err := p.history.List(t.Context(), "job", history.Query{}); err != nil || len(entries) != c.kept {
			t.Errorf("after %s: %d entries, %v, want %d", c.after, len(entries), err, c.kept)
		}
	}
	if state, err := p.controls.Look(t.Context(), "job"); err != nil || state.Paused == nil {
		t.Errorf("the lock item expired: %+v, %v", state, err)
	}
}
