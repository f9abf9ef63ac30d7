package runapi

import (
	"errors"
	"fmt"
	"reflect"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go"
	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/repo/seed"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// While the run holds the lock, fenced and direct writes must produce the same responses and
// items.
func TestFencedWritesMatchDirectWrites(t *testing.T) {
	w, plain := newFixture(t), locktest.New()
	if err := locktest.CreateTable(t.Context(), plain.Client(), data, "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	once := func(o *dynamodb.Options) { o.Retryer = aws.NopRetryer{} }
	fenced, direct := w.sdk("", once), plain.Client(once)
	w.mustComplete(func(*singleton.Run) {
		seed.Check(t, func(rt *rapid.T) {
			for _, id := range ids {
				if err := errors.Join(w.db.Delete(data, key(id)), plain.Delete(data, key(id))); err != nil {
					t.Fatal(err)
				}
			}
			for range rapid.IntRange(1, 6).Draw(rt, "writes") {
				send := request(rt)
				got, want := summarize(send(t, fenced)), summarize(send(t, direct))
				if got != want {
					rt.Fatalf("fenced response:\n%s\nwant the direct response:\n%s", got, want)
				}
				for _, id := range ids {
					if got, want := w.db.Item(data, key(id)), plain.Item(data, key(id)); !reflect.DeepEqual(got, want) {
						rt.Fatalf("item %s = %v, want %v", id, got, want)
					}
				}
			}
		})
	})
}

var ids = []string{"a", "b", "c"}

// request generates a random write, which may be invalid.
func request(rt *rapid.T) func(*testing.T, *dynamodb.Client) (any, error) {
	kind := rapid.SampledFrom([]string{"put", "update", "delete", "transact", "batch"}).Draw(rt, "kind")
	switch kind {
	case "put":
		p := put(rt)
		return func(t *testing.T, c *dynamodb.Client) (any, error) {
			t.Helper()
			return c.PutItem(t.Context(), &dynamodb.PutItemInput{TableName: p.TableName, Item: p.Item, ConditionExpression: p.ConditionExpression, ReturnValuesOnConditionCheckFailure: p.ReturnValuesOnConditionCheckFailure})
		}
	case "update":
		u := update(rt)
		return func(t *testing.T, c *dynamodb.Client) (any, error) {
			t.Helper()
			return c.UpdateItem(t.Context(), &dynamodb.UpdateItemInput{
				TableName: u.TableName, Key: u.Key, UpdateExpression: u.UpdateExpression, ConditionExpression: u.ConditionExpression,
				ExpressionAttributeValues: u.ExpressionAttributeValues, ReturnValuesOnConditionCheckFailure: u.ReturnValuesOnConditionCheckFailure,
			})
		}
	case "delete":
		d := remove(rt)
		return func(t *testing.T, c *dynamodb.Client) (any, error) {
			t.Helper()
			return c.DeleteItem(t.Context(), &dynamodb.DeleteItemInput{TableName: d.TableName, Key: d.Key, ConditionExpression: d.ConditionExpression, ReturnValuesOnConditionCheckFailure: d.ReturnValuesOnConditionCheckFailure})
		}
	case "transact":
		var items []types.TransactWriteItem
		for range rapid.IntRange(1, 3).Draw(rt, "actions") {
			switch rapid.IntRange(0, 2).Draw(rt, "action") {
			case 0:
				items = append(items, types.TransactWriteItem{Put: put(rt)})
			case 1:
				items = append(items, types.TransactWriteItem{Update: update(rt)})
			default:
				items = append(items, types.TransactWriteItem{Delete: remove(rt)})
			}
		}
		return func(t *testing.T, c *dynamodb.Client) (any, error) {
			t.Helper()
			return c.TransactWriteItems(t.Context(), &dynamodb.TransactWriteItemsInput{TransactItems: items})
		}
	default:
		var batch []types.WriteRequest
		for _, id := range rapid.SliceOfNDistinct(rapid.SampledFrom(ids), 1, 3, rapid.ID).Draw(rt, "items") {
			if rapid.Bool().Draw(rt, "put") {
				batch = append(batch, types.WriteRequest{PutRequest: &types.PutRequest{Item: item(rt, id)}})
			} else {
				batch = append(batch, types.WriteRequest{DeleteRequest: &types.DeleteRequest{Key: key(id)}})
			}
		}
		return func(t *testing.T, c *dynamodb.Client) (any, error) {
			t.Helper()
			return c.BatchWriteItem(t.Context(), &dynamodb.BatchWriteItemInput{RequestItems: map[string][]types.WriteRequest{data: batch}})
		}
	}
}

func item(rt *rapid.T, id string) map[string]types.AttributeValue {
	it := key(id)
	switch rapid.IntRange(0, 3).Draw(rt, "n") {
	case 0:
		it["n"] = &types.AttributeValueMemberN{Value: "1"}
	case 1:
		it["n"] = &types.AttributeValueMemberS{Value: "text"}
	case 2:
		it["n"] = &types.AttributeValueMemberN{Value: "not a number"}
	default:
	}
	return it
}

func put(rt *rapid.T) *types.Put {
	return &types.Put{TableName: table(rt), Item: item(rt, id(rt)), ConditionExpression: condition(rt), ReturnValuesOnConditionCheckFailure: returnValues(rt)}
}

func update(rt *rapid.T) *types.Update {
	u := add(id(rt)).Update
	u.TableName, u.ConditionExpression, u.ReturnValuesOnConditionCheckFailure = table(rt), condition(rt), returnValues(rt)
	return u
}

func remove(rt *rapid.T) *types.Delete {
	return &types.Delete{TableName: table(rt), Key: key(id(rt)), ConditionExpression: condition(rt), ReturnValuesOnConditionCheckFailure: returnValues(rt)}
}

func id(rt *rapid.T) string { return rapid.SampledFrom(ids).Draw(rt, "id") }

func table(rt *rapid.T) *string {
	return aws.String(rapid.SampledFrom([]string{data, data, data, data, data, data, "nowhere"}).Draw(rt, "table"))
}

func condition(rt *rapid.T) *string {
	c := rapid.SampledFrom([]string{"", "", "attribute_not_exists(pk)", "attribute_exists(n)", "invalid condition"}).Draw(rt, "condition")
	if c == "" {
		return nil
	}
	return &c
}

func returnValues(rt *rapid.T) types.ReturnValuesOnConditionCheckFailure {
	return rapid.SampledFrom([]types.ReturnValuesOnConditionCheckFailure{"", types.ReturnValuesOnConditionCheckFailureAllOld, types.ReturnValuesOnConditionCheckFailureNone}).Draw(rt, "return values")
}

// summarize formats the parts of a response that a client can observe.
func summarize(out any, err error) string {
	if err == nil {
		if b, ok := out.(*dynamodb.BatchWriteItemOutput); ok {
			return fmt.Sprintf("ok, unprocessed: %v", b.UnprocessedItems)
		}
		return "done"
	}
	if c, ok := errors.AsType[*types.ConditionalCheckFailedException](err); ok {
		return fmt.Sprintf("%s %v", c, texts(c.Item))
	}
	if c, ok := errors.AsType[*types.TransactionCanceledException](err); ok {
		s := c.Error()
		for _, r := range c.CancellationReasons {
			s += fmt.Sprintf("; %s %s %v", aws.ToString(r.Code), aws.ToString(r.Message), texts(r.Item))
		}
		return s
	}
	api, ok := errors.AsType[smithy.APIError](err)
	if !ok {
		return err.Error()
	}
	return api.ErrorCode() + ": " + api.ErrorMessage()
}

func texts(item map[string]types.AttributeValue) map[string]string {
	out := map[string]string{}
	for name, v := range item {
		out[name] = fmt.Sprintf("%T %v", v, reflect.ValueOf(v).Elem().FieldByName("Value"))
	}
	return out
}
