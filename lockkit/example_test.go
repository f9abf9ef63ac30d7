package lockkit_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// exampleTable returns a client for an in-memory table. Use your own client and table instead.
func exampleTable(ctx context.Context) *dynamodb.Client {
	client := locktest.New().Client()
	if err := locktest.CreateTable(ctx, client, "shop", "pk", "sk"); err != nil {
		panic(err)
	}
	return client
}

// Lock one customer, and then read and write the customer's data under that lock.
func Example() {
	ctx := context.Background()
	client := locktest.New().Client() // an in-memory DynamoDB; use your own client and table
	if err := locktest.CreateTable(ctx, client, "shop", "pk", "sk"); err != nil {
		panic(err)
	}
	locks, err := lockkit.New(client, "shop", lockkit.WithClockExpiry(5*time.Second))
	if err != nil {
		panic(err)
	}

	waiting, stopWaiting := context.WithTimeout(ctx, 15*time.Second) // one lease, plus earlier callers' work
	defer stopWaiting()
	lease, err := locks.Acquire(waiting, "customer/ada", 10*time.Second)
	if err != nil {
		panic(err)
	}
	defer lease.Release(ctx)

	// Only a consistent read after Acquire is sure to include the previous holder's write.
	profile := map[string]types.AttributeValue{
		"pk": &types.AttributeValueMemberS{Value: "CUSTOMER#ada"},
		"sk": &types.AttributeValueMemberS{Value: "PROFILE"},
	}
	stored, err := client.GetItem(ctx, &dynamodb.GetItemInput{TableName: aws.String("shop"), Key: profile, ConsistentRead: aws.Bool(true)})
	if err != nil {
		panic(err)
	}
	maps.Copy(profile, stored.Item)
	profile["plan"] = &types.AttributeValueMemberS{Value: "premium"}

	// DynamoDB rejects the write if another process has taken over.
	err = lease.Write(ctx, types.TransactWriteItem{Put: &types.Put{TableName: aws.String("shop"), Item: profile}})
	fmt.Println("written:", err == nil)
	// Output: written: true
}

func ExampleLockTable_Acquire() {
	ctx := context.Background()
	locks, err := lockkit.New(exampleTable(ctx), "shop", lockkit.WithHolderLabel("report-7d4f"))
	if err != nil {
		panic(err)
	}
	lease, err := locks.Acquire(ctx, "nightly-report", 30*time.Second)
	if err != nil {
		panic(err)
	}
	work, cancel := lease.Context(ctx) // canceled if the lease is lost
	defer cancel()
	fmt.Println("working:", work.Err() == nil)

	if err := lease.Release(ctx); err != nil {
		panic(err)
	}
	fmt.Println("afterwards:", errors.Is(context.Cause(work), lockkit.ErrReleased))
	// Output:
	// working: true
	// afterwards: true
}

// In a Lambda function, create the LockTable once in main, and use it in every invocation.
//
// Do not set SOLOTICK_LOCK_TABLE on a scheduled job for this purpose. That variable moves the job's
// own lock, so completed ticks can run again. If a job lacks the variable, call New instead.
func ExampleNewFromEnv() {
	// Omit these two lines in your function, which gets the variable from the CDK's LockTable.Environment.
	os.Setenv("SOLOTICK_LOCK_TABLE", "shop")
	defer os.Unsetenv("SOLOTICK_LOCK_TABLE")

	client := exampleTable(context.Background())
	locks, err := lockkit.NewFromEnv(client, lockkit.WithClockExpiry(5*time.Second))
	if err != nil {
		panic(err)
	}
	fmt.Println("the locks are in", locks.Table())
	// Output: the locks are in shop
}

// Skip the work only after ErrHeld, because any other error leaves the lock's state unknown.
func ExampleLockTable_TryAcquire() {
	ctx := context.Background()
	// Without WithClockExpiry, a process that calls TryAcquire once never replaces a crashed holder.
	locks, err := lockkit.New(exampleTable(ctx), "shop", lockkit.WithClockExpiry(5*time.Second))
	if err != nil {
		panic(err)
	}

	lease, err := locks.TryAcquire(ctx, "cache-refresh", 30*time.Second)
	if err != nil {
		panic(err)
	}
	defer lease.Release(ctx)

	_, err = locks.TryAcquire(ctx, "cache-refresh", 30*time.Second)
	fmt.Println("a second caller skips the work:", errors.Is(err, lockkit.ErrHeld))
	// Output: a second caller skips the work: true
}

// A short-lived process gives up if the holder is alive. It takes over if the holder does not
// renew for a whole lease.
func ExampleGiveUpWhenAlive() {
	ctx := context.Background()
	client := exampleTable(ctx)
	holder, _ := lockkit.New(client, "shop", lockkit.WithHolderLabel("report-7d4f"))
	lease, err := holder.Acquire(ctx, "nightly-report", time.Second)
	if err != nil {
		panic(err)
	}
	defer func() { _ = lease.Release(ctx) }()

	other, _ := lockkit.New(client, "shop")
	_, err = other.Acquire(ctx, "nightly-report", time.Second, lockkit.GiveUpWhenAlive())
	if held, ok := errors.AsType[*lockkit.HeldError](err); ok && held.Alive {
		fmt.Println("already running on", held.Holder)
	}
	// Output: already running on report-7d4f
}

