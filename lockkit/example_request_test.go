package lockkit_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// writeOnce sends put, unless this request has already been applied under this lock.
func writeOnce(ctx context.Context, lease *lockkit.Lease, requestID string, put *types.Put) (repeated bool, err error) {
	if requestID == "" || put.ConditionExpression != nil { // its failed condition would look like a repeat
		return false, errors.New("writeOnce needs a request ID, and a put without a condition")
	}

	receipt := &types.Put{
		TableName:           put.TableName,
		Item:                lockkit.Item{"pk": &types.AttributeValueMemberS{Value: "REQUEST#" + lease.Name() + "#" + requestID}},
		ConditionExpression: new("attribute_not_exists(pk)"),
	}
	err = lease.Write(ctx, types.TransactWriteItem{Put: put}, types.TransactWriteItem{Put: receipt})
	if lockkit.WhyCancelled(err, 0) == lockkit.CancelledByCondition {
		return true, nil
	}
	return false, err
}

// A receipt for each request detects a repeat, even if other requests have arrived in between.
func ExampleLease_Write_repeatedRequest() {
	ctx := context.Background()
	client := locktest.New().Client() // an in-memory DynamoDB; use your own client and tables
	if err := errors.Join(locktest.CreateTable(ctx, client, "locks", "pk", "sk"), locktest.CreateTable(ctx, client, "shop", "pk", "")); err != nil {
		panic(err)
	}
	locks, err := lockkit.New(client, "locks")
	if err != nil {
		panic(err)
	}

	for _, req := range []struct{ customer, id string }{{"ada", "1"}, {"ada", "2"}, {"ada", "1"}, {"bob", "1"}} {
		lease, err := locks.Acquire(ctx, "customer/"+req.customer, 10*time.Second)
		if err != nil {
			panic(err)
		}

		balance := lockkit.Item{"pk": &types.AttributeValueMemberS{Value: "BALANCE#" + req.customer}}
		repeated, err := writeOnce(ctx, lease, req.id, &types.Put{TableName: new("shop"), Item: balance})
		fmt.Println(req.customer, req.id, repeated, errors.Join(err, lease.Release(ctx)))
	}
	// Output:
	// ada 1 false <nil>
	// ada 2 false <nil>
	// ada 1 true <nil>
	// bob 1 false <nil>
}
