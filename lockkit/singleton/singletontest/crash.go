package singletontest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// CrashEverywhere runs a job and disturbs it at each of its requests, each time in
// a world of its own: the process dies before the request is applied, or after;
// the connection breaks before, or after; the process stands still before, or
// after, is taken over, and goes on when its successor has finished. Then the tick
// is delivered again, or the next one comes. In the end the first tick is delivered
// once more, and check looks at the tables.
//
// The job has a history: the tick before the first, as long before it as the next
// comes after, was completed by a work that did nothing, before the world was set
// up.
//
// check returns an error for what is wrong in the world's tables, nil when each
// effect is there exactly once. It is called first for a run that nothing
// disturbs. No request is being answered meanwhile, so that it may look at what the
// handler of a [Server] keeps, too. A world may end with one tick completed or with both, see
// [World.Completed]; a job covers the time since the last completed tick, so both
// must come to the same for what was due at the first. Use [BetweenTicks] to add rows for
// the second tick.
//
// One more world has no disturbance: when its tick is done, a run without a tick comes.
// That run fails the test only if the job panics; see [CheckWithoutTick].
//
// Besides check it is wrong when what comes after the disturbance does not
// complete, when a delivery of a tick that is done runs the work, or when a run
// reports a tick as marked that the lock's item does not call completed.
//
// Every wrong world is an error of the test, with the request, the disturbance and
// what each delivery said. A job that does not complete undisturbed ends the test.
func CrashEverywhere(t *testing.T, spec job.Spec, program Program, check func(w *World) error, opts ...Option) Report {
	t.Helper()
	r, err := enumerate(t, spec, program, check, opts...)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range r.Wrong() {
		t.Errorf("%s: %s", r.Job, p)
	}
	return r
}

// Ticks says when the two ticks of CrashEverywhere are due. The default is
// midnight 2000-01-02 UTC, and the spec's ExpectedInterval later, a day where it
// has none. A time before 2000 is due at once.
func Ticks(first, next time.Time) Option {
	return func(s *settings) { s.first, s.next = first, next }
}

// BetweenTicks makes CrashEverywhere call add once in each world, after the first tick has
// completed or crashed and before the next tick is delivered. Use it to add rows that arrive
// in the meantime. due is halfway between the ticks, so it is in the next tick's interval.
//
// With this option every world completes both ticks before the check, which can therefore
// expect all rows. To test paging, add keys that sort before and after the existing keys.
func BetweenTicks(add func(w *World, due time.Time)) Option {
	return func(s *settings) { s.between = add }
}

// CheckWithoutTick makes CrashEverywhere also call its check after the run without a tick,
// if that run wrote anything. Use it if a manual run must not repeat an effect.
func CheckWithoutTick() Option {
	return func(s *settings) { s.checkWithoutTick = true }
}

const (
	// mostDeliveries is how often an undisturbed tick may need to be delivered,
	// for jobs that yield.
	mostDeliveries = 10
	// retryAfter is how long Lambda waits before it delivers a failed event again.
	retryAfter = time.Minute
)

// crash is one call of CrashEverywhere.
type crash struct {
	settings
	spec    job.Spec
	program Program
	check   func(w *World) error
	// deliveries is how many a tick needs undisturbed.
	deliveries int
}

// enumerate tries all points. The error is that of the undisturbed run.
func enumerate(t *testing.T, spec job.Spec, program Program, check func(w *World) error, opts ...Option) (Report, error) {
	t.Helper()
	switch {
	case check == nil:
		return Report{}, fmt.Errorf("singletontest: check of job %q is nil: give a function that looks whether each effect is there exactly once", spec.Name)
	case program == nil:
		return Report{}, fmt.Errorf("singletontest: the program of job %q is nil: give the function that makes its work", spec.Name)
	}
	c := crash{settings: newSettings(opts), spec: spec, program: program, check: check}
	if c.first.IsZero() {
		c.first = time.Date(2000, 1, 2, 0, 0, 0, 0, time.UTC)
	}
	if c.next.IsZero() {
		interval := spec.ExpectedInterval
		if interval == 0 {
			interval = 24 * time.Hour
		}
		c.next = c.first.Add(interval)
	}
	r := Report{Job: spec.Name}
	if !c.next.After(c.first) {
		return r, fmt.Errorf("singletontest: the next tick, %s, is not after the first, %s: correct the option Ticks", c.next, c.first)
	}
	c.deliveries = mostDeliveries
	undisturbed := c.world(t, 0, disturbance{name: "undisturbed"}, (*scenario).redeliver)
	if undisturbed.point.Err != nil {
		return r, fmt.Errorf("singletontest: job %q goes wrong without any disturbance: %s", spec.Name, undisturbed.point)
	}
	r.Requests, c.deliveries = undisturbed.requests, undisturbed.deliveries
	r.WithoutTick = c.world(t, 0, disturbance{name: withoutTick}, (*scenario).withoutTick).point
	for _, d := range disturbances() {
		for n := 1; ; n++ {
			result := c.world(t, n, d, (*scenario).redeliver)
			if !result.injected {
				break
			}
			r.Points = append(r.Points, result.point)
		}
	}
	return r, nil
}

