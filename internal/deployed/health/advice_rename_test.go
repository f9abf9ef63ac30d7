package health

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/control"
)

func TestMoveProgressKeepsPauseOfOldJob(t *testing.T) {
	now := time.Date(2026, 12, 1, 2, 0, 0, 0, time.UTC)
	old := control.State{Job: "old", Tick: now.Add(-time.Hour), PauseInEffect: true, Paused: &control.Pause{Why: "wrong prices"}}

	for name, c := range map[string]struct {
		renamed control.State
		want    []string
	}{
		"idle":        {control.State{Job: "new"}, []string{"pause", "progress"}},
		"started":     {control.State{Job: "new", Cursor: "row-7"}, []string{"pause", "progress", "progress"}},
		"partitioned": {control.State{Job: "new", Partitions: []control.Partition{{}}}, []string{"pause", "progress", "run"}},
		"paused":      {control.State{Job: "new", PauseInEffect: true, Paused: old.Paused}, []string{"progress"}},
	} {
		_, steps := MoveProgress("new", c.renamed, old, now)
		var verbs []string
		for _, step := range steps {
			verbs = append(verbs, step.Args[0])
		}
		if !slices.Equal(verbs, c.want) {
			t.Errorf("%s: got the commands %q, want %q", name, verbs, c.want)
		}
	}
}

func TestMoveProgressSaysThatJobStaysPaused(t *testing.T) {
	now := time.Date(2026, 12, 1, 2, 0, 0, 0, time.UTC)
	active := control.State{Job: "old", Tick: now.Add(-time.Hour)}
	paused := control.State{Job: "old", Tick: active.Tick, PauseInEffect: true, Paused: &control.Pause{Why: "move"}}

	for name, c := range map[string]struct {
		renamed, old control.State
		want         bool
	}{
		"unknown":            {control.State{}, paused, true},
		"idle":               {control.State{Job: "new"}, paused, true},
		"started and paused": {control.State{Job: "new", Cursor: "row-7", PauseInEffect: true}, paused, true},
		"partitioned":        {control.State{Job: "new", Partitions: []control.Partition{{}}}, paused, true},
		"only new is paused": {control.State{Job: "new", PauseInEffect: true}, active, true},
		"steps resume it":    {control.State{Job: "new", Cursor: "row-7", PauseInEffect: true}, active, false},
		"no pause":           {control.State{Job: "new"}, active, false},
	} {
		_, steps := MoveProgress("new", c.renamed, c.old, now)
		last := steps[len(steps)-1].Text
		if got := strings.Contains(last, "stays paused until you resume it"); got != c.want {
			t.Errorf("%s: the last step is %q, want a reminder: %t", name, last, c.want)
		}
	}
}
