// Package history keeps what became of every run of a job, beside the job's lock
// in the same table: one item for each run and one for whatever else happened to
// the job, until they expire. The observer writes it, operators' commands read it, and
// no run ever does: losing it loses no correctness.
//
// # Table
//
// The partition key is "RUN#" and the name of the job. The sort key begins with
// a time of fixed width, so that a query reads in the order of time: the due time
// of a run, the time a manual run without one began, or the time of another event.
// Nobody has to find a run by its key, so its form may change.
//
// # Order and repetition
//
// Events come at least once and in any order. The item of a run is put if there
// is none, and the end of a run replaces its start, never the other way round, so
// the history is the same whatever the order (TestAnyOrderGivesTheSameHistory). So
// it is with what an operator's command says of a run that it asked for.
package history

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/attribute"
)

// Retention is how long an item is kept.
const Retention = 90 * 24 * time.Hour

// The attributes of an item, besides its keys and its time-to-live.
const (
	attrKind    = "event"   // S, the detail-type
	attrID      = "id"      // S, the event's id
	attrDetail  = "detail"  // S, the detail as it was published
	attrOutcome = "outcome" // S, of a run that has ended; absent for one that was asked for or has started
)

const prefix = "RUN#"

// Store is a history in a table. It is safe for concurrent use.
type Store struct {
	client                  *dynamodb.Client
	table                   string
	partition, sort, expiry string
	retention               time.Duration
}

// Config names the table and its attributes. The first three are required.
type Config struct {
	Table, PartitionKey, SortKey string
	// TTLAttribute is the table's time-to-live attribute. "": items never expire.
	TTLAttribute string
	// Retention is how long an item is kept; 0: [Retention].
	Retention time.Duration
}

// New returns the history in a table. It sends no request.
func New(client *dynamodb.Client, c Config) (*Store, error) {
	if client == nil || c.Table == "" || c.PartitionKey == "" {
		return nil, errors.New("history: the client is nil, or the table or its partition key has no name: pass all three")
	}
	if c.SortKey == "" {
		return nil, fmt.Errorf("history: table %q has no sort key, so it has room for one run of each job: keep the history in a table that has one", c.Table)
	}
	return &Store{client: client, table: c.Table, partition: c.PartitionKey, sort: c.SortKey, expiry: c.TTLAttribute, retention: cmp.Or(c.Retention, Retention)}, nil
}

func (s *Store) key(job, sort string) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{s.partition: attribute.String(prefix + job), s.sort: attribute.String(sort)}
}

