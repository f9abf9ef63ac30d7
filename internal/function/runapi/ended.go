package runapi

import (
	"errors"
	"net/http"
	"sync/atomic"
)

// This file keeps the work of one run out of the next run. Lambda reuses the handler's process, so a task
// that outlives its handler, or a cached result of current(), can reach the server during a later run.

// runHeader names the run that a request belongs to. It is optional, because an AWS SDK does not send it.
const runHeader = "Solotick-Run"

var (
	errEndedRun     = reject("NoRun", "an earlier run was used after it ended: finish all work before the handler returns, and call current() in each invocation")
	errOnlyEndedRun = errors.New("the handler used only an earlier run: call current() in each invocation")
	errUnawaited    = errors.New("the handler returned before its loop, commit or checkpoint ended: await the call")
)

// usage is what the handler's process has done with its own run, and with earlier runs.
type usage struct {
	own     atomic.Bool  // a request was meant for this run
	ended   atomic.Bool  // a commit, checkpoint or loop was meant for an earlier run
	pending atomic.Int64 // the calls that the client has begun and not ended
}

// isForEndedRun reports whether a request names another run.
func (s *activeRun) isForEndedRun(r *http.Request) bool {
	id := r.Header.Get(runHeader)
	return id != "" && id != s.id
}

// admit rejects the request of an ended run.
func (s *activeRun) admit(r *http.Request, route string) error {
	switch {
	case !s.isForEndedRun(r):
		s.usage.own.Store(true)
	case route != "count": // a late count is harmless and often not awaited, so an error would end the process
		s.usage.ended.Store(true)
		return errEndedRun
	}
	return nil
}

// trackCall counts a call that the client has begun (1) or ended (-1) in the run with the given ID.
func (s *activeRun) trackCall(id string, change int64) {
	switch {
	case id == s.id:
		s.usage.pending.Add(change)
	case change > 0:
		s.usage.ended.Store(true)
	}
}

// check returns an error if a handler that has returned cannot have done its work. An earlier run's leftover
// task does not fail a handler that has asked for its own run.
func (u *usage) check() error {
	switch {
	case u.ended.Load() && !u.own.Load():
		return errOnlyEndedRun
	case u.pending.Load() > 0:
		return errUnawaited
	default:
		return nil
	}
}
