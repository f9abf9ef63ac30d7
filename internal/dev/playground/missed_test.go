package playground

import (
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestUIShowsMissedTick(t *testing.T) {
	t.Parallel()
	o := stockOptions(t)
	o.Functions[0].Spec.Schedule, o.Functions[0].Spec.Policy = "cron(0 * * * ? *)", job.Wait
	p, ctx := mustOpen(t, o)
	j := catalog.FromManifest(manifest.Job{Spec: o.Functions[0].Spec, Function: "stock" + trigger.LocalAlias})
	now := time.Now()
	missed := now.Truncate(time.Hour).Add(-2 * time.Hour)
	w := health.Watched(j, history.Watched{}, control.State{}, missed.Add(-2*time.Hour))
	e, _ := health.LedgerEventOf(events.RunEnded{
		Header: events.Header{Job: spec.Name, Tick: missed.Add(time.Hour)}, Since: missed.Add(-time.Hour), Outcome: "completed", TickSource: events.KindSchedule,
	})
	if err := p.records.UpdateLedger(ctx, spec.Name, health.EncodedLedger{}, func(l health.EncodedLedger) health.EncodedLedger { return e.Apply(l, w, health.Records{}, now) }); err != nil {
		t.Fatal(err)
	}
	w.Since = now // so that the job is not also overdue
	if err := p.history.Watch(ctx, spec.Name, w); err != nil {
		t.Fatal(err)
	}
	p.showMonitoring(ctx, []catalog.Job{j})
	shown := p.Board.Since(0).Jobs[0]
	if h := shown.Health; h.Text != "missed" || !strings.Contains(h.Why, "1 tick was missed") {
		t.Errorf("health = %+v", h)
	}
	if ticks := shown.Ticks; len(ticks) != 1 || ticks[0].Time != missed.UnixMilli() || ticks[0].Badge.Text != "missed" {
		t.Errorf("ticks = %+v, want the missed tick %s", ticks, missed)
	}
}
