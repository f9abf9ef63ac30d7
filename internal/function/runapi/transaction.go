package runapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/dynamojson"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/lockkit/singleton"
)

// action holds the parameters of a Put, Update, Delete or ConditionCheck in a transaction.
// copyTo rejects parameters that are invalid for the particular action.
type action struct {
	TableName                           *string
	Item                                dynamojson.Item                           `json:",omitempty"`
	Key                                 dynamojson.Item                           `json:",omitempty"`
	UpdateExpression                    *string                                   `json:",omitempty"`
	ConditionExpression                 *string                                   `json:",omitempty"`
	ExpressionAttributeNames            map[string]string                         `json:",omitempty"`
	ExpressionAttributeValues           dynamojson.Item                           `json:",omitempty"`
	ReturnValuesOnConditionCheckFailure types.ReturnValuesOnConditionCheckFailure `json:",omitempty"`
}

// transactItem is one action of a transaction; exactly one member must be set.
type transactItem struct {
	ConditionCheck *action `json:",omitempty"`
	Put            *action `json:",omitempty"`
	Update         *action `json:",omitempty"`
	Delete         *action `json:",omitempty"`
}

// sdk converts the action to the SDK's type by matching field names.
func (t transactItem) sdk() (out types.TransactWriteItem, err error) {
	kinds := 0
	for kind, of := range reflect.ValueOf(t).Fields() {
		if a, _ := reflect.TypeAssert[*action](of); a != nil {
			kinds++
			to := reflect.ValueOf(&out).Elem().FieldByName(kind.Name)
			to.Set(reflect.New(to.Type().Elem()))
			err = errors.Join(err, a.copyTo(to.Elem()))
		}
	}
	if kinds != 1 {
		return out, errActions
	}
	return out, err
}

// copyTo copies the parameters to an SDK action.
func (a *action) copyTo(to reflect.Value) error {
	for parameter, value := range reflect.ValueOf(*a).Fields() {
		if value.IsZero() {
			continue
		}
		if item, is := reflect.TypeAssert[dynamojson.Item](value); is {
			attributes, err := item.SDK()
			if err != nil {
				return invalid(err.Error())
			}
			value = reflect.ValueOf(attributes)
		}
		field := to.FieldByName(parameter.Name)
		if !field.IsValid() {
			return invalid(fmt.Sprintf("the parameter %s is not valid for this kind of action", parameter.Name))
		}
		field.Set(value)
	}
	return nil
}

var errActions = invalid("TransactItems can only contain one of Check, Put, Update or Delete")

// held returns the run's lease condition check.
func held(run *singleton.Run) transactItem {
	c := run.ConditionCheck().ConditionCheck
	return transactItem{ConditionCheck: &action{
		TableName: c.TableName, Key: dynamojson.FromSDK(c.Key), ConditionExpression: c.ConditionExpression,
		ExpressionAttributeNames: c.ExpressionAttributeNames, ExpressionAttributeValues: dynamojson.FromSDK(c.ExpressionAttributeValues),
	}}
}

// transaction holds the client's actions. It omits the client's lease condition check, because
// the run adds that check itself.
type transaction struct {
	items   []types.TransactWriteItem
	checked int // index of the client's lease check, or -1 if it sent none
}

func newTransaction(run *singleton.Run, sent []transactItem) (*transaction, error) {
	t := &transaction{checked: -1}
	check := run.ConditionCheck()
	for i, one := range sent {
		item, err := one.sdk()
		if err != nil {
			return nil, err
		}
		if c := item.ConditionCheck; c != nil && t.checked < 0 {
			same := *c
			same.ReturnValuesOnConditionCheckFailure = check.ConditionCheck.ReturnValuesOnConditionCheckFailure
			if reflect.DeepEqual(&same, check.ConditionCheck) {
				t.checked = i
				continue
			}
		}
		t.items = append(t.items, item)
	}
	return t, nil
}

// error rewrites the cancellation reasons in err so that they line up with the actions that
// the client sent. The actual transaction differs, because the run adds its own lease check.
func (t *transaction) error(err error) error {
	cancelled, ok := errors.AsType[*types.TransactionCanceledException](err)
	if !ok || len(cancelled.CancellationReasons) != len(t.items)+1 || errors.Is(err, errLost) {
		return err
	}
	reasons := slices.Clone(cancelled.CancellationReasons[1:])
	if t.checked >= 0 {
		reasons = slices.Insert(reasons, t.checked, types.CancellationReason{Code: aws.String("None")})
	}
	response := transactionCancelled(reasons)
	if failed, ok := errors.AsType[*itemloop.WriteError](err); ok {
		// If the handler raises this error, the run record keeps the text that follows "singleton: ".
		named := &itemloop.WriteError{Write: failed.Write, Err: response}
		response.Canceled = "singleton: " + named.Error()
	}
	return response
}

const (
	maxBatch = 25
	// maxTransaction is DynamoDB's 4 MB transaction limit. A batch can be up to 16 MB.
	maxTransaction = 4 << 20
)

type batchWrite struct {
	RequestItems map[string][]batchAction
	ignored
}

// batchAction is one write of a batch.
type batchAction struct {
	PutRequest    *struct{ Item dynamojson.Item } `json:",omitempty"`
	DeleteRequest *struct{ Key dynamojson.Item }  `json:",omitempty"`
}

// batchResponse is a BatchWriteItem response with no unprocessed items.
type batchResponse struct {
	UnprocessedItems struct{}
}

// batch performs a fenced BatchWriteItem. It splits a large batch into several transactions,
// because a batch need not be atomic.
func (s *activeRun) batch(ctx context.Context, body []byte) (*batchResponse, error) {
	var in batchWrite
	if err := decode(body, &in); err != nil {
		return nil, err
	}

	var items []types.TransactWriteItem
	var sizes []int
	for _, table := range slices.Sorted(maps.Keys(in.RequestItems)) {
		for _, a := range in.RequestItems[table] {
			item, err := a.transactItem(table).sdk()
			if err != nil {
				return nil, err
			}
			items, sizes = append(items, item), append(sizes, a.size())
		}
	}
	if len(items) == 0 || len(items) > maxBatch {
		return nil, invalid(fmt.Sprintf("1 validation error detected: the batch has %d writes: expected 1 to %d", len(items), maxBatch))
	}

	for len(items) > 0 {
		n, size := 0, 0
		for n < len(items) && (n == 0 || size+sizes[n] <= maxTransaction) {
			size += sizes[n]
			n++
		}
		if err := singleError(s.run.Write(ctx, items[:n]...)); err != nil {
			return nil, err
		}
		items, sizes = items[n:], sizes[n:]
	}

	return &batchResponse{}, nil
}

func (a batchAction) transactItem(table string) (t transactItem) {
	if a.PutRequest != nil {
		t.Put = &action{TableName: &table, Item: a.PutRequest.Item}
	}
	if a.DeleteRequest != nil {
		t.Delete = &action{TableName: &table, Key: a.DeleteRequest.Key}
	}
	return t
}

// size returns the action's JSON length, an upper bound on its size in DynamoDB.
func (a batchAction) size() int {
	text, err := json.Marshal(a)
	if err != nil { // unreachable: the action was decoded from JSON
		return maxTransaction
	}
	return len(text)
}
