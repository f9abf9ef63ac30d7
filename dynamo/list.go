package dynamo

import (
	"context"
	"encoding/json"
	"maps"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/runhook"
)

const (
	// listSize is large, because the rows in flight must finish before the next list. A row needs about 3 KB of memory.
	listSize = 5000

	// firstPage is all that an idle tick reads. The pages grow with the list, so that a backlog needs few requests.
	firstPage = 100
)

// position is a place in one of the two indexes. The claims come last, and add the rows that were canceled or
// rescheduled after a call.
type position struct {
	Claims bool         `json:"claims,omitempty"`
	After  solotick.Key `json:"after,omitempty"`
	From   string       `json:"from,omitempty"` // a sort key to start at, instead of After
}

func (p position) String() string {
	text, _ := json.Marshal(p) // a key has only strings, numbers and bytes
	return string(text)
}

// list implements [runhook.Queue].
func (t *table) list(ctx context.Context, after string, until time.Time, deliver func(context.Context, entry) runhook.Outcome) (rows []runhook.Row, next string, err error) {
	var at position
	_ = json.Unmarshal([]byte(after), &at) // any other position selects the start

	isClaims := at.Claims
	read := t.readPending
	if isClaims {
		read = t.readClaims
	}

	add := func(e entry, at position) {
		deliverRow := func(ctx context.Context) runhook.Outcome { return deliver(ctx, e) }
		rows = append(rows, runhook.Row{Key: e.id, Position: at.String(), Due: e.due.time, Deliver: deliverRow})
	}
	for len(rows) < listSize && at.Claims == isClaims {
		limit := min(max(len(rows), firstPage), listSize-len(rows))
		if at, err = read(ctx, page{at: at, limit: int32(limit), until: until, add: add}); err != nil {
			return nil, "", err
		}
	}

	if isClaims && !at.Claims {
		return rows, "", nil
	}
	return rows, at.String(), nil
}

// page is a request for the next rows of an index.
type page struct {
	at    position
	limit int32
	until time.Time
	add   func(entry, position) // gets each row to deliver, and the position after it
}

// readPending returns the next position. After the last due row, that is the start of the claims.
func (t *table) readPending(ctx context.Context, p page) (position, error) {
	in := &dynamodb.QueryInput{
		TableName: &t.name, IndexName: &t.index, ExclusiveStartKey: p.at.After, Limit: &p.limit,
		KeyConditionExpression:    new("#state = :pending"),
		ExpressionAttributeNames:  map[string]string{"#state": t.stateKey},
		ExpressionAttributeValues: row{":pending": attribute.String(t.pending)},
	}
	if p.at.From != "" {
		in.KeyConditionExpression = new("#state = :pending AND #due >= :from")
		in.ExpressionAttributeNames["#due"] = t.dueKey
		in.ExpressionAttributeValues[":from"] = attribute.String(p.at.From)
	}
	out, err := t.db.Query(ctx, in)
	if err != nil {
		return position{}, err
	}

	var last due // that is valid
	for _, r := range out.Items {
		e := t.entry(r, t.dueKey)
		if e.due.invalid == nil {
			last = e.due
		}
		if !e.due.time.After(p.until) {
			p.add(e, position{After: indexKey(e, r, t.stateKey, t.dueKey)})
		}
	}

	switch {
	case len(out.LastEvaluatedKey) == 0:
		return position{Claims: true}, nil
	case last.time.After(p.until):
		from := t.nextDueRange(last, p.until)
		return position{Claims: from == "", From: from}, nil
	default:
		return position{After: out.LastEvaluatedKey}, nil
	}
}

// readClaims returns the next position, which is zero after the last claim.
func (t *table) readClaims(ctx context.Context, p page) (position, error) {
	out, err := t.db.Scan(ctx, &dynamodb.ScanInput{TableName: &t.name, IndexName: &t.claimIndex, ExclusiveStartKey: p.at.After, Limit: &p.limit})
	if err != nil {
		return position{}, err
	}

	for _, r := range out.Items {
		if t.hasClaim(r) {
			e := t.entry(r, t.claim)
			p.add(e, position{Claims: true, After: indexKey(e, r, t.claim)})
		}
	}
	return position{Claims: len(out.LastEvaluatedKey) > 0, After: out.LastEvaluatedKey}, nil
}

// indexKey returns the key that continues a list after a row.
func indexKey(e entry, r row, indexKeys ...string) row {
	key := maps.Clone(e.key)
	for _, name := range indexKeys {
		key[name] = r[name]
	}
	return key
}
