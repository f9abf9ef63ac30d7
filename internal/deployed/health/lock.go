package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/phase"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// Released is the outcome of a run whose lock an operator released. Runs never return this
// outcome themselves.
const Released singleton.Outcome = "released"

// Lock returns the job's lock state as of now. Package control evaluates pauses and heartbeats
// with the local clock, which can differ from AWS's clock. Lock also drops the Chain of a job that
// no longer sets FinishWithin, because the observer will not continue that tick.
func Lock(j Job, s control.State, now time.Time) control.State {
	if j.Origin != catalog.Table && j.Spec.FinishWithin == 0 && len(s.Partitions) == 0 {
		s.Chain = nil
	}
	if s.Paused != nil && !s.Paused.Until.IsZero() {
		s.Rests = now.Before(s.Paused.Until)
	}
	s.Partitions = slices.Clone(s.Partitions)
	for i, p := range s.Partitions {
		switch {
		case !p.State.Held():
		case Holder(p.State, now) == phase.Live:
			s.Partitions[i].Status = control.PartitionRunning
		case p.State.Tick.Before(s.CursorTick):
			s.Partitions[i].Status = control.PartitionFailed
		default:
			s.Partitions[i].Status = control.PartitionDone
		}
	}
	return s
}

func heartbeat(s control.State) phase.Lock {
	return phase.Lock{Held: s.Held(), Renewed: s.Renewed, Lease: s.Lease}
}

// Holder classifies the holder of a job's or a partition's lock.
func Holder(s control.State, now time.Time) phase.Holder { return heartbeat(s).Holder(now) }

// Expired reports whether the holder has sent no heartbeat for a whole lease.
func Expired(s control.State, now time.Time) bool {
	return Holder(s, now.Add(-s.Lease/2)) == phase.Dead
}

// LastRun returns the current run, or else the previous run. It is zero if no run is recorded.
func LastRun(s control.State) control.Record { return *cmp.Or(s.Run, s.Prev, &control.Record{}) }

// Failed reports whether the latest run of a job or partition died, or left its tick unfinished
// with an error.
func Failed(s control.State, now time.Time) bool {
	if s.Held() {
		return Holder(s, now) == phase.Dead
	}
	r := LastRun(s)
	return r.Tick.After(s.Tick) && (singleton.Outcome(r.Outcome).Err() || singleton.Outcome(r.Outcome) == Released)
}

// Unit is the job's own lock or the lock of one partition.
type Unit struct {
	Partition *control.Partition // nil for the job's own lock
	State     control.State
	Phase     phase.Phase
	Attempts  int  // attempts since the last progress, including one in flight
	Failing   bool // see [phase.Lock.Failing]

	next    time.Time
	resumes bool
}

// Stuck reports whether the unit needs a retry: its latest run failed, or it was invoked
// repeatedly and no run has started.
func (u Unit) Stuck(now time.Time) bool {
	return u.Phase != phase.Done && (Failed(u.State, now) || !u.State.Held() && u.Attempts > 1)
}

// units returns the job's own lock and the locks of its partitions.
func units(s control.State, now time.Time) (own Unit, partitions []Unit) {
	c := cmp.Or(s.Chain, &control.Chain{})
	tick := phase.Tick{Unfinished: s.Chain != nil, Paused: s.Rests, Stopped: c.StoppedBy != "", Deadline: c.Deadline}
	unit := func(s control.State, l phase.Lock) Unit {
		l.Held, l.Renewed, l.Lease = s.Held(), s.Renewed, s.Lease
		if waits(s, now) { // the handler works again, even if earlier attempts failed
			l.Attempts = 0
		}
		u := Unit{State: s, Phase: phase.Of(tick, l, now), Attempts: l.Attempts, Failing: l.Failing(now), next: l.NextAttempt}
		l.Held = false
		u.resumes = phase.Of(tick, l, later(now, l.NextAttempt)) == phase.Ready
		return u
	}
	for _, p := range s.Partitions {
		completed := p.Status == control.PartitionDone || p.State.Held() && !p.State.Tick.Before(s.CursorTick)
		u := unit(p.State, phase.Lock{Completed: completed, Attempts: p.Attempts, PeriodAttempts: p.PeriodAttempts, NextAttempt: p.NextAttempt})
		u.Partition = &p
		partitions = append(partitions, u)
	}
	excuseQueued(partitions, now)
	return unit(s, phase.Lock{Attempts: c.Attempts, PeriodAttempts: c.PeriodAttempts, NextAttempt: c.NextAttempt}), partitions
}

