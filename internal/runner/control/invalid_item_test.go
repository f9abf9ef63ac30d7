package control_test

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// For each item, Look must agree with a real run on whether it can start and commit.
func TestLookAgreesWithRunsOnInvalidItems(t *testing.T) {
	paused := func(of lockkit.Item) lockkit.Item { return lockkit.Item{"paused": m(of)} }
	held := func(lease string) lockkit.Item {
		return lockkit.Item{"owner": s("o"), "rvn": s("v"), "leaseMs": n(lease)}
	}
	const past, ahead = "946684799999", "9466848000000" // the bubble begins at 946684800000
	for name, c := range map[string]struct {
		item     lockkit.Item
		skip     string // outcome of a run whose policy is skip-when-alive; "": completed
		queue    string // outcome under the queue policy, if different
		faults   int    // length of State.Faults
		notALock bool   // Look fails
	}{
		"nothing":                      {},
		"pause":                        {item: paused(lockkit.Item{"id": s("p")}), skip: "paused"},
		"pause is over":                {item: paused(lockkit.Item{"id": s("p"), "until": n(past)})},
		"pause is not over":            {item: paused(lockkit.Item{"id": s("p"), "until": n(ahead)}), skip: "paused"},
		"end with a fraction is over":  {item: paused(lockkit.Item{"id": s("p"), "until": n(past + ".5")})},
		"end with a fraction is ahead": {item: paused(lockkit.Item{"id": s("p"), "until": n(ahead + ".5")}), skip: "paused"},
		"end is huge":                  {item: paused(lockkit.Item{"id": s("p"), "until": n("1e99")}), skip: "paused"},
		"end is not a number":          {item: paused(lockkit.Item{"id": s("p"), "until": s("x")}), skip: "blocked", faults: 1},
		"pause is over without an id":  {item: paused(lockkit.Item{"until": n(past)})},
		"pause without an id":          {item: paused(lockkit.Item{}), skip: "blocked", faults: 1},
		"pause is not a map":           {item: lockkit.Item{"paused": s("x")}, skip: "blocked", faults: 1},
		"pending":                      {item: lockkit.Item{"pending": s("x")}, queue: "failed", faults: 1},
		"pending with a fraction":      {item: lockkit.Item{"pending": n("1.5")}, queue: "failed", faults: 1},
		"pending beyond the calendar":  {item: lockkit.Item{"pending": n("9223372036854775807")}, queue: "failed", faults: 1},
		"tick":                         {item: lockkit.Item{"tick": m(nil)}, skip: "blocked", faults: 1},
		"tick with a fraction":         {item: lockkit.Item{"tick": n("1.5")}, skip: "failed", faults: 1},
		"step negative":                {item: lockkit.Item{"step": n("-5")}, skip: "failed", faults: 1},
		"step is full":                 {item: lockkit.Item{"step": n("9223372036854775807")}, skip: "failed", faults: 1},
		"step is not a number":         {item: lockkit.Item{"step": s("x")}, skip: "failed", faults: 1},
		"cursor":                       {item: lockkit.Item{"cursor": s("x")}, skip: "failed", faults: 1},
		"token is full":                {item: lockkit.Item{"fence": n("9223372036854775807")}, skip: "blocked", faults: 1},
		"stop of another holder":       {item: lockkit.Item{"stop": m(lockkit.Item{"token": n("4")})}},
		"stop is not a map":            {item: lockkit.Item{"stop": s("x")}, faults: 1},
		"stop without a number":        {item: lockkit.Item{"stop": m(lockkit.Item{"token": s("6")})}, faults: 1},
		"records":                      {item: lockkit.Item{"run": s("x"), "prev": n("1")}},
		"lease":                        {item: held("5000")},
		"lease 0":                      {item: held("0"), skip: "blocked", notALock: true},
		"lease negative":               {item: held("-1"), skip: "blocked", notALock: true},
		"owner without a version":      {item: lockkit.Item{"owner": s("o"), "leaseMs": n("5000")}, skip: "blocked", notALock: true},
		"owner empty":                  {item: lockkit.Item{"owner": s("")}, skip: "blocked", notALock: true},
	} {
		if c.skip == "" {
			c.skip = "completed"
		}
		if c.queue == "" {
			c.queue = c.skip
		}
		for policy, want := range map[job.Policy]string{job.SkipWhenAlive: c.skip, job.Queue: c.queue} {
			t.Run(name+"/"+string(policy), func(t *testing.T) {
				inWorld(t, func(w *world) {
					item := lockkit.Item{"_type": s("LOCK"), "fence": n("5")}
					maps.Copy(item, c.item)
					w.put(item)
					state, err := w.ctl.Look(w.Context(), report.Name)
					if errors.Is(err, lockkit.ErrNotALock) != c.notALock || len(state.Faults) != c.faults {
						t.Errorf("Look: %v, faults %q", err, state.Faults)
					}
					if c.notALock {
						golden.Error(t, err)
					} else {
						if err != nil || state.PauseInEffect != (want == "paused" || strings.Contains(strings.Join(state.Faults, ""), `attribute "paused"`)) {
							t.Errorf("Look: %s, PauseInEffect = %v, %v", state, state.PauseInEffect, err)
						}
						golden.Text(t, strings.Join(append([]string{state.String()}, state.Faults...), "\n"))
					}
					if strings.Contains(strings.Join(state.Faults, ""), "types.") {
						t.Errorf("a fault contains a Go type name: %q", state.Faults)
					}
					res, err := w.commits(policy)
					if string(res.Outcome) != want {
						t.Errorf("a run ended as %s, want %s: %v", res.Outcome, want, err)
					}
					if err != nil && strings.Contains(err.Error(), "types.") {
						t.Errorf("the run's error contains a Go type name: %v", err)
					}
				})
			})
		}
	}
}

// commits delivers a tick to a handler that calls Commit.
func (w *world) commits(policy job.Policy) (singleton.Result, error) {
	w.Helper()
	spec := report
	spec.Policy = policy
	ctx, cancel := context.WithTimeout(w.Context(), spec.Timeout)
	defer cancel()
	tick := events.Tick{Time: time.Now().UTC(), Source: events.KindSchedule, Attempt: 1}
	return singleton.Do(ctx, w.locks(), spec, tick, func(ctx context.Context, run *singleton.Run) error { return run.Commit(ctx) })
}

// Look returns an expired pause, but the pause no longer prevents runs.
func TestResumeAcceptsExpiredPause(t *testing.T) {
	inWorld(t, func(w *world) {
		p := w.pause(control.Pause{By: "jane", Why: "an hour", Until: time.Now().Add(time.Hour)})
		if now := w.look(); !now.PauseInEffect || !strings.Contains(now.String(), "the job is paused") {
			t.Errorf("%+v", now)
		}
		time.Sleep(time.Hour)
		if now := w.look(); now.PauseInEffect || *now.Paused != p || !strings.Contains(now.String(), "expired") {
			t.Errorf("%s", now)
		}
		if err := w.ctl.Resume(w.Context(), report.Name, p.ID); err != nil {
			t.Error(err)
		}
		if now := w.look(); now.Paused != nil {
			t.Errorf("%s", now)
		}
	})
}

func TestPauseWithAnEmptyIDIsOverwritten(t *testing.T) {
	inWorld(t, func(w *world) {
		w.put(lockkit.Item{"_type": s("LOCK"), "fence": n("7"), "paused": &types.AttributeValueMemberM{Value: lockkit.Item{"id": s("")}}})
		p := w.pause(maintenance)
		if now := w.look(); *now.Paused != p {
			t.Errorf("%+v", now)
		}
	})
}
