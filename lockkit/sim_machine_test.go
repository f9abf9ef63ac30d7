package lockkit_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
)

// runState is the state of a simulated machine.
type runState int

const (
	running   runState = iota
	stalled            // the process stalls, but its clocks run
	suspended          // the process and its monotonic clock both stop
	dead               // permanently stopped
)

// machine simulates one process's clocks and scheduler on synctest time. While the machine is
// stopped, its timers do not fire and waitUntilRunning blocks.
type machine struct {
	began time.Time
	rate  float64 // clock speed relative to synctest time

	mu           sync.Mutex // no other mutex is locked while mu is held
	offset       time.Duration
	state        runState
	since        time.Time     // when the machine stopped running
	suspendedFor time.Duration // total time suspended
	thawed       chan struct{} // closed when the machine resumes; nil while it runs
	thawedAt     time.Time
	timers       map[*simTimer]struct{}
	rng          *rand.Rand
	finished     <-chan struct{} // closed after the simulation, to unblock dead processes
}

func newMachine(rate float64, offset time.Duration, rng rand.Source, finished <-chan struct{}) *machine {
	return &machine{began: time.Now(), rate: rate, offset: offset, timers: map[*simTimer]struct{}{}, rng: rand.New(rng), finished: finished}
}

// clock returns the machine's clock for lockkit.
func (m *machine) clock() lockkit.Clock {
	return lockkit.Clock{
		Now:       m.now,
		AfterFunc: func(d time.Duration, f func()) lockkit.Timer { return m.afterFunc(d, f) },
		Sleep:     m.sleep,
		Random:    m.random,
	}
}

func (m *machine) random() float64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.rng.Float64()
}

// now reads both clocks.
func (m *machine) now() (mono, wall time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.mono(), m.began.Round(0).Add(m.scaled(time.Since(m.began)) + m.offset)
}

// mono reads the monotonic clock. Callers hold mu.
func (m *machine) mono() time.Time {
	runTime := time.Since(m.began) - m.suspendedFor
	if m.state == suspended {
		runTime -= time.Since(m.since)
	}
	return time.Unix(1<<30, 0).Add(m.scaled(runTime))
}

func (m *machine) scaled(d time.Duration) time.Duration {
	return time.Duration(float64(d) * m.rate)
}

// freeze stops the process, unless it is stopped already.
func (m *machine) freeze(how runState) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state == dead || m.state != running && how != dead {
		return false
	}
	if m.state == running {
		m.since, m.thawed = time.Now(), make(chan struct{})
	}
	m.state = how
	for t := range m.timers {
		t.stop()
	}
	return true
}

// thaw resumes the process and fires overdue timers.
func (m *machine) thaw() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state == running || m.state == dead {
		return
	}
	if m.state == suspended {
		m.suspendedFor += time.Since(m.since)
	}
	m.state, m.thawedAt = running, time.Now()
	close(m.thawed)
	for t := range m.timers {
		t.arm()
	}
}

// jump moves the wall clock by d.
func (m *machine) jump(d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.offset += d
}

// status returns the state and the time when the process last resumed.
func (m *machine) status() (state runState, since time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state, m.thawedAt
}

// pending is the number of timers that are set.
func (m *machine) pending() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.timers)
}

// waitUntilRunning blocks while the process is stalled or suspended, and then returns true. If the
// process is dead, it blocks until the simulation ends and returns false.
func (m *machine) waitUntilRunning() bool {
	for {
		m.mu.Lock()
		state, thawed := m.state, m.thawed
		m.mu.Unlock()
		switch state {
		case running:
			return true
		case dead:
			<-m.finished
			return false
		default:
			select {
			case <-thawed:
			case <-m.finished:
				return false
			}
		}
	}
}

func (m *machine) sleep(ctx context.Context, d time.Duration) bool {
	fired := make(chan struct{})
	t := m.afterFunc(d, func() { close(fired) })
	defer t.Stop()
	select {
	case <-fired:
		return m.waitUntilRunning()
	case <-ctx.Done():
		m.waitUntilRunning()
		return false
	case <-m.finished: // a dead process's timers never fire
		return false
	}
}

// simTimer is a timer on the machine's monotonic clock. It fires only while the machine runs.
type simTimer struct {
	m    *machine
	f    func()
	due  time.Time
	real *time.Timer
}

func (m *machine) afterFunc(d time.Duration, f func()) *simTimer {
	t := &simTimer{m: m, f: f}
	t.Reset(d)
	return t
}

// Stop behaves like time.Timer.Stop.
func (t *simTimer) Stop() bool {
	t.m.mu.Lock()
	defer t.m.mu.Unlock()
	_, active := t.m.timers[t]
	delete(t.m.timers, t)
	t.stop()
	return active
}

