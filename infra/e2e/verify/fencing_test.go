//go:build verify

package verify

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/httpclient"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/lockkit"
)

const (
	leaseDuration = 10 * time.Second
	contenders    = 2
	// writeInterval bounds each writer's load. It is shorter than a transaction in the model.
	writeInterval = 10 * time.Millisecond
	// conflictPause is the model's pause after a conflict.
	conflictPause = 50 * time.Millisecond
)

// workload is a case of the conflict model in docs/cost.md#fenced-writes.
type workload struct {
	name      string
	writers   int
	useWrite  bool // use Lease.Write instead of a transaction with Lease.ConditionCheck
	modelRate int  // commits a second
}

var workloads = []workload{
	{name: "Write, 1 writer", writers: 1, useWrite: true, modelRate: 67},
	{name: "ConditionCheck, 1 writer", writers: 1, modelRate: 67},
	{name: "ConditionCheck, 8 writers", writers: 8, modelRate: 72},
}

func workloadTime() time.Duration { return *loadTime / time.Duration(len(workloads)) }

func maxTransactions() (n int) {
	for _, w := range workloads {
		n += w.writers * int(workloadTime()/writeInterval)
	}
	return n
}

func (v *verification) fencing(ctx context.Context) error {
	if err := v.createTable(ctx); err != nil {
		return err
	}

	v.notef("%s per workload, with a %s lease and %d contenders; latency is median/p99 from this client", workloadTime().Round(time.Millisecond), leaseDuration, contenders)
	v.notef("the model (docs/cost.md#fenced-writes) assumes a round trip of 5 ms, and 10 ms more for a transaction")
	v.notef("a heartbeat takes one round trip; a longer round trip lowers the rates and the conflicts")
	for _, w := range workloads {
		if err := v.measure(ctx, w); err != nil {
			v.notef("failed: %s", w.name)
			return err
		}
	}

	if err := v.staleWrite(ctx); err != nil {
		v.notef("failed: stale write after a takeover")
		return err
	}
	v.notef("the counters match the commits, and a stale write after a takeover was rejected")
	return nil
}

func (v *verification) createTable(ctx context.Context) error {
	v.tables = append(v.tables, v.name)
	_, err := v.db.CreateTable(ctx, &dynamodb.CreateTableInput{
		TableName:            &v.name,
		BillingMode:          types.BillingModePayPerRequest,
		AttributeDefinitions: []types.AttributeDefinition{{AttributeName: new("pk"), AttributeType: types.ScalarAttributeTypeS}},
		KeySchema:            []types.KeySchemaElement{{AttributeName: new("pk"), KeyType: types.KeyTypeHash}},
	})
	if err != nil && !awserr.HasCode(err, "ResourceInUseException") { // a retry can find its own table
		return err
	}

	// The waiter tolerates that DescribeTable may not find a new table.
	waiter := dynamodb.NewTableExistsWaiter(v.db, func(o *dynamodb.TableExistsWaiterOptions) {
		o.MinDelay = time.Second
		o.MaxDelay = 5 * time.Second
	})
	return waiter.Wait(ctx, &dynamodb.DescribeTableInput{TableName: &v.name}, 3*time.Minute)
}

// newLocks returns a LockTable that contends like a separate process.
func (v *verification) newLocks(client lockkit.Client) (*lockkit.LockTable, error) {
	return lockkit.New(client, v.name, lockkit.WithKeys("pk", ""))
}

func (v *verification) acquire(ctx context.Context, client lockkit.Client, name string) (*lockkit.Lease, error) {
	locks, err := v.newLocks(client)
	if err != nil {
		return nil, err
	}
	return locks.Acquire(ctx, name, leaseDuration)
}

// measure runs a workload until its time is over or the lease is lost. Only Lease.Write promises
// room for heartbeats, so a lease that ConditionCheck loses is a measurement and not a failure.
func (v *verification) measure(ctx context.Context, w workload) error {
	client := &meter{Client: v.db}
	lease, err := v.acquire(ctx, client, w.name)
	if err != nil {
		return err
	}
	defer lease.Release(ctx)
	client.updates.reset() // the remaining updates are heartbeats

	began := time.Now()
	active := func() bool {
		return ctx.Err() == nil && lease.Err() == nil && time.Since(began) < workloadTime()
	}
	errs := make([]error, w.writers+contenders)
	var all sync.WaitGroup
	for i := range w.writers {
		all.Go(func() { errs[i] = v.write(ctx, w, client, lease, active) })
	}
	for i := range contenders {
		all.Go(func() { errs[w.writers+i] = v.contend(ctx, lease, active) })
	}
	all.Wait()

	lost := 0
	if lease.Err() != nil {
		lost = 1
	}
	commits, failures := client.transactions.counts()
	rate := float64(commits) / min(time.Since(began), workloadTime()).Seconds()
	v.notef("%s: %.0f commits a second (model: %d), %d of 1 leases lost (model: 0)", w.name, rate, w.modelRate, lost)
	v.notef("  transactions: %s", &client.transactions)
	v.notef("  heartbeats:   %s", &client.updates)

	if commits <= failures {
		errs = append(errs, fmt.Errorf("%d transactions committed, and %d failed", commits, failures))
	}
	if w.useWrite {
		errs = append(errs, lease.Err())
	}
	return errors.Join(errs...)
}

