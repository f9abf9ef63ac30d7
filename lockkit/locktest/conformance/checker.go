package conformance

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go"
)

// Error codes that lockkit distinguishes.
const (
	conditionFailed = "ConditionalCheckFailedException"
	invalid         = "ValidationException"
	canceled        = "TransactionCanceledException"
	noTable         = "ResourceNotFoundException"
	mismatch        = "IdempotentParameterMismatchException"

	pollInterval = 100 * time.Millisecond // polling interval
)

// check tests one behavior that lockkit requires. Check names are public API, because callers
// pass them to [Known].
type check struct {
	name string
	run  func(context.Context, *checker)
}

// execute runs the check and returns all of its failures.
func (c check) execute(ctx context.Context, client *dynamodb.Client, table string) error {
	b := &checker{client: client, table: table, id: rand.Text()}
	c.run(ctx, b)
	return errors.Join(b.failures...)
}

// checker holds the client and the failures of one check. Checks share a table, so each
// checker prefixes its keys with a unique ID.
type checker struct {
	client   *dynamodb.Client
	table    string
	id       string
	failures []error
}

func (b *checker) errorf(format string, args ...any) {
	b.failures = append(b.failures, fmt.Errorf(format, args...))
}

// ok reports whether err is nil, and records a failure otherwise.
func (b *checker) ok(what string, err error) bool {
	if err != nil {
		b.errorf("%s: %w", what, err)
	}
	return err == nil
}

// wantCode records a failure unless err has the wanted error code.
func (b *checker) wantCode(what string, err error, want string) {
	if err == nil {
		b.errorf("%s succeeded, want %s", what, want)
		return
	}
	if api, ok := errors.AsType[smithy.APIError](err); !ok || api.ErrorCode() != want {
		b.errorf("%s: want %s, got: %w", what, want, err)
	}
}

// wantEqual records a failure if the items differ.
func (b *checker) wantEqual(what string, got, want item) {
	if !reflect.DeepEqual(got, want) && (len(got) != 0 || len(want) != 0) {
		b.errorf("%s is %s, want %s", what, show(got), show(want))
	}
}

// item is a map of DynamoDB attributes, used for items, keys and expression values.
type item = map[string]types.AttributeValue

func s(v string) types.AttributeValue { return &types.AttributeValueMemberS{Value: v} }
func n(v string) types.AttributeValue { return &types.AttributeValueMemberN{Value: v} }
func m(v item) types.AttributeValue   { return &types.AttributeValueMemberM{Value: v} }

func number(v int) types.AttributeValue { return n(strconv.Itoa(v)) }

// key returns an item key that is private to this check.
func (b *checker) key(suffix string) item { return item{"pk": s(b.id + suffix), "sk": s("x")} }

// with returns an item that combines the key and the attributes.
func with(key, attributes item) item {
	all := maps.Clone(key)
	maps.Copy(all, attributes)
	return all
}

// put stores an item without a condition.
func (b *checker) put(ctx context.Context, it item) {
	_, err := b.client.PutItem(ctx, &dynamodb.PutItemInput{TableName: &b.table, Item: it})
	b.ok("PutItem", err)
}

// get performs a strongly consistent read. It returns nil if the item does not exist.
func (b *checker) get(ctx context.Context, key item) item {
	out, err := b.client.GetItem(ctx, &dynamodb.GetItemInput{TableName: &b.table, Key: key, ConsistentRead: aws.Bool(true)})
	if !b.ok("GetItem", err) {
		return nil
	}
	return out.Item
}

// wantStored records a failure unless the stored item equals want.
func (b *checker) wantStored(ctx context.Context, what string, key, want item) {
	b.wantEqual(what, b.get(ctx, key), want)
}

// expression is an update with its condition; either may be empty.
type expression struct {
	update, condition string
	names             map[string]string
	values            item
}

// input builds an UpdateItem request. Like lockkit, it asks for the old item on both success
// and failure.
func (b *checker) input(key item, e expression) *dynamodb.UpdateItemInput {
	return &dynamodb.UpdateItemInput{
		TableName: &b.table, Key: key, UpdateExpression: optional(e.update), ConditionExpression: optional(e.condition),
		ExpressionAttributeNames: e.names, ExpressionAttributeValues: e.values,
		ReturnValues:                        types.ReturnValueAllOld,
		ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
	}
}

func (b *checker) update(ctx context.Context, key item, e expression) error {
	_, err := b.client.UpdateItem(ctx, b.input(key, e))
	return err
}

// returnedItem returns the item attached to a ConditionalCheckFailedException.
func returnedItem(err error) item {
	if rejected, ok := errors.AsType[*types.ConditionalCheckFailedException](err); ok {
		return rejected.Item
	}
	return nil
}

func optional(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// show formats an item for a message, sorted by attribute name.
func show(it item) string {
	if len(it) == 0 {
		return "nothing"
	}
	plain := map[string]any{}
	for name, v := range it {
		plain[name] = showValue(v)
	}
	return fmt.Sprint(plain)
}

func showValue(v types.AttributeValue) any {
	switch v := v.(type) {
	case *types.AttributeValueMemberS:
		return strconv.Quote(v.Value)
	case *types.AttributeValueMemberN:
		return v.Value
	case *types.AttributeValueMemberM:
		return show(v.Value)
	default:
		return fmt.Sprintf("%T", v)
	}
}
