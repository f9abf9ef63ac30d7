package dynamotest

import (
	"crypto/sha256"
	"encoding/json"
	"slices"
	"strings"
	"time"
)

type transactGetRequest struct {
	capacityRequest
	TransactItems []struct{ Get *getRequest }
}

func (r *transactGetRequest) tableName() string {
	if len(r.TransactItems) == 0 || r.TransactItems[0].Get == nil {
		return ""
	}
	return r.TransactItems[0].Get.tableName()
}

func (r *transactGetRequest) actions() int { return len(r.TransactItems) }

func (r *transactGetRequest) run(db *DB) (any, error) {
	if err := r.checkCapacity(); err != nil {
		return nil, err
	}
	if err := checkActions(len(r.TransactItems)); err != nil {
		return nil, err
	}

	var out struct {
		Responses        []itemResponse
		ConsumedCapacity []consumedCapacity `json:",omitempty"`
	}
	read := make(map[string]float64)
	var tables []string
	seen := make(map[string]bool, len(r.TransactItems))
	for _, a := range r.TransactItems {
		if a.Get == nil {
			return nil, validation("The parameter 'Get' is required but was not present in the request")
		}
		a.Get.dropUnused(a.Get.ProjectionExpression)
		t, key, whole, part, err := a.Get.lookup(db)
		if err != nil {
			return nil, err
		}

		id := t.itemID(key)
		if seen[id] {
			return nil, validation("Transaction request cannot include multiple operations on one item")
		}
		seen[id] = true

		if len(part) == 0 {
			part = nil // unlike GetItem, omit an item whose projection is empty
		}
		out.Responses = append(out.Responses, itemResponse{Item: part})
		if !slices.Contains(tables, t.name) {
			tables = append(tables, t.name)
		}
		read[t.name] += 2 * readUnits(whole.size(), true)
	}

	out.ConsumedCapacity = r.reports(tables, read, nil)
	return &out, nil
}

const (
	maxActions          = 100
	maxTransactionBytes = 4 << 20
)

type transactWriteRequest struct {
	capacityRequest
	ClientRequestToken string
	TransactItems      []transactAction
	sum                [sha256.Size]byte // hash of the request body
}

func (r *transactWriteRequest) UnmarshalJSON(text []byte) error {
	type fields transactWriteRequest
	r.sum = sha256.Sum256(text)
	return json.Unmarshal(text, (*fields)(r))
}

// transactAction is one action; exactly one member is set.
type transactAction struct {
	ConditionCheck *checkRequest  `json:",omitempty"`
	Put            *putRequest    `json:",omitempty"`
	Update         *updateRequest `json:",omitempty"`
	Delete         *deleteRequest `json:",omitempty"`
}

// checkRequest is a condition on an item that the transaction does not write.
type checkRequest struct {
	conditional
	Key wireItem
}

func (r *checkRequest) change(db *DB) (change, error) {
	if r.ConditionExpression == nil {
		return change{}, validation("The parameter 'ConditionExpression' is required but was not present in the request")
	}
	c, b, err := r.prepare(db, false)
	if err != nil {
		return c, err
	}
	if err := b.unused(); err != nil {
		return c, err
	}
	c.key, err = r.Key.decodeKey(c.table)
	c.next = func(old item) (item, error) { return old, nil }
	return c, err
}

func (a transactAction) change(db *DB) (change, error) {
	set := 0
	for _, is := range [...]bool{a.ConditionCheck != nil, a.Put != nil, a.Update != nil, a.Delete != nil} {
		if is {
			set++
		}
	}
	switch {
	case set != 1:
		return change{}, validation("TransactItems can only contain one of Check, Put, Update or Delete")
	case a.ConditionCheck != nil:
		return a.ConditionCheck.change(db)
	case a.Put != nil:
		put := *a.Put
		put.dropUnused(put.ConditionExpression)
		return put.change(db)
	case a.Delete != nil:
		remove := *a.Delete
		remove.dropUnused(remove.ConditionExpression)
		return remove.change(db)
	case a.Update.UpdateExpression == nil:
		return change{}, validation("The parameter 'UpdateExpression' is required but was not present in the request")
	default:
		c, _, err := a.Update.change(db)
		return c, err
	}
}

func (a transactAction) tableName() string {
	switch {
	case a.ConditionCheck != nil:
		return a.ConditionCheck.tableName()
	case a.Put != nil:
		return a.Put.tableName()
	case a.Update != nil:
		return a.Update.tableName()
	case a.Delete != nil:
		return a.Delete.tableName()
	default:
		return ""
	}
}

func (r *transactWriteRequest) tableName() string {
	if len(r.TransactItems) == 0 {
		return ""
	}
	return r.TransactItems[0].tableName()
}

func (r *transactWriteRequest) actions() int { return len(r.TransactItems) }

func (r *transactWriteRequest) writes() {}

// transactResponse is the response to a write transaction.
type transactResponse struct {
	ConsumedCapacity []consumedCapacity `json:",omitempty"`
	repeated         bool               // deduplicated by its request token
}

func (a *transactResponse) repeats() bool { return a.repeated }

func (r *transactWriteRequest) run(db *DB) (any, error) {
	if err := r.checkCapacity(); err != nil {
		return nil, err
	}
	if err := checkActions(len(r.TransactItems)); err != nil {
		return nil, err
	}
	changes, err := r.changes(db)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	done, err := db.tokens.seen(r, now)
	if err != nil {
		return nil, err
	}
	if done {
		return &transactResponse{ConsumedCapacity: r.cost(changes, true), repeated: true}, nil
	}
	after, err := computeAll(changes)
	if err != nil {
		return nil, err
	}
	out := &transactResponse{ConsumedCapacity: r.cost(changes, false)}
	for i, c := range changes {
		c.table.apply(c.key, after[i])
	}
	db.tokens.remember(r, now)
	return out, nil
}