// sortable writes a time so that its text sorts as the time does.
func sortable(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// Put keeps an event. It reports false for one that the history has already, or
// that a later one of the same run has replaced. The error is DynamoDB's, or says
// what an event lacks. It may be called for one event any number of times.
func (s *Store) Put(ctx context.Context, e events.Envelope) (kept bool, err error) {
	if e.ID == "" || e.Detail == nil {
		return false, errors.New("history: an event without an id or a detail: pass what events.DecodeOutbound returned")
	}
	detail, err := events.EncodeDetail(e.Detail)
	if err != nil {
		return false, fmt.Errorf("history: %w", err)
	}
	h := e.Detail.About()
	item := s.key(h.Job, sortKey(e))
	item[attrKind], item[attrID], item[attrDetail] = attribute.String(e.Detail.DetailType()), attribute.String(e.ID), attribute.String(string(detail))
	if s.expiry != "" {
		item[s.expiry] = attribute.Number(time.Now().Add(s.retention).Unix())
	}
	names := map[string]string{"#pk": s.partition}
	condition := "attribute_not_exists(#pk)"
	if outcome, ended := outcomeOf(e.Detail); ended {
		item[attrOutcome] = attribute.String(outcome)
		condition += " OR attribute_not_exists(#outcome)"
		names["#outcome"] = attrOutcome
	}
	_, err = s.client.PutItem(ctx, &dynamodb.PutItemInput{
		TableName: aws.String(s.table), Item: item, ConditionExpression: aws.String(condition), ExpressionAttributeNames: names,
	})
	if _, there := errors.AsType[*types.ConditionalCheckFailedException](err); there {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("history: keep event %s (%s of job %q) in table %q: %w", e.ID, e.Detail.DetailType(), h.Job, s.table, err)
	}
	return true, nil
}

// outcomeOf returns how a run ended, from what tells that.
func outcomeOf(d events.Detail) (outcome string, ended bool) {
	switch d := d.(type) {
	case events.RunEnded:
		return d.Outcome, true
	case events.ControlChanged:
		return d.Outcome, d.Outcome != ""
	default:
		return "", false
	}
}

// sortKey is the same for both events of a run and for both of its operator's, and an own one
// for any other.
func sortKey(e events.Envelope) string {
	h := e.Detail.About()
	at, id := h.At, e.ID
	switch d := e.Detail.(type) {
	case events.RunStarted:
		at, id = cmp.Or(h.Tick, d.Began), h.RunID
	case events.RunEnded:
		at, id = cmp.Or(h.Tick, d.Began), h.RunID
	case events.ControlChanged:
		if d.Control == events.ControlRun {
			id = cmp.Or(d.ControlID, id)
		}
	}
	return sortable(at) + "#" + id
}

// Entry is one item of the history.
type Entry struct {
	EventID string
	Detail  events.Detail // RunStarted for a run that has not ended, or whose end was lost
}

// decode reads an item; what it does not know is an error.
func (s *Store) decode(item map[string]types.AttributeValue) (Entry, error) {
	get := func(name string) string {
		text, _ := attribute.Text(item[name])
		return text
	}
	d, err := events.DecodeDetail(get(attrKind), json.RawMessage(get(attrDetail)))
	if err != nil {
		return Entry{}, fmt.Errorf("history: item %s %s of table %q: %w", get(s.partition), get(s.sort), s.table, err)
	}
	return Entry{EventID: get(attrID), Detail: d}, nil
}

// Query bounds a list. The zero value lists all.
type Query struct {
	From, To    time.Time // both included; zero: open
	Limit       int       // of entries; 0: all
	OldestFirst bool      // and not the newest
}

// List returns the history of a job, newest first unless the query wants it the other
// way. Entries of a kind that this version does not know are left out. A job without a
// history has none; that is no error. The read is eventually consistent.
func (s *Store) List(ctx context.Context, job string, q Query) ([]Entry, error) {
	var entries []Entry
	for e, err := range s.All(ctx, job, q) {
		if err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// All is [Store.List] for a history of any length: it reads a page when the one before has
// been gone through, and keeps none. An error is the last pair, and has no entry.
func (s *Store) All(ctx context.Context, job string, q Query) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		entries := 0
		for pages := dynamodb.NewQueryPaginator(s.client, s.query(job, q)); pages.HasMorePages(); {
			page, err := pages.NextPage(ctx)
			if err != nil {
				yield(Entry{}, fmt.Errorf("history: read the history of job %q in table %q: %w", job, s.table, err))
				return
			}
			for _, item := range page.Items {
				e, err := s.decode(item)
				if errors.Is(err, events.ErrUnknownType) {
					continue
				}
				entries++
				if !yield(e, err) || err != nil || entries == q.Limit {
					return
				}
			}
		}
	}
}

func (s *Store) query(job string, q Query) *dynamodb.QueryInput {
	in := &dynamodb.QueryInput{
		TableName:                 aws.String(s.table),
		KeyConditionExpression:    aws.String("#pk = :pk"),
		ExpressionAttributeNames:  map[string]string{"#pk": s.partition},
		ExpressionAttributeValues: map[string]types.AttributeValue{":pk": attribute.String(prefix + job)},
		ScanIndexForward:          aws.Bool(q.OldestFirst),
	}
	if !q.From.IsZero() || !q.To.IsZero() {
		from, to := "0", ":" // before and after every digit
		if !q.From.IsZero() {
			from = sortable(q.From)
		}
		if !q.To.IsZero() {
			to = sortable(q.To) + "$" // after "#"
		}
		*in.KeyConditionExpression += " AND #sk BETWEEN :from AND :to"
		in.ExpressionAttributeNames["#sk"] = s.sort
		in.ExpressionAttributeValues[":from"], in.ExpressionAttributeValues[":to"] = attribute.String(from), attribute.String(to)
	}
	if q.Limit > 0 { // a page is a megabyte otherwise, and billed
		in.Limit = aws.Int32(int32(min(q.Limit, 1000) + 1)) // with the item of WatchedSince
	}
	return in
}
