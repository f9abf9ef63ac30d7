// Package sample holds the Go jobs of `solotick check --canary`. The observer's executable runs them,
// so the canary deploys the installed code, and builds and uploads nothing.
//
// A change that an earlier CLI cannot use requires a new [installation.CanaryVersion].
package sample

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

// The last parts of the names of a canary's Go functions and of its table.
const (
	Ticks    = "ticks"    // completes each tick immediately
	Long     = "long"     // writes one page in each invocation
	Untagged = "untagged" // like Long
	Killed   = "killed"   // is killed in its first run
	Table    = "data"
)

// Pages is the number of invocations that a long tick takes. Lambda's loop detection stops a chain
// after about 16.
const Pages = 20

// Attributes of the table, which has an item for each function.
const (
	Key      = "id"       // S, the last part of the function's name
	Writes   = "writes"   // N, how many pages were written
	Requests = "requests" // SS, the invocations that wrote a page
	lease    = "lease"    // M, the values of the killed run's lease condition check
)

// Result is a sample's response.
type Result struct {
	Token         int64 `json:"sample_token"`
	Takeover      bool  `json:"sample_takeover,omitempty"`
	StaleRejected bool  `json:"stale_rejected,omitempty"`
}

// Function is one of a canary's Go functions.
type Function struct {
	Name   string // an [installation.CanaryName]
	Client *dynamodb.Client
	Kill   func() error // ends the process without releasing the lock
}

// Run is the function's handler.
func (f Function) Run(ctx context.Context, run *singleton.Run) (Result, error) {
	id, part := installation.ParseCanary(f.Name)
	table := installation.CanaryName(id, Table)
	key := lockkit.Item{Key: attribute.String(part)}
	switch part {
	case Long, Untagged:
		return Result{Token: run.Token()}, writePage(ctx, run, table, key)
	case Killed:
		return f.dieOrTakeOver(ctx, run, table, key)
	}
	return Result{Token: run.Token()}, nil
}

func writePage(ctx context.Context, run *singleton.Run, table string, key lockkit.Item) error {
	write := types.TransactWriteItem{Update: &types.Update{
		TableName: &table, Key: key, UpdateExpression: new("ADD #writes :one, #requests :request"),
		ExpressionAttributeNames:  map[string]string{"#writes": Writes, "#requests": Requests},
		ExpressionAttributeValues: lockkit.Item{":one": attribute.Number(1), ":request": &types.AttributeValueMemberSS{Value: []string{run.RequestID}}},
	}}
	written, _ := strconv.Atoi(run.Cursor) // the first run has no cursor
	if written+1 >= Pages {
		return run.Commit(ctx, write)
	}
	if err := run.Checkpoint(ctx, strconv.Itoa(written+1), write); err != nil {
		return err
	}
	return run.Yield()
}

// dieOrTakeOver makes the first run store its lease condition check and die. The next run sends a
// write with that check, as if the killed run's request had been delayed.
func (f Function) dieOrTakeOver(ctx context.Context, run *singleton.Run, table string, key lockkit.Item) (Result, error) {
	out, err := f.Client.GetItem(ctx, &dynamodb.GetItemInput{TableName: &table, Key: key, ConsistentRead: new(true)})
	if err != nil {
		return Result{}, fmt.Errorf("read the killed run's lease: %w", err)
	}
	check := run.ConditionCheck()
	stale, killed := out.Item[lease].(*types.AttributeValueMemberM)
	if killed {
		check.ConditionCheck.ExpressionAttributeValues = stale.Value
	}
	err = f.transact(ctx, check, types.TransactWriteItem{Put: &types.Put{
		TableName: &table, Item: lockkit.Item{Key: key[Key], lease: &types.AttributeValueMemberM{Value: check.ConditionCheck.ExpressionAttributeValues}},
	}})
	rejected := killed && lockkit.WhyCancelled(err, 0) == lockkit.CancelledLeaseLost
	if err != nil && !rejected {
		return Result{}, fmt.Errorf("write with a lease condition check: %w", err)
	}
	if !killed {
		return Result{}, errors.Join(errors.New("the process was not killed"), f.Kill())
	}
	held, err := lockkit.LeaseFromContext(ctx)
	if err != nil {
		return Result{}, err
	}
	_, takeover := held.Takeover()
	return Result{Token: run.Token(), Takeover: takeover, StaleRejected: rejected}, nil
}

// transact retries a transaction that conflicts with the run's heartbeat.
func (f Function) transact(ctx context.Context, items ...types.TransactWriteItem) (err error) {
	wait.Retry(ctx, 50*time.Millisecond, func() bool {
		_, err = f.Client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{TransactItems: items})
		why := lockkit.WhyCancelled(err, 0)
		return why != lockkit.CancelledByConflict && why != lockkit.CancelledByThrottling
	})
	return err
}
