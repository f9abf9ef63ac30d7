package lockkit_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit"
)

// simProcess is a simulated process with a machine and a LockTable. It acts as the LockTable's
// HTTP client.
type simProcess struct {
	*machine
	w      *simWorld
	id     int
	slot   int
	cfg    procPlan
	client *dynamodb.Client
	locks  *lockkit.LockTable

	// The following fields are guarded by simWorld.mu.
	sends           map[string]reading // when each record version was first sent
	confirmed       map[string]reading // send time of the latest confirmed version, by owner
	disturbedAt     time.Duration      // time of the last fault
	faulty          int                // requests in flight that have an injected fault
	stallAfterWrite time.Duration      // stall duration after the next write, or 0
	contends        *contention        // the acquire in progress
	conflicts       map[string]int     // consecutive conflicts, by operation
	inFlight        map[string]int     // requests in flight, by lease
	burst           int                // requests since burstAt
	burstAt         time.Duration
	retryAt         time.Duration // when the last conflict may be retried, or 0 after the next request
	done            chan struct{} // closed when its goroutine has returned
}

// reading holds the simulation time and a process's monotonic and wall clocks at one moment.
type reading struct {
	at         time.Duration
	mono, wall time.Time
}

func (p *simProcess) read() reading {
	mono, wall := p.now()
	return reading{p.w.now(), mono, wall}
}

// since returns the time elapsed since the earlier reading on the monotonic clock or the wall
// clock, whichever is greater.
func (r reading) since(earlier reading) time.Duration {
	return max(r.mono.Sub(earlier.mono), r.wall.Sub(earlier.wall))
}

var (
	errGone            = errors.New("the process is gone")
	errConnectionReset = errors.New("connection reset by peer")
)

// detached returns a context for a request that outlives its sender.
func detached(ctx context.Context) context.Context { return context.WithoutCancel(ctx) }

func (w *simWorld) newProcess(slot int, cfg procPlan) *simProcess {
	p := &simProcess{
		machine: newMachine(cfg.rate(), cfg.Offset, rand.NewPCG(w.plan.Seed, uint64(slot)), w.finished), w: w, slot: slot, cfg: cfg,
		sends: map[string]reading{}, confirmed: map[string]reading{}, conflicts: map[string]int{}, inFlight: map[string]int{}, done: make(chan struct{}),
	}
	p.client = dynamodb.New(dynamodb.Options{
		Region: "us-east-1", Credentials: credentials.NewStaticCredentialsProvider("sim", "sim", ""),
		HTTPClient: p, Retryer: aws.NopRetryer{}, DisableValidateResponseChecksum: true,
	})
	options := []lockkit.Option{
		lockkit.WithSafetyMargin(cfg.Margin),
		lockkit.WithTakeoverDelay(w.plan.units(cfg.Delay)),
		lockkit.WithPollInterval(w.plan.units(cfg.Interval)),
	}
	if cfg.Adaptive {
		options = append(options, lockkit.WithAdaptivePolling())
	}
	if cfg.Expiry {
		options = append(options, lockkit.WithClockExpiry(w.skew))
	}
	var err error
	if p.locks, err = lockkit.New(p.client, table, options...); err != nil {
		panic(err)
	}
	lockkit.SetClock(p.locks, p.clock())
	w.mu.Lock()
	defer w.mu.Unlock()
	p.id = len(w.processes)
	w.processes = append(w.processes, p)
	w.alive[slot] = p
	return p
}

// Do sends a request asynchronously and waits for the response or cancellation. A stalled
// process receives the response after it resumes.
func (p *simProcess) Do(req *http.Request) (*http.Response, error) {
	if !p.waitUntilRunning() {
		return nil, errGone
	}
	r, err := readRequest(req)
	if err != nil {
		return nil, err
	}
	defer p.writing(r)()
	fault := p.w.sent(p, r)
	responses := make(chan simResponse, 1)
	p.w.network.Go(func() { responses <- p.w.transmit(p, r, req, fault) })
	a := simResponse{err: context.Canceled}
	select {
	case a = <-responses:
	case <-req.Context().Done():
		a.err = req.Context().Err()
	}
	if !p.waitUntilRunning() {
		return nil, errGone
	}
	if a.err != nil && req.Context().Err() != nil {
		select {
		case a = <-responses: // the response arrived while the process was stalled
		default:
		}
	}
	p.w.delivered(p, r, a, fault)
	if a.err != nil {
		return nil, a.err
	}
	return a.response(req), nil
}