func checkActions(n int) error {
	switch {
	case n == 0:
		return validation("1 validation error detected: Value '[]' at 'transactItems' failed to satisfy constraint: Member must have length greater than or equal to 1")
	case n > maxActions:
		return validation("1 validation error detected: Value '[...]' at 'transactItems' failed to satisfy constraint: Member must have length less than or equal to %d", maxActions)
	default:
		return nil
	}
}

// changes validates the transaction's actions and returns one change for each. It rejects multiple
// actions on the same item.
func (r *transactWriteRequest) changes(db *DB) ([]change, error) {
	changes := make([]change, len(r.TransactItems))
	seen := make(map[string]bool, len(changes))
	for i, a := range r.TransactItems {
		c, err := a.change(db)
		if err != nil {
			return nil, err
		}
		id := c.table.itemID(c.key)
		if seen[id] {
			return nil, validation("Transaction request cannot include multiple operations on one item")
		}
		changes[i] = c
		seen[id] = true
	}
	return changes, nil
}

// itemID returns an item identifier that is unique across tables.
func (t *table) itemID(key item) string {
	names := make([]string, 0, 2)
	for _, a := range t.key.attributes() {
		names = append(names, a.name)
	}
	return t.name + "\x00" + key.texts(names)
}

// computeAll returns the new version of every item. If an action fails, the error has a
// cancellation reason for each action.
func computeAll(changes []change) ([]item, error) {
	after := make([]item, len(changes))
	reasons := noReasons(len(changes))
	rejected := false
	bytes := 0
	for i, c := range changes {
		before, next, err := c.compute()
		if err != nil {
			rejected = true
			reasons[i] = reasonFor(err)
			continue
		}
		after[i] = next
		bytes += max(before.size(), next.size())
	}
	if rejected {
		return nil, canceled(reasons)
	}
	if bytes > maxTransactionBytes {
		return nil, validation("Transaction size has exceeded the maximum allowed size of 4 MB")
	}
	return after, nil
}

func noReasons(n int) []cancellationReason {
	return slices.Repeat([]cancellationReason{{Code: "None"}}, n)
}

func reasonFor(err error) cancellationReason {
	e := asServiceError(err)
	code := "ValidationError"
	if e.code == codeConditionFailed {
		code = "ConditionalCheckFailed"
	}
	return cancellationReason{Code: code, Message: e.message, Item: e.item}
}

func canceled(reasons []cancellationReason) *serviceError {
	codes := make([]string, len(reasons))
	for i, r := range reasons {
		codes[i] = r.Code
	}
	e := newError(codeCanceled, "Transaction cancelled, please refer cancellation reasons for specific reasons [%s]", strings.Join(codes, ", "))
	e.reasons = reasons
	return e
}

// cost returns the consumed capacity. Transactional writes cost twice as much as single
// writes. A deduplicated transaction consumes read capacity instead.
func (r *transactWriteRequest) cost(changes []change, repeated bool) []consumedCapacity {
	if !r.wantsCapacity() {
		return nil
	}
	read, write := make(map[string]float64), make(map[string]float64)
	var tables []string
	for _, c := range changes {
		if !slices.Contains(tables, c.table.name) {
			tables = append(tables, c.table.name)
		}
		before := c.table.get(c.key)
		if repeated {
			read[c.table.name] += 2 * readUnits(before.size(), true)
			continue
		}
		after, err := c.next(before)
		if err != nil { // unreachable: compute already succeeded
			after = before
		}
		write[c.table.name] += 2 * writeUnits(before, after)
	}
	return r.reports(tables, read, write)
}

// tokenLife is how long the ClientRequestToken of a committed transaction is remembered.
const tokenLife = 10 * time.Minute

// maxToken is the maximum length of a ClientRequestToken.
const maxToken = 36

// tokenLog remembers the request tokens of committed transactions. The SDK adds a token to
// every TransactWriteItems call to make its retries idempotent.
type tokenLog struct {
	done  map[string]tokenEntry
	order []tokenEntry // oldest first
}

type tokenEntry struct {
	token string
	sum   [sha256.Size]byte // hash of the request body
	at    time.Time
}

// seen reports whether the transaction was already committed. Reusing a token with a different
// body is an error, even if only the order of map entries differs. DynamoDB Local behaves the
// same way.
func (l *tokenLog) seen(r *transactWriteRequest, now time.Time) (bool, error) {
	if r.ClientRequestToken == "" {
		return false, nil
	}
	if len(r.ClientRequestToken) > maxToken {
		return false, validation("1 validation error detected: Value '%s' at 'clientRequestToken' failed to satisfy constraint: Member must have length less than or equal to %d", r.ClientRequestToken, maxToken)
	}
	l.expire(now)
	e, ok := l.done[r.ClientRequestToken]
	if ok && e.sum != r.sum {
		return false, newError(codeTokenMismatch, "The provided client token was already used with a different request")
	}
	return ok, nil
}

func (l *tokenLog) remember(r *transactWriteRequest, now time.Time) {
	if r.ClientRequestToken == "" {
		return
	}
	if l.done == nil {
		l.done = make(map[string]tokenEntry)
	}
	e := tokenEntry{token: r.ClientRequestToken, sum: r.sum, at: now}
	l.done[e.token] = e
	l.order = append(l.order, e)
}

func (l *tokenLog) expire(now time.Time) {
	for len(l.order) > 0 && now.Sub(l.order[0].at) >= tokenLife {
		delete(l.done, l.order[0].token)
		l.order = l.order[1:]
	}
}
