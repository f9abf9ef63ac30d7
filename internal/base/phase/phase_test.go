package phase_test

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/phase"
)

func TestPhaseOfLock(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	held := func(age time.Duration, l phase.Lock) phase.Lock {
		l.Held, l.Renewed, l.Lease = true, now.Add(-age), 30*time.Second
		return l
	}
	open, ended := phase.Tick{Unfinished: true, Deadline: now.Add(time.Hour)}, phase.Tick{Unfinished: true, Deadline: now}
	for name, c := range map[string]struct {
		tick    phase.Tick
		lock    phase.Lock
		want    phase.Phase
		failing bool
	}{
		"no work":                       {phase.Tick{}, phase.Lock{}, phase.Idle, false},
		"dead holder without work":      {phase.Tick{}, held(time.Hour, phase.Lock{}), phase.Idle, false},
		"queued tick":                   {phase.Tick{Unfinished: true}, phase.Lock{PeriodAttempts: 9}, phase.Ready, false},
		"third attempt is running":      {open, held(14*time.Second, phase.Lock{Attempts: 3}), phase.Running, false},
		"fourth attempt is running":     {open, held(0, phase.Lock{Attempts: 4}), phase.Running, true},
		"third attempt has died":        {open, held(15*time.Second, phase.Lock{Attempts: 3}), phase.Ready, true},
		"heartbeat in the future":       {open, held(-time.Minute, phase.Lock{}), phase.Ready, false},
		"retry delay":                   {open, phase.Lock{Attempts: 2, NextAttempt: now.Add(1)}, phase.Delayed, false},
		"period ended before a retry":   {ended, phase.Lock{PeriodAttempts: 1}, phase.Ready, false},
		"period ended":                  {ended, phase.Lock{PeriodAttempts: 2}, phase.OutOfTime, false},
		"stopped":                       {phase.Tick{Unfinished: true, Stopped: true}, phase.Lock{}, phase.Stopped, false},
		"paused and stopped":            {phase.Tick{Unfinished: true, Stopped: true, Paused: true}, phase.Lock{}, phase.Paused, false},
		"paused during a run":           {phase.Tick{Paused: true}, held(0, phase.Lock{}), phase.Running, false},
		"partition runs after a Commit": {open, held(0, phase.Lock{Completed: true}), phase.Running, false},
		"partition died after a Commit": {open, held(time.Minute, phase.Lock{Completed: true, Attempts: 3}), phase.Done, false},
	} {
		if got, failing := phase.Of(c.tick, c.lock, now), c.lock.Failing(now); got != c.want || failing != c.failing {
			t.Errorf("%s: %s, failing %t; want %s, failing %t", name, got, failing, c.want, c.failing)
		}
	}
}
