package conformance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/wait"
)

// endpointChecks returns the checks that call DynamoDB directly.
func endpointChecks() []check {
	return []check{
		{"conditional create", conditionalCreate},
		{"concurrent creates", concurrentCreates},
		{"old image", oldImage},
		{"old image of a new item", noOldImage},
		{"refusal with the item", failedConditionWithItem},
		{"refusal without the item", failedConditionWithoutItem},
		{"exact numbers", exactNumbers},
		{"arithmetic", arithmetic},
		{"comparison of numbers", compareNumbers},
		{"reserved words", reservedWords},
		{"precedence", precedence},
		{"many operands", manyOperands},
		{"nested paths", nestedPaths},
		{"removal", removal},
		{"transaction commits", transactionCommits},
		{"transaction is refused", transactionCanceled},
		{"transaction all or nothing", allOrNothing},
		{"transaction touches an item once", oncePerItem},
		{"request token", requestToken},
		{"consistent reads", consistentReads},
		{"missing item", missingItem},
		{"missing table", missingTable},
		{"index pages", indexPages},
		{"size of keys", keySizes},
		{"size of items", itemSizes},
		{"placeholders", placeholders},
		{"broken expressions", invalidExpressions},
	}
}

var create = expression{
	update: "SET #v = :v", condition: "attribute_not_exists(#pk)",
	names: map[string]string{"#v": "v", "#pk": "pk"}, values: item{":v": s("first")},
}

func conditionalCreate(ctx context.Context, b *checker) {
	err := b.update(ctx, b.key(""), create)
	b.ok("the first create", err)
	err = b.update(ctx, b.key(""), create)
	b.wantCode("the second create", err, conditionFailed)
}

func concurrentCreates(ctx context.Context, b *checker) {
	const rounds, writers = 5, 12
	for round := range rounds {
		key := b.key(fmt.Sprint(round))
		results := make([]error, writers)
		var all sync.WaitGroup
		for i := range writers {
			all.Go(func() {
				e := create
				e.values = item{":v": number(i)}
				results[i] = b.update(ctx, key, e)
			})
		}
		all.Wait()
		won := 0
		for i, err := range results {
			if err == nil {
				won++
				b.wantStored(ctx, "the item", key, with(key, item{"v": number(i)}))
			} else {
				b.wantCode("a losing concurrent create", err, conditionFailed)
			}
		}
		if won != 1 {
			b.errorf("%d of %d concurrent creates succeeded, want 1", won, writers)
		}
	}
}

// write sets one attribute and returns the old or new item, as the image argument specifies.
func (b *checker) write(ctx context.Context, v string, image types.ReturnValue) item {
	in := b.input(b.key(""), expression{update: "SET #v = :v", names: map[string]string{"#v": "v"}, values: item{":v": s(v)}})
	in.ReturnValues = image
	out, err := b.client.UpdateItem(ctx, in)
	if !b.ok("UpdateItem", err) {
		return nil
	}
	return out.Attributes
}

func oldImage(ctx context.Context, b *checker) {
	b.write(ctx, "first", types.ReturnValueNone)
	b.wantEqual("the old image", b.write(ctx, "second", types.ReturnValueAllOld), with(b.key(""), item{"v": s("first")}))
	b.wantEqual("the new image", b.write(ctx, "third", types.ReturnValueAllNew), with(b.key(""), item{"v": s("third")}))
	b.wantEqual("no image", b.write(ctx, "fourth", types.ReturnValueNone), nil)
}

func noOldImage(ctx context.Context, b *checker) {
	b.wantEqual("the old image of a new item", b.write(ctx, "first", types.ReturnValueAllOld), nil)
}

func failedConditionWithItem(ctx context.Context, b *checker) {
	stored := with(b.key(""), item{"owner": s("somebody"), "fence": n("9007199254740993"), "at": m(item{"owner": s("somebody"), "ms": n("1")})})
	b.put(ctx, stored)
	err := b.update(ctx, b.key(""), create)
	b.wantCode("the create", err, conditionFailed)
	b.wantEqual("the item returned with the failed condition", returnedItem(err), stored)
}

