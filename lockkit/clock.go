package lockkit

import (
	"context"
	"math"
	"math/rand/v2"
	"time"

	"github.com/solotick/solotick/internal/deployed/jobtime"
)

// moment is one reading of a process's two clocks. Trust in a lease is
// monotonic time; the wall clock ends a lease too, because the monotonic one
// stands still in a suspended machine, and it is what stamps are compared with.
type moment struct {
	mono time.Duration // since about when the process began; never 0, which stands for no time
	wall time.Duration // since 1970
	// still is for how long a debugger has held the process's job so far, which is no
	// part of mono. See package standstill.
	still time.Duration
}

// wallTime makes a time of a wall clock's reading since 1970, and no time of 0.
func wallTime(sinceEpoch time.Duration) time.Time {
	if sinceEpoch == 0 {
		return time.Time{}
	}
	return time.Unix(0, int64(sinceEpoch))
}

// since returns how long ago an earlier moment was, by either clock. What a debugger held
// does not count.
func (m moment) since(earlier moment) (mono, wall time.Duration) {
	return m.mono - earlier.mono, m.wall - earlier.wall - (m.still - earlier.still)
}

// age is since for what somebody else counts, who knows of no debugger.
func (m moment) age(earlier moment) time.Duration {
	mono, wall := m.since(earlier)
	return max(mono, wall) + m.still - earlier.still
}

// add returns the time d after t, or the end of time where the sum has no room: items and
// options may have any duration, but none below 0.
func add(t, d time.Duration) time.Duration {
	if sum := t + d; sum >= t {
		return sum
	}
	return math.MaxInt64
}

// clock is a process's time, with the randomness that keeps processes from doing the
// same at the same moment. It is not for users: it exists so that a simulation
// can run processes whose clocks differ in rate and offset and which pause,
// which a single clock, real or virtual, cannot show, and can run them again.
type clock struct {
	now       func() moment
	afterFunc func(time.Duration, func()) jobtime.Timer
	// sleep reports whether it slept all of d before ctx ended.
	sleep func(ctx context.Context, d time.Duration) bool
	// random returns a number from [0, 1). It is safe for concurrent use.
	random func() float64
}

// systemClock is the clock of this process, without the time for which a debugger holds
// its job.
func systemClock() clock {
	job := jobtime.Here()
	start, _, _ := job.Now()
	return clock{
		now: func() moment {
			mono, wall, still := job.Now()
			return moment{mono: mono.Sub(start) + 1, wall: time.Duration(wall.UnixNano()), still: still}
		},
		afterFunc: job.AfterFunc,
		sleep:     job.Sleep,
		random:    rand.Float64,
	}
}
