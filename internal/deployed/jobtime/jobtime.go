// Package jobtime is the time that a job's lock goes by. It is the system's, unless the
// program has package standstill in it, which puts its own in the place: a deployed function
// that only holds a lock carries nothing of what a debugged one needs.
package jobtime

import (
	"context"
	"time"

	"github.com/solotick/solotick/internal/deployed/wait"
)

// Clock is a process's time.
type Clock struct {
	// Now returns the job's time, which is to be compared with other readings of this clock
	// only, the system's, and for how long the job's has stood still so far.
	Now func() (job, system time.Time, still time.Duration)
	// AfterFunc calls f on a goroutine of its own when d of the job's time has passed.
	AfterFunc func(d time.Duration, f func()) Timer
	// Sleep waits until d of the job's time has passed. It reports false if ctx ended first.
	Sleep func(ctx context.Context, d time.Duration) bool
}

// Timer is what is used of a *time.Timer.
type Timer interface {
	Stop() bool
	Reset(d time.Duration) bool
}

// Here returns the clock of this process.
var Here = System

// System returns the system's clock.
func System() Clock {
	return Clock{
		Now: func() (job, system time.Time, still time.Duration) {
			now := time.Now()
			return now, now, 0
		},
		AfterFunc: func(d time.Duration, f func()) Timer { return time.AfterFunc(d, f) },
		Sleep:     wait.For,
	}
}
