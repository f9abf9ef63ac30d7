package lockkit_test

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
)

// tolerance allows for rounding errors in simulated clocks that run fast or slow.
const tolerance = 100 * time.Microsecond

// simHold tracks a lease returned to a simulated process.
type simHold struct {
	p          *simProcess
	lease      *lockkit.Lease
	limit      time.Duration // how long the lease may stay valid after a write is sent
	acquiredAt time.Time

	ctx     context.Context // from Lease.Context
	release context.CancelFunc

	// The following fields are guarded by simWorld.mu.
	releasing bool // the holder has called Release
	lapsed    bool // an earlier check found the lease invalid
	err       error
	endedAt   time.Duration
}

// watch starts tracking a lease that p acquired.
func (w *simWorld) watch(p *simProcess, l *lockkit.Lease) *simHold {
	h := &simHold{p: p, lease: l, acquiredAt: time.Now(), limit: l.Duration() - time.Duration(p.cfg.Margin*float64(l.Duration()))}
	h.ctx, h.release = l.Context(context.Background())
	w.mu.Lock()
	defer w.mu.Unlock()
	w.holds = append(w.holds, h)
	held := lockkit.AppearsHeld(l)
	w.logf("process %d: got the lock with token %d, held %v", p.id, l.Token(), held)
	w.ledger.checkAcquire(l.Owner(), l.Token(), held)
	w.step()
	return h
}

// step checks the invariants for the leases of all running processes. It runs periodically and
// after every change to the table or a process. Callers hold mu.
func (w *simWorld) step() {
	var all []claimant
	for _, h := range w.holds {
		if state, _ := h.p.status(); state != running {
			continue
		}
		if h.check(w) && !h.releasing && !w.ledger.freedByOperator(h.lease.Owner()) {
			all = append(all, claimant{h.p.id, h.lease.Owner()})
		}
	}
	for _, p := range w.peers {
		if state, _ := p.status(); state == running && p.appearsHeld() && !w.ledger.freedByOperator(p.owner) {
			all = append(all, claimant{p.id, p.owner})
		}
	}
	w.ledger.checkSingleHolder(w.now(), all)
}

// check checks the expiry invariants for one lease. It reports whether the holder still considers
// the lease valid.
func (h *simHold) check(w *simWorld) bool {
	now, confirmed := h.p.read(), h.p.confirmed[h.lease.Owner()]
	third := h.lease.Duration() / 3
	b := leaseSnapshot{
		process: h.p.id, held: lockkit.AppearsHeld(h.lease), endedBefore: h.lapsed || !h.releasing && h.ctx.Err() != nil, doneClosed: closed(h.lease.Done()),
		since: now.since(confirmed), running: now.mono.Sub(confirmed.mono), limit: h.limit,
		settled: h.settled(0),
		// The heartbeat detects a suspension within a third of the lease, unless Release has
		// stopped it.
		suspensionDetectable: now.since(confirmed) > h.limit+third && h.settled(third) && !h.clocksMayJump() && !h.releasing,
	}
	w.ledger.checkExpiry(b)
	h.lapsed = h.lapsed || !b.held
	if b.doneClosed {
		h.checkEnd(w, confirmed)
	}
	return b.held
}

// settled reports whether the process has run long enough to fire the timers that came due
// during a stall.
func (h *simHold) settled(d time.Duration) bool {
	_, since := h.p.status()
	return time.Since(since) > d+tolerance && time.Since(h.acquiredAt) > d+tolerance
}

// clocksMayJump reports whether wall clocks can jump in this simulation. A holder relies on its
// wall clock to detect that its machine was suspended, so prompt detection is not required in that
// case.
func (h *simHold) clocksMayJump() bool {
	return h.p.w.plan.Variant == forward || h.p.w.plan.Variant == backward
}

// checkEnd checks that a lease whose Done channel is closed reports a correct, unchanging error.
func (h *simHold) checkEnd(w *simWorld, confirmed reading) {
	if h.err == nil {
		h.err, h.endedAt = h.lease.Err(), w.now()
		ended, ok := errors.AsType[*lockkit.EndedError](h.err)
		if !ok {
			w.ledger.violate(endIsFinal, "process %d: Done is closed, and Err is %v", h.p.id, h.err)
			return
		}
		w.logf("process %d: token %d ended: %s", h.p.id, h.lease.Token(), ended.Reason)
		if !h.releasing {
			w.ledger.checkLoss(h.lease.Owner(), ended.Reason, h.p.disturbedSince(confirmed.at))
		}
	}
	err, cause := h.lease.Err(), context.Cause(h.ctx)
	if h.endedAt == w.now() {
		cause = h.err // the lease has just ended, so its context may not be canceled yet
	}
	w.ledger.checkEndIsFinal(h.p.id, h.err, err, cause)
}

