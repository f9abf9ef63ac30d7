package fence_test

import (
	"errors"
	"maps"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/fence"
)

type attributes = map[string]types.AttributeValue

func str(s string) types.AttributeValue { return &types.AttributeValueMemberS{Value: s} }
func num(n int64) types.AttributeValue {
	return &types.AttributeValueMemberN{Value: strconv.FormatInt(n, 10)}
}

const shop = "shop"

func reportKey() attributes { return attributes{"pk": str("REPORT#1")} }

func newTable(tb testing.TB) (*dynamotest.DB, *dynamodb.Client) {
	tb.Helper()
	db := dynamotest.New()
	client := db.Client(func(o *dynamodb.Options) { o.RetryMaxAttempts = 1 })
	if err := dynamotest.CreateTable(tb.Context(), client, shop, "pk", ""); err != nil {
		tb.Fatal(err)
	}
	return db, client
}

// update sends a guarded UpdateItem.
func update(t *testing.T, client *dynamodb.Client, guard fence.Item, in dynamodb.UpdateItemInput) error {
	t.Helper()
	in.TableName, in.Key = aws.String(shop), reportKey()
	guarded, err := guard.Update(&in)
	if err != nil {
		t.Fatal(err)
	}
	_, err = client.UpdateItem(t.Context(), guarded)
	return guard.Refused(err)
}

// The guard works with every form of update expression and preserves the caller's condition.
func TestItemGuardsAnyUpdate(t *testing.T) {
	names := map[string]string{"#set": "set", "#a": "a"}
	for _, c := range []struct {
		expression, condition string
		names                 map[string]string
		values                attributes
		want                  attributes // expected item, without the key and the token attribute
		rejected              bool       // whether the caller's condition fails
	}{
		{want: attributes{"a": num(1), "n": num(1)}},
		{expression: "SET a = :v", values: attributes{":v": num(7)}, want: attributes{"a": num(7), "n": num(1)}},
		{expression: "set a = :v, b = :v", values: attributes{":v": num(7)}, want: attributes{"a": num(7), "b": num(7), "n": num(1)}},
		{expression: "SET#a=:v", names: map[string]string{"#a": "a"}, values: attributes{":v": num(7)}, want: attributes{"a": num(7), "n": num(1)}},
		{expression: "REMOVE a", want: attributes{"n": num(1)}},
		{expression: "REMOVE a SET b = :v", values: attributes{":v": num(7)}, want: attributes{"b": num(7), "n": num(1)}},
		{expression: "\n\tADD n :set\n", values: attributes{":set": num(2)}, want: attributes{"a": num(1), "n": num(3)}},
		{expression: "REMOVE #set, #a", names: names, want: attributes{"n": num(1)}},
		{expression: "ADD n :v SET #set = :v REMOVE #a", names: names, values: attributes{":v": num(2)}, want: attributes{"set": num(2), "n": num(3)}},
		{
			expression: "SET #fence_mark = :fence_token, #fence_mark2 = :fence_token",
			names:      map[string]string{"#fence_mark": "b", "#fence_mark2": "c"}, values: attributes{":fence_token": num(7)},
			want: attributes{"a": num(1), "b": num(7), "c": num(7), "n": num(1)},
		},
		{condition: "attribute_exists(a)", want: attributes{"a": num(1), "n": num(1)}},
		{condition: "(attribute_exists(a))", want: attributes{"a": num(1), "n": num(1)}},
		{condition: " ", want: attributes{"a": num(1), "n": num(1)}},
		{condition: "attribute_exists(x) OR attribute_exists(a)", want: attributes{"a": num(1), "n": num(1)}},
		{condition: "(attribute_exists(x)) OR (attribute_exists(a))", want: attributes{"a": num(1), "n": num(1)}},
		{condition: "attribute_not_exists(a)", rejected: true},
		{condition: "attribute_exists(x) OR attribute_not_exists(a)", rejected: true},
		{condition: "(attribute_exists(x)) OR (attribute_not_exists(a))", rejected: true},
		{condition: "NOT attribute_exists(a)", rejected: true},
	} {
		label := c.expression + " / " + c.condition
		for _, mark := range []int64{0, 4, 5, 6} { // the item's stored token, or 0 for none
			db, client := newTable(t)
			before := attributes{"a": num(1), "n": num(1)}
			maps.Copy(before, reportKey())
			if mark != 0 {
				before["fence"] = num(mark)
			}
			db.Put(shop, before)
			in := dynamodb.UpdateItemInput{ExpressionAttributeNames: c.names, ExpressionAttributeValues: c.values}
			if c.expression != "" {
				in.UpdateExpression = aws.String(c.expression)
			}
			if c.condition != "" {
				in.ConditionExpression = aws.String(c.condition)
			}
			names, values := maps.Clone(c.names), maps.Clone(c.values)
			err := update(t, client, fence.Item{Resource: "report", Token: 5}, in)
			if !reflect.DeepEqual(names, c.names) || !reflect.DeepEqual(values, c.values) {
				t.Errorf("%s: the caller's maps were changed: %v, %v", label, c.names, c.values)
			}
			want := before
			_, rejected := errors.AsType[*types.ConditionalCheckFailedException](err)
			switch {
			case mark > 5:
				if stale, ok := errors.AsType[*fence.StaleError](err); !ok || *stale != (fence.StaleError{Resource: "report", Token: 5, Highest: mark}) {
					t.Errorf("%s: mark %d: got %v, want a StaleError", label, mark, err)
				}
			case c.rejected:
				if !rejected || errors.Is(err, fence.ErrStale) {
					t.Errorf("%s: mark %d: got %v, want only a failed condition", label, mark, err)
				}
			default:
				if err != nil {
					t.Errorf("%s: mark %d: %v", label, mark, err)
				}
				want = maps.Clone(c.want)
				maps.Copy(want, reportKey())
				want["fence"] = num(5)
			}
			if got := db.Item(shop, reportKey()); !reflect.DeepEqual(got, want) {
				t.Errorf("%s: mark %d: the item is %v, want %v", label, mark, got, want)
			}
		}
	}
}

