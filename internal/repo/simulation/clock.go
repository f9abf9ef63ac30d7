package simulation

import (
	"cmp"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/overdue"
)

const (
	checkSecond = 20 * time.Second
	// quietSecond is the second of a minute at which the runs and checks of that minute have usually ended.
	quietSecond = 40 * time.Second
)

// Cadence selects which events of the observer's schedule are delivered. The real schedule fires every
// minute, and every tenth check is a full check. A month of those costs too much CPU time.
type Cadence int

const (
	// SparseChecks checks every minute for 4 minutes after a due time or an action of the test. It then runs
	// every full check until 90 minutes have passed, one an hour until 4 hours, and then one in 12 hours.
	SparseChecks Cadence = iota
	// FullChecks is like SparseChecks, but omits no full check.
	FullChecks
	// AllChecks checks every minute.
	AllChecks
)

// period returns the time between checks if nothing has happened for idle.
func (c Cadence) period(idle time.Duration) time.Duration {
	switch {
	case c == AllChecks || idle < 4*time.Minute:
		return overdue.WorkEvery
	case c == FullChecks || idle < 90*time.Minute:
		return overdue.Every
	case idle < 4*time.Hour:
		return time.Hour
	default:
		return 12 * time.Hour
	}
}

// runClock fires the triggers and the observer's schedule until the test ends.
func (s *Installation) runClock() {
	times := dueTimes{}
	for minute := time.Now().UTC().Truncate(time.Minute).Add(time.Minute); wait.For(s.ctx, time.Until(minute)); minute = minute.Add(time.Minute) {
		for _, t := range s.dueTriggers(times, minute) {
			s.onDue(t, minute)
		}
		s.mu.Lock()
		period := cmp.Or(s.CheckEvery, s.Checks.period(minute.Sub(s.lastActive)))
		s.mu.Unlock()
		if minute.Truncate(period).Equal(minute) {
			s.sendToObserver(s.checkEvent(minute), checkSecond)
		}
	}
}

// Pass is like [Installation.Until], with a time that is relative to now.
func (s *Installation) Pass(d time.Duration) { s.Until(time.Now().Add(d)) }

// Until lets time pass until second 40 of the given minute, when that minute's triggers and check have
// fired. With [Options.Manual], it waits until the exact time.
func (s *Installation) Until(at time.Time) {
	if !s.options.Manual {
		at = at.Truncate(time.Minute).Add(quietSecond)
	}
	s.markActive()
	time.Sleep(time.Until(at))
	synctest.Wait()
	s.markActive()
}

// PassTicks lets n due times of a function pass, and then 15 minutes for Lambda's retries and a full check.
// For a schedule with less than 15 minutes between ticks, further ticks are due in that time.
func (s *Installation) PassTicks(f *Function, n int) {
	s.Helper()
	last := time.Now()
	for range n {
		last = s.NextDue(f, last)
	}
	s.Until(last.Add(15 * time.Minute))
}

// markActive also deletes expired items, and publishes the test's changes to the goroutines that run next.
func (s *Installation) markActive() {
	s.deleteExpired()
	s.Account.Edit(func() {})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastActive = time.Now()
}

// Settle lets time pass until no asynchronous invocation or event is in flight or waits for a retry. It is
// for [Options.Manual].
func (s *Installation) Settle() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.inFlight > 0 {
		s.settled.Wait()
	}
}

// Go calls action concurrently with the test, for example to run a second command.
// [Installation.Settle] waits for it.
func (s *Installation) Go(action func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inFlight++
	s.workers.Go(func() {
		defer s.finish()
		action()
	})
}

func (s *Installation) finish() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inFlight--
	if s.inFlight == 0 {
		s.settled.Broadcast()
	}
}

// delays returns the delay of each copy of an event or an asynchronous invocation.
func (s *Installation) delays(payload []byte, usual time.Duration) []time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Transit == nil {
		return []time.Duration{usual}
	}
	return s.Transit(payload)
}

// async calls attempt after a delay, and retries it as Lambda retries an asynchronous invocation.
func (s *Installation) async(delay time.Duration, retries int, attempt func() (succeeded bool)) {
	s.Go(func() {
		for n := 0; n <= retries && wait.For(s.ctx, delay); n++ {
			if attempt() {
				return
			}
			delay = time.Duration(n+1) * time.Minute
		}
	})
}
