package dynamotest

import (
	"net/http"
	"sync"
	"time"
)

// FaultKind selects the effect of an injected [Fault].
type FaultKind int

const (
	// FaultNone lets the request proceed normally. In a [Request], it means that no fault was
	// applied. In a [Fault], use it to observe requests through Match.
	FaultNone FaultKind = iota
	// FaultFailBefore returns 500 InternalServerError without applying the request.
	FaultFailBefore
	// FaultDropAnswer applies the request, waits for [Fault.Wait], and then drops the connection
	// without responding.
	FaultDropAnswer
	// FaultDelay delays the request by [Fault.Wait]. If the context is canceled during the
	// delay, the request is not applied.
	FaultDelay
	// FaultDelayAnswer applies the request and delays the response by [Fault.Wait]. Canceling
	// the context during the delay does not undo the write.
	FaultDelayAnswer
	// FaultLate simulates a request that arrives after the client has given up. It drops the
	// connection immediately. A timer applies the request after [Fault.Wait], even if the
	// context is canceled.
	FaultLate
	// FaultBlackHole blocks the request until its context is canceled. The request is not
	// applied.
	FaultBlackHole
	// FaultThrottle returns ProvisionedThroughputExceededException, or [Fault.Code] if set. If
	// Code is empty, a batch with several actions partially succeeds instead. The first action
	// is applied, and the rest are returned as unprocessed.
	FaultThrottle
	// FaultConflict simulates a conflict with a concurrent transaction. A transaction fails with
	// TransactionCanceledException, and its first action has the reason TransactionConflict.
	// Other requests fail with TransactionConflictException.
	FaultConflict
	// FaultError returns an error with the fault's Code, Message and Status.
	FaultError
)

// String returns the name of the kind without the Fault prefix.
func (k FaultKind) String() string {
	names := [...]string{"None", "FailBefore", "DropAnswer", "Delay", "DelayAnswer", "Late", "BlackHole", "Throttle", "Conflict", "Error"}
	if k < 0 || int(k) >= len(names) {
		return "Unknown"
	}
	return names[k]
}

// Fault describes a failure to inject into matching requests. The zero value matches the next
// request and has no effect.
type Fault struct {
	// Operation is the API operation to match, such as "UpdateItem". If empty, all operations
	// match.
	Operation string
	// Table is compared with [Request.Table]. If empty, all tables match.
	Table string
	// Match is an optional filter, called once for each request that matches Operation and
	// Table. Calls are serialized. Match must not use the DB.
	Match func(FaultRequest) bool
	// Skip is the number of matching requests to ignore before the fault applies.
	Skip int
	// Count is the number of requests to affect. Zero means one, and a negative value means
	// unlimited.
	Count int
	// Kind is the effect on each affected request.
	Kind FaultKind
	// Wait is the delay for kinds that use one. In a synctest bubble, the delay is in virtual
	// time.
	Wait time.Duration
	// Code, Message and Status override the error response of FaultError, FaultFailBefore and
	// FaultThrottle. FaultError defaults to InternalServerError with status 500, or to status
	// 400 if Code is set.
	Code, Message string
	Status        int
}

// FaultRequest is the request passed to [Fault.Match].
type FaultRequest struct {
	Operation string
	Table     string
	// Body is the JSON request body. It must not be modified.
	Body []byte
}

// faultList holds the active faults in injection order.
type faultList struct {
	mu     sync.Mutex
	active []*activeFault
}

type activeFault struct {
	Fault
	skip, left int // matching requests still to skip and to affect; left < 0 means no limit
}

// Inject adds a fault and returns a function that removes it. Calling that function again has no
// effect.
//
// If several faults match a request, only the fault that was injected first applies, and only
// its Count decreases. A request that a fault ignores because of Skip is offered to the next
// fault.
func (db *DB) Inject(f Fault) (remove func()) {
	a := &activeFault{Fault: f, skip: f.Skip, left: f.Count}
	if f.Count == 0 {
		a.left = 1
	}
	l := &db.faults
	l.mu.Lock()
	defer l.mu.Unlock()
	l.active = append(l.active, a)
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.drop(a)
	}
}

func (l *faultList) drop(a *activeFault) {
	for i, other := range l.active {
		if other == a {
			l.active = append(l.active[:i:i], l.active[i+1:]...)
			return
		}
	}
}

// take returns the fault for a request and decrements its count. It returns the zero Fault if
// none applies.
func (l *faultList) take(r FaultRequest) Fault {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range l.active {
		if !a.matches(r) {
			continue
		}
		if a.skip > 0 {
			a.skip--
			continue
		}
		if a.left > 0 {
			a.left--
			if a.left == 0 {
				l.drop(a)
			}
		}
		return a.Fault
	}
	return Fault{}
}

func (f Fault) matches(r FaultRequest) bool {
	return (f.Operation == "" || f.Operation == r.Operation) &&
		(f.Table == "" || f.Table == r.Table) &&
		(f.Match == nil || f.Match(r))
}

// response returns the fault's error response, or nil if this kind of fault does not return an
// error. The call is nil if the request could not be decoded.
func (f Fault) response(c call) *serviceError {
	var e *serviceError
	switch f.Kind {
	case FaultFailBefore:
		e = newError(codeInternal, "Internal server error")
		e.status = http.StatusInternalServerError
	case FaultThrottle:
		e = newError(codeThroughput, "The level of configured provisioned throughput for the table was exceeded. Consider increasing your provisioning level with the UpdateTable API.")
	case FaultConflict:
		if t, ok := c.(actionCall); ok {
			reasons := noReasons(max(t.actions(), 1))
			reasons[0] = cancellationReason{Code: "TransactionConflict", Message: "Transaction is ongoing for the item"}
			return canceled(reasons)
		}
		return newError(codeConflict, "Transaction is ongoing for the item")
	case FaultError:
		e = newError(codeInternal, "Internal server error")
		if f.Code == "" {
			e.status = http.StatusInternalServerError
		}
	default:
		return nil
	}

	if f.Code != "" {
		e.code = f.Code
	}
	if f.Message != "" {
		e.message = f.Message
	}
	if f.Status != 0 {
		e.status = f.Status
	}
	return e
}
