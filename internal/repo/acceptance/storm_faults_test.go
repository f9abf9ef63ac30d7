package acceptance

// This file has the faults of the storm tests.

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// A storm injects random faults into jobs whose handlers follow the manual.
type storm struct {
	*simulation.Installation
	commands atomic.Int32 // in progress; see [storm.operate]

	mu      sync.Mutex
	random  *rand.Rand
	blowing bool
	counts  map[string]int // of faults and their consequences, for the log
	dead    map[*simulation.Process]bool
	frozen  map[*simulation.Process]time.Time
	sent    map[string][]string // the idempotency keys that the API has received for each "JOB/ROW"
}

func inStorms(t *testing.T, options simulation.Options, test func(*storm)) {
	t.Helper()
	slow.SkipIfShort(t)
	t.Parallel()

	first := seed.First(t)
	for n := range uint64(seed.Cases(t, 2)) {
		t.Run(fmt.Sprint(first+n), func(t *testing.T) {
			simulation.Run(t, options, func(s *simulation.Installation) {
				w := &storm{
					Installation: s, random: rand.New(rand.NewPCG(first+n, 0)), counts: map[string]int{}, sent: map[string][]string{},
					dead: map[*simulation.Process]bool{}, frozen: map[*simulation.Process]time.Time{},
				}
				test(w)
				w.logCounts()
			})
		})
	}
}

func (w *storm) logCounts() {
	for _, e := range w.Alerts() {
		if e.Action == alert.Trigger {
			w.count("pages", 1)
		}
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.Logf("counts: %v", w.counts)
}

func (w *storm) count(name string, n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.counts[name] += n
}

// chance reports whether a fault occurs.
func (w *storm) chance(probability float64, fault string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.blowing || w.random.Float64() >= probability {
		return false
	}
	w.counts[fault]++
	return true
}

func (w *storm) upTo(d time.Duration) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Duration(w.random.Int64N(int64(d))) + 1
}

// disrupt may kill or freeze the handler's process shortly, or hang until a timeout or a stop. It returns an
// error if the handler must end.
func (w *storm) disrupt(ctx context.Context, job string, probability float64) error {
	process := simulation.ProcessOf(ctx)
	shortly := func(fault func()) {
		time.AfterFunc(w.upTo(300*time.Millisecond), func() {
			w.mu.Lock()
			defer w.mu.Unlock()
			fault()
		})
	}

	switch {
	case w.chance(probability, "kills"):
		if process == nil { // only a stack's job has a process
			return simulation.ErrKilled
		}
		shortly(func() {
			w.dead[process] = true
			process.Kill()
		})
	case process != nil && w.chance(probability, "freezes"):
		d := w.upTo(4 * time.Minute)
		shortly(func() {
			w.frozen[process] = time.Now().Add(d)
			process.Stall(d)
		})
	case w.chance(probability/4, "stops"):
		w.Go(func() { //nolint:contextcheck // the operator is not part of the run
			w.operate("stop " + job + " --yes")
			time.Sleep(time.Minute)
			w.operate("resume " + job)
		})
		<-ctx.Done()
	case w.chance(probability/4, "timeouts"):
		<-ctx.Done()
	}
	return ctx.Err()
}

// operate runs a command, which fails if its run has ended or the table is down. It suspends the faults of single
// requests, because the simulated CLI has no connection that a fault could close.
func (w *storm) operate(line string) {
	w.commands.Add(1)
	defer w.commands.Add(-1)
	w.Shell(line)
}

// work takes time, and reports whether the process is still alive. A frozen process continues without checking ctx.
func (w *storm) work(ctx context.Context) (alive bool) {
	time.Sleep(100 * time.Millisecond)
	process := simulation.ProcessOf(ctx)
	w.mu.Lock()
	thaw := w.frozen[process]
	w.mu.Unlock()
	time.Sleep(time.Until(thaw))

	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.dead[process]
}

// send calls an API that can fail before it applies the request.
func (w *storm) send(ctx context.Context, job, row, key string) error {
	if err := w.disrupt(ctx, job, 0.02); err != nil {
		return err
	}
	if !w.work(ctx) || w.chance(0.02, "api_errors") {
		return simulation.ErrDown
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.sent[job+"/"+row] = append(w.sent[job+"/"+row], key)
	return nil
}

func (w *storm) keysOf(job, row string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.sent[job+"/"+row]
}

// throttleBriefly may throttle the whole table for a few seconds.
func (w *storm) throttleBriefly() {
	if w.chance(0.03, "table_throttles") {
		time.AfterFunc(w.upTo(8*time.Second), w.DB.Inject(dynamotest.Fault{Kind: dynamotest.FaultThrottle, Count: -1}))
	}
}

func (w *storm) disruptRequests() {
	for name, fault := range map[string]dynamotest.Fault{
		"throttles":      {Kind: dynamotest.FaultThrottle},
		"lost_responses": {Kind: dynamotest.FaultDropAnswer},
		"server_errors":  {Kind: dynamotest.FaultFailBefore},
		"late_requests":  {Kind: dynamotest.FaultLate, Wait: w.upTo(90 * time.Second)},
		"slow_responses": {Kind: dynamotest.FaultDelayAnswer, Wait: w.upTo(8 * time.Second)},
	} {
		fault.Count = -1
		fault.Match = func(dynamotest.FaultRequest) bool { return w.commands.Load() == 0 && w.chance(0.02, name) }
		w.DB.Inject(fault)
	}
}

// transit returns the delay of each copy of an event.
func (w *storm) transit([]byte) []time.Duration {
	switch {
	case w.chance(0.03, "lost_events"):
		return nil
	case w.chance(0.15, "duplicate_events"):
		return []time.Duration{w.upTo(time.Second), w.upTo(time.Second), w.upTo(30 * time.Minute)}
	case w.chance(0.05, "late_events"):
		return []time.Duration{w.upTo(30 * time.Minute)}
	}
	return []time.Duration{50 * time.Millisecond}
}

func (w *storm) setBlowing(blowing bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.blowing = blowing
}

// blow runs four hours of faults, with one table outage, and then two calm hours.
func (w *storm) blow() {
	outageAfter := w.upTo(3 * time.Hour)
	outageLasts := w.upTo(30*time.Minute) + time.Minute

	w.Until(simulation.Night.Add(10 * time.Minute))
	w.disruptRequests()
	w.Edit(func() { w.Transit = w.transit })
	w.setBlowing(true)

	w.Pass(outageAfter)
	endOutage := w.TableOutage()
	w.Pass(outageLasts)
	endOutage()

	w.Until(simulation.Night.Add(4 * time.Hour))
	w.setBlowing(false)
	w.Until(simulation.Night.Add(6*time.Hour + 15*time.Minute))
	w.TakeObserverErrors()
}