// worldResult is what became of one world.
type worldResult struct {
	point      Point
	injected   bool
	requests   []Request
	deliveries int
}

// world disturbs the nth request of a world of its own. after is how its story goes on
// once the tick is done; it says whether there is anything for check to look at.
func (c *crash) world(t *testing.T, n int, d disturbance, after func(*scenario) bool) worldResult {
	t.Helper()
	got := worldResult{point: Point{Number: n, Disturbance: d.name, kind: d}}
	bubble(t, func(t *testing.T) {
		t.Helper()
		w := newWorld(t, c.settings)
		defer w.end()
		time.Sleep(time.Until(c.first))
		c.completeEarlierTick(w)
		if c.setup != nil {
			c.setup(w)
		}
		w.plannedFault = plannedFault{at: n, faultKind: d.faultKind}
		s := scenario{crash: c, w: w, d: d}
		got.deliveries = s.play()
		got.requests = w.Requests()
		got.point.Request, got.injected = w.clearFault()
		if c.between != nil && len(s.faults) == 0 {
			s.completeNext()
		}
		look := len(s.faults) > 0 || after(&s)
		synctest.Wait()
		if look {
			if err := c.check(w); err != nil {
				s.fail("check: %w", err)
			}
		}
		got.point.Story, got.point.Err = s.log, errors.Join(s.faults...)
	})
	return got
}

// completeEarlierTick completes the tick before the first, with a work that does nothing, so
// that the first tick's interval begins where that one ended.
func (c *crash) completeEarlierTick(w *World) {
	earlier := events.Tick{Time: c.first.Add(c.first.Sub(c.next))} // by hand: no age limit applies
	doNothing := func(context.Context, *singleton.Run) error { return nil }
	if _, err := singleton.Do(w.T.Context(), w.lockTable(w.Client(), "before"), c.spec, earlier, doNothing); err != nil {
		w.T.Fatal(err)
	}
}

// scenario is what happens in one world.
type scenario struct {
	*crash
	w      *World
	d      disturbance
	log    []string
	faults []error
	added  bool // the BetweenTicks function was called
}

func (s *scenario) fail(format string, args ...any) {
	s.faults = append(s.faults, fmt.Errorf(format, args...))
}

// play delivers until the tick that is to be completed is, and returns how often.
func (s *scenario) play() (deliveries int) {
	// The disturbed delivery comes on top of those that a tick needs.
	limit, due, target := s.deliveries, s.first, s.first
	if s.d.faultKind != noFault {
		limit++
	}
	attempt := 0
	var frozen []invocation
	for deliveries < limit && (deliveries == 0 || s.w.Completed(s.spec.Name).Before(target)) {
		deliveries++
		attempt++
		i := s.deliver(due, attempt)
		pause := retryAfter
		select {
		case e := <-i.ended:
			s.ended(i, e)
			if e.Result.Outcome == singleton.Expired {
				due, target, attempt = s.next, s.next, 0 // nobody else will do it
				limit = deliveries + s.deliveriesForBoth()
			}
		case <-i.process.halted:
			if s.d.faultKind.freezes() {
				frozen, pause = append(frozen, i), 0
				s.note(i, "stands still")
			} else if v := i.process.panicked(); v != nil {
				s.note(i, Ended{Panic: v}.String())
			} else {
				s.note(i, "dies")
			}
			if s.d.next {
				due, target, attempt = s.next, s.next, 0
				limit = deliveries + s.deliveriesForBoth()
			}
		}
		if deliveries < limit {
			time.Sleep(pause)
		}
	}
	if s.w.Completed(s.spec.Name).Before(target) {
		s.fail("tick %s is not completed after %d deliveries", target.Format(time.RFC3339), deliveries)
	}
	for _, i := range frozen {
		i.process.Thaw()
		s.ended(i, <-i.ended)
		synctest.Wait() // for a work that its run did not wait for
	}
	return deliveries
}