// disturbedSince reports whether a fault has affected the process since the given time.
func (p *simProcess) disturbedSince(at time.Duration) bool {
	_, since := p.status()
	return p.disturbedAt >= at || since.Sub(p.w.began) >= at
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// runSteps performs the writes and renewals that r plans for the lease. Like a handler that
// ignores its context, it continues after the lease ends.
func (p *simProcess) runSteps(ctx context.Context, h *simHold, r simRound) {
	for _, s := range r.Steps {
		if !p.sleep(ctx, p.w.plan.units(s.After)) {
			return
		}
		p.do(ctx, h.lease, s.Do)
	}
}

func (p *simProcess) do(ctx context.Context, l *lockkit.Lease, d simOperation) {
	ctx, stop := context.WithTimeout(ctx, 3*time.Second)
	defer stop()
	switch d {
	case doRawWrite:
		p.writeRaw(ctx, l)
	case doConcurrentWrites:
		var writers sync.WaitGroup
		for i := range 4 {
			writers.Go(func() {
				for range 8 {
					switch {
					case !p.sleep(ctx, p.w.plan.unit()+stagger(i)):
					case i%2 == 0:
						p.writeRaw(ctx, l)
					default:
						p.writeWithLease(ctx, l, l.Write)
					}
				}
			})
		}
		writers.Wait()
	case doTransact:
		p.writeWithLease(ctx, l, l.Transact)
	case doWrite:
		p.writeWithLease(ctx, l, l.Write)
	case doTransactAndRenew:
		for range 3 {
			var both sync.WaitGroup
			both.Go(func() { p.writeWithLease(ctx, l, l.Transact) })
			if p.sleep(ctx, 20*time.Millisecond) {
				p.do(ctx, l, doRenew)
			}
			both.Wait()
		}
	case doRenew:
		if err := l.Renew(ctx); err == nil && !lockkit.AppearsHeld(l) {
			p.w.report(accurateResults, "a renewal of process %d reports success on a lease that has ended", p.id)
		}
	case doCheckLease:
		// Calling Err ends the lease if it is overdue. Then check that there is at most one
		// holder.
		_ = l.Err()
		p.w.mu.Lock()
		p.w.step()
		p.w.mu.Unlock()
	default:
	}
}

// rawWrite is a context key that marks requests sent without lockkit.
type rawWrite struct{}

// writeRaw calls TransactWriteItems directly, with Lease.ConditionCheck as the first action. It
// retries conflicts.
func (p *simProcess) writeRaw(ctx context.Context, l *lockkit.Lease) {
	id := p.w.newWrite()
	ctx = context.WithValue(ctx, rawWrite{}, true)
	for {
		_, err := p.client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{
			TransactItems: []types.TransactWriteItem{l.ConditionCheck(), logWrite(l, id)},
		})
		why := lockkit.WhyCancelled(err, 0)
		if why == lockkit.CancelledByConflict && p.sleep(ctx, 20*time.Millisecond) {
			continue
		}
		if state, _ := p.status(); state == dead {
			return
		}
		p.w.mu.Lock()
		defer p.w.mu.Unlock()
		p.w.ledger.checkTransaction(id, err == nil, err != nil && why == lockkit.NotCancelled)
		if why == lockkit.CancelledLeaseLost {
			p.w.ledger.checkStaleRejection(p.id, l.Owner(), l.Token())
		}
		return
	}
}

// writeWithLease sends a write with Write or Transact.
func (p *simProcess) writeWithLease(ctx context.Context, l *lockkit.Lease, send func(context.Context, ...types.TransactWriteItem) error) {
	id := p.w.newWrite()
	err := send(ctx, logWrite(l, id))
	if state, _ := p.status(); state == dead {
		return
	}
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.w.logf("process %d: transaction %d: %v", p.id, id, err)
	p.w.ledger.checkTransaction(id, err == nil, errors.Is(err, lockkit.ErrUnknownOutcome))
	if lockkit.WhyCancelled(err, 0) == lockkit.CancelledByConflict {
		p.w.ledger.checkConflict(p.id, ctx.Err() != nil || !lockkit.AppearsHeld(l))
	}
}

// newWrite returns the id of the next fenced write.
func (w *simWorld) newWrite() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fencedWrites++
	return w.fencedWrites
}

// logWrite returns a transaction action that stores the lease's owner and token and the write's ID
// in the item at logKey. The action also increments that item's write count.
func logWrite(l *lockkit.Lease, id int) types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName:                aws.String(table),
		Key:                      map[string]types.AttributeValue{"pk": s(logKey), "sk": s(logKey)},
		UpdateExpression:         aws.String("SET #by = :by, #token = :token, #id = :id ADD #n :one"),
		ExpressionAttributeNames: map[string]string{"#by": "by", "#token": "token", "#n": "n", "#id": "id"},
		ExpressionAttributeValues: map[string]types.AttributeValue{
			":by": s(l.Owner()), ":token": n(strconv.FormatInt(l.Token(), 10)), ":one": n("1"), ":id": n(strconv.Itoa(id)),
		},
	}}
}

// logState is the content of the item at logKey: the owner, token and ID of the latest fenced
// write, and the number of writes applied.
type logState struct {
	owner        string
	token, count int64
	id           int
}

func (w *simWorld) logged() logState {
	it := w.db.Item(table, map[string]types.AttributeValue{"pk": s(logKey), "sk": s(logKey)})
	number := func(name string) int64 {
		v, ok := it[name].(*types.AttributeValueMemberN)
		if !ok {
			return 0
		}
		i, _ := strconv.ParseInt(v.Value, 10, 64)
		return i
	}
	owner, _ := it["by"].(*types.AttributeValueMemberS)
	if owner == nil {
		return logState{}
	}
	return logState{owner.Value, number("token"), number("n"), int(number("id"))}
}
