package runapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/calendar"
	"github.com/solotick/solotick/internal/base/errtext"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/lockkit/singleton"
)

// loopRequest is the body of POST /loop. It either starts the loop or responds to a [loopCall].
type loopRequest struct {
	Start string // "pages" or "items"
	// The options of "items". With Tokens, the loop calls "list_page" instead of "list".
	MaxSkips    int
	Tokens      bool
	Partitioned bool
	Shared      bool
	Calendar    calendar.Calendar // set if the items are its periods

	Step int // the call that this request responds to

	// The result of "page". Next is null after the last page.
	TransactItems []transactItem
	Next          json.RawMessage
	// The result of "list". The result of "list_page" is Keys and Next.
	Keys []string
	More *bool
	// The errors of "handle". RetryAfter is in seconds, and is valid for every call.
	Skip       *string
	RetryAfter *float64

	// Failure precedes an exception that leaves the loop. It is not a response to the call.
	Failure *functionFailure
}

// loopCall is the response to POST /loop. It asks the client to call one of its functions
// ("page", "list", "list_page" or "handle"), or reports the end of the loop ("committed" or "yielded").
// "committed" means that the loop has finished; the handler's result then decides about the tick.
type loopCall struct {
	Call           string          `json:"call"`
	Step           int             `json:"step,omitempty"`
	Cursor         json.RawMessage `json:"cursor,omitempty"`     // for "page" and "list_page"
	After          string          `json:"after,omitempty"`      // for "list"
	FromFirst      bool            `json:"from_first,omitempty"` // for "list"; see [calendar.Calendar.CheckChange]
	Index          *int            `json:"index,omitempty"`      // for "handle": the position in the last list
	IdempotencyKey string          `json:"idempotency_key,omitempty"`
}

// loop runs [singleton.Pages] or [singleton.Items] as a coroutine whose functions are in the
// client. Each request resumes the coroutine until its next call.
type loop struct {
	turn   sync.Mutex // held while the coroutine runs
	resume func() (loopCall, bool)
	stop   func()

	step    int         // the call that awaits a response, or 0
	request loopRequest // the latest request
	err     error       // the coroutine's result

	failure *functionFailure // the exception with which the client left the loop
	retried bool             // the client has tried to start a second loop
	failed  atomic.Bool      // the client has left the loop, or the loop has returned an error
}

// askFunc sends a call to the client and returns the response.
type askFunc func(loopCall) (loopRequest, error)

var (
	errLoopAbandoned = errors.New("the handler returned before its loop ended: wait for its result (in Node.js, with await)")
	errNoNext        = invalid("Next is missing: must be the next cursor, or null after the last page")
)

// serveLoop handles POST /loop.
func (s *activeRun) serveLoop(body []byte) (any, error) {
	var in loopRequest
	if err := decode(body, &in); err != nil {
		return nil, err
	}

	l := &s.loop
	if in.Start == "" && in.Failure != nil {
		l.leave(in)
		return struct{}{}, nil
	}

	if in.Start != "" {
		l.turn.Lock() // the run must learn of a second loop
	} else if !l.turn.TryLock() {
		return nil, invalid("another request to /loop is in flight: a run can have only one loop")
	}
	defer l.turn.Unlock()

	switch {
	case in.Start == "" && (in.Step != l.step || l.step == 0):
		return nil, invalid(fmt.Sprintf("invalid Step %d: must be the step of the loop's unanswered call", in.Step))
	case in.Start == "":
	case l.resume != nil:
		l.retried = true
		return s.secondLoop()
	case in.Start == "pages" && (in.Tokens || in.Partitioned || in.Shared):
		return nil, invalid("Tokens, Partitioned and Shared are valid only in a loop over items")
	case in.Start == "pages":
		l.start(s.pages)
	case in.Start == "items":
		l.start(func(ask askFunc) error { return s.items(ask, in) })
	default:
		return nil, invalid(fmt.Sprintf(`invalid Start %.40q: must be "pages" or "items"`, in.Start))
	}

	l.request = in
	l.step = 0
	switch call, running := l.resume(); {
	case running:
		l.step = call.Step
		return call, nil
	case l.err == nil:
		s.rejections.finishLoop()
		return loopCall{Call: "committed"}, nil
	case errors.Is(l.err, itemloop.ErrYielded):
		s.rejections.accept("yield")
		return loopCall{Call: "yielded"}, nil
	default:
		l.failed.Store(true)
		return nil, l.err
	}
}