// minConflictPause is the lock's shortest pause after a conflict, less a margin for a fast clock.
const minConflictPause = 4 * time.Millisecond

// countRequest adds a request to burst, unless it follows a conflict and a pause. The lock retries conflicts at a fixed
// pace, so their number grows with the lease. Callers hold mu.
func (p *simProcess) countRequest(now time.Duration) {
	if now-p.burstAt > p.w.plan.Lease {
		p.burst = 0
		p.burstAt = now
	}

	if p.retryAt == 0 || now < p.retryAt {
		p.burst++
	}
	p.retryAt = 0
}

// writing counts a lease's request as in flight until the returned function is called.
func (p *simProcess) writing(r *simRequest) (done func()) {
	owner := r.holder()
	if owner == "" || r.raw {
		return func() {}
	}
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.inFlight[owner]++
	p.w.ledger.checkWritesInFlight(p.id, p.inFlight[owner])
	return func() {
		p.w.mu.Lock()
		defer p.w.mu.Unlock()
		p.inFlight[owner]--
	}
}

// transmit delivers a request to the endpoint, applying the fault.
func (w *simWorld) transmit(p *simProcess, r *simRequest, req *http.Request, fault activeFault) simResponse {
	time.Sleep(p.cfg.Out + stagger(p.slot))
	switch fault.kind {
	case serverError:
		return failure(http.StatusInternalServerError, "InternalServerError")
	case throttled:
		return failure(http.StatusBadRequest, "ProvisionedThroughputExceededException")
	case conflicts:
		return conflictOf(r)
	case lostRequest:
		<-req.Context().Done()
		return simResponse{err: req.Context().Err()}
	case lateRequest:
		w.network.Go(func() {
			time.Sleep(fault.wait)
			w.apply(p, r, req)
		})
		return simResponse{err: errConnectionReset}
	case slowRequest:
		time.Sleep(fault.wait)
	default:
	}
	a := w.apply(p, r, req)
	switch fault.kind {
	case connectionReset:
		return simResponse{err: errConnectionReset}
	case lostResponse:
		<-req.Context().Done()
		return simResponse{err: req.Context().Err()}
	case slowResponse:
		time.Sleep(fault.wait)
	case omittedItem:
		a = a.withoutItem()
	default:
	}
	time.Sleep(p.cfg.Back + stagger(p.slot))
	return a
}

// conflictOf returns a transaction conflict response for r.
func conflictOf(r *simRequest) simResponse {
	switch r.operation {
	case "TransactWriteItems":
		return cancelledBy(len(r.TransactItems), 0)
	case "UpdateItem":
		return failure(http.StatusBadRequest, "TransactionConflictException")
	default:
		return failure(http.StatusBadRequest, "ThrottlingException")
	}
}

// contention is an acquire in progress.
type contention struct {
	since time.Duration
	extra time.Duration // added to the wait limit, for poll intervals and network latency
}

// kill terminates a process and schedules its replacement. Callers hold mu.
func (w *simWorld) kill(p *simProcess, idle int) {
	if p.freeze(dead) {
		w.logf("process %d: dies", p.id)
		w.spawn(p.slot, p.cfg, idle)
	}
}

// run runs the process until it dies or ctx is canceled.
func (p *simProcess) run(ctx context.Context) {
	defer close(p.done)
	for i := 0; ctx.Err() == nil; i++ {
		r := p.cfg.Rounds[i%len(p.cfg.Rounds)]
		if l := p.contend(ctx, r); l != nil {
			h := p.w.watch(p, l)
			p.runSteps(ctx, h, r)
			if !p.endRound(ctx, h, r) {
				return
			}
		}
		if !p.sleep(ctx, p.w.plan.units(r.Idle+2)) {
			return
		}
	}
}

