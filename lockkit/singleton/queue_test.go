package singleton_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/runtest"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// interval holds the Since and Tick that a handler received, as offsets from the first tick.
type interval struct{ since, tick time.Duration }

// queued is a fixture for the Queue policy. It records the interval of each handler call.
type queued struct {
	*world
	job    job.Spec
	ran    []interval
	tokens []int64
	log    lines
}

func inQueue(t *testing.T, test func(q *queued)) {
	t.Helper()
	inWorld(t, func(w *world) {
		q := &queued{world: w, job: with(job.Queue)}
		if res, err := w.invoke(w.process("before"), q.job, w.scheduled(-time.Minute), sleepsFor(0)); res.Outcome != singleton.Completed {
			t.Fatal(err)
		}
		w.db.ResetRequests()
		test(q)
	})
}

// work returns a handler whose successive calls take the given durations.
func (q *queued) work(takes ...time.Duration) singleton.Work {
	calls := 0
	return func(ctx context.Context, run *singleton.Run) error {
		q.ran = append(q.ran, interval{runtest.Since(run).Sub(q.due), run.Tick.Sub(q.due)})
		q.tokens = append(q.tokens, run.Token())
		calls++
		return sleepsFor(takes[min(calls, len(takes))-1])(ctx, run)
	}
}

// hold starts a run of the first tick and waits for its handler to start.
func (q *queued) hold(work singleton.Work) (p *process, result <-chan singleton.Result) {
	p, out, started := q.process("pod-1"), make(chan singleton.Result, 1), make(chan struct{})
	first := true
	go func() {
		res, _ := q.invoke(p, q.job, q.scheduled(0), func(ctx context.Context, run *singleton.Run) error {
			if first {
				first = false
				close(started)
			}
			return work(ctx, run)
		}, q.log.option())
		out <- res
	}()
	<-started
	return p, out
}

// deliver delivers another tick and checks that this invocation does not call the handler.
func (q *queued) deliver(after time.Duration, want singleton.Outcome) singleton.Result {
	q.Helper()
	res, err := q.invoke(q.process("pod-2"), q.job, q.scheduled(after), mustNotRun(q.TB.(*testing.T)))
	q.want(res, err, want)
	return res
}

func (q *queued) covered(want ...interval) {
	q.Helper()
	if len(q.ran) != len(want) {
		q.Fatalf("ran %v, want %v", q.ran, want)
	}
	for i := range want {
		if q.ran[i] != want[i] {
			q.Errorf("ran %v, want %v", q.ran, want)
		}
	}
}

func (q *queued) wantEmptyQueue() {
	q.Helper()
	if it := q.item(); it["pending"] != nil || it["owner"] != nil {
		q.Errorf("item %v", it)
	}
}

func TestGuaranteeQueuedTickIsRunByTheHolder(t *testing.T) {
	inQueue(t, func(q *queued) {
		_, holder := q.hold(q.work(65*time.Second, 25*time.Second)) // avoid finishing exactly at a renewal
		time.Sleep(time.Second)
		q.db.ResetRequests()
		res := q.deliver(time.Second, singleton.Queued)
		if q.sent() != "wWWR" /* the third is the holder's renewal */ || res.Requests != 3 || res.Holder != "pod-1" || res.WaitedMS > spec.Lease.Milliseconds()*2/5 {
			t.Errorf("requests %s, %+v", q.sent(), res)
		}
		last := <-holder
		q.covered(interval{-time.Minute, 0}, interval{0, time.Second})
		if last.Outcome != singleton.Completed || !last.Queued || !last.Marked || !last.Tick.Equal(q.due.Add(time.Second)) || !last.Since.Equal(q.due) || q.tokens[0] != q.tokens[1] || last.WorkedMS != 25_000 {
			t.Errorf("%+v, tokens %v", last, q.tokens)
		}
		if !q.doneTick().Equal(q.due.Add(time.Second)) {
			t.Errorf("done %v", q.doneTick())
		}
		q.wantEmptyQueue()
		all := strings.Split(strings.TrimSpace(q.log.String()), "\n")
		if len(all) != 2 || !strings.Contains(all[0], `"outcome":"completed","marked":true`) || strings.Contains(all[0], `"queued"`) || !strings.Contains(all[1], `"queued":true`) {
			t.Errorf("lines %s", q.log.String())
		}
		// First tick: acquire, six renewals, the rejected release and the handover. Second tick:
		// two renewals and the release.
		if first, second := requestsOf(t, all[0]), requestsOf(t, all[1]); first != 9 || second != last.Requests || second != 3 {
			t.Errorf("requests %d and %d", first, second)
		}
	})
}

