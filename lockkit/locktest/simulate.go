package locktest

import (
	"context"
	"crypto/rand"
	"fmt"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
)

// SimulateHolder makes another process hold the lock: acquired just now and never
// renewed, as by one that crashed, with the given lease and holder label ("" for
// none). It returns that process's fencing token, one above the last. Whoever held
// the lock is overwritten: a lease of this process is lost (taken_over) at its
// next renewal, and a contender takes over once it has seen this holder for a
// whole lease. The lease may be shorter than those of lockkit, as another client's
// can be, but not under a millisecond.
//
// Like [SimulateRelease] and [SimulateDelete] it works on any DynamoDB endpoint,
// asks it for the key names of the table, and writes without any condition: it
// is for tests, never for a table in production.
func SimulateHolder(ctx context.Context, client *dynamodb.Client, table, name string, lease time.Duration, label string) (token int64, err error) {
	if lease < time.Millisecond {
		return 0, fmt.Errorf("locktest: simulate a holder of %q in table %q: lease of %s: expected at least 1ms", name, table, lease)
	}
	owner, now := rand.Text(), time.Now().UnixMilli()
	w := newLockWrite()
	w.set(lockkit.AttrType, attribute.String("LOCK"))
	w.set(lockkit.AttrOwner, attribute.String(owner))
	w.set(lockkit.AttrVersion, attribute.String(rand.Text()))
	w.set(lockkit.AttrLease, attribute.Number(lease.Milliseconds()))
	w.set(lockkit.AttrAt, &types.AttributeValueMemberM{Value: lockkit.Item{"owner": attribute.String(owner), "ms": attribute.Number(now)}})
	w.assign(lockkit.AttrFence, "if_not_exists(#"+lockkit.AttrFence+", :base) + :one")
	w.values[":base"], w.values[":one"] = attribute.Number(now), attribute.Number(1)
	if label == "" {
		w.drop(lockkit.AttrHolder)
	} else {
		w.set(lockkit.AttrHolder, attribute.String(label))
	}
	w.drop(lockkit.AttrUntil)
	w.drop(lockkit.AttrRun)
	attributes, err := w.send(ctx, client, table, name)
	if err != nil {
		return 0, fmt.Errorf("locktest: simulate a holder of %q in table %q: %w", name, table, err)
	}
	fence, ok := attributes[lockkit.AttrFence].(*types.AttributeValueMemberN)
	if !ok {
		return 0, fmt.Errorf("locktest: simulate a holder of %q in table %q: the answer has no number %s", name, table, lockkit.AttrFence)
	}
	token, err = strconv.ParseInt(fence.Value, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("locktest: simulate a holder of %q in table %q: %w", name, table, err)
	}
	return token, nil
}

// SimulateRelease makes the holder of the lock, whoever it is, release it: the
// next acquire finds the lock free and raises the token. A lease of this process
// is lost (taken_over). A lock without an item gets one that is free. Like
// [SimulateHolder] it is for tests only.
func SimulateRelease(ctx context.Context, client *dynamodb.Client, table, name string) error {
	w := newLockWrite()
	w.set(lockkit.AttrType, attribute.String("LOCK"))
	w.assign(lockkit.AttrFence, "if_not_exists(#"+lockkit.AttrFence+", :base)")
	w.values[":base"] = attribute.Number(time.Now().UnixMilli())
	for _, name := range []string{lockkit.AttrOwner, lockkit.AttrLease, lockkit.AttrHolder, lockkit.AttrAt, lockkit.AttrUntil, lockkit.AttrRun} {
		w.drop(name)
	}
	if _, err := w.send(ctx, client, table, name); err != nil {
		return fmt.Errorf("locktest: simulate the release of %q in table %q: %w", name, table, err)
	}
	return nil
}

// SimulateDelete deletes the item of the lock, as its time to live or an operator
// would: a lease is lost (deleted) at its next renewal, and the next acquire
// makes a new item, with a token that goes on from the wall clock. A lock
// without an item is no error. Like [SimulateHolder] it is for tests only.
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

// lockKey makes the key of a lock, with the names that the table itself gives.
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

// lockWrite is one UpdateItem without a condition. Each attribute stands behind
// an alias made of its name, as some of the names are reserved words.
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

// send writes and returns the item as it is now.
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
