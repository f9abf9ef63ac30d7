// Package history stores a job's runs and other events in the lock table. The observer writes
// the history and the CLI reads it. Runs never read it, so losing it does not affect
// correctness.
//
// Events can arrive more than once and in any order without changing the result. Each run has
// one item. The run's end event overwrites its start event, but a late start event is ignored.
// The two control events of a manual run share an item in the same way.
//
// # Table layout
//
// The partition key is "RUN#" plus the job name. The sort key starts with a fixed-width
// timestamp: the run's tick, the start of a run without a tick, or the time of another event.
// The key format may change.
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
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/conditional"
)

// Retention is how long an item is kept.
const Retention = 90 * 24 * time.Hour

// FrequentRetention is how long the observer of `solotick install` keeps the runs of a job
// that averages more than one tick in ten minutes. Operator actions and gaps are still kept
// for [Retention].
const FrequentRetention = 14 * 24 * time.Hour

// Item attributes, in addition to the keys and TTL.
const (
	attrKind    = "event"   // S, the detail-type
	attrID      = "id"      // S, the event's id
	attrDetail  = "detail"  // S, the detail as it was published
	attrOutcome = "outcome" // S, set only after the run has ended
)

const prefix = "RUN#"

// Store reads and writes job history. It is safe for concurrent use.
type Store struct {
	client                  *dynamodb.Client
	table                   string
	partition, sort, expiry string
	retention               time.Duration
}

// Config names the table and its attributes. The table and both keys are required.
type Config struct {
	Table, PartitionKey, SortKey string
	// TTLAttribute is the table's TTL attribute. If it is empty, items never expire.
	TTLAttribute string
	// Retention is how long an item is kept. The default is [Retention].
	Retention time.Duration
}

// New returns a Store for a table. It sends no request.
func New(client *dynamodb.Client, c Config) (*Store, error) {
	if client == nil || c.Table == "" || c.PartitionKey == "" {
		return nil, errors.New("history: invalid configuration: client, Table and PartitionKey are required")
	}
	if c.SortKey == "" {
		return nil, fmt.Errorf("history: invalid configuration for table %q: SortKey is required, because history can be stored only in a table with a sort key", c.Table)
	}
	return &Store{
		client: client, table: c.Table, partition: c.PartitionKey, sort: c.SortKey,
		expiry: c.TTLAttribute, retention: cmp.Or(c.Retention, Retention),
	}, nil
}

func (s *Store) key(job, sort string) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{s.partition: attribute.String(prefix + job), s.sort: attribute.String(sort)}
}