// throttleDelay is the longest time that Lambda waits before it retries a throttled event.
const throttleDelay = 5 * time.Minute

// excuseQueued clears Failing for partitions without a failed run while a partition is
// running. The function can start, so their invocations are probably waiting for concurrency.
func excuseQueued(partitions []Unit, now time.Time) {
	if !slices.ContainsFunc(partitions, func(u Unit) bool {
		return u.Phase == phase.Running || (now.Sub(LastRun(u.State).Ended) < throttleDelay && !Failed(u.State, now))
	}) {
		return
	}
	for i, u := range partitions {
		prev := u.State.Prev
		if attempted := prev != nil && prev.Tick.After(u.State.Tick); !Failed(u.State, now) && (!attempted || prev.Outcome == string(singleton.Continued)) {
			partitions[i].Failing = false
		}
	}
}

// awaited returns the units that the job is waiting for: its unfinished partitions, or else its
// own lock.
func awaited(s control.State, now time.Time) []Unit {
	own, partitions := units(s, now)
	if partitions = slices.DeleteFunc(partitions, func(u Unit) bool { return u.Phase == phase.Done }); len(partitions) > 0 {
		return partitions
	}
	return []Unit{own}
}

// Worst returns the unit that best explains why a tick is unfinished.
func Worst(s control.State, now time.Time) Unit {
	rank := func(u Unit) int {
		switch {
		case u.Failing:
			return 2
		case Failed(u.State, now):
			return 1
		}
		return 0
	}
	return slices.MaxFunc(awaited(s, now), func(a, b Unit) int { return cmp.Or(rank(a)-rank(b), a.Attempts-b.Attempts) })
}

// Phase returns the phase of a job as a whole, which is the phase of its most active lock.
func Phase(s control.State, now time.Time) phase.Phase {
	all := awaited(s, now)
	if Holder(s, now) == phase.Live {
		return phase.Running
	}
	for _, p := range []phase.Phase{phase.Running, phase.Ready, phase.Delayed} {
		if slices.ContainsFunc(all, func(u Unit) bool { return u.Phase == p }) {
			return p
		}
	}
	return all[0].Phase
}

// Continues reports whether a job has an unfinished tick that proceeds without a new request:
// a run is in progress, or the observer will start one.
func Continues(s control.State, now time.Time) bool {
	return s.Chain != nil && (Phase(s, now) == phase.Running || Resumes(s, now))
}

// Resumes reports whether the observer will invoke the job again, after any run in progress and any
// delay. Otherwise an unfinished tick needs another request for work.
func Resumes(s control.State, now time.Time) bool {
	return slices.ContainsFunc(awaited(s, now), func(u Unit) bool { return u.resumes })
}

// NextAttempt returns the earliest time at which the observer will retry the job or one of its
// partitions. It returns now if a retry can start immediately, and zero if no retry is pending.
func NextAttempt(s control.State, now time.Time) (next time.Time) {
	for _, u := range awaited(s, now) {
		switch {
		case !u.Stuck(now) || !u.resumes:
		case u.Phase == phase.Ready:
			return now
		case u.Phase == phase.Delayed && (next.IsZero() || u.next.Before(next)):
			next = u.next
		}
	}
	return next
}
