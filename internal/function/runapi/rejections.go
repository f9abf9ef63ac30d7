package runapi

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
)

// rejections tracks a run's commits, checkpoints and yields that the server rejected before they
// reached the run. Clients such as fetch and curl do not fail on status 400, so the handler may
// return normally, and the tick would complete without its writes.
type rejections struct {
	mu      sync.Mutex
	open    []rejection // at most one for each route, oldest first
	settled bool        // a commit or yield has decided whether the tick completes
	looped  bool        // a loop has finished
}

type rejection struct {
	route string // "commit", "checkpoint", "yield", or "" for an unknown route
	err   error
}

// reject records the error of a request, if the request could have been meant to write or to
// keep the tick incomplete. The run itself tracks the errors that it returns.
func (r *rejections) reject(method, route string, err error) {
	failure, isAPIError := errors.AsType[*apiError](err)
	name := strings.ToLower(route)
	harmless := route == "" || strings.HasPrefix(name, "run") || strings.HasPrefix(name, "count")
	if !isAPIError || !failure.ours || harmless {
		return
	}
	err = fmt.Errorf("the run API rejected %s %.40q, and no later request corrected it: %w", method, "/"+route, err)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.looped && (route == "checkpoint" || route == "loop") { // even a valid request would write nothing
		return
	}
	if route != "commit" && route != "checkpoint" && route != "yield" {
		route = ""
	}
	r.open = slices.DeleteFunc(r.open, func(o rejection) bool { return o.route == route })
	r.open = append(r.open, rejection{route, err})
}

// accept records a successful request. A checkpoint does not correct a commit or a yield.
func (r *rejections) accept(route string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch route {
	case "commit", "yield":
		r.settled = true
	case "checkpoint":
		r.open = slices.DeleteFunc(r.open, func(o rejection) bool { return o.route == route || o.route == "" })
	}
}

// finishLoop records that the run's loop has finished, which corrects all earlier requests. A commit or
// yield can still follow.
func (r *rejections) finishLoop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open = nil
	r.looped = true
}

// uncorrected returns the error that keeps the tick incomplete: the error of an unfinished loop or
// call, or the oldest rejection. It returns nil if there is none.
func (r *rejections) uncorrected(unfinished error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.settled {
		return nil
	}
	if unfinished != nil || len(r.open) == 0 {
		return unfinished
	}
	return r.open[0].err
}

// recordRejection charges a failed request to the run in progress, if there is one.
func (s *Server) recordRejection(r *http.Request, route string, err error) {
	run, leave := s.acquireRun()
	defer leave()
	if run != nil && !run.isForEndedRun(r) {
		run.rejections.reject(r.Method, route, err)
	}
}