func failedConditionWithoutItem(ctx context.Context, b *checker) {
	stored := with(b.key(""), item{"v": s("first")})
	b.put(ctx, stored)
	in := b.input(b.key(""), create)
	in.ReturnValuesOnConditionCheckFailure = ""
	_, err := b.client.UpdateItem(ctx, in)
	b.wantCode("the create", err, conditionFailed)
	b.wantEqual("the item returned with the failed condition without ALL_OLD", returnedItem(err), nil)
	b.wantStored(ctx, "the item after the failed condition", b.key(""), stored)
	// A failed condition on a missing item must not create the item.
	missing := b.key("missing")
	err = b.update(ctx, missing, expression{
		update: "SET #v = :v", condition: "#o = :o", names: map[string]string{"#v": "v", "#o": "owner"}, values: item{":v": s("x"), ":o": s("somebody")},
	})
	b.wantCode("a conditional update of a missing item", err, conditionFailed)
	b.wantEqual("the item returned for a missing key", returnedItem(err), nil)
	b.wantStored(ctx, "the item after the rejected update", missing, nil)
}

// canceledReasons returns the cancellation reasons of a failed transaction.
func canceledReasons(err error) []types.CancellationReason {
	if rejected, ok := errors.AsType[*types.TransactionCanceledException](err); ok {
		return rejected.CancellationReasons
	}
	return nil
}

func consistentReads(ctx context.Context, b *checker) {
	for i := range 20 {
		want := with(b.key(""), item{"v": number(i)})
		b.put(ctx, want)
		b.wantStored(ctx, "the item read after a write", b.key(""), want)
	}
}

func missingItem(ctx context.Context, b *checker) {
	b.wantStored(ctx, "an item that was never written", b.key("never"), nil)
}

func missingTable(ctx context.Context, b *checker) {
	gone := *b
	gone.table += "-not"
	err := gone.update(ctx, b.key(""), create)
	b.wantCode("UpdateItem in a table that does not exist", err, noTable)
	_, err = b.client.GetItem(ctx, &dynamodb.GetItemInput{TableName: &gone.table, Key: b.key("")})
	b.wantCode("GetItem in a table that does not exist", err, noTable)
}

// maxIndexReads is the maximum number of reads while waiting for an index to catch up.
const maxIndexReads = 100

// indexPages checks index pagination. An index is eventually consistent, so the check retries
// until all items appear.
func indexPages(ctx context.Context, b *checker) {
	const items, limit = 25, 10
	var want []string
	for i := range items {
		position := number(i).(*types.AttributeValueMemberN) //nolint:errcheck // number always returns this type
		want = append(want, position.Value)
		b.put(ctx, with(b.key(position.Value), item{"grp": s(b.id), "pos": position}))
	}
	b.put(ctx, with(b.key("another group"), item{"grp": s(b.id + "!"), "pos": n("1")}))
	var got, sizes []string
	for range maxIndexReads {
		var err error
		got, sizes, err = b.pages(ctx, limit)
		if !b.ok("Query", err) {
			return
		}
		if len(got) >= items || !wait.For(ctx, pollInterval) {
			break
		}
	}
	if !slices.Equal(got, want) {
		b.errorf("the index returned positions %v, want %v", got, want)
	}
	if !slices.Equal(sizes[:min(len(sizes), 3)], []string{"10", "10", "5"}) {
		b.errorf("got pages of %s items, want 10, 10 and 5", strings.Join(sizes, ", "))
	}
}

// pages queries the index. It returns the pos attribute of each item, in order, and the size
// of each page.
func (b *checker) pages(ctx context.Context, limit int32) (positions, sizes []string, err error) {
	in := &dynamodb.QueryInput{
		TableName: &b.table, IndexName: new(index), Limit: &limit, KeyConditionExpression: new("#g = :g"),
		ExpressionAttributeNames: map[string]string{"#g": "grp"}, ExpressionAttributeValues: item{":g": s(b.id)},
	}
	for {
		out, err := b.client.Query(ctx, in)
		if err != nil {
			return nil, nil, err
		}
		for _, it := range out.Items {
			if v, ok := it["pos"].(*types.AttributeValueMemberN); ok {
				positions = append(positions, v.Value)
			}
		}
		size, _ := number(len(out.Items)).(*types.AttributeValueMemberN)
		sizes = append(sizes, size.Value)
		in.ExclusiveStartKey = out.LastEvaluatedKey
		if len(in.ExclusiveStartKey) == 0 {
			return positions, sizes, nil
		}
	}
}
