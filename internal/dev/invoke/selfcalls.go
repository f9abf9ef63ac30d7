package invoke

import (
	"encoding/json"
	"slices"
	"sync"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/lockkit/singleton"
)

const skippedSelfCallWarning = `Warning: the function invoked itself, but that call was skipped as a duplicate, so its work was not done. ` +
	`In that call, remove the event's "tick" field, or add any field if the event has no "tick". ` +
	`Use the InvocationType "Event", because a synchronous call can wait for its caller's lock.`

// selfCalls detects that a function's call to itself was skipped as a duplicate. It is safe for
// concurrent use. An invocation can end before its call is recorded.
type selfCalls struct {
	mu                sync.Mutex
	calls, duplicates []string // request IDs
}

// record notes an invocation that the function requested. The playground has no other function to invoke.
func (s *selfCalls) record(requestID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls = append(s.calls, requestID)
}

func (s *selfCalls) observe(e lambda.Event) {
	if e.Kind != lambda.EventEnded || !isDuplicate(*e.Result) {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.duplicates = append(s.duplicates, e.RequestID)
}

func (s *selfCalls) skipped() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.duplicates, func(id string) bool { return slices.Contains(s.calls, id) })
}

// isDuplicate also compares the request ID, because a handler's own response can have an outcome.
func isDuplicate(response lambda.Result) bool {
	var r singleton.Result
	return json.Unmarshal(response.Payload, &r) == nil && r.Outcome == singleton.Duplicate && r.RequestID == response.RequestID
}