// Put the condition check in the same transaction as the writes it protects.
func ExampleLease_ConditionCheck() {
	ctx := context.Background()
	client := exampleTable(ctx)
	locks, _ := lockkit.New(client, "shop")
	lease, err := locks.Acquire(ctx, "order-sweeper", 30*time.Second)
	if err != nil {
		panic(err)
	}
	closeOrder := func(id string) error {
		_, err := client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{
			lease.ConditionCheck(),
			{Put: &types.Put{TableName: aws.String("shop"), Item: map[string]types.AttributeValue{
				"pk":     &types.AttributeValueMemberS{Value: "ORDER#" + id},
				"sk":     &types.AttributeValueMemberS{Value: "ORDER"},
				"status": &types.AttributeValueMemberS{Value: "closed"},
			}}},
		}})
		return err
	}
	fmt.Println("while held:", closeOrder("1"))
	_ = lease.Release(ctx)
	_, rejected := errors.AsType[*types.TransactionCanceledException](closeOrder("2"))
	fmt.Println("rejected afterwards:", rejected)
	// Output:
	// while held: <nil>
	// rejected afterwards: true
}

// Write adds the condition check and retries transient errors. Its error shows whether the
// items were written.
func ExampleLease_Write() {
	ctx := context.Background()
	locks, _ := lockkit.New(exampleTable(ctx), "shop")
	lease, err := locks.Acquire(ctx, "order-sweeper", 30*time.Second)
	if err != nil {
		panic(err)
	}
	place := func(id string) {
		err := lease.Write(ctx, types.TransactWriteItem{Put: &types.Put{
			TableName: aws.String("shop"),
			Item: map[string]types.AttributeValue{
				"pk": &types.AttributeValueMemberS{Value: "ORDER#" + id},
				"sk": &types.AttributeValueMemberS{Value: "ORDER"},
			},
			ConditionExpression: aws.String("attribute_not_exists(pk)"),
		}})
		switch {
		case err == nil:
			fmt.Println(id, "written")
		case errors.Is(err, lockkit.ErrUnknownOutcome):
			fmt.Println(id, "may have been written")
		case errors.Is(err, lockkit.ErrLeaseLost), errors.Is(err, lockkit.ErrReleased):
			fmt.Println(id, "not written: no lease")
		case lockkit.WhyCancelled(err, 0) == lockkit.CancelledByCondition:
			fmt.Println(id, "already exists")
		default:
			fmt.Println(id, "failed:", err)
		}
	}
	place("1")
	place("1")
	_ = lease.Release(ctx)
	place("2")
	// Output:
	// 1 written
	// 1 already exists
	// 2 not written: no lease
}

// This service contends again after its handler fails. It exits after a signal, or after an
// ElectionError, which a retry cannot fix.
func ExampleLockTable_RunAsLeader() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	// Without a logger, the election retries transient errors silently.
	locks, err := lockkit.New(exampleTable(ctx), "shop", lockkit.WithHolderLabel("sweeper-7d4f"))
	if err != nil {
		panic(err)
	}
	terms := 0
	work := func(ctx context.Context) error {
		terms++
		fmt.Println("leading in term", terms)
		if terms == 1 {
			return errors.New("cannot read orders")
		}
		stop() // simulates a signal
		<-ctx.Done()
		return ctx.Err()
	}
	for {
		err := locks.RunAsLeader(ctx, "order-sweeper", 30*time.Second, work)
		if ctx.Err() != nil {
			fmt.Println("shut down")
			return
		}
		if _, permanent := errors.AsType[*lockkit.ElectionError](err); permanent {
			fmt.Println("exiting:", err)
			return
		}
		fmt.Println("handler failed:", err)
		select {
		case <-ctx.Done():
		case <-time.After(time.Millisecond): // a real service pauses for several seconds
		}
	}
	// Output:
	// leading in term 1
	// handler failed: cannot read orders
	// leading in term 2
	// shut down
}

func ExampleLockTable_State() {
	ctx := context.Background()
	locks, _ := lockkit.New(exampleTable(ctx), "shop", lockkit.WithHolderLabel("report-7d4f"))
	lease, err := locks.Acquire(ctx, "nightly-report", 30*time.Second)
	if err != nil {
		panic(err)
	}
	state, _ := locks.State(ctx, "nightly-report")
	fmt.Println(state.Held, state.Holder, state.Lease, state.Token == lease.Token())
	_ = lease.Release(ctx)
	state, _ = locks.State(ctx, "nightly-report")
	fmt.Println(state.Held, state.Token == lease.Token())
	// Output:
	// true report-7d4f 30s true
	// false true
}