func requestsOf(t *testing.T, line string) int {
	t.Helper()
	l := &lines{}
	l.WriteString(line)
	return int(l.one(t)["requests"].(float64))
}

func TestGuaranteeEmptyQueueCostsNothing(t *testing.T) {
	inQueue(t, func(q *queued) {
		_, holder := q.hold(q.work(25 * time.Second))
		<-holder
		q.requests("WWWW") // acquire, two renewals, release
	})
}

func TestNewestOfTheQueuedTicksIsRun(t *testing.T) {
	inQueue(t, func(q *queued) {
		_, holder := q.hold(q.work(2*time.Minute, 0))
		for _, after := range []time.Duration{2 * time.Second, 5 * time.Second, 5 * time.Second, 3 * time.Second} {
			time.Sleep(time.Second)
			q.deliver(after, singleton.Queued)
		}
		<-holder
		q.covered(interval{-time.Minute, 0}, interval{0, 5 * time.Second})
		// Neither the newest queued tick nor an older one runs if it is delivered again.
		for after, want := range map[time.Duration]singleton.Outcome{5 * time.Second: singleton.Duplicate, 3 * time.Second: singleton.Superseded} {
			q.deliver(after, want)
		}
		q.wantEmptyQueue()
	})
}

func TestTicksAreQueuedOneAfterTheOther(t *testing.T) {
	inQueue(t, func(q *queued) {
		_, holder := q.hold(q.work(time.Minute))
		for i := range 3 {
			time.Sleep(45 * time.Second)
			q.deliver(time.Duration(i+1)*time.Minute, singleton.Queued)
		}
		res := <-holder
		q.covered(interval{-time.Minute, 0}, interval{0, time.Minute}, interval{time.Minute, 2 * time.Minute}, interval{2 * time.Minute, 3 * time.Minute})
		if res.Outcome != singleton.Completed || !res.Tick.Equal(q.due.Add(3*time.Minute)) {
			t.Errorf("%+v", res)
		}
		q.wantEmptyQueue()
	})
}

func TestQueueIgnoresTickCoveredByHolder(t *testing.T) {
	inQueue(t, func(q *queued) {
		begin := time.Now()
		_, holder := q.hold(q.work(time.Minute))
		time.Sleep(time.Second)
		q.deliver(0, singleton.Duplicate)          // this tick is running
		q.deliver(-time.Second, singleton.Skipped) // a newer tick is running
		if q.item()["pending"] != nil {
			t.Errorf("item %v", q.item())
		}
		q.deliver(time.Minute, singleton.Queued)
		time.Sleep(time.Minute - time.Since(begin) + 5*time.Second)
		q.deliver(time.Minute, singleton.Duplicate) // the queued tick is now running
		q.deliver(30*time.Second, singleton.Skipped)
		q.deliver(0, singleton.Duplicate) // already completed
		<-holder
		q.covered(interval{-time.Minute, 0}, interval{0, time.Minute})
	})
}

func TestRunWithoutATickIsNotQueued(t *testing.T) {
	inQueue(t, func(q *queued) {
		_, holder := q.hold(q.work(time.Minute))
		time.Sleep(time.Second)
		res, err := q.invoke(q.process("pod-2"), q.job, events.Tick{}, mustNotRun(t))
		q.want(res, err, singleton.Skipped)
		if q.item()["pending"] != nil {
			t.Errorf("item %v", q.item())
		}
		<-holder
	})
}

