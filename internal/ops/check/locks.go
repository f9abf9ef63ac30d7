package check

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/permission"
	"github.com/solotick/solotick/lockkit"
)

// These checks send the same DynamoDB requests as jobs do, but to temporary items in the lock
// table.

// testLease is the lease duration of the test lock.
const testLease = 10 * time.Second

// checkAcquire acquires and releases a new lock twice, and verifies that the fencing token
// increases. This exercises the nested if_not_exists expression that issues the token.
func checkAcquire(ctx context.Context, s *Stack) Finding {
	var tokens []int64
	for range 2 {
		lease, err := s.locks.TryAcquire(ctx, permission.TestLock, testLease)
		if err != nil {
			return unexpected(err, "to acquire a free lock")
		}
		_, err = s.locks.TryAcquire(ctx, permission.TestLock, testLease)
		tokens = append(tokens, lease.Token())
		released := lease.Release(ctx)
		if !errors.Is(err, lockkit.ErrHeld) {
			return unexpected(err, "a second acquire to fail while the lock is held")
		}
		if released != nil {
			return unexpected(released, "to release the lock")
		}
	}
	if tokens[1] <= tokens[0] {
		return broken("a token above "+strconv.FormatInt(tokens[0], 10), strconv.FormatInt(tokens[1], 10))
	}
	return held("two acquires returned tokens %d and %d, and a second holder was rejected", tokens[0], tokens[1])
}

// checkLeaseCondition verifies that a transaction with the lease's ConditionCheck commits while the
// lock is held, and fails after the lock is released.
func checkLeaseCondition(ctx context.Context, s *Stack) Finding {
	lease, err := s.locks.TryAcquire(ctx, permission.TestLock, testLease)
	if err != nil {
		return unexpected(err, "to acquire a free lock")
	}
	check := lease.ConditionCheck()
	err = s.transact(ctx, "", check, s.addToItem(1))
	if released := lease.Release(ctx); err == nil {
		err = released
	}
	if err != nil {
		return unexpected(err, "a commit while the lock is held")
	}
	if err = s.transact(ctx, "", check, s.addToItem(1)); !firstConditionFailed(err) {
		return unexpected(err, "a failed condition after the release")
	}
	return held("the transaction committed under the lease and was rejected after the release")
}

// lostResponse drops the response to the first successful transaction.
type lostResponse struct {
	lockkit.Client
	sent atomic.Int32
}

func (c *lostResponse) TransactWriteItems(ctx context.Context, in *dynamodb.TransactWriteItemsInput, options ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) {
	out, err := c.Client.TransactWriteItems(ctx, in, options...)
	if err == nil && c.sent.Add(1) == 1 {
		return nil, &smithy.DeserializationError{Err: errors.New("simulated lost response")}
	}
	return out, err
}

// checkReplay verifies that a write is applied only once if its response is lost and it is retried.
// It also verifies that DynamoDB rejects a different transaction with the same ClientRequestToken.
func checkReplay(ctx context.Context, s *Stack) Finding {
	if err := s.deleteItem(ctx, permission.Data); err != nil {
		return unexpected(err, "to delete the test item")
	}

	client := &lostResponse{Client: s.AWS.DynamoDB}
	locks, err := s.openTable(client)
	if err != nil {
		return unexpected(err, "a lock table")
	}
	lease, err := locks.TryAcquire(ctx, permission.TestLock, testLease)
	if err != nil {
		return unexpected(err, "to acquire a free lock")
	}

	err = lease.Write(ctx, s.addToItem(1))
	if released := lease.Release(ctx); err == nil {
		err = released
	}
	if err != nil {
		return unexpected(err, "the retry to succeed")
	}

	out, err := s.AWS.DynamoDB.GetItem(ctx, &dynamodb.GetItemInput{TableName: aws.String(s.locks.Table()), Key: s.itemKey(permission.Data), ConsistentRead: aws.Bool(true)})
	if err != nil {
		return unexpected(err, "to read the test item")
	}
	if n, err := attribute.Integer(out.Item["n"]); err != nil || n != 1 || client.sent.Load() != 2 {
		return broken("the write to be applied once", fmt.Sprintf("%s after %d attempts", attribute.Describe(out.Item["n"]), client.sent.Load()))
	}

	token := rand.Text()
	if err = s.transact(ctx, token, s.addToItem(1)); err == nil {
		err = s.transact(ctx, token, s.addToItem(2))
	}
	if _, rejected := errors.AsType[*types.IdempotentParameterMismatchException](err); !rejected {
		return unexpected(err, "a reused request token to be rejected")
	}

	return held("a retried write was applied once, and a reused request token was rejected")
}