// Refused and RefusedAt distinguish a stale token, a failed caller condition and an invalid
// mark.
func TestGuaranteeStaleWritesReturnStaleError(t *testing.T) {
	guard := fence.Item{Resource: "report", Attribute: "token", Token: exact}
	stale := fence.StaleError{Resource: "report", Token: exact, Highest: exact + 1}
	own := aws.String("attribute_exists(amount)")
	item := attributes{"amount": num(3), "token": num(1)} // Put must overwrite this outdated token
	maps.Copy(item, reportKey())
	sends := map[string]func(*testing.T, *dynamodb.Client) error{
		"put": func(t *testing.T, client *dynamodb.Client) error {
			t.Helper()
			in, err := guard.Put(&dynamodb.PutItemInput{TableName: aws.String(shop), Item: item, ConditionExpression: own})
			if err != nil {
				t.Fatal(err)
			}
			_, err = client.PutItem(t.Context(), in)
			return guard.Refused(err)
		},
		"update": func(t *testing.T, client *dynamodb.Client) error {
			t.Helper()
			return update(t, client, guard, dynamodb.UpdateItemInput{ConditionExpression: own})
		},
		"put in a transaction": func(t *testing.T, client *dynamodb.Client) error {
			t.Helper()
			action, err := guard.TransactPut(types.Put{TableName: aws.String(shop), Item: item, ConditionExpression: own})
			return transact(t, client, guard, action, err)
		},
		"update in a transaction": func(t *testing.T, client *dynamodb.Client) error {
			t.Helper()
			action, err := guard.TransactUpdate(types.Update{TableName: aws.String(shop), Key: reportKey(), ConditionExpression: own})
			return transact(t, client, guard, action, err)
		},
	}
	for name, send := range sends {
		for _, c := range []struct {
			name  string
			found attributes // nil: no item
			want  string
		}{
			{"no item", nil, "own"},
			{"no mark", attributes{}, "own"},
			{"no mark, caller condition holds", attributes{"amount": num(1)}, "applied"},
			{"lower mark", attributes{"amount": num(1), "token": num(exact - 1)}, "applied"},
			{"equal mark", attributes{"amount": num(1), "token": num(exact)}, "applied"},
			{"lower mark, caller condition fails", attributes{"token": num(exact - 1)}, "own"},
			{"higher mark", attributes{"amount": num(1), "token": num(exact + 1)}, "stale"},
			{"higher mark, caller condition fails", attributes{"token": num(exact + 1)}, "stale"},
			{"mark is a string", attributes{"amount": num(1), "token": str("5")}, "broken"},
			{"mark overflows int64", attributes{"amount": num(1), "token": &types.AttributeValueMemberN{Value: "9223372036854775808"}}, "broken"},
		} {
			db, client := newTable(t)
			if c.found != nil {
				maps.Copy(c.found, reportKey())
				db.Put(shop, c.found)
			}
			err := send(t, client)
			e, isStale := errors.AsType[*fence.StaleError](err)
			_, rejected := errors.AsType[*types.ConditionalCheckFailedException](err)
			_, cancelled := errors.AsType[*types.TransactionCanceledException](err)
			got := "another error"
			switch {
			case err == nil:
				got = "applied"
				if left := db.Item(shop, reportKey()); !reflect.DeepEqual(left["token"], num(exact)) {
					t.Errorf("%s, %s: the mark is %v", name, c.name, left["token"])
				}
			case isStale && *e == stale:
				got = "stale"
			case strings.Contains(err.Error(), "1 to 9223372036854775807"):
				got = "broken"
			case rejected || cancelled:
				got = "own"
			}
			if got != c.want {
				t.Errorf("%s, %s: %s, want %s: %v", name, c.name, got, c.want, err)
			}
		}
	}
	if !reflect.DeepEqual(item["token"], num(1)) {
		t.Errorf("the caller's item was changed: %v", item)
	}
}

