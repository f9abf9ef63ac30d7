package endpoint

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

// Call is one request as the endpoint saw it.
type Call struct {
	Sent      time.Time `json:"sent"`   // when it came here
	At        time.Time `json:"at"`     // when it went on to the table, later if it was kept back
	Caller    string    `json:"caller"` // the environment that sent it
	Operation string    `json:"operation"`
	OnLock    bool      `json:"on_lock"`           // it is a request for a lock's item, or a transaction that renews it
	Lock      string    `json:"lock,omitempty"`    // the name of a lock that it writes
	Writes    []Item    `json:"writes,omitempty"`  // what it writes to other tables
	Request   string    `json:"request,omitempty"` // the token of a transaction: copies have the same, and count once
	Refused   string    `json:"refused,omitempty"` // the code of the error that it was answered
	Stale     bool      `json:"stale,omitempty"`   // a transaction whose held check or renewal failed
}

// Item is what a request writes.
type Item struct {
	Table string `json:"table"`
	Key   string `json:"key,omitempty"` // the values of its key; "" where the request does not tell them from the others
}

// String names the item, or its table where the key is not known.
func (i Item) String() string {
	if i.Key == "" {
		return "an item of " + i.Table
	}
	return i.Key
}

// What names what a request writes, in a few words; "" for one that writes nothing but
// a lock.
func (c *Call) What() string {
	switch len(c.Writes) {
	case 0:
		return ""
	case 1:
		return c.Writes[0].String()
	default:
		names := make([]string, len(c.Writes))
		for i, item := range c.Writes {
			names[i] = item.String()
		}
		slices.Sort(names)
		return strings.Join(slices.Compact(names), " and ")
	}
}

// CallerOf is what a function's environment calls itself in the user agent: the
// random end of its log stream's name.
func CallerOf(logStream string) string {
	_, instance, _ := strings.Cut(logStream, "]")
	return "solotick-" + instance
}

// fromFunction reports whether a request is a function's, and not one of somebody who
// looks on or places orders.
func (c *Call) fromFunction() bool {
	return c.Caller != Runner && strings.HasPrefix(c.Caller, CallerOf(""))
}

// lockPrefix begins the partition key of a lock's item.
const lockPrefix = "LOCK#"

// action is a write, by itself or in a transaction.
type action struct {
	TableName string
	Key       map[string]value // a Put has an Item, which does not tell its key
}

// value is a key's: text or a number. One of bytes is shown as it is sent.
type value struct{ S, N, B string }

func (v value) String() string { return v.S + v.N + v.B }

// request is what is read of one; the rest is for DynamoDB alone.
type request struct {
	action
	ClientRequestToken string
	TransactItems      []struct{ Update, Put, Delete *action }
	RequestItems       map[string]json.RawMessage // of a batch, by table
}

// readCall reads what it needs of a request and leaves the rest to DynamoDB.
func readCall(r *http.Request, body []byte, locks []string) Call {
	c := Call{}
	for field := range strings.FieldsSeq(r.UserAgent()) {
		if id, ok := strings.CutPrefix(field, "app/"); ok {
			c.Caller = id
		}
	}
	_, c.Operation, _ = strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	var in request
	if json.Unmarshal(body, &in) != nil {
		return c
	}
	c.OnLock, c.Request = slices.Contains(locks, in.TableName), in.ClientRequestToken
	switch c.Operation {
	case "UpdateItem", "PutItem", "DeleteItem":
		c.writes(&in.action, locks)
	case "BatchWriteItem":
		for _, table := range slices.Sorted(maps.Keys(in.RequestItems)) {
			c.writes(&action{TableName: table}, locks)
		}
	}
	for _, item := range in.TransactItems {
		for _, a := range []*action{item.Update, item.Put, item.Delete} {
			c.writes(a, locks)
		}
	}
	return c
}

// writes notes one write.
func (c *Call) writes(a *action, locks []string) {
	if a == nil {
		return
	}
	var keys []string
	for _, name := range slices.Sorted(maps.Keys(a.Key)) {
		keys = append(keys, a.Key[name].String())
	}
	if !slices.Contains(locks, a.TableName) {
		c.Writes = append(c.Writes, Item{Table: a.TableName, Key: strings.Join(keys, "/")})
		return
	}
	c.OnLock = true
	for _, key := range keys {
		if name, is := strings.CutPrefix(key, lockPrefix); is {
			c.Lock = name
		}
	}
}

// readError notes the error of an answer, if it is one.
func (c *Call) readError(status int, body []byte) {
	if status < http.StatusBadRequest {
		return
	}
	var fault struct {
		Type                string `json:"__type"`
		CancellationReasons []struct{ Code string }
	}
	c.Refused = http.StatusText(status)
	if json.Unmarshal(body, &fault) != nil {
		return
	}
	if i := strings.LastIndex(fault.Type, "#"); fault.Type != "" {
		c.Refused = fault.Type[i+1:]
	}
	// The held check, or the renewal, is the first action of a run's transactions.
	c.Stale = (len(c.Writes) > 0 || c.OnLock) && len(fault.CancellationReasons) > 0 && fault.CancellationReasons[0].Code == "ConditionalCheckFailed"
}
