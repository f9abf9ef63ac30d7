package locktest

import (
	"context"
	"crypto/rand"
	"fmt"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
)

// SimulateHolder simulates a process that acquires the lock and then crashes. It increments
// the fencing token and returns the new value. The label may be empty. The lease must be at
// least 1ms, and may be shorter than lockkit's minimum to simulate other clients.
//
// Any current holder loses its lease at the next renewal, with reason taken_over. A contender
// takes over after observing the simulated holder for one lease duration.
//
// SimulateHolder, [SimulateRelease] and [SimulateDelete] work with any DynamoDB endpoint and
// get the key names from DescribeTable. They write unconditionally, so never use them on a
// production table.
func SimulateHolder(ctx context.Context, client *dynamodb.Client, table, name string, lease time.Duration, label string) (token int64, err error) {
	if lease < time.Millisecond {
		return 0, fmt.Errorf("locktest: simulate a holder of %q in table %q: invalid lease %s: must be at least 1ms", name, table, lease)
	}

	owner := rand.Text()
	now := time.Now().UnixMilli()
	w := newLockWrite()
	w.set(lockitem.AttrType, attribute.String("LOCK"))
	w.set(lockitem.AttrOwner, attribute.String(owner))
	w.set(lockitem.AttrVersion, attribute.String(rand.Text()))
	w.set(lockitem.AttrLease, attribute.Number(lease.Milliseconds()))
	w.set(lockitem.AttrAt, &types.AttributeValueMemberM{Value: lockkit.Item{"owner": attribute.String(owner), "ms": attribute.Number(now)}})
	w.assign(lockitem.AttrFence, "if_not_exists(#"+lockitem.AttrFence+", :base) + :one")
	w.values[":base"] = attribute.Number(now)
	w.values[":one"] = attribute.Number(1)
	if label == "" {
		w.drop(lockitem.AttrHolder)
	} else {
		w.set(lockitem.AttrHolder, attribute.String(label))
	}
	w.drop(lockitem.AttrRun)

	attributes, err := w.send(ctx, client, table, name)
	if err != nil {
		return 0, fmt.Errorf("locktest: simulate a holder of %q in table %q: %w", name, table, err)
	}

	fence, ok := attributes[lockitem.AttrFence].(*types.AttributeValueMemberN)
	if !ok {
		return 0, fmt.Errorf("locktest: simulate a holder of %q in table %q: response has no numeric %s attribute", name, table, lockitem.AttrFence)
	}
	token, err = strconv.ParseInt(fence.Value, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("locktest: simulate a holder of %q in table %q: %w", name, table, err)
	}
	return token, nil
}

// SimulateRelease releases the lock regardless of who holds it. The holder loses its lease
// with reason taken_over. The next acquisition finds the lock free and increments the token.
// If the lock item does not exist, SimulateRelease creates a free lock. Use it only in tests.
func SimulateRelease(ctx context.Context, client *dynamodb.Client, table, name string) error {
	w := newLockWrite()
	w.set(lockitem.AttrType, attribute.String("LOCK"))
	w.assign(lockitem.AttrFence, "if_not_exists(#"+lockitem.AttrFence+", :base)")
	w.values[":base"] = attribute.Number(time.Now().UnixMilli())
	for _, name := range []string{lockitem.AttrOwner, lockitem.AttrLease, lockitem.AttrHolder, lockitem.AttrAt, lockitem.AttrRun} {
		w.drop(name)
	}
	if _, err := w.send(ctx, client, table, name); err != nil {
		return fmt.Errorf("locktest: simulate the release of %q in table %q: %w", name, table, err)
	}
	return nil
}

// SimulateDelete deletes the lock item, as a TTL or an operator would. The holder loses its
// lease at the next renewal, with reason deleted. The next acquisition creates an item with a
// token based on the wall clock. A missing item is not an error. Use SimulateDelete only in
// tests.
func SimulateDelete(ctx context.Context, client *dynamodb.Client, table, name string) error {
	key, err := lockKey(ctx, client, table, name)
	if err == nil {
		_, err = client.DeleteItem(ctx, &dynamodb.DeleteItemInput{TableName: &table, Key: key})
	}
	if err != nil {
		return fmt.Errorf("locktest: simulate the deletion of %q in table %q: %w", name, table, err)
	}
	return nil
}

// lockKey builds the key of a lock from the table's key schema.
func lockKey(ctx context.Context, client *dynamodb.Client, table, name string) (lockkit.Item, error) {
	out, err := client.DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: &table})
	if err != nil {
		return nil, err
	}
	keys := map[types.KeyType]string{}
	for _, element := range out.Table.KeySchema {
		keys[element.KeyType] = *element.AttributeName
	}
	locks, err := lockkit.New(client, table, lockkit.WithKeys(keys[types.KeyTypeHash], keys[types.KeyTypeRange]))
	if err != nil {
		return nil, err
	}
	return locks.Key(name)
}

// lockWrite builds an unconditional UpdateItem request. It aliases every attribute name,
// because some are reserved words.
type lockWrite struct {
	sets, drops string
	names       map[string]string
	values      lockkit.Item
}

func newLockWrite() *lockWrite {
	return &lockWrite{names: map[string]string{}, values: lockkit.Item{}}
}

func (w *lockWrite) set(name string, v types.AttributeValue) {
	w.assign(name, ":"+name)
	w.values[":"+name] = v
}

func (w *lockWrite) assign(name, expression string) {
	w.names["#"+name] = name
	if w.sets != "" {
		w.sets += ", "
	}
	w.sets += "#" + name + " = " + expression
}

func (w *lockWrite) drop(name string) {
	w.names["#"+name] = name
	if w.drops != "" {
		w.drops += ", "
	}
	w.drops += "#" + name
}

// send performs the write and returns the updated item.
func (w *lockWrite) send(ctx context.Context, client *dynamodb.Client, table, name string) (lockkit.Item, error) {
	key, err := lockKey(ctx, client, table, name)
	if err != nil {
		return nil, err
	}
	update := "SET " + w.sets + " REMOVE " + w.drops
	out, err := client.UpdateItem(ctx, &dynamodb.UpdateItemInput{
		TableName: &table, Key: key, UpdateExpression: &update, ReturnValues: types.ReturnValueAllNew,
		ExpressionAttributeNames: w.names, ExpressionAttributeValues: w.values,
	})
	if err != nil {
		return nil, err
	}
	return out.Attributes, nil
}