// contend tries to acquire the lock, using r.Method and r.Timeout. It returns nil on failure.
func (p *simProcess) contend(ctx context.Context, r simRound) *lockkit.Lease {
	w := p.w
	acquireCtx, stop := context.WithTimeout(ctx, w.plan.units(r.Timeout))
	defer stop()
	duration := max(w.plan.Lease*time.Duration(r.Lease)/4, lockkit.MinLease)
	c := &contention{since: w.now(), extra: w.plan.units(p.cfg.Interval) + 8*(p.cfg.Out+p.cfg.Back)}
	var opts []lockkit.AcquireOption
	if !p.cfg.Adaptive {
		opts = append(opts, lockkit.PollAtRenewals())
	}
	switch r.Method {
	case byGiveUpWhenAlive:
		opts = append(opts, lockkit.GiveUpWhenAlive())
	case byGiveUpOnSchedule:
		opts = append(opts, lockkit.GiveUpOnSchedule())
	case byTryAcquire:
		c.extra += w.plan.Lease / 2
	default:
	}
	w.mu.Lock()
	p.contends = c
	changes := w.ledger.changes
	w.mu.Unlock()
	get := func() (*lockkit.Lease, error) { return p.locks.Acquire(acquireCtx, name, duration, opts...) }
	if r.Method == byTryAcquire {
		get = func() (*lockkit.Lease, error) {
			for {
				l, err := p.locks.TryAcquire(acquireCtx, name, duration, opts...)
				held := errors.Is(err, lockkit.ErrHeld) || errors.Is(err, lockkit.ErrAbandoned)
				if l != nil || !held || !p.sleep(acquireCtx, w.plan.Lease/4) {
					return l, err
				}
			}
		}
	}
	l, err := get()
	w.mu.Lock()
	defer w.mu.Unlock()
	p.contends = nil
	if state, _ := p.status(); err == nil || state == dead {
		return l
	}
	held, ok := errors.AsType[*lockkit.HeldError](err)
	switch {
	case ok && held.Alive && r.Method == byGiveUpWhenAlive:
		w.ledger.checkAlive(p.id, w.ledger.changes-changes)
	case ok || errors.Is(err, lockkit.ErrAbandoned) || acquireCtx.Err() != nil || p.disturbedSince(c.since):
	default:
		w.ledger.violate(accurateResults, "an acquire of process %d failed without a fault: %v", p.id, err)
	}
	return nil
}

// endRound releases the lease or crashes the process, as r.End specifies. It reports whether the
// process is still alive.
func (p *simProcess) endRound(ctx context.Context, h *simHold, r simRound) bool {
	w := p.w
	if !p.waitUntilRunning() {
		return false
	}
	defer h.release()
	w.mu.Lock()
	if r.End == endDie && ctx.Err() == nil {
		w.kill(p, r.Idle)
		w.mu.Unlock()
		return false
	}
	h.releasing = true
	w.mu.Unlock()
	releaseCtx := context.WithoutCancel(ctx)
	if r.End == endReleaseCancelled {
		var cancel context.CancelFunc
		releaseCtx, cancel = context.WithCancel(releaseCtx)
		cancel()
	}
	err := h.lease.Release(releaseCtx)
	if state, _ := p.status(); state == dead {
		return false
	}
	w.mu.Lock()
	w.logf("process %d: released token %d: %v", p.id, h.lease.Token(), err)
	if err == nil {
		w.ledger.checkRelease(h.lease.Owner())
		if lockkit.AppearsHeld(h.lease) {
			w.ledger.violate(endIsFinal, "process %d still holds a released lease", p.id)
		}
	}
	w.mu.Unlock()
	if r.End != endReleaseTwice {
		return true
	}
	if again := h.lease.Release(releaseCtx); err == nil && again != nil && p.waitUntilRunning() {
		w.report(accurateResults, "process %d: a repeated release returned %v, want nil", p.id, again)
	}
	return true
}

func (w *simWorld) report(of invariant, format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ledger.violate(of, format, args...)
}
