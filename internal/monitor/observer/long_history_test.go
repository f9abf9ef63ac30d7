package observer_test

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// chain is a test fixture that runs a job once a minute and publishes the job's events.
type chain struct {
	*stepped
	spec   job.Spec
	minute time.Time
}

// run delivers the current minute's tick and advances to the next minute.
func (c *chain) run(want singleton.Outcome, work singleton.Work) {
	c.Helper()
	c.runAt(c.Context(), c.minute, want, work)
	c.minute = c.minute.Add(time.Minute)
	time.Sleep(time.Until(c.minute))
}

func (c *chain) runAt(ctx context.Context, due time.Time, want singleton.Outcome, work singleton.Work) {
	c.Helper()
	ctx, cancel := context.WithTimeout(ctx, c.spec.Timeout)
	defer cancel()
	res, err := singleton.Do(ctx, c.Locks, c.spec, events.Tick{Time: due, Source: events.KindSchedule, ID: "e", Attempt: 1}, work, singleton.WithPublisher(c.Installation))
	if res.Outcome != want || res.Unpublished != 0 {
		c.Fatalf("%+v, %v, want %s", res, err, want)
	}
}

// held calls f while another process holds and renews the lock.
func (c *chain) held(f func()) {
	c.Helper()
	other, err := lockkit.New(c.Locks.Client(), installation.Name, lockkit.WithHolderLabel("another"))
	c.Must(err)
	lease, err := other.Acquire(c.Context(), c.spec.Name, c.spec.Lease)
	c.Must(err)
	f()
	c.Must(lease.Release(c.Context()))
}

func nothing(context.Context, *singleton.Run) error { return nil }

// everyOutcome produces a run with each outcome.
func everyOutcome(c *chain) {
	first := c.minute
	c.run(singleton.Completed, nothing)
	c.runAt(c.Context(), first, singleton.Duplicate, nothing)
	c.runAt(c.Context(), first.Add(-time.Minute), singleton.Superseded, nothing)
	c.runAt(c.Context(), first.Add(-time.Hour), singleton.Expired, nothing)
	c.run(singleton.Failed, func(context.Context, *singleton.Run) error { return errors.New("out of luck") })
	c.run(singleton.OutOfTime, func(_ context.Context, run *singleton.Run) error { return run.Yield() })
	c.run(singleton.Stopped, func(ctx context.Context, run *singleton.Run) error {
		if err := c.controls.Stop(ctx, c.spec.Name, run.Token(), "ana"); err != nil {
			return err
		}
		<-ctx.Done()
		return ctx.Err()
	})
	paused, err := c.controls.Pause(c.Context(), c.spec.Name, control.Pause{By: "ana", Why: "moving"})
	c.Must(err)
	c.run(singleton.Paused, nothing)
	c.Must(c.controls.Resume(c.Context(), c.spec.Name, paused.ID))
	c.held(func() { c.run(singleton.Skipped, nothing) })
	c.run(singleton.Lost, func(ctx context.Context, _ *singleton.Run) error {
		_, err := locktest.SimulateHolder(ctx, c.DB.Client(), installation.Name, c.spec.Name, 30*time.Second, "intruder")
		<-ctx.Done()
		return err
	})
	c.run(singleton.Completed, nothing) // takes over from the intruder
	c.spec.Policy = job.Queue
	c.run(singleton.Completed, func(_ context.Context, run *singleton.Run) error {
		if run.Tick.Equal(c.minute) {
			time.Sleep(time.Second)
			c.runAt(c.Context(), c.minute.Add(time.Second), singleton.Queued, nothing) //nolint:contextcheck // another process runs it
		}
		return nil
	})
	if _, err := locktest.SimulateHolder(c.Context(), c.DB.Client(), installation.Name, c.spec.Name, 24*time.Hour, "dead"); err != nil {
		c.Fatal(err)
	}
	c.run(singleton.Blocked, nothing)
}

// outcomes lists the run outcomes and other events, oldest tick first.
func outcomes(entries []history.Entry) []string {
	var all []string
	for _, e := range slices.Backward(entries) {
		if d, ended := e.Detail.(events.RunEnded); ended {
			all = append(all, d.Outcome)
			continue
		}
		all = append(all, e.Detail.DetailType())
	}
	return all
}

func TestHistoryRecordsOutcomesInAnyOrder(t *testing.T) {
	t.Parallel()
	var sent [][]byte
	var want []history.Entry
	inSteppedStack(t, func(s *stepped) {
		c := &chain{stepped: s, minute: time.Now().Truncate(time.Minute), spec: job.Spec{Name: "report", Lease: 10 * time.Second, Timeout: time.Minute, MaxAge: 10 * time.Minute}}
		everyOutcome(c)
		sent = slices.Clone(s.Held)
		s.Must(s.DeliverHeld())
		var err error
		want, err = s.Observer.History.List(s.Context(), c.spec.Name, history.Query{})
		s.Must(err)
	})
	got := outcomes(want)
	if !slices.Equal(got, []string{
		"expired", "superseded", "completed", "duplicate", "failed", "out_of_time", "stopped", "paused", "skipped", "lost",
		"completed", "lock taken over", "completed", "queued", "completed", "blocked",
	}) {
		t.Errorf("got %v", got)
	}

	random := seed.Rand(t)
	for range 10 {
		inSteppedStack(t, func(s *stepped) {
			s.Held = slices.Concat(sent, sent)
			random.Shuffle(len(s.Held), func(i, j int) { s.Held[i], s.Held[j] = s.Held[j], s.Held[i] })
			s.Must(s.DeliverHeld())
			entries, err := s.Observer.History.List(s.Context(), "report", history.Query{})
			if err != nil || !reflect.DeepEqual(entries, want) {
				s.Fatalf("%v: got %v, want %v", err, outcomes(entries), got)
			}
		})
	}
}
