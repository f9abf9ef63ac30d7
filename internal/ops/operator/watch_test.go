package operator

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

func TestChangesAreInCausalOrder(t *testing.T) {
	one, two := at(t, "2026-12-17T01:00:00Z"), at(t, "2026-12-17T02:00:00Z")
	run := func(owner string, tick time.Time, outcome string) *control.Record {
		r := &control.Record{Owner: owner, Tick: tick, Started: tick, Outcome: outcome}
		if outcome != "" {
			r.Ended = tick.Add(time.Minute)
		}
		return r
	}
	free := control.State{Exists: true, Token: 1, Tick: one}
	held := control.State{Exists: true, Token: 2, Tick: one, Owner: "a", Holder: "s", Run: run("a", two, "")}
	for name, c := range map[string]struct {
		before, now control.State
		was, is     show.Health
		want        []string
	}{
		"nothing":   {before: held, now: held, was: show.Live, is: show.Live},
		"begins":    {before: free, now: held, want: []string{`the tick of 2026-12-17 02:00 UTC: "s" (token 2) since 2026-12-17 02:00 UTC holds the lock`}},
		"completed": {before: held, now: control.State{Token: 2, Tick: two, Prev: run("a", two, "completed")}, want: []string{"the run with token 2 ended: completed", "the tick of 2026-12-17 02:00 UTC is completed"}},
		"is late":   {before: held, now: held, was: show.Live, is: show.Late, want: []string{"the holder has sent no heartbeat since an unknown time"}},
		"is dead":   {before: held, now: held, was: show.Late, is: show.Expired, want: []string{"the holder seems dead: its lease has expired"}},
		"taken over": {
			before: held, now: control.State{Token: 3, Tick: one, Owner: "b", Run: run("b", two, ""), Prev: run("a", two, "")},
			want: []string{"the run with token 2 died", `the tick of 2026-12-17 02:00 UTC: a client without a label (token 3) since 2026-12-17 02:00 UTC holds the lock`},
		},
		"another client releases": {before: control.State{Owner: "x", Token: 2}, now: control.State{Token: 2}, want: []string{"the holder with token 2 is gone"}},
		"paused":                  {before: free, now: control.State{Token: 1, Tick: one, Rests: true, Paused: &control.Pause{By: "jane", Why: "x", At: one}}, want: []string{"paused by jane since 2026-12-17 01:00 UTC (x)"}},
		"resumed":                 {before: control.State{Rests: true}, now: control.State{}, want: []string{"no longer paused"}},
		"queued, stopped":         {before: held, now: func() control.State { s := held; s.Pending, s.Stop = two, &control.Stop{Token: 2}; return s }(), want: []string{"the tick of 2026-12-17 02:00 UTC waits for the holder", "the run was asked to stop"}},
	} {
		if got := changes(snapshot{c.before, c.was, two}, snapshot{c.now, c.is, two}, time.UTC); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, expected %q", name, got, c.want)
		}
	}
}

func TestChangesReportEachStepOfChainOnce(t *testing.T) {
	tick := at(t, "2026-12-17T01:00:00Z")
	observe := func(after time.Duration, p control.Partition) snapshot {
		chain := &control.Chain{Tick: tick, Started: tick, Deadline: tick.Add(time.Hour), Invocations: 2}
		return snapshot{State: control.State{Chain: chain, Partitions: []control.Partition{p}}, at: tick.Add(after)}
	}
	failed := control.Partition{Status: control.PartitionFailed, State: control.State{Prev: &control.Record{Tick: tick, Outcome: "failed", Err: "disk full"}}}
	before := observe(0, control.Partition{Status: control.PartitionRunning})
	for i, want := range [][]string{{"disk full", "1 failed"}, nil, {"overdue"}, nil} {
		now := observe(time.Duration(i)*40*time.Minute, failed)
		if got := changes(before, now, time.UTC); !slices.EqualFunc(got, want, strings.Contains) {
			t.Errorf("poll %d: got %q, want %q", i, got, want)
		}
		before = now
	}
}
