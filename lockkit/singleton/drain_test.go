package singleton_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/base/runhook"
	"github.com/solotick/solotick/internal/runner/wire"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// Package outbox tests the loop on real stores, with the observer.

var (
	outboxJob  = job.Spec{Name: "remind", Schedule: "rate(5 minutes)", Timeout: time.Minute, FinishWithin: time.Hour}
	outboxTick = time.Date(2000, 1, 2, 0, 0, 0, 0, time.UTC)
	errNoMail  = errors.New("status 500")
)

// memoryQueue has the rows 0, 1 and so on, which are all due.
type memoryQueue struct {
	concurrency int
	send        func(p *singletontest.Process, row int) error

	mu   sync.Mutex
	sent []bool
}

func (q *memoryQueue) program(p *singletontest.Process) singleton.Work {
	list := func(_ context.Context, after string, _ time.Time) (rows []runhook.Row, _ string, _ error) {
		q.mu.Lock()
		defer q.mu.Unlock()
		for i, sent := range q.sent {
			if position := fmt.Sprintf("%06d", i); !sent && position > after {
				deliver := func(context.Context) runhook.Outcome { return q.deliver(p, i) }
				rows = append(rows, runhook.Row{Key: strconv.Itoa(i), Position: position, Due: outboxTick.Add(time.Duration(i - len(q.sent))), Deliver: deliver})
			}
		}
		return rows, "", nil
	}

	return func(ctx context.Context, run *singleton.Run) error {
		return runhook.Drain(ctx, run, runhook.Queue{List: list, Concurrency: q.concurrency, Claim: "sending"})
	}
}

func (q *memoryQueue) deliver(p *singletontest.Process, row int) runhook.Outcome {
	time.Sleep(time.Second)
	if err := q.send(p, row); err != nil {
		return runhook.Outcome{Failure: err}
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	q.sent[row] = true
	return runhook.Outcome{Sent: 1}
}

func failRows(first, last int) func(*singletontest.Process, int) error {
	return func(_ *singletontest.Process, row int) error {
		if first <= row && row <= last {
			return errNoMail
		}
		return nil
	}
}

func TestDrainStoresCounts(t *testing.T) {
	for name, c := range map[string]struct {
		rows int
		send func(*singletontest.Process, int) error
		want wire.Outbox
	}{
		"idle":         {},
		"several runs": {rows: 150, send: failRows(0, -1), want: wire.Outbox{Sent: 150}},
		"poison rows":  {rows: 20, send: failRows(3, 7), want: wire.Outbox{Sent: 15, Failing: 5}},
		"outage":       {rows: 20, send: failRows(2, 19), want: wire.Outbox{Sent: 2, Failing: 3, More: true}},
	} {
		t.Run(name, func(t *testing.T) {
			singletontest.Test(t, func(w *singletontest.World) {
				q := &memoryQueue{concurrency: 1, send: c.send, sent: make([]bool, c.rows)}
				w.Finish(outboxJob, q.program, singletontest.At(outboxTick))

				c.want.Tick = outboxTick
				c.want.Claim = "sending"
				if got := wire.ReadSkips(w.Lock(outboxJob.Name)).Outbox; got != c.want {
					w.T.Errorf("got %+v, want %+v", got, c.want)
				}
			})
		})
	}
}

func TestDrainStoresCountsWhileCallHangs(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		q := &memoryQueue{concurrency: 10, sent: make([]bool, 30)}
		var got wire.Outbox
		q.send = func(_ *singletontest.Process, row int) error {
			if row == 15 {
				time.Sleep(20 * time.Second)
				got = wire.ReadSkips(w.Lock(outboxJob.Name)).Outbox
			}
			return nil
		}
		w.Finish(outboxJob, q.program, singletontest.At(outboxTick))

		if got.Sent != 29 {
			w.T.Errorf("got %+v, want 29 sent rows", got)
		}
	})
}

func TestItemsRemovesCountsOfEarlierOutbox(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		w.Finish(outboxJob, (&memoryQueue{concurrency: 1}).program, singletontest.At(outboxTick))

		items := func(ctx context.Context, run *singleton.Run) error {
			return singleton.Items(ctx, run, singleton.Loop[string]{
				List:   func(context.Context, string) ([]string, bool, error) { return nil, false, nil },
				Key:    func(key string) string { return key },
				Handle: func(context.Context, string, string) error { return nil },
			})
		}
		w.Finish(outboxJob, func(*singletontest.Process) singleton.Work { return items }, singletontest.At(outboxTick.Add(5*time.Minute)))

		if got := wire.ReadSkips(w.Lock(outboxJob.Name)).Outbox; got.Exists() {
			w.T.Errorf("the lock still has %+v", got)
		}
	})
}

func TestDrainKeepsConcurrencyAfterYield(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		const concurrency, rounds = 40, 70
		var began, ended time.Time
		q := &memoryQueue{concurrency: concurrency, sent: make([]bool, concurrency*rounds)}
		q.send = func(_ *singletontest.Process, row int) error {
			switch row {
			case 0:
				began = time.Now()
			case len(q.sent) - 1:
				ended = time.Now()
			}
			return nil
		}
		w.Finish(outboxJob, q.program, singletontest.At(outboxTick))

		if slices.Contains(q.sent, false) {
			w.T.Error("a row is unsent")
		}
		if took := ended.Sub(began); took > (rounds+10)*time.Second {
			w.T.Errorf("%d rounds of one second took %s", rounds, took)
		}
	})
}

func TestDrainNamesRowThatKillsProcess(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		q := &memoryQueue{concurrency: 10, sent: make([]bool, 40)}
		q.send = func(p *singletontest.Process, row int) error {
			if row != 17 {
				return nil
			}
			p.Kill()
			return errNoMail
		}
		w.Finish(outboxJob, q.program, singletontest.At(outboxTick))

		stored, _ := wire.ReadCursor(w.Lock(outboxJob.Name))
		if at, _ := itemloop.Parse(stored.Data); at.Next != "17" {
			w.T.Errorf("the cursor is %s, but must name row 17", stored.Data)
		}
	})
}
