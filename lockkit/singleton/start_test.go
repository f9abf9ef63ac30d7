package singleton_test

import (
	"context"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestGuaranteeFirstIntervalKeepsItsStart(t *testing.T) {
	j := spec
	j.ExpectedInterval = time.Minute
	fail := func(w *world, tick events.Tick, opts ...singleton.Option) {
		if _, err := w.invoke(w.process("a"), j, tick, func(context.Context, *singleton.Run) error { return errBoom }, opts...); err == nil {
			w.Error("the run succeeded")
		}
	}
	skewed := func(d time.Duration) singleton.Option {
		return singleton.WithClock(func() time.Time { return time.Now().Add(d) })
	}
	for name, c := range map[string]struct {
		before func(*world)
		want   string
	}{
		"failures":      {func(w *world) { fail(w, w.scheduled(0)); fail(w, w.scheduled(time.Minute)) }, "(-3,9]"},
		"crash":         {func(w *world) { w.crash("a", j, w.scheduled(0)) }, "(-3,9]"},
		"late delivery": {func(w *world) { fail(w, w.scheduled(5*time.Minute)); fail(w, w.scheduled(0)) }, "(-3,9]"},
		"slow clock":    {func(w *world) { fail(w, w.scheduled(0), skewed(-time.Hour)) }, "(-3,9]"},
		"no tick":       {func(w *world) { fail(w, events.Tick{}) }, "(6,9]"},
		"not due first": {func(w *world) { fail(w, w.scheduled(time.Hour), skewed(time.Hour)); w.crash("a", j, w.scheduled(0)) }, "(-3,9]"},
		"not due later": {func(w *world) { fail(w, w.scheduled(0)); fail(w, w.scheduled(time.Hour)) }, "(-3,9]"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				c.before(w)
				if res := w.wantCalls(j, w.scheduled(9*time.Minute), c.want); !res.First || res.Gap != nil || w.item()[lockkit.AttrStart] != nil {
					t.Errorf("%+v, item %v", res, w.item())
				}
			})
		})
	}
}

func TestCatchUpReportsAGapBeforeTheFirstSuccess(t *testing.T) {
	inWorld(t, func(w *world) {
		j := spec
		j.CatchUp = 2 * time.Minute
		for i := range 2 {
			_, _ = w.invoke(w.process("a"), j, w.scheduled(time.Duration(i)*time.Minute), yields)
		}
		res := w.wantCalls(j, w.scheduled(9*time.Minute), "(7,9]")
		if res.Gap == nil || !res.Gap.From.Equal(w.due.Add(-j.CatchUp)) || !res.Gap.To.Equal(res.Since) {
			t.Errorf("gap %+v", res.Gap)
		}
	})
}
