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

	"github.com/solotick/solotick/lockkit/singleton"
)

// runInfo is what a program may know of its run. What there is not is null.
type runInfo struct {
	Tick       *time.Time `json:"tick"`
	Since      *time.Time `json:"since"`
	Cursor     *string    `json:"cursor"`
	CursorTick *time.Time `json:"cursor_tick"`
	Attempt    int        `json:"attempt"` // 0: unknown
	Token      int64      `json:"token"`
	// Held is ready to be the first of one's own TransactItems.
	Held transactItem `json:"held"`
}

func newRunInfo(run *singleton.Run) *runInfo {
	known := func(t time.Time) *time.Time {
		if t.IsZero() {
			return nil
		}
		return &t
	}
	f := &runInfo{
		Tick: known(run.Tick), Since: known(run.Since), CursorTick: known(run.CursorTick),
		Attempt: run.Attempt, Token: run.Token(), Held: held(run),
	}
	if run.Cursor != "" {
		f.Cursor = &run.Cursor
	}
	return f
}

// writes are the body of a commit, a checkpoint or a TransactWriteItems.
type writes struct {
	TransactItems []transactItem
	// Cursor is where the next run goes on after a checkpoint.
	Cursor             string `json:",omitempty"`
	ClientRequestToken string `json:",omitempty"`
	ignored
}

// ignored are parameters that ask for more in an answer than can be known.
type ignored struct {
	ReturnConsumedCapacity      string `json:",omitempty"`
	ReturnItemCollectionMetrics string `json:",omitempty"`
}

// serve does what a request for a run asks for, and returns the answer.
func (s *activeRun) serve(what, cursor string, body []byte) (any, error) {
	switch what {
	case "run":
		return newRunInfo(s.run), nil
	case "count":
		return struct{}{}, s.count(body)
	default:
		return struct{}{}, s.transact(what, cursor, body)
	}
}

// transact is a fenced transaction: a commit, a checkpoint, or a TransactWriteItems for
// DynamoDB. It goes on when its sender has given up: an SDK asks again under the same token.
func (s *activeRun) transact(what, cursor string, body []byte) error {
	var in writes
	if err := decode(body, &in); err != nil {
		return err
	}
	if what != "checkpoint" && in.Cursor != "" {
		return errCursor
	}
	in.Cursor = cmp.Or(in.Cursor, cursor) // that of an SDK, whose requests have no place for it
	t, err := newTransaction(s.run, in.TransactItems)
	if err != nil {
		return err
	}
	return s.tokens.once(in.ClientRequestToken, &in, func() error {
		switch what {
		case "commit":
			return t.error(s.run.Commit(s.ctx, t.items...))
		case "checkpoint":
			return t.error(s.run.Checkpoint(s.ctx, in.Cursor, t.items...))
		default:
			return t.error(s.run.Write(s.ctx, t.items...))
		}
	})
}

var errCursor = invalid("Cursor is for a checkpoint, which has an address of its own")

// count adds to the run's counts.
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

// decode reads a request. An unknown parameter is refused: without its items,
// or without a condition, a write would be another one.
func decode(body []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	err := d.Decode(into)
	if err == nil {
		if _, more := d.Token(); !errors.Is(more, io.EOF) {
			err = errors.New("something follows the JSON object")
		}
	}
	if errors.Is(err, io.EOF) {
		err = errors.New("the body is empty: expected a JSON object")
	}
	if err != nil {
		return refusal("SerializationException", fmt.Sprintf("the request cannot be read: %v", err))
	}
	return nil
}

const (
	// tokenLife is how long DynamoDB knows a request token.
	tokenLife = 10 * time.Minute
	// maxTokens is how many of them are kept; the oldest go first.
	maxTokens = 10_000
)

// tokens are the transactions of a run by their request tokens. An SDK sends a call that
// takes long once more under the same token: that one gets the answer to the first.
type tokens struct {
	mu    sync.Mutex
	of    map[string]*call
	order []string // of those that succeeded, oldest first
}

// call is one transaction.
type call struct {
	sum    [sha256.Size]byte // of what it asked for
	answer func() error      // does it once, and waits where that is under way
	at     time.Time         // when it succeeded
}

// once does what a call asks for, unless one with the same token does, or has done, so.
func (t *tokens) once(token string, asked any, do func() error) error {
	if token == "" {
		return do()
	}
	text, err := json.Marshal(asked) // sorts the maps, whose order may differ
	if err != nil {
		return err
	}
	sum := sha256.Sum256(text)
	t.mu.Lock()
	c := t.of[token]
	if c == nil {
		c = &call{sum: sum}
		c.answer = sync.OnceValue(func() error { return t.answered(token, c, do()) })
		if t.of == nil {
			t.of = map[string]*call{}
		}
		t.of[token] = c
	}
	t.mu.Unlock()
	if c.sum != sum {
		return refusal("IdempotentParameterMismatchException", "The provided client token was already used with a different request")
	}
	return c.answer()
}

// answered keeps a call that succeeded for as long as DynamoDB would, and forgets one that
// failed, as DynamoDB does. It returns the call's error.
func (t *tokens) answered(token string, c *call, err error) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err != nil {
		delete(t.of, token)
		return err
	}
	c.at = time.Now()
	t.order = append(t.order, token)
	for len(t.order) > maxTokens || c.at.Sub(t.of[t.order[0]].at) > tokenLife {
		delete(t.of, t.order[0])
		t.order = t.order[1:]
	}
	return nil
}
