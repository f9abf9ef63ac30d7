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

	"github.com/solotick/solotick/internal/check/permission"
	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
)

// These checks send the requests of a lock as jobs send them, on items of the check's own in the
// same table.

// triedLease is that of a lock which is acquired to see what comes.
const triedLease = 10 * time.Second

// checkAcquire makes the item of a lock, and takes it again: the token is counted in the same
// write, by one if_not_exists within another.
func checkAcquire(ctx context.Context, s *Stack) Finding {
	var tokens []int64
	for range 2 {
		lease, err := s.locks.TryAcquire(ctx, permission.Tried, triedLease)
		if err != nil {
			return unexpected(err, "that a free lock is acquired")
		}
		_, err = s.locks.TryAcquire(ctx, permission.Tried, triedLease)
		tokens = append(tokens, lease.Token())
		released := lease.Release(ctx)
		if !errors.Is(err, lockkit.ErrHeld) {
			return unexpected(err, "that a second acquire is refused while the lock is held")
		}
		if released != nil {
			return unexpected(released, "that the lock is given back")
		}
	}
	if tokens[1] <= tokens[0] {
		return broken("a token above "+strconv.FormatInt(tokens[0], 10), strconv.FormatInt(tokens[1], 10))
	}
	return held("a new lock and the same once more gave the tokens %d and %d, and refused a second holder", tokens[0], tokens[1])
}

// checkHeldCheck writes under a lease, and once more with the check of that lease when it is over.
func checkHeldCheck(ctx context.Context, s *Stack) Finding {
	lease, err := s.locks.TryAcquire(ctx, permission.Tried, triedLease)
	if err != nil {
		return unexpected(err, "that a free lock is acquired")
	}
	check := lease.ConditionCheck()
	err = s.transact(ctx, "", check, s.addToItem(1))
	if released := lease.Release(ctx); err == nil {
		err = released
	}
	if err != nil {
		return unexpected(err, "that it commits while the lock is held")
	}
	if err = s.transact(ctx, "", check, s.addToItem(1)); !refusedFirst(err) {
		return unexpected(err, "that it is refused after the lock was given back")
	}
	return held("it committed under the lease, and was refused after that")
}

// lostAnswer loses the answer of its first transaction, which DynamoDB has applied.
type lostAnswer struct {
	lockkit.Client
	sent atomic.Int32
}

func (c *lostAnswer) TransactWriteItems(ctx context.Context, in *dynamodb.TransactWriteItemsInput, options ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) {
	out, err := c.Client.TransactWriteItems(ctx, in, options...)
	if err == nil && c.sent.Add(1) == 1 {
		return nil, &smithy.DeserializationError{Err: errors.New("the check lost this answer")}
	}
	return out, err
}

// checkReplay loses the answer to a write under a lease, which then sends the same bytes again.
// After that it sends others with a request token that was used.
func checkReplay(ctx context.Context, s *Stack) Finding {
	if err := s.deleteItem(ctx, permission.Data); err != nil {
		return unexpected(err, "that an item is deleted")
	}
	client := &lostAnswer{Client: s.AWS.DynamoDB}
	locks, err := s.openTable(client)
	if err != nil {
		return unexpected(err, "a lock table")
	}
	lease, err := locks.TryAcquire(ctx, permission.Tried, triedLease)
	if err != nil {
		return unexpected(err, "that a free lock is acquired")
	}
	err = lease.Write(ctx, s.addToItem(1))
	if released := lease.Release(ctx); err == nil {
		err = released
	}
	if err != nil {
		return unexpected(err, "that the same bytes are answered as if they were the first")
	}
	out, err := s.AWS.DynamoDB.GetItem(ctx, &dynamodb.GetItemInput{TableName: aws.String(s.locks.Table()), Key: s.itemKey(permission.Data), ConsistentRead: aws.Bool(true)})
	if err != nil {
		return unexpected(err, "that an item is read")
	}
	if n, err := attribute.Integer(out.Item["n"]); err != nil || n != 1 || client.sent.Load() != 2 {
		return broken("that it is applied once", fmt.Sprintf("%s after %d sends", attribute.Describe(out.Item["n"]), client.sent.Load()))
	}
	token := rand.Text()
	if err = s.transact(ctx, token, s.addToItem(1)); err == nil {
		err = s.transact(ctx, token, s.addToItem(2))
	}
	if _, refused := errors.AsType[*types.IdempotentParameterMismatchException](err); !refused {
		return unexpected(err, "that another transaction with a request token that was used is refused")
	}
	return held("the same bytes were applied once, and others with their request token refused")
}

