package check

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/conditional"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/permission"
	"github.com/solotick/solotick/lockkit"
)

// scratch holds the lock that keeps two `solotick check` commands from using the same temporary
// (scratch) resources concurrently.
type scratch struct {
	locks   *lockkit.LockTable
	lease   *lockkit.Lease
	err     error         // set if the lock was not acquired
	items   chan struct{} // lets one check at a time use the temporary items
	expires int64         // TTL in epoch seconds; fixed so that retried transactions are identical
	created sync.Map      // names of the created table and schedules
}

const (
	// scratchLease is the lease on the temporary resources. If `solotick check` crashes, the next
	// check waits this long to take over.
	scratchLease = 15 * time.Second
	// scratchTTL is how long the temporary items remain in the lock table if cleanup fails.
	scratchTTL = 24 * time.Hour
	// removalTimeout limits cleanup, which continues after Ctrl-C.
	removalTimeout = time.Minute
)

// lockScratch locks the temporary resources, and deletes any that an earlier check left behind.
func (s *Stack) lockScratch(ctx context.Context) {
	s.locks, s.err = s.openTable(s.AWS.DynamoDB)
	if s.err != nil {
		return
	}
	s.items = make(chan struct{}, 1)
	s.expires = time.Now().Add(scratchTTL).Unix()
	s.lease, s.err = s.locks.Acquire(ctx, permission.Lock, scratchLease, lockkit.GiveUpWhenAlive())
	if s.err == nil {
		s.remove(ctx, func(string) bool { return true })
	}
}

// openTable opens the lock table with the TTL for scratch items.
func (s *Stack) openTable(client lockkit.Client) (*lockkit.LockTable, error) {
	m := s.Manifest.Table
	options := []lockkit.Option{lockkit.WithKeys(m.PartitionKey, m.SortKey), lockkit.WithHolderLabel("solotick check"), lockkit.WithLogger(nil)}
	if m.TTLAttribute != "" {
		options = append(options, lockkit.WithTTL(m.TTLAttribute, scratchTTL))
	}
	return lockkit.New(client, m.Name, options...)
}

// withScratchItems wraps a check so that no other check uses the temporary lock table items while
// it runs.
func withScratchItems(check func(context.Context, *Stack) Finding) func(context.Context, *Stack) Finding {
	return func(ctx context.Context, s *Stack) Finding {
		if s.err != nil {
			return s.noScratch()
		}
		s.items <- struct{}{}
		defer func() { <-s.items }()
		return check(ctx, s)
	}
}

// noScratch returns the finding for a check that cannot run because lockScratch failed.
func (s *Stack) noScratch() Finding {
	if errors.Is(s.err, lockkit.ErrHeld) {
		return notTried("another check is running on this stack: retry after it finishes")
	}
	return requestFailed(s.err, "dynamodb:UpdateItem")
}

// lostScratch reports whether the lease was lost, in which case another run may have deleted
// the temporary resources.
func (s *Stack) lostScratch() bool {
	return s.err == nil && s.lease.Err() != nil && !errors.Is(s.lease.Err(), lockkit.ErrReleased)
}

// releaseScratch cleans up and returns a message for each resource that it could not delete.
func (s *Stack) releaseScratch(ctx context.Context) (left []string) {
	if s.err != nil || s.lostScratch() {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removalTimeout)
	defer cancel()
	left = s.remove(ctx, func(name string) bool {
		_, created := s.created.Load(name)
		return created
	})
	err := s.lease.Release(ctx)
	if err == nil {
		err = s.deleteItem(ctx, permission.Lock)
	}
	if err != nil {
		left = append(left, fmt.Sprintf("could not delete lock %q; the next check will reuse it: %s", permission.Lock, causeOf(err)))
	}
	return left
}

