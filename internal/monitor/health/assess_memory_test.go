package health

import (
	"runtime"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// A check keeps the results of all jobs until it ends. A list of these ticks would take over 3 MB.
func TestResultsDoNotGrowWithMissedTicks(t *testing.T) {
	const ticks = 40_000
	now := minuteAt(ticks + 10)
	spec := job.Spec{Name: "export", Schedule: "cron(* * * * ? *)", Timeout: time.Minute}
	plain := catalog.FromManifest(manifest.Job{Spec: spec, Function: "export" + trigger.LocalAlias})

	recorded := applied(EncodedLedger{}, 1, ticks+2, false, now)
	unproven := EncodedLedger{Record: marshal(ledger{Unproven: decodeLedger(recorded.Record).Ranges})}
	assess := func(stored EncodedLedger) Report {
		lock := control.State{Tick: minuteAt(ticks + 9)}
		return Assess(Input{Job: plain, Lock: lock, Watched: everyMinute, Evidence: &StoredEvidence{Ledger: stored}, Now: now})
	}
	outage := func(j catalog.Job) (any, bool) {
		enabled := everyMinute
		enabled.Changed = now
		r := Assess(Input{Job: j, Lock: control.State{Tick: minuteAt(1)}, Watched: enabled, Evidence: &StoredEvidence{}, Now: now})
		o := r.OutageTicks(Outage{Done: minuteAt(1)}, nil)
		return o, o.HasTicks()
	}

	for name, build := range map[string]func() (result any, hasTicks bool){
		"missed": func() (any, bool) {
			r := assess(recorded)
			return r, r.Missed[0].Count == ticks
		},
		"unproven": func() (any, bool) {
			r := assess(unproven)
			return r, r.UnprovenTicks()[0].Count == ticks
		},
		"outage of a plain function": func() (any, bool) { return outage(plain) },
		"outage of a Go job":         func() (any, bool) { return outage(catalog.FromManifest(manifest.Job{Spec: spec, Function: "export"})) },
	} {
		before := liveHeap()
		result, hasTicks := build()
		kept := liveHeap() - before
		runtime.KeepAlive(result)

		if !hasTicks {
			t.Errorf("%s: the result lacks its ticks", name)
		}
		if kept > 500_000 {
			t.Errorf("%s: the result keeps %d bytes", name, kept)
		}
	}
}
