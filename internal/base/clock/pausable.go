package clock

import (
	"context"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
)

// minPoll is the shortest wait between two readings of a paused clock.
const minPoll = 10 * time.Millisecond

// pausable is a Clock that subtracts the [Pauses] recorded in a file from system time.
type pausable struct {
	file string

	mu     sync.Mutex
	last   Instant
	readAt time.Time // system time of the last reading
}

func newPausable(file string) *pausable {
	c := &pausable{file: file, last: Instant{Mono: 1}, readAt: time.Now()}
	c.Now() // count existing pauses now, so they are not subtracted from later elapsed time
	return c
}

func (c *pausable) Now() Instant {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	paused := max(readPauses(c.file).Total(now), c.last.Paused)
	// Pauses are measured in wall time. If the machine was suspended, a pause can exceed the
	// elapsed monotonic time.
	elapsed := max(now.Sub(c.readAt)-(paused-c.last.Paused), 0)
	c.last = Instant{Mono: c.last.Mono + elapsed, Wall: time.Duration(now.UnixNano()), Paused: paused}
	c.readAt = now
	return c.last
}

func (c *pausable) Sleep(ctx context.Context, d time.Duration) bool {
	due := c.Now().Mono + d
	for ; wait.For(ctx, d); d = max(d, minPoll) {
		d = due - c.Now().Mono
		if d <= 0 {
			return true
		}
	}
	return false
}

func (c *pausable) AfterFunc(d time.Duration, f func()) Timer {
	t := &pausableTimer{clock: c, due: c.Now().Mono + d, active: true}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.system = time.AfterFunc(d, func() {
		if t.expire() {
			f()
		}
	})
	return t
}

type pausableTimer struct {
	clock *pausable

	mu     sync.Mutex
	system *time.Timer
	due    time.Duration // expiry, as an Instant.Mono value
	active bool
}

// expire reports whether the timer is due. If a pause has delayed it, expire restarts the
// system timer for the remaining time.
func (t *pausableTimer) expire() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if left := t.due - t.clock.Now().Mono; t.active && left > 0 {
		t.system.Reset(max(left, minPoll))
		return false
	}
	due := t.active
	t.active = false
	return due
}

func (t *pausableTimer) Stop() (wasActive bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	wasActive = t.active
	t.active = false
	t.system.Stop()
	return wasActive
}

func (t *pausableTimer) Reset(d time.Duration) (wasActive bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	wasActive = t.active
	t.active = true
	t.due = t.clock.Now().Mono + d
	t.system.Reset(d)
	return wasActive
}
