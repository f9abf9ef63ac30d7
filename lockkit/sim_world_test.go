package lockkit_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit/locktest"
)

// simWorld holds the table, the processes and the network of one simulation. It runs inside a
// synctest bubble.
type simWorld struct {
	plan  simPlan
	db    *locktest.DB
	began time.Time
	skew  time.Duration // value for WithClockExpiry

	finished chan struct{}                          // closed at the end, so that dead processes' goroutines exit
	network  sync.WaitGroup                         // requests and responses in flight
	actors   sync.WaitGroup                         // goroutines of the simulated processes
	spawn    func(slot int, cfg procPlan, idle int) // starts a process

	mu              sync.Mutex // lock before any lease or machine mutex; never held while waiting
	ledger          *ledger
	processes       []*simProcess // includes dead processes
	alive           []*simProcess // current process for each entry of plan.Procs
	peers           []*simPeer
	holds           []*simHold
	activeFaults    []*ongoingFault
	openTransaction []*openTransaction
	overlaps        int  // writes that overlapped a transaction
	fencedWrites    int  // number of fenced writes so far
	faultsOver      bool // no more faults will be injected
	trace           []string
}

// activeFault is the fault applied to one request.
type activeFault struct {
	kind faultKind
	wait time.Duration
}

// ongoingFault is a faultPlan that has started, together with the processes that it affects.
type ongoingFault struct {
	faultPlan
	affects func(*simProcess) bool
	count   int
}

func (w *simWorld) now() time.Duration { return time.Since(w.began) }

// logf adds a line to the trace that is printed if the test fails. Callers hold mu.
func (w *simWorld) logf(format string, args ...any) {
	w.trace = append(w.trace, fmt.Sprintf("%10s  ", w.now().Round(10*time.Microsecond))+fmt.Sprintf(format, args...))
}

// sent records a request and returns the fault to apply.
func (w *simWorld) sent(p *simProcess, r *simRequest) activeFault {
	now := p.read()
	w.mu.Lock()
	defer w.mu.Unlock()
	if v := r.version(); v != "" {
		if _, again := p.sends[v]; !again {
			p.sends[v] = now
		}
	}
	w.ledger.sent(p.id, r.operation, r.Key["pk"].S, r.version(), r.owner())
	if !r.raw { // the limit applies only to the lock's own requests
		p.countRequest(w.now())
	}
	if w.ledger.exceedsRequestLimit(p.id, p.burst) {
		// Kill the process, because virtual time cannot advance while it is in a busy loop.
		p.freeze(dead)
	}
	if p.stallAfterWrite > 0 && r.writes() && p.freeze(stalled) {
		w.logf("process %d: stalls after sending", p.id)
		time.AfterFunc(p.stallAfterWrite, p.thaw)
		p.stallAfterWrite = 0
	}
	for _, h := range w.activeFaults {
		if !h.affects(p) || !h.All && h.Reads == r.writes() {
			continue
		}
		if h.count++; h.count%h.Every == 0 {
			kind := h.Kinds[h.count/h.Every%len(h.Kinds)]
			if kind == noFault {
				return activeFault{}
			}
			p.disturbedAt = w.now()
			p.faulty++
			if h.Brief {
				return activeFault{kind, time.Duration(h.Wait) * 2 * time.Millisecond}
			}
			return activeFault{kind, w.plan.units(h.Wait)}
		}
	}
	return activeFault{}
}

// delivered records that a process received a response. If the response shows that one of the
// process's writes succeeded, the expiry checks measure the lease from when that write was first
// sent.
func (w *simWorld) delivered(p *simProcess, r *simRequest, a simResponse, fault activeFault) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if fault.kind != noFault {
		p.disturbedAt = w.now()
		p.faulty--
	}
	if a.Type == "TransactionConflictException" {
		p.retryAt = w.now() + minConflictPause
	}
	if a.err == nil {
		version := ""
		if a.status == http.StatusOK {
			version = r.version()
		}
		if returned := a.item(); version == "" {
			version = returned["rvn"].S
		}
		if sent, own := p.sends[version]; own {
			owner := w.ledger.versions[version]
			if known, ok := p.confirmed[owner]; !ok || sent.at > known.at {
				p.confirmed[owner] = sent
			}
		}
	}
	if w.faultsOver || fault.kind != noFault {
		w.logf("process %d: %s returned %d %s %v %v", p.id, r.operation, a.status, a.Type, a.err, fault.kind)
	}
	w.step()
}

// apply executes a request against the in-memory DynamoDB and checks the resulting changes.
func (w *simWorld) apply(p *simProcess, r *simRequest, req *http.Request) simResponse {
	w.mu.Lock()
	defer w.mu.Unlock()
	if rejection, ok := w.admit(p, r); !ok {
		return rejection
	}
	before, written := w.item(), w.logged()
	res, err := w.db.Do(r.clone(req))
	if err == nil {
		defer func() { _ = res.Body.Close() }()
	}
	a := readResponse(res, err)
	if !r.writes() || a.status != http.StatusOK {
		return a
	}
	if after := w.item(); after != before {
		w.logf("process %d: %v", p.id, after)
		w.ledger.wrote(lockWrite{w.now(), p.id, before, after})
	}
	if log := w.logged(); log.count != written.count {
		w.logf("process %d: fenced write %d with token %d", p.id, log.id, log.token)
		w.ledger.commit(log.id, log.owner, log.token, before)
	}
	w.step()
	return a
}

// item returns the current lock state.
func (w *simWorld) item() lockState { return stateOf(w.db.Item(table, key())) }