// transact sends the action at index 1 of a transaction whose other action succeeds.
func transact(t *testing.T, client *dynamodb.Client, guard fence.Item, action types.TransactWriteItem, err error) error {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	_, err = client.TransactWriteItems(t.Context(), &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{
		{Put: &types.Put{TableName: aws.String(shop), Item: attributes{"pk": str("OTHER")}}}, action,
	}})
	for _, other := range []int{-1, 0, 2} {
		if errors.Is(guard.RefusedAt(err, other), fence.ErrStale) {
			t.Errorf("action %d counts as stale", other)
		}
	}
	return guard.RefusedAt(err, 1)
}

// Two locks can guard one item if they store their tokens in different attributes.
func TestTwoMarksOnOneItem(t *testing.T) {
	db, client := newTable(t)
	a, b := fence.Item{Resource: "report", Attribute: "a", Token: 5}, fence.Item{Resource: "report", Attribute: "b", Token: 9}
	once, err := a.Update(&dynamodb.UpdateItemInput{TableName: aws.String(shop), Key: reportKey()})
	if err != nil {
		t.Fatal(err)
	}
	twice, err := b.Update(once)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.UpdateItem(t.Context(), twice); err != nil {
		t.Fatal(err)
	}
	if got := db.Item(shop, reportKey()); !reflect.DeepEqual(got["a"], num(5)) || !reflect.DeepEqual(got["b"], num(9)) {
		t.Errorf("the item is %v, want marks a=5 and b=9", got)
	}
	lower := fence.Item{Resource: "report", Attribute: "a", Token: 4}
	again, err := lower.Update(twice)
	if err == nil {
		_, err = client.UpdateItem(t.Context(), again)
	}
	if err == nil {
		t.Error("a stale token from one of the locks was accepted")
	}
}

