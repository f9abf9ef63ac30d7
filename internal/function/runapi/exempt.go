package runapi

import (
	"context"
	"net/http"
	"sync/atomic"
)

// forwardExempt forwards a write that [Config.Unfenced] exempts from fencing. It first checks the
// lease, to detect a process that stalled and lost the lock.
//
//nolint:contextcheck // the check uses the run's context, because other writes share it
func (s *Server) forwardExempt(w http.ResponseWriter, r *http.Request, run *activeRun, body []byte) error {
	checkLease := func() error { return run.run.Write(run.ctx) }
	if err := run.leaseCheck.do(r.Context(), checkLease); err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(run.ctx, cancel)() // cancel the request when the run ends, because the run waits for it
	return s.upstream.forward(w, r.WithContext(ctx), body)
}

// sharedCheck lets concurrent exempt writes share one lease check.
//
// A lease sends one request at a time. With a check for each write, many writes would be forwarded just
// as their clients time out. The clients' retries would then repeat those writes.
type sharedCheck struct {
	turn    chan struct{} // full while a caller runs a check or reads the result
	started atomic.Int64  // the number of checks so far
	result  error         // of the newest check; guarded by turn
}

func newSharedCheck() *sharedCheck { return &sharedCheck{turn: make(chan struct{}, 1)} }

// do returns the result of a check that started after do was called. A check that is already in flight
// does not count, because DynamoDB may have evaluated it before a takeover.
//
// Canceling ctx ends the wait for another caller's check. It does not interrupt the caller's own check.
func (c *sharedCheck) do(ctx context.Context, check func() error) error {
	startedOnArrival := c.started.Load()

	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}

	if c.started.Load() == startedOnArrival {
		c.started.Add(1)
		c.result = check()
	}
	return c.result
}
