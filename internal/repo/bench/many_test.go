//go:build bench

package bench

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
)

// TestManyLeases renews 10,000 leases in one process, in real time, against an
// endpoint with 10 ms of latency.
func TestManyLeases(t *testing.T) {
	many, lease := scaled(10_000, 100), 20*time.Second
	hold := scaled(2*lease, time.Second)
	w := &writeGaps{Client: clientOf(&stubEndpoint{wait: 10 * time.Millisecond}), last: map[string]time.Time{}, worst: map[string]time.Duration{}}
	locks, err := lockkit.New(w, lockTable)
	if err != nil {
		t.Fatal(err)
	}
	late := timerDelay()
	held := make([]*lockkit.Lease, many)
	inParallel(100, many, func(i int) {
		l, err := locks.Acquire(t.Context(), fmt.Sprintf("many-%d", i), lease)
		if err != nil {
			t.Error(err)
		}
		held[i] = l
	})
	if t.Failed() {
		return
	}
	acquired, busy := late(), cpu()
	time.Sleep(hold)
	busy = cpu() - busy
	lost := 0
	for _, l := range held {
		if l.Err() != nil {
			lost++
		}
	}
	worst := ratio(w.worstGap(), lease)
	report(t, row{
		goalLeases, fmt.Sprintf("%d leases of %s in one process, for %s", many, lease, hold), "0 lost, worst gap ≤ 0.50 lease",
		fmt.Sprintf("%d lost, worst gap %.3f lease, %.2f cores busy", lost, worst, ratio(busy, hold)), check(lost == 0 && worst <= 0.5),
	})
	report(t, row{
		goalLeases, "  control: delay of a plain timer in this process", "",
		fmt.Sprintf("%.3f lease (%.3f while acquiring)", ratio(late(), lease), ratio(acquired, lease)), control,
	})
	inParallel(100, many, func(i int) {
		if err := held[i].Release(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// timerDelay runs a 10 ms timer in a loop. The returned function reports the timer's longest
// delay, which shows how much machine load delays renewals.
func timerDelay() (worst func() time.Duration) {
	const every = 10 * time.Millisecond
	var latest atomic.Int64
	var timer *time.Timer
	due := time.Now().Add(every)
	var mu sync.Mutex
	mu.Lock()
	defer mu.Unlock()
	timer = time.AfterFunc(every, func() {
		mu.Lock()
		defer mu.Unlock()
		now := time.Now()
		latest.Store(max(latest.Load(), int64(now.Sub(due))))
		due = now.Add(every)
		timer.Reset(every)
	})
	return func() time.Duration { return time.Duration(latest.Load()) }
}

// writeGaps records the longest time between successful writes of each lock.
type writeGaps struct {
	*dynamodb.Client
	mu    sync.Mutex
	last  map[string]time.Time
	worst map[string]time.Duration
}

func (w *writeGaps) UpdateItem(ctx context.Context, in *dynamodb.UpdateItemInput, opts ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) {
	sent := time.Now()
	out, err := w.Client.UpdateItem(ctx, in, opts...)
	if pk, ok := in.Key["pk"].(*types.AttributeValueMemberS); ok && err == nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		if last, ok := w.last[pk.Value]; ok {
			w.worst[pk.Value] = max(w.worst[pk.Value], sent.Sub(last))
		}
		w.last[pk.Value] = sent
	}
	return out, err
}

// worstGap returns the longest gap between writes to any one lock, including the time since
// its last write.
func (w *writeGaps) worstGap() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	var worst time.Duration
	for lock, last := range w.last {
		worst = max(worst, w.worst[lock], time.Since(last))
	}
	return worst
}

// inParallel calls f for 0 to n-1, with a limit on concurrent calls.
func inParallel(limit, n int, f func(int)) {
	var wg sync.WaitGroup
	for first := range limit {
		wg.Go(func() {
			for i := first; i < n; i += limit {
				f(i)
			}
		})
	}
	wg.Wait()
}

// TestIdleLease measures the memory used by idle leases whose holders watch for lease loss. The
// result includes the client's allocations but not the lock names.
func TestIdleLease(t *testing.T) {
	many := scaled(10_000, 100)
	locks, err := lockkit.New(clientOf(&stubEndpoint{}), lockTable)
	if err != nil {
		t.Fatal(err)
	}
	names := make([]string, many)
	for i := range names {
		names[i] = fmt.Sprintf("idle-%d", i)
	}
	held, signals := make([]*lockkit.Lease, many), make([]<-chan struct{}, many)
	hold := func(name string) *lockkit.Lease {
		l, err := locks.Acquire(t.Context(), name, lockkit.MaxLease)
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	if err := hold("warm").Release(t.Context()); err != nil { // exclude the SDK's one-time allocations
		t.Fatal(err)
	}
	heap, goroutines := inUse()
	for i, name := range names {
		held[i] = hold(name)
		signals[i] = held[i].Done()
	}
	more, running := inUse()
	each := float64(more-heap) / float64(many)
	report(t, row{
		usage, fmt.Sprintf("a held, idle lease with loss signal, of %d", many), "",
		fmt.Sprintf("%.0f B heap, %d goroutines in total", each, running-goroutines), control,
	})
	for _, l := range held {
		if err := l.Release(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	runtime.KeepAlive(signals)
}

// inUse returns the live heap size and the number of goroutines.
func inUse() (heap int64, goroutines int) {
	runtime.GC()
	runtime.GC() // free objects that the first collection only queued
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc), runtime.NumGoroutine()
}
