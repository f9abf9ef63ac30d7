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

	"github.com/solotick/solotick/internal/check/permission"
	"github.com/solotick/solotick/lockkit"
)

// scratch is what a check has for itself: the lock that lets one work at a time, and with it
// the right to everything under the names of package permission.
type scratch struct {
	locks   *lockkit.LockTable
	lease   *lockkit.Lease
	err     error         // why there is no lease
	items   chan struct{} // holds one value, for the check that works on the items
	expires int64         // when the items do, in epoch seconds: one value, or a transaction would not repeat its bytes
	created sync.Map      // the names of the table and the schedules that it has made
}

const (
	// scratchLease is how long the next check waits after one that was killed.
	scratchLease = 15 * time.Second
	// itemsKept is how long items stay after a crash, where the table has a time to live.
	itemsKept = 24 * time.Hour
	// removalTimeout is for the removal, which goes on after Ctrl-C.
	removalTimeout = time.Minute
)

// lockScratch waits for the lock, and removes what an earlier check has left.
func (s *Stack) lockScratch(ctx context.Context) {
	if s.locks, s.err = s.openTable(s.AWS.DynamoDB); s.err != nil {
		return
	}
	s.items = make(chan struct{}, 1)
	s.expires = time.Now().Add(itemsKept).Unix()
	if s.lease, s.err = s.locks.Acquire(ctx, permission.Lock, scratchLease, lockkit.GiveUpWhenAlive()); s.err == nil {
		s.remove(ctx, func(string) bool { return true })
	}
}

// openTable returns the lock table as jobs use it. What is written there expires.
func (s *Stack) openTable(client lockkit.Client) (*lockkit.LockTable, error) {
	m := s.Manifest.Table
	options := []lockkit.Option{lockkit.WithKeys(m.PartitionKey, m.SortKey), lockkit.WithHolderLabel("solotick check")}
	if m.TTLAttribute != "" {
		options = append(options, lockkit.WithTTL(m.TTLAttribute, itemsKept))
	}
	return lockkit.New(client, m.Name, options...)
}

// onOwnItems has a check work on the items alone, if there are any.
func onOwnItems(check func(context.Context, *Stack) Finding) func(context.Context, *Stack) Finding {
	return func(ctx context.Context, s *Stack) Finding {
		if s.err != nil {
			return s.noScratch()
		}
		s.items <- struct{}{}
		defer func() { <-s.items }()
		return check(ctx, s)
	}
}

// noScratch is the finding of a check that could make nothing.
func (s *Stack) noScratch() Finding {
	if errors.Is(s.err, lockkit.ErrHeld) {
		return notTried("another check is at work on this stack: wait for its end")
	}
	return unanswered(s.err, "dynamodb:UpdateItem")
}

// lostScratch reports whether another check may have removed what this one had made.
func (s *Stack) lostScratch() bool {
	return s.err == nil && s.lease.Err() != nil && !errors.Is(s.lease.Err(), lockkit.ErrReleased)
}

// releaseScratch removes everything, and says what is left.
func (s *Stack) releaseScratch(ctx context.Context) (left []string) {
	if s.err != nil || s.lostScratch() {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removalTimeout)
	defer cancel()
	left = s.remove(ctx, func(name string) bool { _, created := s.created.Load(name); return created })
	err := s.lease.Release(ctx)
	if err == nil {
		err = s.deleteItem(ctx, permission.Lock)
	}
	if err != nil {
		left = append(left, fmt.Sprintf("the lock %q of the check is left in the table, where the next one uses it: %s", permission.Lock, causeOf(err)))
	}
	return left
}

// remove deletes items of the check's, and the tables and schedules that may be there. What
// was never made, or could not have been, is no failure.
func (s *Stack) remove(ctx context.Context, mayExist func(name string) bool) (left []string) {
	failed := func(what string, err error) {
		if err != nil && !isMissing(err) && !isDenied(err) && !isPlayground(err) {
			left = append(left, fmt.Sprintf("%s is left, and the next check removes it: %s", what, causeOf(err)))
		}
	}
	for _, name := range []string{permission.Tried, permission.Data} {
		failed("the item "+name, s.deleteItem(ctx, name))
	}
	if table := permission.Scratch(s.Name); mayExist(table) {
		failed("the table "+table, s.deleteTable(ctx, table))
	}
	for _, j := range s.Jobs {
		if name := s.scheduleName(j); mayExist(name) {
			_, err := s.AWS.Scheduler.DeleteSchedule(ctx, &scheduler.DeleteScheduleInput{Name: &name})
			failed("the schedule "+name, err)
		}
	}
	return left
}

// scheduleName is that of the schedule that fires once for a job.
func (s *Stack) scheduleName(j *Job) string {
	return fmt.Sprintf("%s%x", permission.Prefix, sha256.Sum256([]byte(s.Name+"/"+j.Spec.Name)))[:len(permission.Prefix)+20]
}

// createTable makes a table, and waits until it can be used.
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
	if _, err := s.AWS.DynamoDB.DeleteTable(ctx, &dynamodb.DeleteTableInput{TableName: &name}); err != nil {
		return err
	}
	return dynamodb.NewTableNotExistsWaiter(s.AWS.DynamoDB, func(o *dynamodb.TableNotExistsWaiterOptions) {
		o.MinDelay, o.MaxDelay = time.Second, 5*time.Second
	}).Wait(ctx, &dynamodb.DescribeTableInput{TableName: &name}, removalTimeout)
}

// deleteItem deletes an item of the check's; that of its lock only if it is free.
func (s *Stack) deleteItem(ctx context.Context, name string) error {
	in := &dynamodb.DeleteItemInput{TableName: aws.String(s.locks.Table()), Key: s.itemKey(name)}
	if name == permission.Lock {
		in.ConditionExpression, in.ExpressionAttributeNames = aws.String("attribute_not_exists(#owner)"), map[string]string{"#owner": lockkit.AttrOwner}
	}
	_, err := s.AWS.DynamoDB.DeleteItem(ctx, in)
	if _, held := errors.AsType[*types.ConditionalCheckFailedException](err); held {
		return nil // by the next check, which waited for this one
	}
	return err
}

// itemKey is that of an item under a name of the check's, all of which are names of locks.
func (s *Stack) itemKey(name string) lockkit.Item {
	key, err := s.locks.Key(name)
	if err != nil {
		panic(err) // a constant of package permission is no name of a lock
	}
	return key
}
