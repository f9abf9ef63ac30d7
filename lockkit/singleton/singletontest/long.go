package singletontest

import (
	"cmp"
	"slices"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/lambdalimit"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/runner/driver"
	"github.com/solotick/solotick/internal/runner/reconcile"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Final sets the final handler of a job with Partitions; see singleton.WithFinal.
func Final(program Program) Option { return func(s *settings) { s.final = program } }

const (
	// deliveryTime is the simulated delay between the observer's request and the job's
	// invocation.
	deliveryTime = time.Second
	// maxChain limits the invocations of one tick in CrashEverywhere.
	maxChain = 1000
	// maxRequests ends a case sooner if its invocations are long, as when a handler repeats a short
	// wait forever. A job with that many requests would need 100,000 cases.
	maxRequests = 10_000
)

// Finish delivers a tick and then acts as the observer of a job with FinishWithin. It returns when
// no tick is unfinished, the job is paused or stopped, or FinishWithin has passed.
//
// Each continuation arrives after one second in a new process, and partitions run concurrently.
// The periodic check runs every minute. The results are in the order in which the invocations
// ended. An invocation that is killed, or frozen beyond its timeout, has no result.
//
// A job with After has no trigger, so Finish does not deliver the tick. The job runs only as far as
// its upstream jobs have completed ticks in this World, and otherwise has no results.
func (w *World) Finish(spec job.Spec, program Program, tick events.Tick) []Ended {
	w.T.Helper()

	time.Sleep(time.Until(tick.Time))

	invoke := func(tick events.Tick, delay time.Duration) Ended {
		time.Sleep(delay)
		ended := w.Process().Start(spec, program, tick)
		timeout := time.NewTimer(cmp.Or(spec.Timeout, lambdalimit.Timeout))
		defer timeout.Stop()
		select {
		case e := <-ended:
			return e
		case <-timeout.C:
			return Ended{}
		}
	}

	var results []Ended
	d := w.newDriver(spec, tick.Time)
	first := []events.Tick{tick}
	if spec.After != "" {
		first, _ = d.Reconcile(w.T.Context(), nil) // the driver logs errors
	}
	if tick.Manual() { // the real observer can detect only missed ticks of the schedule
		d.Missed = time.Time{}
	}
	for _, tick := range first {
		d.Add(func() Ended { return invoke(tick, 0) })
	}

	checks := time.NewTicker(overdue.WorkEvery)
	defer checks.Stop()
	d.Invoke = func(tick events.Tick) Ended { return invoke(tick, deliveryTime) }
	d.Checks = checks.C
	d.Ended = func(e Ended) (singleton.Result, error) {
		if e.World != nil { // the run has ended
			results = append(results, e)
		}
		return e.Result, nil
	}

	d.Idle = func() (bool, error) {
		if spec.FinishWithin == 0 {
			return false, nil
		}
		s, err := control.New(d.Locks).Look(w.T.Context(), spec.Name)
		hasRunnableWork := s.Chain != nil && !s.PauseInEffect && len(s.Faults) == 0
		active := hasRunnableWork && s.Chain.StoppedBy == "" && !s.Chain.Expired(time.Now())
		if err != nil || (d.Observed && !active) {
			return false, err
		}
		<-d.Checks
		return true, nil
	}

	if err := d.Run(w.T.Context()); err != nil {
		d.Log(err)
	}
	return results
}

// newDriver returns a driver that treats the delivered tick as possibly missed. It only logs errors,
// because the test may have injected them, and the next check retries.
func (w *World) newDriver(spec job.Spec, delivered time.Time) *driver.Driver[Ended] {
	return &driver.Driver[Ended]{
		Locks: w.lockTable(w.Client(), "observer"), Job: reconcile.JobOf(spec), Period: overdue.WorkEvery, Missed: delivered,
		Log: func(err error) { w.T.Logf("observer: %v", err) },
	}
}

// followChain delivers a tick of a job with FinishWithin, and acts as the observer until the
// tick is completed. It runs one invocation at a time, so that the order of requests is
// repeatable.
func (s *scenario) followChain(target time.Time) (deliveries int) {
	var frozen []invocation
	d := s.w.newDriver(s.spec, target)
	idle := 0
	unfinished := func() bool { return s.w.Completed(s.spec.Name).Before(d.Missed) }
	proceeds := func() bool {
		withinLimits := deliveries < maxChain && idle <= maxDeliveries && len(s.w.Requests()) < maxRequests
		return withinLimits && unfinished()
	}

	d.Serial = true
	d.Ended = func(e Ended) (singleton.Result, error) { return e.Result, nil }
	d.Invoke = func(tick events.Tick) Ended {
		if !proceeds() {
			return Ended{}
		}

		deliveries++
		i := s.start(tick)
		select {
		case e := <-i.ended:
			s.ended(i, e)
			if e.Result.Outcome == singleton.Continued {
				idle = 0 // after many short runs, each continuation waits for a check
			}
			return e
		case <-i.process.halted:
		}

		switch v := i.process.panicked(); {
		case v != nil:
			s.note(i, Ended{Panic: v}.String())
			return Ended{}
		case s.d.faultKind.freezes():
			frozen = append(frozen, i)
			s.note(i, "stalls")
		default:
			s.note(i, "dies")
		}
		if s.d.next {
			d.Missed = s.next
			d.Add(func() Ended { return d.Invoke(At(s.next)) })
		}
		return Ended{}
	}

	d.Idle = func() (bool, error) {
		again := proceeds()
		idle++
		if again {
			// Skip the checks during a handler's wait, so that they do not count as idle.
			period := max(retryAfter, s.spec.Lease)
			time.Sleep(max(period, s.remainingWait().Truncate(period)))
		}
		return again, nil
	}

	d.Add(func() Ended { return d.Invoke(At(target)) })
	_ = d.Run(s.w.T.Context()) // the driver logs errors
	if unfinished() {
		s.fail("tick %s is not completed after %d deliveries", d.Missed.Format(time.RFC3339), deliveries)
	}

	for _, i := range frozen {
		i.process.Thaw()
		s.ended(i, <-i.ended)
		synctest.Wait() // a handler may still be running after its run has ended
	}

	return deliveries
}

// remainingWait returns the time until RetryAfter allows the next invocation of the job, or of any
// unfinished partition. The result is not positive if an invocation is already allowed.
func (s *scenario) remainingWait() time.Duration {
	state, err := control.New(s.w.lockTable(s.w.Client(), "observer")).Look(s.w.T.Context(), s.spec.Name)
	if err != nil {
		return 0 // the next check retries
	}

	var waits []time.Duration
	for _, p := range state.Partitions {
		if p.Status != control.PartitionDone {
			waits = append(waits, time.Until(p.State.WaitUntil))
		}
	}
	if len(waits) == 0 {
		return time.Until(state.WaitUntil)
	}
	return slices.Min(waits)
}
