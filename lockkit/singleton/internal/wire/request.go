package wire

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/deployed/httpclient"
	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/lockkit"
)

// Update is a conditional write to the item of a lock by somebody who does not hold it.
// It must leave alone what the lock lives by, above all the record version: a new one
// would look like a sign of life of the holder.
type Update struct {
	Key                   lockkit.Item
	Expression, Condition string
	Names                 map[string]string
	Values                lockkit.Item
	Timeout               time.Duration // of one try; 0: [Timeout]
	Requests              *atomic.Int64 // counts the tries; nil: nobody does
}

// Answer is what DynamoDB said to an Update.
type Answer struct {
	Refused bool
	Item    lockkit.Item // that refused it; empty where there is none, or the endpoint leaves it out
	// Unanswered: an earlier try had no answer, so it may have been applied, also when a
	// later one was refused or failed.
	Unanswered bool
}

// Tries and Timeout bound a request beside the holder: each is sent up to Tries times.
const (
	Tries   = 4
	Timeout = 3 * time.Second
)

// errTimeout is the cause of a try that took longer than its timeout.
var errTimeout = errors.New("no answer in time")

// Send sends the update until it is answered. The SDK does not send it again by itself: a
// refusal after a try without an answer means something else than a refusal of the first.
func (u Update) Send(ctx context.Context, locks *lockkit.LockTable) (a Answer, err error) {
	in := &dynamodb.UpdateItemInput{
		TableName: aws.String(locks.Table()), Key: u.Key,
		UpdateExpression: &u.Expression, ConditionExpression: &u.Condition,
		ExpressionAttributeNames: u.Names, ExpressionAttributeValues: u.Values,
		ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
	}
	timeout := u.Timeout
	if timeout == 0 {
		timeout = Timeout
	}
	a.Unanswered, err = send(ctx, timeout, func(ctx context.Context) error {
		if u.Requests != nil {
			u.Requests.Add(1)
		}
		_, err := locks.Client().UpdateItem(ctx, in, httpclient.Once)
		return err
	})
	if refused, ok := errors.AsType[*types.ConditionalCheckFailedException](err); ok {
		a.Refused, a.Item, err = true, refused.Item, nil
	}
	return a, err
}

// Read reads the item with this key, strongly consistent.
func Read(ctx context.Context, locks *lockkit.LockTable, key lockkit.Item) (item lockkit.Item, err error) {
	in := &dynamodb.GetItemInput{TableName: aws.String(locks.Table()), Key: key, ConsistentRead: aws.Bool(true)}
	_, err = send(ctx, Timeout, func(ctx context.Context) error {
		out, err := locks.Client().GetItem(ctx, in, httpclient.Once)
		if err == nil {
			item = out.Item
		}
		return err
	})
	return item, err
}

// send tries a request until it has an answer that another try would not change.
// unanswered: a try failed in a way that leaves open whether DynamoDB has applied it.
func send(ctx context.Context, timeout time.Duration, request func(ctx context.Context) error) (unanswered bool, err error) {
	tries := 0
	wait.Retry(ctx, 100*time.Millisecond, func() (done bool) {
		tries++
		once, cancel := context.WithTimeoutCause(ctx, timeout, errTimeout)
		defer cancel()
		err = request(once)
		if err != nil && once.Err() != nil && errors.Is(context.Cause(once), errTimeout) {
			err = fmt.Errorf("%w: %w", errTimeout, err)
		} else if err == nil || !lockkit.IsTransient(err) {
			return true
		}
		unanswered = true
		return tries == Tries
	})
	return unanswered, err
}
