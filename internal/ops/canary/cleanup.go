package canary

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/conditional"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/monitor/observer"
	"github.com/solotick/solotick/internal/monitor/ownitems"
	"github.com/solotick/solotick/lockkit"
)

// The attributes of the installation's lock table.
const partitionKey, sortKey, ttlAttribute = "pk", "sk", "expires"

const (
	recordsKey = "CANARY#" // the partition key of the records; the sort key is the stack's name
	attrLocks  = "locks"   // SS

	lease = 30 * time.Second
	// settleTime lets the invocations of deleted functions end before their items are deleted.
	settleTime = 5 * time.Second
)

// lockName returns the lock that allows one canary at a time.
func lockName() string { return installation.CanaryName("any", "lock") }

// record identifies a canary's stack and items. It lists the locks, because another release can have
// other samples.
type record struct {
	id    string
	locks []string
}

func (r record) key() lockkit.Item {
	return lockkit.Item{partitionKey: attribute.String(recordsKey), sortKey: attribute.String(installation.CanaryName(r.id, stackPart))}
}

func (c *Canary) save(ctx context.Context, r record) error {
	item := r.key()
	item[attrLocks] = &types.AttributeValueMemberSS{Value: r.locks}
	if _, err := c.db.PutItem(ctx, &dynamodb.PutItemInput{TableName: new(installation.Name), Item: item}); err != nil {
		return fmt.Errorf("record the canary in table %s: %w", installation.Name, err)
	}
	return nil
}

// records returns the canaries that have not finished their cleanup. It omits any stack or lock whose
// name does not belong to that canary.
func (c *Canary) records(ctx context.Context) (all []record, _ error) {
	items, err := c.query(ctx, recordsKey)
	if err != nil {
		return nil, fmt.Errorf("look for earlier canaries in table %s: %w", installation.Name, err)
	}
	for _, item := range items {
		stack, _ := attribute.Text(item[sortKey])
		id := installation.CanaryOf(stack)
		if locks, valid := item[attrLocks].(*types.AttributeValueMemberSS); valid && id != "" {
			foreign := func(lock string) bool { return installation.CanaryOf(discovery.FunctionName(lock)) != id }
			all = append(all, record{id: id, locks: slices.DeleteFunc(locks.Value, foreign)})
		}
	}
	return all, nil
}

// removeLeftovers cleans up after the canaries that no longer hold the lock.
func (c *Canary) removeLeftovers(ctx context.Context, held *lockkit.Lease) error {
	earlier, err := c.records(ctx)
	if err != nil || len(earlier) == 0 {
		return err
	}
	// If this process stalled, a record could belong to a canary that has taken over the lock.
	if err := held.Renew(ctx); err != nil {
		return err
	}
	var errs []error
	for _, r := range earlier {
		c.logf("Cleaning up after an earlier canary")
		errs = append(errs, c.remove(ctx, r))
	}
	return errors.Join(errs...)
}

// remove deletes a canary's stack and items. The record goes last, so remove can be repeated.
func (c *Canary) remove(ctx context.Context, r record) error {
	keys := observer.CanaryKeys(r.id, r.locks)
	for _, lock := range r.locks {
		keys = append(keys, "LOCK#"+lock)
	}
	_ = c.deleteItems(ctx, keys[0]) // stops the continuations; the second attempt below reports an error
	if err := c.Stacks.DeleteCanary(ctx, installation.CanaryName(r.id, stackPart)); err != nil {
		return err
	}
	wait.For(ctx, settleTime)
	for _, key := range keys {
		if err := c.deleteItems(ctx, key); err != nil {
			return fmt.Errorf("delete the items of %s: %w", key, err)
		}
	}
	_, err := c.db.DeleteItem(ctx, &dynamodb.DeleteItemInput{TableName: new(installation.Name), Key: r.key()})
	return err
}

func (c *Canary) deleteItems(ctx context.Context, key string) error {
	items, err := c.query(ctx, key)
	for _, item := range items {
		in := &dynamodb.DeleteItemInput{TableName: new(installation.Name), Key: lockkit.Item{partitionKey: item[partitionKey], sortKey: item[sortKey]}}
		if _, err := c.db.DeleteItem(ctx, in); err != nil {
			return err
		}
	}
	return err
}

func (c *Canary) query(ctx context.Context, key string) ([]lockkit.Item, error) {
	table := ownitems.Table{Client: c.db, Name: installation.Name, PartitionKey: partitionKey, SortKey: sortKey}
	return table.Items(ctx, key)
}

// release frees the lock, and deletes its item unless another canary holds it.
func (c *Canary) release(ctx context.Context, held *lockkit.Lease) error {
	if err := held.Release(ctx); err != nil && !errors.Is(err, lockkit.ErrLeaseLost) {
		return err
	}
	key, err := c.locks.Key(held.Name())
	if err != nil {
		return err
	}
	_, err = c.db.DeleteItem(ctx, &dynamodb.DeleteItemInput{
		TableName: new(installation.Name), Key: key, ConditionExpression: new("attribute_not_exists(#owner) OR #owner = :own"),
		ExpressionAttributeNames: map[string]string{"#owner": lockitem.AttrOwner}, ExpressionAttributeValues: lockkit.Item{":own": attribute.String(held.Owner())},
	})
	if conditional.Failed(err) {
		return nil
	}
	return err
}