// sortable formats a time so that string order matches time order.
func sortable(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// Put stores an event and is idempotent. It returns false if the event is already stored or a
// later event of the same run has replaced it.
func (s *Store) Put(ctx context.Context, e events.Envelope) (kept bool, err error) {
	if e.ID == "" || e.Detail == nil {
		return false, errors.New("history: invalid event: ID and Detail are required; use an envelope from events.DecodeOutbound")
	}

	detail, err := events.EncodeDetail(e.Detail)
	if err != nil {
		return false, fmt.Errorf("history: %w", err)
	}

	h := e.Detail.About()
	item := s.key(h.Job, sortKey(e))
	item[attrKind] = attribute.String(e.Detail.DetailType())
	item[attrID] = attribute.String(e.ID)
	item[attrDetail] = attribute.String(string(detail))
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
	if conditional.Failed(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("history: store event %s (%s of job %q) in table %q: %w", e.ID, e.Detail.DetailType(), h.Job, s.table, err)
	}

	return true, nil
}

// outcomeOf returns the run outcome in d, if any.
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

// sortKey returns an event's sort key. A run's start and end share a key, as do the two
// control events of a manual run.
func sortKey(e events.Envelope) string {
	id := e.ID
	switch d := e.Detail.(type) {
	case events.RunStarted, events.RunEnded:
		id = d.About().RunID
	case events.ControlChanged:
		if d.Control == events.ControlRun {
			id = cmp.Or(d.ControlID, id)
		}
	}
	return sortable(sortTime(e.Detail)) + "#" + id
}

// sortTime returns the time by which the history orders and selects an event.
func sortTime(d events.Detail) time.Time {
	if run, is := RunOf(d); is {
		return cmp.Or(run.Tick, run.Began)
	}
	return d.About().At
}

// Entry is one item of the history.
type Entry struct {
	EventID string
	Detail  events.Detail // RunStarted if the run is in progress or its RunEnded event was lost
}

// decode parses an item. An unknown event type is an error.
func (s *Store) decode(item map[string]types.AttributeValue) (Entry, error) {
	get := func(name string) string {
		text, _ := attribute.Text(item[name])
		return text
	}
	d, err := events.DecodeDetail(get(attrKind), json.RawMessage(get(attrDetail)))
	if err != nil {
		return Entry{}, fmt.Errorf("history: decode item (%s, %s) in table %q: %w", get(s.partition), get(s.sort), s.table, err)
	}
	return Entry{EventID: get(attrID), Detail: d}, nil
}

// Query selects history entries. The zero value selects all of them.
type Query struct {
	From, To    time.Time // inclusive; zero means unbounded
	Limit       int       // maximum entries; zero means no limit
	OldestFirst bool      // the default is newest first
}

// Spans reports whether an entry is in the query's range.
func (q Query) Spans(e Entry) bool {
	at := sortable(sortTime(e.Detail))
	return at >= sortable(q.From) && (q.To.IsZero() || at <= sortable(q.To))
}

// List returns a job's history, newest first by default. It skips unknown event types. An
// empty history is not an error. The read is eventually consistent.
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

// Collect returns the results of all queries, in order and with any duplicates. Only a failed request is an
// error. An invalid entry just ends its query, because an error would fail every check until the entry expires.
func (s *Store) Collect(ctx context.Context, job string, queries []Query) (entries []Entry, _ error) {
	for _, q := range queries {
		for entry, err := range s.All(ctx, job, q) {
			if err == nil {
				entries = append(entries, entry)
			} else if requestFailed := errors.As(err, new(*smithy.OperationError)); requestFailed {
				return nil, err
			}
		}
	}
	return entries, nil
}

// All is like [Store.List] but reads one page at a time, on demand. Iteration stops after the
// first error.
func (s *Store) All(ctx context.Context, job string, q Query) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		if !q.To.IsZero() && q.From.After(q.To) { // DynamoDB would reject the empty range
			return
		}
		entries := 0
		for pages := dynamodb.NewQueryPaginator(s.client, s.query(job, q)); pages.HasMorePages(); {
			page, err := pages.NextPage(ctx)
			if err != nil {
				yield(Entry{}, fmt.Errorf("history: query job %q in table %q: %w", job, s.table, err))
				return
			}
			for _, item := range page.Items {
				e, err := s.decode(item)
				if errors.Is(err, events.ErrUnknownType) {
					continue
				}
				entries++
				wanted := yield(e, err)
				if !wanted || err != nil || entries == q.Limit {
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
		from, to := "0", ":" // these sort before and after every timestamp
		if !q.From.IsZero() {
			from = sortable(q.From)
		}
		if !q.To.IsZero() {
			to = sortable(q.To) + "$" // "$" sorts after the separator "#"
		}
		*in.KeyConditionExpression += " AND #sk BETWEEN :from AND :to"
		in.ExpressionAttributeNames["#sk"] = s.sort
		in.ExpressionAttributeValues[":from"] = attribute.String(from)
		in.ExpressionAttributeValues[":to"] = attribute.String(to)
	}
	if q.Limit > 0 { // avoid paying for a full 1 MB page
		in.Limit = aws.Int32(int32(min(q.Limit, 1000) + 1)) // one extra for the monitoring item
	}
	return in
}