// remove deletes the temporary resources, and returns a message for each one that remains. It
// ignores missing resources. It also ignores access denied errors, assuming that the same
// credentials could not create the resource either.
func (s *Stack) remove(ctx context.Context, mayExist func(name string) bool) (left []string) {
	failed := func(what string, err error) {
		if err != nil && !isMissing(err) && !isDenied(err) && !isPlayground(err) {
			left = append(left, fmt.Sprintf("could not delete %s; the next check will retry: %s", what, causeOf(err)))
		}
	}
	for _, name := range []string{permission.TestLock, permission.Data} {
		failed("the item "+name, s.deleteItem(ctx, name))
	}
	for _, j := range s.Jobs {
		if name := s.scheduleName(j); j.Found == nil && mayExist(name) {
			_, err := s.AWS.Scheduler.DeleteSchedule(ctx, &scheduler.DeleteScheduleInput{Name: &name})
			failed("the schedule "+name, err)
		}
	}
	// The table comes last, because waiting for it can use all the remaining time.
	if table := permission.Scratch(s.Name); mayExist(table) {
		failed("the table "+table, s.deleteTable(ctx, table))
	}
	return left
}

// scheduleName returns the name of a job's one-time schedule.
func (s *Stack) scheduleName(j *InspectedJob) string {
	return fmt.Sprintf("%s%x", permission.Prefix, sha256.Sum256([]byte(s.Name+"/"+j.Spec.Name)))[:len(permission.Prefix)+20]
}

// createTable creates a table and waits until it is active.
func (s *Stack) createTable(ctx context.Context, name string) error {
	s.created.Store(name, true)
	_, err := s.AWS.DynamoDB.CreateTable(ctx, &dynamodb.CreateTableInput{
		TableName: &name, BillingMode: types.BillingModePayPerRequest,
		AttributeDefinitions: []types.AttributeDefinition{{AttributeName: aws.String("id"), AttributeType: types.ScalarAttributeTypeS}},
		KeySchema:            []types.KeySchemaElement{{AttributeName: aws.String("id"), KeyType: types.KeyTypeHash}},
	})
	if err != nil {
		return err
	}
	return dynamodb.NewTableExistsWaiter(s.AWS.DynamoDB, func(o *dynamodb.TableExistsWaiterOptions) {
		o.MinDelay, o.MaxDelay = time.Second, 5*time.Second
	}).Wait(ctx, &dynamodb.DescribeTableInput{TableName: &name}, 3*time.Minute)
}

// deleteTable deletes a table, and waits until its name is free.
func (s *Stack) deleteTable(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()

	var err error
	wait.Retry(ctx, time.Second, func() bool {
		_, err = s.AWS.DynamoDB.DeleteTable(ctx, &dynamodb.DeleteTableInput{TableName: &name})
		return !awserr.HasCode(err, "ResourceInUseException") // the table is still being created
	})
	if err != nil {
		return err
	}

	return dynamodb.NewTableNotExistsWaiter(s.AWS.DynamoDB, func(o *dynamodb.TableNotExistsWaiterOptions) {
		o.MinDelay, o.MaxDelay = time.Second, 5*time.Second
	}).Wait(ctx, &dynamodb.DescribeTableInput{TableName: &name}, removalTimeout)
}

// deleteItem deletes a temporary item from the lock table. The item for permission.Lock is deleted
// only if no process holds that lock.
func (s *Stack) deleteItem(ctx context.Context, name string) error {
	in := &dynamodb.DeleteItemInput{TableName: aws.String(s.locks.Table()), Key: s.itemKey(name)}
	if name == permission.Lock {
		in.ConditionExpression = aws.String("attribute_not_exists(#owner)")
		in.ExpressionAttributeNames = map[string]string{"#owner": lockitem.AttrOwner}
	}
	_, err := s.AWS.DynamoDB.DeleteItem(ctx, in)
	if conditional.Failed(err) {
		return nil // another `solotick check` has just acquired the lock
	}
	return err
}

// itemKey returns the DynamoDB key of the temporary item with the given name.
func (s *Stack) itemKey(name string) lockkit.Item {
	key, err := s.locks.Key(name)
	if err != nil {
		panic(err) // the constants in package permission are valid lock names
	}
	return key
}