// checkTwoTables verifies that dynamodb:LeadingKeys is evaluated per table in a transaction.
// Otherwise no job could make a fenced write. The check needs credentials that are limited by
// key, such as the role from cdk.NewCheckRole.
func checkTwoTables(ctx context.Context, s *Stack) Finding {
	err := s.transact(ctx, "", types.TransactWriteItem{ConditionCheck: &types.ConditionCheck{
		TableName: aws.String(s.locks.Table()), Key: s.itemKey(permission.Other),
		ConditionExpression: aws.String("attribute_exists(#p) AND attribute_not_exists(#p)"), ExpressionAttributeNames: map[string]string{"#p": s.Manifest.Table.PartitionKey},
	}})
	if firstConditionFailed(err) {
		return notTried("requires credentials that are limited to specific locks: use the policy from `check --policy` or the role from cdk.NewCheckRole")
	}
	if !isDenied(err) {
		return unexpected(err, "access to another lock to be denied")
	}
	table := permission.Scratch(s.Name)
	if err := s.createTable(ctx, table); err != nil {
		return requestFailed(err, "dynamodb:CreateTable on "+table)
	}
	order := types.TransactWriteItem{Update: &types.Update{
		TableName: &table, Key: lockkit.Item{"id": attribute.String("order")},
		UpdateExpression: aws.String("ADD n :n"), ExpressionAttributeValues: lockkit.Item{":n": attribute.Number(1)},
	}}
	if err := s.transact(ctx, "", order); err != nil {
		return requestFailed(err, "dynamodb:UpdateItem on "+table)
	}
	if err := s.transact(ctx, "", s.lease.ConditionCheck(), order); err != nil {
		return broken("a transaction across both tables to commit", causeOf(err))
	}
	return held("a fenced write to a second table committed, and access to another lock was denied")
}

// unexpected returns the finding for a request that did not behave as expected. A nil err means
// that the request succeeded but should have failed.
func unexpected(err error, expected string) Finding {
	if err == nil {
		return broken(expected, "success")
	}
	if isDenied(err) {
		return notTried("access denied: %s", causeOf(err))
	}
	return broken(expected, causeOf(err))
}

// firstConditionFailed reports whether the first item's condition canceled a transaction.
func firstConditionFailed(err error) bool {
	canceled, is := errors.AsType[*types.TransactionCanceledException](err)
	return is && len(canceled.CancellationReasons) > 0 && aws.ToString(canceled.CancellationReasons[0].Code) == "ConditionalCheckFailed"
}

// transact sends a transaction. If token is empty, the SDK generates a request token.
// It retries a conflict, which a heartbeat can cause at any time.
func (s *Stack) transact(ctx context.Context, token string, items ...types.TransactWriteItem) error {
	const maxAttempts = 10
	for attempt := 1; ; attempt++ {
		in := &dynamodb.TransactWriteItemsInput{TransactItems: items}
		if token != "" {
			in.ClientRequestToken = &token
		}
		_, err := s.AWS.DynamoDB.TransactWriteItems(ctx, in)

		conflicted := lockkit.WhyCancelled(err, 0) == lockkit.CancelledByConflict
		if !conflicted || attempt == maxAttempts || !wait.For(ctx, 100*time.Millisecond) {
			return err
		}
	}
}

// addToItem returns an update that increments the scratch item and sets its TTL.
func (s *Stack) addToItem(n int64) types.TransactWriteItem {
	u := &types.Update{
		TableName: aws.String(s.locks.Table()), Key: s.itemKey(permission.Data),
		UpdateExpression: aws.String("ADD n :n"), ExpressionAttributeValues: lockkit.Item{":n": attribute.Number(n)},
	}
	if ttl := s.locks.TTLAttribute(); ttl != "" {
		u.UpdateExpression = aws.String("ADD n :n SET #ttl = :ttl")
		u.ExpressionAttributeNames = map[string]string{"#ttl": ttl}
		u.ExpressionAttributeValues[":ttl"] = attribute.Number(s.expires)
	}
	return types.TransactWriteItem{Update: u}
}
