package observer

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/events/bus"
	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// chain is a test fixture that runs a job once a minute and publishes the job's events.
type chain struct {
	*world
	bus    *bus.Bus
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
	res, err := singleton.Do(ctx, c.locks, c.spec, events.Tick{Time: due, Source: events.KindSchedule, ID: "e", Attempt: 1}, work, singleton.WithPublisher(c.bus))
	if res.Outcome != want || res.Unpublished != 0 {
		c.Fatalf("%+v, %v, want %s", res, err, want)
	}
}

// held calls f while another process holds and renews the lock.
func (c *chain) held(f func()) {
	c.Helper()
	other, err := lockkit.New(c.locks.Client(), "locks", lockkit.WithHolderLabel("another"))
	if err != nil {
		c.Fatal(err)
	}
	lease, err := other.Acquire(c.Context(), c.spec.Name, c.spec.Lease)
	if err != nil {
		c.Fatal(err)
	}
	f()
	if err := lease.Release(c.Context()); err != nil {
		c.Fatal(err)
	}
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
		if err := c.o.controls.Stop(ctx, c.spec.Name, run.Token(), "ana"); err != nil {
			return err
		}
		<-ctx.Done()
		return ctx.Err()
	})
	paused, err := c.o.controls.Pause(c.Context(), c.spec.Name, control.Pause{By: "ana", Why: "moving"})
	if err != nil {
		c.Fatal(err)
	}
	c.run(singleton.Paused, nothing)
	if err := c.o.controls.Resume(c.Context(), c.spec.Name, paused.ID); err != nil {
		c.Fatal(err)
	}
	c.held(func() { c.run(singleton.Skipped, nothing) })
	c.run(singleton.Lost, func(ctx context.Context, _ *singleton.Run) error {
		_, err := locktest.SimulateHolder(ctx, c.client, "locks", c.spec.Name, 30*time.Second, "intruder")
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
	if _, err := locktest.SimulateHolder(c.Context(), c.client, "locks", c.spec.Name, 24*time.Hour, "dead"); err != nil {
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
	var mu sync.Mutex
	var sent []string
	bridge := accounttest.Bus("jobs", func(event []byte) {
		mu.Lock()
		defer mu.Unlock()
		sent = append(sent, string(event))
	})
	var want []history.Entry
	inWorld(t, func(w *world) {
		c := &chain{world: w, minute: time.Now().Truncate(time.Minute), spec: job.Spec{Name: "report", Lease: 10 * time.Second, Timeout: time.Minute, MaxAge: 10 * time.Minute}}
		var err error
		if c.bus, err = bus.New("jobs", func() bus.Client { return bridge }); err != nil {
			t.Fatal(err)
		}
		everyOutcome(c)
		for _, event := range sent {
			if err := w.send(event); err != nil {
				t.Fatal(err)
			}
		}
		if want, err = w.o.History.List(w.Context(), c.spec.Name, history.Query{}); err != nil {
			t.Fatal(err)
		}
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
		w := newWorld(t)
		twice := slices.Concat(sent, sent)
		random.Shuffle(len(twice), func(i, j int) { twice[i], twice[j] = twice[j], twice[i] })
		for _, event := range twice {
			if err := w.send(event); err != nil {
				t.Fatal(err)
			}
		}
		entries, err := w.o.History.List(t.Context(), "report", history.Query{})
		if err != nil || !reflect.DeepEqual(entries, want) {
			t.Fatalf("%v: got %v, want %v", err, outcomes(entries), got)
		}
	}
}