// write increments a new counter in fenced transactions, and then checks its value.
func (v *verification) write(ctx context.Context, w workload, client lockkit.Client, lease *lockkit.Lease, active func() bool) error {
	counter := rand.Text()
	pace := time.NewTicker(writeInterval)
	defer pace.Stop()

	var committed, unknown int64
	for ; active(); <-pace.C {
		var err error
		if w.useWrite {
			err = lease.Write(ctx, v.increment(counter))
		} else {
			err = transact(ctx, client, lease.ConditionCheck(), v.increment(counter))
		}

		switch {
		case err == nil:
			committed++
			continue
		case lockkit.WhyCancelled(err, 0) == lockkit.CancelledLeaseLost && lease.Err() == nil:
			return fmt.Errorf("a write under a valid lease was rejected: %w", err)
		case lockkit.WhyCancelled(err, 0) == lockkit.NotCancelled, errors.Is(err, lockkit.ErrUnknownOutcome):
			if unknown == 0 {
				fmt.Println("a transaction has an unknown outcome:", err)
			}
			unknown++
		}
		wait.For(ctx, conflictPause)
	}
	return v.checkCounter(ctx, counter, committed, unknown)
}

// contend tries to acquire the holder's lock, which may succeed only after that lease has ended.
func (v *verification) contend(ctx context.Context, holder *lockkit.Lease, active func() bool) error {
	locks, err := v.newLocks(v.db)
	if err != nil {
		return err
	}

	// Conflicts prove nothing, so continue until the contender has found the lock held.
	for rejected := false; active() || !rejected; {
		if !wait.For(ctx, 500*time.Millisecond) {
			return ctx.Err()
		}

		lease, err := locks.TryAcquire(ctx, holder.Name(), leaseDuration)
		if errors.Is(err, lockkit.ErrHeld) {
			rejected = true
			continue
		}
		if lockkit.IsTransient(err) {
			continue
		}
		if err != nil {
			return err
		}

		if holder.Err() == nil {
			err = errors.New("a contender acquired the lock during a valid lease")
		}
		return errors.Join(err, lease.Release(ctx))
	}
	return nil
}

// staleWrite stops a holder's heartbeats, takes over its lock, and then sends its write.
func (v *verification) staleWrite(ctx context.Context) error {
	const name = "takeover"
	client := &meter{Client: v.db}
	stale, err := v.acquire(ctx, client, name)
	if err != nil {
		return err
	}
	defer stale.Release(ctx)
	client.dropUpdates.Store(true)
	staleCheck := stale.ConditionCheck()

	successor, err := v.acquire(ctx, v.db, name)
	if err != nil {
		return err
	}
	defer successor.Release(ctx)
	if stale.Err() == nil {
		return errors.New("the lock was taken over during a valid lease")
	}
	if successor.Token() <= stale.Token() {
		return fmt.Errorf("the token after the takeover is %d, want more than %d", successor.Token(), stale.Token())
	}
	if err := successor.Write(ctx, v.increment(name)); err != nil {
		return err
	}

	// Lease.Write would reject the write without asking DynamoDB.
	err = poll(ctx, time.Minute, func(ctx context.Context) (bool, error) {
		err := transact(ctx, v.db, staleCheck, v.increment(name))
		if err == nil {
			return true, errors.New("the stale write committed: the endpoint ignored the transaction's condition")
		}
		if lockkit.WhyCancelled(err, 0) == lockkit.CancelledLeaseLost {
			return true, nil
		}
		return false, err // for example, a conflict with the successor's heartbeat
	})
	if err != nil {
		return err
	}
	return v.checkCounter(ctx, name, 1, 0)
}

// transact makes one attempt, so that the SDK's retries do not hide an outcome.
func transact(ctx context.Context, client lockkit.Client, items ...types.TransactWriteItem) error {
	ctx, cancel := context.WithTimeout(ctx, leaseDuration)
	defer cancel()
	_, err := client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{TransactItems: items}, httpclient.Once)
	return err
}

func counterKey(counter string) lockkit.Item { return lockkit.Item{"pk": attribute.String(counter)} }

func (v *verification) increment(counter string) types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName:                 &v.name,
		Key:                       counterKey(counter),
		UpdateExpression:          new("ADD n :one"),
		ExpressionAttributeValues: lockkit.Item{":one": attribute.Number(1)},
	}}
}

func (v *verification) checkCounter(ctx context.Context, counter string, committed, unknown int64) error {
	item, err := v.read(ctx, v.name, counterKey(counter))
	if err != nil {
		return err
	}

	n, err := attribute.Integer(cmp.Or(item["n"], attribute.Number(0)))
	if err != nil {
		return err
	}
	if n < committed || n > committed+unknown {
		return fmt.Errorf("a counter is %d after %d commits and %d unknown outcomes", n, committed, unknown)
	}
	return nil
}

func (v *verification) read(ctx context.Context, table string, key lockkit.Item) (lockkit.Item, error) {
	out, err := v.db.GetItem(ctx, &dynamodb.GetItemInput{TableName: &table, Key: key, ConsistentRead: new(true)})
	if err != nil {
		return nil, err
	}
	return out.Item, nil
}