// leave records the client's exception. The exception can also follow the client's response to the call, if
// the response's writes were rejected, or if the handler's own timeout interrupted the request.
// It ignores any other step.
func (l *loop) leave(in loopRequest) {
	l.turn.Lock()
	defer l.turn.Unlock()

	current := in.Step == l.step || in.Step == l.request.Step
	if in.Step != 0 && current {
		l.failure = in.Failure
		l.failed.Store(true)
	}
}

// secondLoop responds to a request to start another loop.
func (s *activeRun) secondLoop() (any, error) {
	refusal := invalid("a run can have only one loop, and its loop has failed: do not catch the error")
	if l := &s.loop; l.step == 0 && l.err != nil && !errors.Is(l.err, itemloop.ErrYielded) {
		// The loop's error fails the run, so the next run resumes without repeating pages.
		return nil, l.refuse(fmt.Errorf("%s; %w", errtext.Mask(l.err.Error()), refusal))
	}
	// The run does not start a loop after one that has yielded, has finished or is still running.
	err := s.pages(func(loopCall) (loopRequest, error) { return loopRequest{}, refusal })
	if errors.Is(err, itemloop.ErrYielded) {
		return loopCall{Call: "yielded"}, nil
	}
	return nil, s.loop.refuse(cmp.Or(err, error(refusal)))
}

// refuse returns the error for a second loop. It quotes the client's exception if there is one, because
// a retry wrapper reports only its last error.
func (l *loop) refuse(reason error) error {
	if l.failure == nil {
		return invalid(reason.Error())
	}
	return invalid(l.failure.quoted() + "; a run can have only one loop: retry inside the page or item function")
}

// waitError converts a client's request to wait to an error. It returns nil if there is no request.
func (in loopRequest) waitError() error {
	if in.RetryAfter == nil {
		return nil
	}
	const longest = 100 * 365 * 24 * time.Hour // prevents an overflow
	return singleton.RetryAfter(time.Duration(min(max(*in.RetryAfter, 0), longest.Seconds()) * float64(time.Second)))
}

func (l *loop) start(run func(askFunc) error) {
	l.err = errLoopAbandoned
	l.resume, l.stop = iter.Pull(func(yield func(loopCall) bool) {
		steps := rand.IntN(1 << 30) // only keeps the leftover loop of an earlier run from responding
		l.err = run(func(call loopCall) (loopRequest, error) {
			steps++
			call.Step = steps
			if !yield(call) {
				return loopRequest{}, l.whyLeft()
			}
			return l.request, nil
		})
	})
}

// whyLeft returns the error of a call that the client never responded to. It is reported only if the handler has no
// error of its own.
func (l *loop) whyLeft() error {
	if l.failure == nil {
		return errLoopAbandoned
	}
	caught := errors.New("the handler caught its loop's error: " + l.failure.quoted())
	return l.failure.withCauses(caught)
}

// end stops the coroutine, and returns the loop's error. No request may be in flight.
func (l *loop) end() error {
	if l.stop != nil {
		l.stop()
	}
	if l.err != nil && l.failure != nil {
		return &abandonedError{error: l.err, failure: *l.failure, retried: l.retried}
	}
	return l.err
}

func (s *activeRun) pages(ask askFunc) error {
	page := &transaction{checked: -1}
	err := singleton.Pages(s.loopCtx, s.run, func(_ context.Context, cursor json.RawMessage) ([]types.TransactWriteItem, json.RawMessage, error) {
		in, err := ask(loopCall{Call: "page", Cursor: cursor})
		if err = cmp.Or(err, in.waitError()); err != nil {
			return nil, nil, err
		}
		if in.Next == nil {
			return nil, nil, errNoNext
		}
		sent, err := newTransaction(s.run, in.TransactItems)
		if err != nil {
			return nil, nil, err
		}
		page = sent
		if string(in.Next) == "null" {
			return page.items, nil, nil
		}
		return page.items, in.Next, nil
	})
	return page.error(err)
}
