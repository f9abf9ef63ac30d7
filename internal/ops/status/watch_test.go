package status

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/runner/control"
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
	held := control.State{Exists: true, Token: 2, Tick: one, Owner: "a", Holder: "s", Lease: time.Minute, Renewed: two, Run: run("a", two, "")}
	for name, c := range map[string]struct {
		before, now control.State
		was, is     time.Duration // age of the heartbeat
	}{
		"nothing":   {before: held, now: held},
		"begins":    {before: free, now: held},
		"completed": {before: held, now: control.State{Token: 2, Tick: two, Prev: run("a", two, "completed")}},
		"is late":   {before: held, now: held, is: 40 * time.Second},
		"is dead":   {before: held, now: held, was: 40 * time.Second, is: time.Minute},
		"taken over": {
			before: held, now: control.State{Token: 3, Tick: one, Owner: "b", Run: run("b", two, ""), Prev: run("a", two, "")},
		},
		"another client releases": {before: control.State{Owner: "x", Token: 2}, now: control.State{Token: 2}},
		"paused":                  {before: free, now: control.State{Token: 1, Tick: one, PauseInEffect: true, Paused: &control.Pause{By: "jane", Why: "x", At: one}}},
		"resumed":                 {before: control.State{PauseInEffect: true}, now: control.State{}},
		"queued, stopped":         {before: held, now: func() control.State { s := held; s.LastQueued, s.Stop = two, &control.Stop{Token: 2}; return s }()},
	} {
		golden.Text(t, strings.Join(changes(newSnapshot(catalog.Job{}, c.before, two.Add(c.was)), newSnapshot(catalog.Job{}, c.now, two.Add(c.is)), time.UTC), "\n"), name)
	}
}

func TestChangesReportEachStepOfChainOnce(t *testing.T) {
	tick := at(t, "2026-12-17T01:00:00Z")
	observe := func(after time.Duration, p control.Partition) snapshot {
		chain := &control.Chain{Tick: tick, Started: tick, Deadline: tick.Add(time.Hour), Invocations: 2}
		return newSnapshot(catalog.Job{}, control.State{Chain: chain, Partitions: []control.Partition{p}}, tick.Add(after))
	}
	failed := control.Partition{Status: control.PartitionFailed, PeriodAttempts: 2, State: control.State{Prev: &control.Record{Tick: tick, Outcome: "failed", Err: "disk full"}}}
	before := observe(0, control.Partition{Status: control.PartitionRunning})
	for i, want := range [][]string{{"disk full", "1 failed"}, nil, {"overdue"}, nil} {
		now := observe(time.Duration(i)*40*time.Minute, failed)
		if got := changes(before, now, time.UTC); !slices.EqualFunc(got, want, strings.Contains) {
			t.Errorf("poll %d: got %q, want %q", i, got, want)
		}
		before = now
	}
}

func TestTickThatCompletedBetweenPollsIsNotCalledQueued(t *testing.T) {
	tick := at(t, "2026-12-17T01:00:00Z")
	before := newSnapshot(catalog.Job{}, control.State{}, tick)
	after := newSnapshot(catalog.Job{}, control.State{Tick: tick, LastQueued: tick}, tick)
	got := changes(before, after, time.UTC)
	if !slices.EqualFunc(got, []string{"is completed"}, strings.Contains) {
		t.Errorf("got %q, want only the completion", got)
	}
}