func TestItemRejectsInvalidSettings(t *testing.T) {
	for name, c := range map[string]struct {
		guard fence.Item
		want  string
	}{
		"no token":       {fence.Item{Resource: "report"}, "1 to 9223372036854775807"},
		"negative token": {fence.Item{Resource: "report", Token: -1}, "1 to 9223372036854775807"},
		"mark on a key":  {fence.Item{Resource: "report", Token: 1, Attribute: "pk"}, `"pk"`},
	} {
		_, err1 := c.guard.Update(&dynamodb.UpdateItemInput{Key: reportKey()})
		_, err2 := c.guard.Put(&dynamodb.PutItemInput{Item: reportKey()})
		_, err3 := c.guard.TransactUpdate(types.Update{Key: reportKey()})
		_, err4 := c.guard.TransactPut(types.Put{Item: reportKey()})
		for _, err := range []error{err1, err2, err3, err4} {
			if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), "report") {
				t.Errorf("%s: got %v, want an error with the resource name and %s", name, err, c.want)
			}
		}
	}
	guard := fence.Item{Resource: "report", Token: 1}
	if err := guard.Refused(nil); err != nil {
		t.Errorf("nil became %v", err)
	}
	other := errors.New("throttled")
	if err := guard.Refused(other); !errors.Is(err, other) || err.Error() != "throttled" {
		t.Errorf("another error became %v, want it unchanged", err)
	}
	if err := guard.RefusedAt(other, 0); !errors.Is(err, other) || err.Error() != "throttled" {
		t.Errorf("another error became %v, want it unchanged", err)
	}
}

// Item rejects an update expression that modifies the token attribute. DynamoDB would also reject
// it, but with an unclear error about overlapping document paths.
func TestItemRejectsUpdateOfMark(t *testing.T) {
	names := map[string]string{"#f": "fence", "#other": "x", "#fence": "y"}
	guard := fence.Item{Resource: "report", Token: 1}
	for expression, touches := range map[string]bool{
		"SET fence = :v":    true,
		"set a = :v, #f=:v": true,
		"SET#f=:v":          true,
		"REMOVE a, fence":   true,
		"ADD #f :v":         true,
		"SET a = if_not_exists(a, :v) DELETE #f :v":  true,
		"SET fence.x = :v":                           true,
		"SET fence[0] = :v":                          true,
		"SET #f.#other = :v":                         true,
		"SET a = fence":                              false,
		"SET a = if_not_exists(fence, :v), b = :v":   false,
		"SET a = list_append(b, #f)":                 false,
		"SET a.fence = :v, #other.#f = :v":           false,
		"SET #fence = :v, fences = :v REMOVE fenced": false,
		"SET a = b + fence ADD c :v":                 false,
	} {
		in := dynamodb.UpdateItemInput{Key: reportKey(), UpdateExpression: aws.String(expression), ExpressionAttributeNames: names}
		_, err := guard.Update(&in)
		_, err2 := guard.TransactUpdate(types.Update{Key: reportKey(), UpdateExpression: in.UpdateExpression, ExpressionAttributeNames: names})
		for _, err := range []error{err, err2} {
			if rejected := err != nil; rejected != touches || rejected && !strings.Contains(err.Error(), `"fence"`) {
				t.Errorf("%q: got %v, want error: %v", expression, err, touches)
			}
		}
	}
}

// If the token attribute is invalid, the error names its type. The error never includes a string
// value, which could be sensitive.
func TestItemDescribesInvalidMark(t *testing.T) {
	guard := fence.Item{Resource: "report", Token: 1}
	for want, v := range map[string]types.AttributeValue{
		"is a string (6 bytes),":    str("secret"),
		"is an empty string,":       str(""),
		"is a map,":                 &types.AttributeValueMemberM{},
		"is a list,":                &types.AttributeValueMemberL{},
		"is a boolean,":             &types.AttributeValueMemberBOOL{},
		"is null,":                  &types.AttributeValueMemberNULL{},
		"is binary data,":           &types.AttributeValueMemberB{},
		"is a set,":                 &types.AttributeValueMemberNS{},
		"is the number 1.5,":        &types.AttributeValueMemberN{Value: "1.5"},
		"is the number 1" + zeros40: &types.AttributeValueMemberN{Value: "1" + zeros40},
	} {
		rejected := guard.Refused(&types.ConditionalCheckFailedException{Item: attributes{"fence": v}})
		_, put := guard.Put(&dynamodb.PutItemInput{Item: attributes{"fence": v}})
		switch v.(type) {
		case *types.AttributeValueMemberN, *types.AttributeValueMemberNULL:
			put = rejected // Put overwrites numbers and nulls, so only Refused reports an error
		}
		for _, err := range []error{rejected, put} {
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
				t.Errorf("%v, want %q", err, want)
			}
		}
	}
}

var zeros40 = strings.Repeat("0", 40)