// deliveriesForBoth is how many deliveries the two ticks may need together.
func (s *scenario) deliveriesForBoth() int {
	if s.between != nil { // the next tick may have more rows than the first
		return s.deliveries + mostDeliveries
	}
	return 2 * s.deliveries
}

// completeNext delivers the next tick, without faults, until it is completed.
func (s *scenario) completeNext() {
	for attempt := 1; s.w.Completed(s.spec.Name).Before(s.next); attempt++ {
		if attempt > mostDeliveries {
			s.fail("tick %s is not completed after %d deliveries", s.next.Format(time.RFC3339), mostDeliveries)
			return
		}
		i := s.deliver(s.next, attempt)
		s.ended(i, <-i.ended)
	}
}

// redeliver delivers the first tick once more, when it is done.
func (s *scenario) redeliver() (look bool) {
	i := s.deliver(s.first, 2)
	e := <-i.ended
	s.ended(i, e)
	switch e.Result.Outcome {
	case singleton.Duplicate, singleton.Superseded, singleton.Expired:
	default:
		s.fail("a tick that is done was delivered again, and its run ended as: %s", e)
	}
	return true
}

// withoutTick runs the job as an event {} does. The work may refuse it, and what has
// written nothing has repeated nothing: check may know of runs with a tick only.
func (s *scenario) withoutTick() (look bool) {
	before := len(s.w.Requests())
	p := s.w.Process()
	i := invocation{p, events.Tick{}, p.Start(s.spec, s.program, events.Tick{Source: events.KindManual})}
	e := <-i.ended
	s.ended(i, e)
	if e.Panic != nil {
		s.fail("the work panicked where Tick and Since are zero: %v; let it go by the present time then, or return an error", e.Panic)
	}
	lock := Request{Operation: "UpdateItem", Target: s.name}
	return s.checkWithoutTick && slices.ContainsFunc(s.w.Requests()[before:], func(r Request) bool { return r != lock && r.writes() })
}

// invocation is one delivery under way.
type invocation struct {
	process *Process
	tick    events.Tick
	ended   <-chan Ended
}

func (s *scenario) deliver(due time.Time, attempt int) invocation {
	if s.between != nil && !s.added && due.Equal(s.next) {
		halfway := s.first.Add(s.next.Sub(s.first) / 2)
		time.Sleep(time.Until(halfway))
		s.between(s.w, halfway)
		s.added = true
	}
	tick := At(due)
	tick.Attempt = attempt
	p := s.w.Process()
	return invocation{p, tick, p.Start(s.spec, s.program, tick)}
}

func (s *scenario) note(i invocation, what string) {
	about := "no tick"
	if !i.tick.Time.IsZero() {
		about = fmt.Sprintf("tick %s attempt %d", i.tick.Time.Format(time.DateTime), i.tick.Attempt)
	}
	s.log = append(s.log, fmt.Sprintf("%s, %s: %s", i.process.label, about, what))
}

// ended notes what a delivery said, and whether it is true.
func (s *scenario) ended(i invocation, e Ended) {
	log := e.String()
	if gap := e.Result.Gap; gap != nil {
		log += fmt.Sprintf(" (nothing covers the time from %s to %s, which lies further back than the job's CatchUp: choose other Ticks, or a longer CatchUp)", gap.From.Format(time.DateTime), gap.To.Format(time.DateTime))
	}
	s.note(i, log)
	if e.Result.Outcome == singleton.Completed && e.Result.Marked && s.w.Completed(s.spec.Name).Before(i.tick.Time) {
		s.fail("%s reported tick %s as completed and marked, and the lock's item does not call it completed", i.process.label, i.tick.Time.Format(time.RFC3339))
	}
}
