package runapi

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"
)

// writes is the request body of a commit, checkpoint or TransactWriteItems call.
type writes struct {
	TransactItems []transactItem
	// Cursor is the position that the next run resumes from.
	Cursor             string `json:",omitempty"`
	ClientRequestToken string `json:",omitempty"`
	ignored
}

// ignored holds the parameters that request consumed capacity and item collection metrics. The
// server accepts them but does not return those metrics.
type ignored struct {
	ReturnConsumedCapacity      string `json:",omitempty"`
	ReturnItemCollectionMetrics string `json:",omitempty"`
}

// serve handles a POST request and returns the response.
func (s *activeRun) serve(operation, cursor string, body []byte) (any, error) {
	if err := s.failed(); err != nil {
		return nil, err
	}

	switch operation {
	case "yield":
		return struct{}{}, s.yield(cursor, body)
	case "loop":
		return s.serveLoop(body)
	case "count":
		return struct{}{}, s.count(body)
	default:
		return struct{}{}, s.transact(operation, cursor, body)
	}
}

// transact performs a fenced commit, checkpoint or TransactWriteItems call. The transaction
// continues if the client disconnects, so that the SDK's retry with the same
// ClientRequestToken can receive the result.
func (s *activeRun) transact(operation, cursor string, body []byte) error {
	var in writes
	if err := decode(body, &in); err != nil {
		return err
	}
	if operation != "checkpoint" && in.Cursor != "" {
		return errCursor
	}
	in.Cursor = cmp.Or(in.Cursor, cursor) // SDK clients pass the cursor in the path
	t, err := newTransaction(s.run, in.TransactItems)
	if err != nil {
		return err
	}
	return s.tokens.once(in.ClientRequestToken, &in, func() error {
		switch operation {
		case "commit":
			return t.error(s.run.Commit(s.ctx, t.items...))
		case "checkpoint":
			return t.error(s.run.Checkpoint(s.ctx, in.Cursor, t.items...))
		default:
			return t.error(s.run.Write(s.ctx, t.items...))
		}
	})
}

var errCursor = invalid("Cursor is valid only in a request to /checkpoint")

// yield leaves the rest of the tick to the next run. It has no effect after a commit.
func (s *activeRun) yield(cursor string, body []byte) error {
	if cursor != "" {
		return errCursor
	}
	if len(body) > 0 {
		if err := decode(body, &struct{}{}); err != nil {
			return err
		}
	}
	_ = s.run.Yield() // the run records the yield, so the handler can return normally
	return nil
}

// count handles POST /count. It adds the numbers in the body, such as {"orders": 7}, to the
// counters in the run's result.
func (s *activeRun) count(body []byte) error {
	var counts map[string]int
	if err := decode(body, &counts); err != nil {
		return err
	}
	if counts == nil {
		return invalid(`expected a JSON object such as {"orders": 7}`)
	}
	for name, n := range counts {
		s.run.Count(name, n)
	}
	return nil
}

// decode parses a request and rejects unknown parameters. Ignoring a misspelled condition or
// item list would change the write's meaning.
func decode(body []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	err := d.Decode(into)
	if err == nil {
		if _, more := d.Token(); !errors.Is(more, io.EOF) {
			err = errors.New("unexpected data after the JSON object")
		}
	}
	if errors.Is(err, io.EOF) {
		err = errors.New("the body is empty: expected a JSON object")
	}
	if err != nil {
		return reject("SerializationException", fmt.Sprintf("invalid request: %v", err))
	}
	return nil
}

const (
	// tokenLife is how long DynamoDB remembers a request token.
	tokenLife = 10 * time.Minute
	// maxTokens is the maximum number of request tokens that a run remembers. The oldest are
	// evicted first.
	maxTokens = 10_000
)

// tokens deduplicates a run's transactions by request token. A retry receives the result of
// the original request.
type tokens struct {
	mu      sync.Mutex
	byToken map[string]*call
	order   []string // request tokens of successful transactions, oldest first
}

// call records a transaction that was sent with a ClientRequestToken, so that a retry can
// receive the same result.
type call struct {
	sum  [sha256.Size]byte // hash of the request
	done chan struct{}     // closed when err is final
	err  error
	at   time.Time // when it succeeded
}

// once runs the do function, unless a request with the same token is in flight or has
// succeeded. In that case, it returns the earlier request's result.
func (t *tokens) once(token string, request any, do func() error) error {
	if token == "" {
		return do()
	}
	text, err := json.Marshal(request) // sorts map keys, which a retry may send in a different order
	if err != nil {
		return err
	}
	sum := sha256.Sum256(text)

	c, isNew := t.start(token, sum)
	if c.sum != sum {
		return reject("IdempotentParameterMismatchException", "The provided client token was already used with a different request")
	}
	if !isNew {
		<-c.done
		return c.err
	}

	defer t.finish(token, c)
	c.err = do()
	return c.err
}

// errAborted remains the result of a call that panics.
var errAborted = errors.New("the original request was aborted")

// start returns the token's call. If the call is new, the caller must finish it.
func (t *tokens) start(token string, sum [sha256.Size]byte) (c *call, isNew bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if earlier := t.byToken[token]; earlier != nil {
		return earlier, false
	}

	if t.byToken == nil {
		t.byToken = map[string]*call{}
	}
	c = &call{sum: sum, done: make(chan struct{}), err: errAborted}
	t.byToken[token] = c
	return c, true
}

// finish passes a call's result to the requests that wait for it. Like DynamoDB, it remembers only
// successful calls.
func (t *tokens) finish(token string, c *call) {
	t.mu.Lock()
	defer t.mu.Unlock()
	close(c.done)
	if c.err != nil {
		delete(t.byToken, token)
		return
	}

	c.at = time.Now()
	t.order = append(t.order, token)
	for len(t.order) > maxTokens || c.at.Sub(t.byToken[t.order[0]].at) > tokenLife {
		delete(t.byToken, t.order[0])
		t.order = t.order[1:]
	}
}
