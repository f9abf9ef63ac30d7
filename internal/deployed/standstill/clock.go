// Package standstill is the time of a job that a debugger may hold. While one does, time
// stands still for the job: its lease does not run out, nobody who waits for its lock
// counts the silence, and its timeout does not come nearer.
//
// Whoever starts the job's processes sees from outside when a debugger holds one of them,
// and keeps a [Record] of it in a file. It has the beginning of a standstill that goes on,
// so that a process which is let go knows at once for how long it was held. The processes
// go by the [Clock] of that file. Deployed ones have none, and go by the system's time.
package standstill

import (
	"context"
	"os"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/deployed/jobtime"
	"github.com/solotick/solotick/internal/deployed/wait"
)

// Clock is a process's time without the standstills of its job. A nil Clock is the system's
// time. It is safe for concurrent use.
type Clock struct {
	file string

	mu    sync.Mutex
	read  time.Time     // the system's time at the newest reading
	total time.Duration // of the standstills by then
	job   time.Time     // the job's time then
}

// A program with this package in it has its locks go by the same time.
func init() { //nolint:gochecknoinits // a program asks for it by having this package
	jobtime.Here = func() jobtime.Clock {
		c := Here()
		if c == nil {
			return jobtime.System()
		}
		return jobtime.Clock{
			Now: func() (job, system time.Time, still time.Duration) {
				job, still = c.Now()
				return job, time.Now(), still
			},
			AfterFunc: func(d time.Duration, f func()) jobtime.Timer { return c.AfterFunc(d, f) },
			Sleep:     c.Sleep,
		}
	}
}

// New returns the clock of a file.
func New(file string) *Clock { return &Clock{file: file} }

// Here returns the clock of this process's job. It is nil but for a process that was
// started to be debugged.
func Here() *Clock {
	if file := os.Getenv(File); file != "" {
		return New(file)
	}
	return nil
}

// Now returns the job's time and how long it has stood still so far. It never goes back,
// and is to be compared with other readings of this clock only.
func (c *Clock) Now() (job time.Time, total time.Duration) {
	if c == nil {
		return time.Now(), 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if c.read.IsZero() {
		c.job = now
	}
	total = c.total
	if r, err := read(c.file); err == nil { // else nobody has held the job yet
		total = max(r.Total(now), total)
	}
	if !c.read.IsZero() {
		// The standstills are measured by the wall clock, which goes on in a suspended
		// machine. This one does not.
		c.job = c.job.Add(max(now.Sub(c.read)-(total-c.total), 0))
	}
	c.read, c.total = now, total
	return c.job, total
}

// Total returns how long the job's time has stood still so far.
func (c *Clock) Total() time.Duration {
	_, total := c.Now()
	return total
}

// minPoll is the shortest wait between two readings of a clock that may stand still.
const minPoll = 10 * time.Millisecond

// Sleep waits until d of the job's time has passed. It reports false if ctx ended first.
func (c *Clock) Sleep(ctx context.Context, d time.Duration) bool {
	now, _ := c.Now()
	due := now.Add(d)
	for left := d; wait.For(ctx, left); left = max(due.Sub(now), minPoll) {
		if now, _ = c.Now(); c == nil || !now.Before(due) {
			return true
		}
	}
	return false
}

// Timer calls a function once its time has come, as one of [time.AfterFunc] does.
type Timer struct {
	clock *Clock
	call  func()

	mu     sync.Mutex
	system *time.Timer
	due    time.Time // by the job's time
	active bool
}

// AfterFunc calls f on a goroutine of its own when d of the job's time has passed.
func (c *Clock) AfterFunc(d time.Duration, f func()) *Timer {
	t := &Timer{clock: c, call: f}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.set(d)
	t.system = time.AfterFunc(d, t.fire)
	return t
}

// set notes when the timer is due, before the system's begins to run. Callers hold mu.
func (t *Timer) set(d time.Duration) {
	now, _ := t.clock.Now()
	t.due, t.active = now.Add(d), true
}

func (t *Timer) fire() {
	t.mu.Lock()
	now, _ := t.clock.Now()
	left := t.due.Sub(now)
	due := t.active && left <= 0
	switch {
	case due:
		t.active = false
	case t.active:
		t.system.Reset(max(left, minPoll))
	}
	t.mu.Unlock()
	if due {
		t.call()
	}
}

// Stop reports whether it kept the timer from calling.
func (t *Timer) Stop() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	was := t.active
	t.active = false
	t.system.Stop()
	return was
}

// Reset has the timer call after d, and reports whether it was still to call.
func (t *Timer) Reset(d time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	was := t.active
	t.set(d)
	t.system.Reset(d)
	return was
}
