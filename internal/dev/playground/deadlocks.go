package playground

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

// releaser is the operator's name in the releases of the playground.
const releaser = "solotick up"

// releaseDeadLocks releases locks that are still held by dead processes of the previous
// `solotick up`, so that new runs need not wait for the leases to expire. Other holders may be
// alive and keep their locks.
func (p *Playground) releaseDeadLocks(ctx context.Context) error {
	if p.saved == nil || !p.saved.Loaded {
		return nil
	}
	const why = "its holder exited when the previous solotick up stopped"
	until := time.Now().Add(time.Second) // recently killed processes need time to exit
	for _, j := range p.jobs().current {
		lock, err := p.controls.Look(ctx, j.Spec.Name)
		if err != nil {
			return err
		}
		locks := []control.State{lock}
		for _, partition := range lock.Partitions {
			locks = append(locks, partition.State)
		}
		for _, lock := range locks {
			if !lock.Held() || !p.saved.IsDead(lock.Holder, until) {
				continue
			}
			if err := p.freeInterrupted(ctx, lock, why); err != nil {
				return err
			}
			if err := p.recordInterruption(ctx, j.Spec.Name, lock, why); err != nil {
				return err
			}
			p.Board.AddLine(j.Spec.Name, "", "the lock is free: "+why)
		}
	}
	return nil
}

// freeInterrupted frees a lock whose holder the shutdown has interrupted, and keeps any crash before that holder.
func (p *Playground) freeInterrupted(ctx context.Context, lock control.State, why string) error {
	if lock.PrevDied() {
		return p.controls.ReleaseAs(ctx, lock, *lock.Prev)
	}
	return p.controls.Release(ctx, lock, releaser, why)
}

// recordInterruption adds the release of an interrupted run's lock to the history, as `solotick release` does.
// Otherwise that run would look like a crash in every later session.
func (p *Playground) recordInterruption(ctx context.Context, job string, lock control.State, why string) error {
	run := events.Header{Job: job, Token: lock.Token, Holder: lock.Holder, At: time.Now()}
	_, err := p.history.Put(ctx, events.Envelope{ID: rand.Text(), Detail: events.ControlChanged{Header: run, Control: events.ControlRelease, By: releaser, Why: why}})
	return err
}

// wasInterrupted reports whether a history has the interruption of a run.
func wasInterrupted(run history.Run, entries []history.Entry) bool {
	return !run.Ended() && slices.ContainsFunc(entries, func(e history.Entry) bool {
		change, is := e.Detail.(events.ControlChanged)
		return is && change.By == releaser && change.Token == run.Token && change.Holder == run.Holder
	})
}

// freeCrashedLocks frees the locks of runs that crashed before the shutdown. The next session could not
// distinguish those runs from the runs that the shutdown interrupts, which do not make a job unhealthy.
func (p *Playground) freeCrashedLocks(ctx context.Context) (err error) {
	select {
	case <-p.ready:
	default:
		return nil // no run has started
	}
	if p.saved == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, endpoint.RequestTimeout)
	defer cancel()
	for _, j := range p.jobs().current {
		lock, lockErr := p.LockState(ctx, j.Spec.Name)
		if lockErr == nil && p.Board.HolderDied(lock) {
			lockErr = p.freeCrashed(ctx, lock)
		}
		if !errors.Is(lockErr, control.ErrChanged) { // a retry has taken over
			err = errors.Join(err, lockErr)
		}
	}
	return err
}

// freeCrashed frees a crashed holder's lock, and keeps the last run's record. A plain release would record that run as
// released, and the job would look healthy. A holder that used package lockkit has no record.
func (p *Playground) freeCrashed(ctx context.Context, lock control.State) error {
	if last := cmp.Or(lock.Run, lock.Prev); last != nil {
		return p.controls.ReleaseAs(ctx, lock, *last)
	}
	return p.controls.Release(ctx, lock, releaser, "its holder has crashed")
}