func TestQueueTakesOverFromDeadHolder(t *testing.T) {
	inQueue(t, func(q *queued) {
		q.crash("pod-1", q.job, q.scheduled(0))
		res, err := q.invoke(q.process("pod-2"), q.job, q.scheduled(time.Second), q.work(0))
		q.want(res, err, singleton.Completed)
		q.covered(interval{-time.Minute, time.Second})
		if res.Takeover == nil {
			t.Errorf("%+v", res)
		}
		q.wantEmptyQueue()
	})
}

// The holder releases before the tick can be queued, so the delivery must run the tick itself.
func TestQueueRunsTickIfHolderReleasesFirst(t *testing.T) {
	inQueue(t, func(q *queued) {
		leaves := func(r locktest.FaultRequest) bool { return strings.Contains(string(r.Body), "SET #pending = :tick") }
		_, holder := q.hold(q.work(12 * time.Second))
		q.db.Inject(locktest.Fault{Match: leaves, Kind: locktest.FaultFailBefore, Count: 4})
		time.AfterFunc(5*time.Second, func() {
			q.db.Inject(locktest.Fault{Match: leaves, Kind: locktest.FaultDelay, Wait: 2900 * time.Millisecond})
		})
		res, err := q.invoke(q.process("pod-2"), q.job, q.scheduled(time.Second), q.work(0))
		q.want(res, err, singleton.Completed)
		if res := <-holder; res.Outcome != singleton.Completed {
			t.Errorf("holder: %+v", res)
		}
		q.covered(interval{-time.Minute, 0}, interval{0, time.Second})
	})
}

func TestNextTickCoversOlderQueuedTick(t *testing.T) {
	inQueue(t, func(q *queued) {
		q.put(lockkit.Item{"pending": n(q.due.Add(time.Second).UnixMilli())})
		res, err := q.invoke(q.process("a"), q.job, q.scheduled(time.Minute), q.work(0))
		q.want(res, err, singleton.Completed)
		q.covered(interval{-time.Minute, time.Minute})
		q.wantEmptyQueue()
		if !res.RunsTick.IsZero() {
			t.Errorf("%+v", res)
		}
	})
}

func TestInvalidPendingTickIsAnErrorUnderQueueOnly(t *testing.T) {
	inQueue(t, func(q *queued) {
		q.put(lockkit.Item{"pending": s("soon")})
		res, err := q.invoke(q.process("a"), q.job, q.scheduled(0), mustNotRun(t))
		q.want(res, err, singleton.Failed)
		if !strings.Contains(err.Error(), `attribute "pending"`) {
			t.Error(err)
		}
		res, err = q.invoke(q.process("a"), spec, q.scheduled(0), sleepsFor(0))
		q.want(res, err, singleton.Completed)
	})
}

// A crash between Commit and release leaves a completed tick in the queue.
func TestCompletedQueuedTickIsIgnored(t *testing.T) {
	inQueue(t, func(q *queued) {
		waits := q.due.Add(-time.Minute) // the last completed tick
		q.put(lockkit.Item{"pending": n(waits.UnixMilli())})
		q.deliver(-time.Minute, singleton.Duplicate)
		q.deliver(-2*time.Minute, singleton.Superseded)
		res, err := q.invoke(q.process("a"), q.job, events.Tick{}, q.work(0))
		q.want(res, err, singleton.Completed)
		if len(q.ran) != 1 || q.item()["pending"] != nil {
			t.Errorf("ran %v, item %v", q.ran, q.item())
		}
		q.put(lockkit.Item{"pending": n(waits.UnixMilli())})
		q.ran = nil
		res, err = q.invoke(q.process("a"), q.job, q.scheduled(0), q.work(0))
		q.want(res, err, singleton.Completed)
		q.covered(interval{-time.Minute, 0})
		q.wantEmptyQueue()
	})
}
