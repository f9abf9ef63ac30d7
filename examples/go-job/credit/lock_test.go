// These tests find mistakes that lose an update only in production. They run the handler on an
// in-memory DynamoDB and a simulated clock, so they never wait for a lease.
//
// To adapt them, change simulate, shop.credit and shop.checkBalance. Only the DynamoDB client is
// simulated, so give the handler a fake for any other service.

package main

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// A caller stalls until a second caller has changed the balance, and then continues. The test
// repeats this before each of the handler's requests.
func TestStalledCaller(t *testing.T) {
	var requests []singletontest.Request
	simulate(t, func(s *shop) {
		s.mustCredit(s.Process().Client(), 5)
		requests = s.Requests()
	})

	for i := range requests {
		t.Run("before "+requests[i].String(), func(t *testing.T) {
			simulate(t, func(s *shop) {
				first, second := s.Process(), s.Process()
				stall := beforeRequest(i, func() {
					first.Freeze() // also stops its heartbeats
					s.mustCredit(second.Client(), 7)
					first.Thaw()
				})

				_ = s.credit(first.Client(stall), 5) // a caller that lost its lease may fail

				s.checkBalance("read after Acquire, write with lease.Write, and return their errors")
			})
		})
	}
}

// The second caller reads from a replica that lacks the first caller's write.
func TestStaleRead(t *testing.T) {
	simulate(t, func(s *shop) {
		s.mustCredit(s.Process().Client(), 5)

		_ = s.credit(s.Process().Client(emptyReplica()), 7) // a conditional write may fail

		s.checkBalance("read with ConsistentRead")
	})
}

// Lambda freezes a process as soon as its handler returns, so background work does not finish.
func TestFrozenProcess(t *testing.T) {
	const remedy = "write and release before the handler returns"

	simulate(t, func(s *shop) {
		// Without latency, a background write could finish before the process freezes.
		s.DB.Inject(locktest.Fault{Kind: locktest.FaultDelay, Wait: 10 * time.Millisecond, Count: -1})

		first := s.Process()
		s.mustCredit(first.Client(), 5)
		first.Freeze()

		began := time.Now()
		s.mustCredit(s.Process().Client(), 7)
		if waited := time.Since(began); waited > 5*time.Second { // half a lease
			s.T.Errorf("the next caller waited %s for the lock: %s", waited, remedy)
		}

		s.checkBalance(remedy)
	})
}

// shop holds the simulated tables and processes of one scenario.
type shop struct {
	*singletontest.World
	acknowledged int // the sum of the credits for which the handler returned no error
}

// simulate runs a scenario with new tables.
func simulate(t *testing.T, scenario func(*shop)) {
	t.Helper()
	t.Setenv("CUSTOMER_LOCK_TABLE", "locks") // singletontest creates this table

	singletontest.Test(t, func(w *singletontest.World) {
		w.CreateTable("shop", "pk", "")

		// The simulation panics if one of the handler's goroutines outlives it.
		w.T.Cleanup(func() { time.Sleep(time.Minute) })

		scenario(&shop{World: w})
	})
}

// credit builds the handler as main does, and calls it once.
func (s *shop) credit(db *dynamodb.Client, amount int) error {
	locks, err := customerLocks(db)
	if err != nil {
		return err
	}

	a := accounts{db: db, table: "shop", locks: locks}
	if _, err := a.credit(s.T.Context(), request{Customer: "ada", Amount: amount}); err != nil {
		return err
	}

	s.acknowledged += amount
	return nil
}

// mustCredit retries a failed credit, as a client would. It fails the test if no attempt succeeds.
func (s *shop) mustCredit(db *dynamodb.Client, amount int) {
	s.T.Helper()

	var err error
	for range 10 {
		if err = s.credit(db, amount); err == nil {
			return
		}
		time.Sleep(time.Minute)
	}
	s.T.Errorf("every attempt to credit %d failed: %v", amount, err)
}

// checkBalance fails the test unless the balance is the sum of the acknowledged credits.
func (s *shop) checkBalance(remedy string) {
	s.T.Helper()
	time.Sleep(time.Minute) // lets late writes arrive

	balance, err := parseBalance(s.DB.Item("shop", balanceKey("ada")))
	if err != nil {
		s.T.Fatal(err)
	}
	if balance != s.acknowledged {
		s.T.Errorf("the balance is %d, but the handler acknowledged %d: %s", balance, s.acknowledged, remedy)
	}
}

// beforeRequest returns a client option that calls f before the nth request, counted from 0. At that
// point, canceling the request's context no longer stops the request.
func beforeRequest(n int, f func()) func(*dynamodb.Options) {
	var sent atomic.Int64

	return func(o *dynamodb.Options) {
		network := o.HTTPClient
		o.HTTPClient = smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
			if index := sent.Add(1) - 1; index == int64(n) {
				f()
			}
			return network.Do(r)
		})
	}
}

// emptyReplica returns a client option with which a GetItem or Query finds no items, unless it sets
// ConsistentRead.
func emptyReplica() func(*dynamodb.Options) {
	read := middleware.InitializeMiddlewareFunc("emptyReplica", func(
		ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler,
	) (middleware.InitializeOutput, middleware.Metadata, error) {
		if get, ok := in.Parameters.(*dynamodb.GetItemInput); ok && !aws.ToBool(get.ConsistentRead) {
			return middleware.InitializeOutput{Result: &dynamodb.GetItemOutput{}}, middleware.Metadata{}, nil
		}
		if query, ok := in.Parameters.(*dynamodb.QueryInput); ok && !aws.ToBool(query.ConsistentRead) {
			return middleware.InitializeOutput{Result: &dynamodb.QueryOutput{}}, middleware.Metadata{}, nil
		}
		return next.HandleInitialize(ctx, in)
	})

	return dynamodb.WithAPIOptions(func(stack *middleware.Stack) error {
		return stack.Initialize.Add(read, middleware.Before)
	})
}