// Reset behaves like time.Timer.Reset.
func (t *simTimer) Reset(d time.Duration) bool {
	t.m.mu.Lock()
	defer t.m.mu.Unlock()
	_, active := t.m.timers[t]
	t.m.timers[t] = struct{}{}
	t.due = t.m.mono().Add(max(d, 0))
	t.stop()
	t.arm()
	return active
}

// stop cancels the underlying timer. Callers of stop and arm hold the machine's mu.
func (t *simTimer) stop() {
	if t.real != nil {
		t.real.Stop()
	}
}

func (t *simTimer) arm() {
	if t.m.state != running {
		return // thaw starts the timer when the machine resumes
	}
	left := float64(t.due.Sub(t.m.mono())) / t.m.rate
	t.real = time.AfterFunc(time.Duration(max(left, 0))+1, t.fire)
}

func (t *simTimer) fire() {
	t.m.mu.Lock()
	_, active := t.m.timers[t]
	ready := active && t.m.state == running
	if ready && t.m.mono().Before(t.due) {
		t.arm() // fired early because of a Reset or rounding
		ready = false
	}
	if ready {
		delete(t.m.timers, t)
	}
	t.m.mu.Unlock()
	if ready {
		t.f()
	}
}

// simPeer simulates a lock client written in another language. It uses only the attributes that
// all such clients share.
type simPeer struct {
	*machine
	w     *simWorld
	id    int
	cfg   peerPlan
	count int

	// The following fields are guarded by simWorld.mu.
	owner string // "" while the peer is waiting for the lock
	sent  time.Time
	seen  string // the last observed owner and version
	since time.Time
}

func (w *simWorld) newPeer(cfg peerPlan) *simPeer {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := &simPeer{machine: newMachine(1+float64(cfg.Rate)/1000, 0, rand.NewPCG(w.plan.Seed, 0), w.finished), w: w, id: 1000 + len(w.peers), cfg: cfg}
	w.peers = append(w.peers, p)
	return p
}

// appearsHeld reports whether the peer considers itself the holder. Callers hold mu.
func (p *simPeer) appearsHeld() bool {
	now, _ := p.now()
	return p.owner != "" && now.Sub(p.sent) < p.w.plan.Lease*9/10
}

// run repeatedly acquires, holds and leaves the lock until ctx is canceled.
func (p *simPeer) run(ctx context.Context) {
	third := p.w.plan.Lease / 3
	for p.sleep(ctx, third) {
		if !p.contend() {
			continue
		}
		for range p.cfg.Renewals {
			if !p.sleep(ctx, third) || !p.renew() {
				break
			}
		}
		p.leave(p.cfg.Dies && ctx.Err() == nil)
	}
	p.leave(false)
}

// contend acquires the lock if it is free or has not been renewed for a whole lease.
func (p *simPeer) contend() bool {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	now, _ := p.now()
	it := p.w.item()
	if it.owner != "" {
		if seen := it.owner + it.version; seen != p.seen {
			p.seen, p.since = seen, now
			return false
		}
		if now.Sub(p.since) < it.lease {
			return false
		}
	}
	p.count++
	p.owner, p.sent = fmt.Sprintf("peer%d-%d", p.id, p.count), now
	p.write(func(item map[string]types.AttributeValue) {
		maps.Copy(item, map[string]types.AttributeValue{
			"_type": s("LOCK"), "owner": s(p.owner), "leaseMs": n(strconv.FormatInt(p.w.plan.Lease.Milliseconds(), 10)),
			"rvn": s(p.owner + "-0"), "fence": n(strconv.FormatInt(it.token+1, 10)),
		})
	})
	return true
}

func (p *simPeer) renew() bool {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	now, _ := p.now()
	if p.w.item().owner != p.owner || now.Sub(p.sent) >= p.w.plan.Lease*9/10 {
		return false
	}
	p.count++
	p.sent = now
	p.write(func(item map[string]types.AttributeValue) { item["rvn"] = s(fmt.Sprintf("%s-%d", p.owner, p.count)) })
	return true
}

// leave releases the lock. If the dies argument is true, it only stops renewing.
func (p *simPeer) leave(dies bool) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if !dies && p.owner != "" && p.w.item().owner == p.owner {
		p.write(func(item map[string]types.AttributeValue) {
			delete(item, "owner")
			delete(item, "leaseMs")
			delete(item, "holder")
		})
	}
	p.owner = ""
}

// write changes the item. Callers hold mu.
func (p *simPeer) write(change func(map[string]types.AttributeValue)) {
	before := p.w.item()
	p.w.editItem(func(item map[string]types.AttributeValue) map[string]types.AttributeValue {
		if item == nil {
			item = map[string]types.AttributeValue{}
		}
		change(item)
		return item
	})
	p.w.logf("peer %d: %v", p.id, p.w.item())
	p.w.ledger.wrote(lockWrite{p.w.now(), p.id, before, p.w.item()})
	p.w.step()
}
