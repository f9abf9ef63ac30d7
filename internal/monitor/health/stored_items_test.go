package health_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/runner/control"
)

func TestNewSkipsCountsOnlyFinishedWork(t *testing.T) {
	done := time.Date(2000, 1, 3, 2, 0, 0, 0, time.UTC)
	old, last, open := events.SkippedItem{Tick: done.Add(-time.Hour)}, events.SkippedItem{Tick: done}, events.SkippedItem{Tick: done.Add(time.Hour)}
	lock := func(total int, items ...events.SkippedItem) control.State {
		return control.State{Tick: done, SkippedTotal: total, Skipped: items}
	}
	rerunning := lock(2, last, last)
	rerunning.Rerun = &control.Rerun{Tick: done, Cursor: "7"}
	if got := health.NewSkips(lock(2, last, old), 1, old.Tick); len(got.Items) != 1 || got.Items[0] != last {
		t.Errorf("after a reported rerun of an older tick: %+v", got)
	}
	for name, c := range map[string]struct {
		lock                          control.State
		reported, total, news, listed int
	}{
		"completed tick":                  {lock(3, old, last, last), 1, 3, 2, 2},
		"already reported":                {lock(2, old, last), 2, 2, 0, 0},
		"followed by an unfinished tick":  {lock(3, old, last, open), 1, 2, 1, 1},
		"unfinished tick fills the list":  {lock(70, open, open), 1, 1, 0, 0},
		"more skipped than listed":        {lock(70, last, last), 1, 70, 69, 2},
		"list expired before the check":   {lock(4), 1, 4, 3, 0},
		"lock item replaced":              {lock(1, last), 9, 1, 1, 1},
		"rerun can still skip more items": {rerunning, 1, 1, 0, 0},
	} {
		if got := health.NewSkips(c.lock, c.reported, old.Tick); got.Total != c.total || got.New != c.news || len(got.Items) != c.listed {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestNewSkipsWaitForRunOfSameTick(t *testing.T) {
	for _, c := range []struct {
		name  string
		run   *control.Record
		rerun *control.Rerun
		want  int
	}{
		{"idle", nil, nil, 1},
		{"run of the tick", &control.Record{Tick: hour(1)}, nil, 0},
		{"run of another tick", &control.Record{Tick: hour(3)}, nil, 1},
		{"rerun of the tick", nil, &control.Rerun{Tick: hour(1), Cursor: "7"}, 0},
		{"rerun without a checkpoint", nil, &control.Rerun{Tick: hour(1)}, 1},
		{"finished rerun", nil, &control.Rerun{Tick: hour(1), Done: true}, 1},
		{"rerun of another tick", nil, &control.Rerun{Tick: hour(2), Cursor: "7"}, 1},
	} {
		lock := control.State{Tick: hour(2), Run: c.run, Rerun: c.rerun, Skipped: []events.SkippedItem{{Tick: hour(1)}}, SkippedTotal: 1}
		if got := health.NewSkips(lock, 0, time.Time{}).New; got != c.want {
			t.Errorf("%s: %d new items, want %d", c.name, got, c.want)
		}
	}
}
