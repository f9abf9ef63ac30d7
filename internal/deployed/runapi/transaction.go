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

	"github.com/solotick/solotick/internal/deployed/dynamojson"
	"github.com/solotick/solotick/lockkit/singleton"
)

// action is one of a transaction, of any kind: DynamoDB finds out what does not belong
// to it, because an action of the SDK has no place for that either.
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

// sdk is the action as the SDK has it, where kinds and parameters have the same names.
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

// copyTo sets the parameters of an action of the SDK.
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
			return invalid(fmt.Sprintf("an action has the parameter %s, which belongs to another kind", parameter.Name))
		}
		field.Set(value)
	}
	return nil
}

var errActions = invalid("TransactItems can only contain one of Check, Put, Update or Delete")

// held is the run's held check.
func held(run *singleton.Run) transactItem {
	c := run.ConditionCheck().ConditionCheck
	return transactItem{ConditionCheck: &action{
		TableName: c.TableName, Key: dynamojson.FromSDK(c.Key), ConditionExpression: c.ConditionExpression,
		ExpressionAttributeNames: c.ExpressionAttributeNames, ExpressionAttributeValues: dynamojson.FromSDK(c.ExpressionAttributeValues),
	}}
}

// transaction is what goes to the run: the actions that the sender wrote, without its own
// held check, which the run adds to each transaction.
type transaction struct {
	items   []types.TransactWriteItem
	checked int // where the sender has the held check; -1: nowhere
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

// error is that of a transaction of the run, as the sender's own would be: without the
// lock's action, which comes first.
func (t *transaction) error(err error) error {
	cancelled, ok := errors.AsType[*types.TransactionCanceledException](err)
	if !ok || len(cancelled.CancellationReasons) != len(t.items)+1 || errors.Is(err, errLost) {
		return err
	}
	reasons := slices.Clone(cancelled.CancellationReasons[1:])
	if t.checked >= 0 {
		reasons = slices.Insert(reasons, t.checked, types.CancellationReason{Code: aws.String("None")})
	}
	return transactionCancelled(reasons)
}

const (
	maxBatch = 25
	// maxTransaction is the size of a transaction's items, 4 MB. A batch may have 16.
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

// batchAnswer says that nothing is left to do.
type batchAnswer struct {
	UnprocessedItems struct{}
}

// batch is a fenced BatchWriteItem: one transaction, or as many as its size needs, which
// a batch may be done in.
func (s *activeRun) batch(ctx context.Context, body []byte) (*batchAnswer, error) {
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
	return &batchAnswer{}, nil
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

// size is no less than what DynamoDB counts: its JSON has all that and more.
func (a batchAction) size() int {
	text, err := json.Marshal(a)
	if err != nil { // cannot happen: it was read from JSON
		return maxTransaction
	}
	return len(text)
}
