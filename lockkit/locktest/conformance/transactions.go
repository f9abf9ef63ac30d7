package conformance

import (
	"context"
	"crypto/rand"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/lockkit"
)

func deleteOf(table string, key item) *dynamodb.DeleteItemInput {
	return &dynamodb.DeleteItemInput{TableName: &table, Key: key}
}

// leaseCheck returns a condition check on the owner and the token, like lockkit's lease check.
func (b *checker) leaseCheck(key item, token string) types.TransactWriteItem {
	return types.TransactWriteItem{ConditionCheck: &types.ConditionCheck{
		TableName: &b.table, Key: key, ConditionExpression: new("#o = :o AND #f = :f"),
		ExpressionAttributeNames: map[string]string{"#o": "owner", "#f": "fence"}, ExpressionAttributeValues: item{":o": s("somebody"), ":f": n(token)},
		ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
	}}
}

// add returns an action that increments a counter.
func (b *checker) add(key item) types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName: &b.table, Key: key, UpdateExpression: new("ADD #v :one"),
		ExpressionAttributeNames: map[string]string{"#v": "v"}, ExpressionAttributeValues: item{":one": n("1")},
	}}
}

// putNew returns an action that creates an item only if it does not exist.
func (b *checker) putNew(it item) types.TransactWriteItem {
	return types.TransactWriteItem{Put: &types.Put{
		TableName: &b.table, Item: it, ConditionExpression: new("attribute_not_exists(#pk)"), ExpressionAttributeNames: map[string]string{"#pk": "pk"},
		ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
	}}
}

// transact sends a transaction. It retries a conflict, which a heartbeat can cause at any time.
func (b *checker) transact(ctx context.Context, token string, actions ...types.TransactWriteItem) error {
	for {
		_, err := b.client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{TransactItems: actions, ClientRequestToken: optional(token)})
		if lockkit.WhyCancelled(err, 0) != lockkit.CancelledByConflict || !wait.For(ctx, pollInterval) {
			return err
		}
	}
}

// lock stores an item that resembles a held lock. It returns the key and the item.
func (b *checker) lock(ctx context.Context) (key, stored item) {
	key = b.key("lock")
	stored = with(key, item{"owner": s("somebody"), "fence": n(large[0])})
	b.put(ctx, stored)
	return key, stored
}

func transactionCommits(ctx context.Context, b *checker) {
	lock, stored := b.lock(ctx)
	b.put(ctx, with(b.key("gone"), nil))
	err := b.transact(ctx, "", b.leaseCheck(lock, large[0]), b.add(b.key("count")), b.putNew(b.key("new")),
		types.TransactWriteItem{Delete: &types.Delete{TableName: &b.table, Key: b.key("gone")}})
	b.ok("TransactWriteItems", err)
	b.wantStored(ctx, "the item that was checked", lock, stored)
	b.wantStored(ctx, "the item that was updated", b.key("count"), with(b.key("count"), item{"v": n("1")}))
	b.wantStored(ctx, "the item that was put", b.key("new"), b.key("new"))
	b.wantStored(ctx, "the item that was deleted", b.key("gone"), nil)
}

// wantReasons checks the cancellation reason code of each action, in order.
func (b *checker) wantReasons(err error, want ...string) []types.CancellationReason {
	b.wantCode("TransactWriteItems", err, canceled)
	reasons := canceledReasons(err)
	if len(reasons) != len(want) {
		b.errorf("got %d cancellation reasons, want %d, one for each action", len(reasons), len(want))
		return make([]types.CancellationReason, len(want))
	}
	for i, r := range reasons {
		if got := aws.ToString(r.Code); got != want[i] {
			b.errorf("cancellation reason %d is %q, want %q", i, got, want[i])
		}
	}
	return reasons
}

func transactionCanceled(ctx context.Context, b *checker) {
	lock, stored := b.lock(ctx)
	existing := with(b.key("there"), item{"v": s("stays")})
	b.put(ctx, existing)
	// This token differs from the stored token, but both round to the same float64.
	err := b.transact(ctx, "", b.leaseCheck(lock, "9007199254740992"), b.add(b.key("count")), b.putNew(b.key("there")))
	reasons := b.wantReasons(err, "ConditionalCheckFailed", "None", "ConditionalCheckFailed")
	b.wantEqual("the item returned for the failed lease check", reasons[0].Item, stored)
	b.wantEqual("the item returned for the action that did not fail", reasons[1].Item, nil)
	b.wantEqual("the item returned for the failed put", reasons[2].Item, existing)
	b.wantStored(ctx, "the counter after the canceled transaction", b.key("count"), nil)
	// A condition check on a missing item also fails.
	b.wantReasons(b.transact(ctx, "", b.add(b.key("count")), b.leaseCheck(b.key("nothing"), "1")), "None", "ConditionalCheckFailed")
	b.wantStored(ctx, "the counter after the canceled transaction", b.key("count"), nil)
}

func allOrNothing(ctx context.Context, b *checker) {
	b.put(ctx, b.key("last"))
	err := b.transact(ctx, "", b.add(b.key("one")), b.add(b.key("two")), b.putNew(b.key("last")))
	b.wantReasons(err, "None", "None", "ConditionalCheckFailed")
	b.wantStored(ctx, "the first item", b.key("one"), nil)
	b.wantStored(ctx, "the second item", b.key("two"), nil)
}

func oncePerItem(ctx context.Context, b *checker) {
	lock, _ := b.lock(ctx)
	b.wantCode("two actions on one item", b.transact(ctx, "", b.leaseCheck(lock, large[0]), b.add(lock)), invalid)
}

func requestToken(ctx context.Context, b *checker) {
	token := rand.Text()
	_, err := b.client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{
		TransactItems: []types.TransactWriteItem{b.add(b.key("count"))}, ClientRequestToken: &token,
	}, func(o *dynamodb.Options) { o.HTTPClient = repeated{o.HTTPClient, 3} })
	b.ok("TransactWriteItems", err)
	b.wantStored(ctx, "the counter after three requests with the same token", b.key("count"), with(b.key("count"), item{"v": n("1")}))
	b.wantCode("a different transaction with the same token", b.transact(ctx, token, b.add(b.key("other"))), mismatch)
	b.ok("another token", b.transact(ctx, rand.Text(), b.add(b.key("count"))))
	b.wantStored(ctx, "the counter after a request with a second token", b.key("count"), with(b.key("count"), item{"v": n("2")}))
}