// checkTwoTables asks how DynamoDB fills in dynamodb:LeadingKeys where a transaction touches the
// lock table and another one: if it named the keys of both, no job could write under its
// lock. The answer needs credentials that are limited to keys, as a job's are. Those of the
// construct's role for the check are; an administrator's are not.
func checkTwoTables(ctx context.Context, s *Stack) Finding {
	err := s.transact(ctx, "", types.TransactWriteItem{ConditionCheck: &types.ConditionCheck{
		TableName: aws.String(s.locks.Table()), Key: s.itemKey(permission.Other),
		ConditionExpression: aws.String("attribute_exists(#p) AND attribute_not_exists(#p)"), ExpressionAttributeNames: map[string]string{"#p": s.Manifest.Table.PartitionKey},
	}})
	if refusedFirst(err) {
		return notTried("these credentials reach every lock, and it takes some that do not: those of the role that cdk.NewCheckRole makes")
	}
	if !isDenied(err) {
		return unexpected(err, "that another lock is refused")
	}
	table := permission.Scratch(s.Name)
	if err := s.createTable(ctx, table); err != nil {
		return unanswered(err, "dynamodb:CreateTable on "+table)
	}
	order := types.TransactWriteItem{Update: &types.Update{
		TableName: &table, Key: lockkit.Item{"id": attribute.String("order")},
		UpdateExpression: aws.String("ADD n :n"), ExpressionAttributeValues: lockkit.Item{":n": attribute.Number(1)},
	}}
	if err := s.transact(ctx, "", order); err != nil {
		return unanswered(err, "dynamodb:UpdateItem on "+table)
	}
	if err := s.transact(ctx, "", s.lease.ConditionCheck(), order); err != nil {
		return broken("that a role which may reach both items writes to both tables at once", causeOf(err))
	}
	return held("the check of a lock and a write to another table went through together, and another lock was refused")
}

// unexpected is the finding for an answer that is not the expected one; nil: it went through.
func unexpected(err error, expected string) Finding {
	if err == nil {
		return broken(expected, "that it was done")
	}
	if isDenied(err) {
		return notTried("not allowed: %s", causeOf(err))
	}
	return broken(expected, causeOf(err))
}

// refusedFirst reports whether the condition of its first action cancelled a transaction.
func refusedFirst(err error) bool {
	canceled, is := errors.AsType[*types.TransactionCanceledException](err)
	return is && len(canceled.CancellationReasons) > 0 && aws.ToString(canceled.CancellationReasons[0].Code) == "ConditionalCheckFailed"
}

// transact sends a transaction; token "": one of its own.
func (s *Stack) transact(ctx context.Context, token string, items ...types.TransactWriteItem) error {
	in := &dynamodb.TransactWriteItemsInput{TransactItems: items}
	if token != "" {
		in.ClientRequestToken = &token
	}
	_, err := s.AWS.DynamoDB.TransactWriteItems(ctx, in)
	return err
}

// addToItem is an action that adds to a number on an item of the check's own, and lets the item
// expire.
func (s *Stack) addToItem(n int64) types.TransactWriteItem {
	u := &types.Update{
		TableName: aws.String(s.locks.Table()), Key: s.itemKey(permission.Data),
		UpdateExpression: aws.String("ADD n :n"), ExpressionAttributeValues: lockkit.Item{":n": attribute.Number(n)},
	}
	if ttl := s.locks.TTLAttribute(); ttl != "" {
		u.UpdateExpression, u.ExpressionAttributeNames = aws.String("ADD n :n SET #ttl = :ttl"), map[string]string{"#ttl": ttl}
		u.ExpressionAttributeValues[":ttl"] = attribute.Number(s.expires)
	}
	return types.TransactWriteItem{Update: u}
}