// editItem changes the item directly, as an operator or another client does.
func (w *simWorld) editItem(change func(map[string]types.AttributeValue) map[string]types.AttributeValue) {
	it := w.db.Item(table, key())
	var err error
	if changed := change(maps.Clone(it)); changed != nil {
		maps.Copy(changed, key())
		err = w.db.Put(table, changed)
	} else {
		err = w.db.Delete(table, key())
	}
	if err != nil {
		panic(err)
	}
}

// affected returns a function that reports whether a process matches a fault's target, such as
// targetHolder. The holder is determined when affected is called. Callers hold mu.
func (w *simWorld) affected(target int) func(*simProcess) bool {
	holder := noProcess
	if t := w.ledger.ownerships[w.ledger.item.owner]; t != nil {
		holder = t.process
	}
	switch target {
	case targetAll:
		return func(*simProcess) bool { return true }
	case targetHolder:
		return func(p *simProcess) bool { return p.id == holder }
	case targetOthers:
		return func(p *simProcess) bool { return p.id != holder }
	default:
		return func(p *simProcess) bool { return p.slot == target }
	}
}

// injectFaults starts each planned fault and event at its scheduled time. It returns after
// plan.Span has elapsed.
func (w *simWorld) injectFaults(ctx context.Context) {
	type moment struct {
		at int
		do func()
	}
	var all []moment
	for _, t := range w.plan.Faults {
		h := &ongoingFault{faultPlan: t}
		all = append(all, moment{t.From, func() {
			h.affects = w.affected(t.Target)
			w.activeFaults = append(w.activeFaults, h)
			w.logf("FAULT %v", t)
		}}, moment{t.From + t.For, func() {
			w.activeFaults = slices.DeleteFunc(w.activeFaults, func(other *ongoingFault) bool { return other == h })
		}})
	}
	for _, e := range w.plan.Events {
		all = append(all, moment{e.At, func() { w.applyEvent(e) }})
	}
	slices.SortStableFunc(all, func(a, b moment) int { return a.at - b.at })
	for _, m := range all {
		if m.at >= w.plan.Span || !elapse(ctx, time.Until(w.began.Add(w.plan.units(m.at)))) {
			break
		}
		w.mu.Lock()
		m.do()
		w.step()
		w.mu.Unlock()
	}
	elapse(ctx, time.Until(w.began.Add(w.plan.units(w.plan.Span))))
}

// elapse sleeps on synctest time, independent of any machine's clock.
func elapse(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// maxConflicts returns how many times in a row a process's write can be rejected with a
// transaction conflict. In the next conflict, the other write is rejected instead. Without this
// limit, transactions that use Lease.ConditionCheck could block renewals until a short lease
// expires.
func (p simPlan) maxConflicts() int {
	if p.Lease < 2*time.Second {
		return 1
	}
	return 2
}

// openTransaction is a transaction that the endpoint has begun and not yet committed.
type openTransaction struct {
	p      *simProcess
	r      *simRequest
	lostTo *simRequest // the conflicting write that won, if any
}

// admit reports whether to execute a request. As in DynamoDB, a transaction takes time, and
// either of two overlapping writes to an item may be rejected. Callers hold mu, which admit
// releases during the transaction.
func (w *simWorld) admit(p *simProcess, r *simRequest) (rejection simResponse, ok bool) {
	if !r.writes() || w.plan.TransactionTime == 0 {
		return simResponse{}, true
	}
	in := func(t *openTransaction) bool { return t.lostTo == nil && t.r.overlaps(r) }
	if i := slices.IndexFunc(w.openTransaction, in); i >= 0 {
		other := w.openTransaction[i]
		w.overlaps++
		mine, theirs := p.conflicts[r.operation], other.p.conflicts[other.r.operation]
		most := w.plan.maxConflicts()
		switch {
		case r.ClientRequestToken != "" && r.ClientRequestToken == other.r.ClientRequestToken:
			return failure(http.StatusBadRequest, "TransactionInProgressException"), false
		case mine < most && (theirs >= most || w.overlaps%2 == 0):
			w.logf("process %d: %s conflicts with a transaction of process %d", p.id, r.operation, other.p.id)
			p.conflicts[r.operation]++
			return r.conflict(other.r), false
		}
		for _, t := range w.openTransaction {
			if in(t) {
				t.lostTo = r
			}
		}
	}
	if len(r.TransactItems) > 0 {
		t := &openTransaction{p: p, r: r}
		w.openTransaction = append(w.openTransaction, t)
		w.mu.Unlock()
		time.Sleep(w.plan.TransactionTime)
		w.mu.Lock()
		w.openTransaction = slices.DeleteFunc(w.openTransaction, func(u *openTransaction) bool { return u == t })
		if t.lostTo != nil {
			w.logf("process %d: its transaction conflicts with %s", p.id, t.lostTo.operation)
			p.conflicts[r.operation]++
			return r.conflict(t.lostTo), false
		}
	}
	p.conflicts[r.operation] = 0
	return simResponse{}, true
}

// keys returns the partition keys of the items that the request writes or checks.
func (r *simRequest) keys() []string {
	keys := []string{r.Key["pk"].S}
	for _, i := range r.TransactItems {
		keys = append(keys, i.key())
	}
	return keys
}

func (r *simRequest) overlaps(other *simRequest) bool {
	return slices.ContainsFunc(r.keys(), func(k string) bool { return k != "" && slices.Contains(other.keys(), k) })
}

// conflict returns the error response for r if it conflicts with the other request.
func (r *simRequest) conflict(other *simRequest) simResponse {
	if len(r.TransactItems) == 0 {
		return failure(http.StatusBadRequest, "TransactionConflictException")
	}
	var where []int
	for i, item := range r.TransactItems {
		if slices.Contains(other.keys(), item.key()) {
			where = append(where, i)
		}
	}
	return cancelledBy(len(r.TransactItems), where...)
}
