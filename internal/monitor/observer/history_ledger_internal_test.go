package observer

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func TestPollReportsOnlyUnexplainedGap(t *testing.T) {
	for _, c := range []struct {
		name string
		edit func(*Observer, *polledJob, *alert.Record, *history.Watched)
		want bool
	}{
		{"new gap", func(*Observer, *polledJob, *alert.Record, *history.Watched) {}, true},
		{"no alert topic", func(o *Observer, _ *polledJob, _ *alert.Record, _ *history.Watched) { o.Alerts = nil }, false},
		{"paused", func(_ *Observer, p *polledJob, _ *alert.Record, _ *history.Watched) { p.Paused = true }, false},
		{"skipped", func(_ *Observer, p *polledJob, _ *alert.Record, _ *history.Watched) { p.Lock.Tick = p.Lock.Gap.To }, false},
		{"upstream job", func(_ *Observer, p *polledJob, _ *alert.Record, _ *history.Watched) { p.job.Spec.After = "export" }, false},
		{"examined", func(_ *Observer, p *polledJob, r *alert.Record, _ *history.Watched) { r.Gap = p.at.UnixMilli() }, false},
		{"resumed", func(_ *Observer, p *polledJob, _ *alert.Record, w *history.Watched) { w.Since = p.at }, false},
	} {
		withEmptyTable(t, func(w *singletontest.World, o *Observer, _ ownitems.Table) {
			p := polledWithGap()
			var known alert.Record
			var watched history.Watched
			c.edit(o, &p, &known, &watched)
			gap, err := o.unreportedGap(w.T.Context(), &check{known: map[string]alert.Record{"report": known}}, p, watched)
			if err != nil || (gap != nil) != c.want {
				w.T.Errorf("%s: got %+v, %v, want a notice: %t", c.name, gap, err, c.want)
			}
		})
	}
}

func polledWithGap() polledJob {
	now := time.Now()
	p := polledJob{at: now}
	p.job.Spec.Name = "report"
	p.Lock = control.State{Tick: now, Gap: &control.Gap{From: now.Add(-2 * time.Hour), To: now.Add(-time.Hour)}}
	return p
}

func TestGapIsNotReportedWithoutHistory(t *testing.T) {
	withEmptyTable(t, func(w *singletontest.World, o *Observer, _ ownitems.Table) {
		denyOperation(w, "Query", -1)
		if gap, err := o.unreportedGap(w.T.Context(), &check{}, polledWithGap(), history.Watched{}); gap != nil || err == nil {
			w.T.Errorf("got %+v, %v, want only an error", gap, err)
		}
	})
}
