package wire

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/httpclient"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/lockkit"
)

// Update is a conditional write to a lock item by a client that does not hold the lock. It
// must not change the record version, because contenders would mistake that for a heartbeat.
type Update struct {
	Key                   lockkit.Item
	Expression, Condition string
	Names                 map[string]string
	Values                lockkit.Item
	Timeout               time.Duration // per attempt; 0 means [Timeout]
	Requests              *atomic.Int64 // optional counter of attempts
}

// Result is the result of an Update.
type Result struct {
	Rejected bool         // the condition failed
	Item     lockkit.Item // the item that failed the condition, if DynamoDB returned it
	// Uncertain is true if any attempt got no response. The update may then have been applied,
	// even if a later attempt failed.
	Uncertain bool
}

// maxAttempts is the maximum number of attempts per request. Timeout limits each attempt.
const (
	maxAttempts = 4
	Timeout     = 3 * time.Second
)

// conflictTimeout limits the retries of transaction conflicts, which do not count as attempts.
// DynamoDB rejects an update while a transaction includes the item, and a job that writes
// checkpoints spends much of its time in such transactions. A rejected update was not applied.
const conflictTimeout = 10 * time.Second

var errTimeout = errors.New("request timed out")

// Send sends the update and retries transient errors. It disables SDK retries, because the
// caller must know whether an earlier attempt may have been applied.
func (u Update) Send(ctx context.Context, locks *lockkit.LockTable) (res Result, err error) {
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

	res.Uncertain, err = send(ctx, timeout, func(ctx context.Context) error {
		if u.Requests != nil {
			u.Requests.Add(1)
		}
		_, err := locks.Client().UpdateItem(ctx, in, httpclient.Once)
		return err
	})

	if rejected, ok := errors.AsType[*types.ConditionalCheckFailedException](err); ok {
		res.Rejected = true
		res.Item = rejected.Item
		err = nil
	}
	return res, err
}

// Read gets an item with a strongly consistent read.
func Read(ctx context.Context, locks *lockkit.LockTable, key lockkit.Item) (lockkit.Item, error) {
	return Store{Locks: locks}.read(ctx, key)
}

func (s Store) read(ctx context.Context, key lockkit.Item) (item lockkit.Item, err error) {
	in := &dynamodb.GetItemInput{TableName: aws.String(s.Locks.Table()), Key: key, ConsistentRead: aws.Bool(true)}
	_, err = send(ctx, Timeout, func(ctx context.Context) error {
		if s.Requests != nil {
			s.Requests.Add(1)
		}
		out, err := s.Locks.Client().GetItem(ctx, in, httpclient.Once)
		if err == nil {
			item = out.Item
			if date, ok := awsmiddleware.GetServerTime(out.ResultMetadata); ok && s.OnDate != nil {
				s.OnDate(date)
			}
		}
		return err
	})
	return item, err
}

// send calls the request function and retries transient errors. The uncertain result reports
// whether a failed attempt may have been applied.
func send(ctx context.Context, timeout time.Duration, request func(ctx context.Context) error) (uncertain bool, err error) {
	attempts := 0
	began := time.Now()
	jitter := rand.NewPCG(uint64(began.UnixNano()), 0) // seeded by the clock, so that simulations are repeatable
	for backoff := 100 * time.Millisecond; ; {
		once, cancel := context.WithTimeoutCause(ctx, timeout, errTimeout)
		err = request(once)
		timedOut := err != nil && errors.Is(context.Cause(once), errTimeout)
		cancel()

		if _, conflict := errors.AsType[*types.TransactionConflictException](err); conflict {
			if time.Since(began) >= conflictTimeout || !wait.For(ctx, time.Duration(10+jitter.Uint64()%50)*time.Millisecond) { // at most 60
				return uncertain, err
			}
			continue
		}
		if timedOut {
			err = fmt.Errorf("%w: %w", errTimeout, err)
		} else if err == nil || !lockkit.IsTransient(err) {
			return uncertain, err
		}

		uncertain = true
		attempts++
		if attempts == maxAttempts || !wait.For(ctx, backoff) {
			return uncertain, err
		}
		backoff *= 2
	}
}
