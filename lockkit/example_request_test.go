package lockkit_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// A receipt for each request detects a repeat, even if other requests have arrived in between.
func ExampleLease_Write_repeatedRequest() {
	ctx := context.Background()
	db := locktest.New().Client() // an in-memory DynamoDB; use your own client and tables
	if err := locktest.CreateTable(ctx, db, "locks", "pk", "sk"); err != nil {
		panic(err)
	}
	if err := locktest.CreateTable(ctx, db, "shop", "pk", ""); err != nil {
		panic(err)
	}
	locks, err := lockkit.New(db, "locks")
	if err != nil {
		panic(err)
	}

	for _, req := range []creditRequest{
		{Customer: "ada", ID: "A", Amount: 5},
		{Customer: "ada", ID: "B", Amount: 7},
		{Customer: "ada", ID: "A", Amount: 5},
	} {
		lease, err := locks.Acquire(ctx, "customer/"+req.Customer, 10*time.Second)
		if err != nil {
			panic(err)
		}

		balance, err := creditOnce(ctx, db, lease, req)
		if err := errors.Join(err, lease.Release(ctx)); err != nil {
			panic(err)
		}
		fmt.Println(req.ID, balance)
	}
	// Output:
	// A 5
	// B 12
	// A 12
}

type creditRequest struct {
	Customer string
	ID       string
	Amount   int
}

// creditOnce applies a request under the customer's lease, and returns the balance.
func creditOnce(ctx context.Context, db *dynamodb.Client, lease *lockkit.Lease, req creditRequest) (int, error) {
	balance, err := readBalance(ctx, db, req.Customer)
	if err != nil {
		return 0, err
	}

	balance += req.Amount
	put := &types.Put{TableName: new("shop"), Item: balanceKey(req.Customer)}
	put.Item["balance"] = &types.AttributeValueMemberN{Value: strconv.Itoa(balance)}

	repeated, err := writeOnce(ctx, lease, req.ID, put)
	if repeated {
		return balance - req.Amount, nil // the stored balance
	}
	return balance, err
}

// writeOnce sends put, unless this request has already been applied under this lock.
func writeOnce(ctx context.Context, lease *lockkit.Lease, requestID string, put *types.Put) (repeated bool, err error) {
	if requestID == "" {
		return false, errors.New("the request ID must not be empty")
	}
	if put.ConditionExpression != nil { // its failure would look like a repeat
		return false, errors.New("the put must not have a condition")
	}

	key := fmt.Sprintf("REQUEST#%q#%s", lease.Name(), requestID) // quoted, because a name can contain #
	receipt := &types.Put{
		TableName:           put.TableName,
		Item:                lockkit.Item{"pk": &types.AttributeValueMemberS{Value: key}},
		ConditionExpression: new("attribute_not_exists(pk)"),
	}

	err = lease.Write(ctx, types.TransactWriteItem{Put: put}, types.TransactWriteItem{Put: receipt})
	if lockkit.WhyCancelled(err, 0) == lockkit.CancelledByCondition {
		return true, nil
	}
	return false, err
}

func readBalance(ctx context.Context, db *dynamodb.Client, customer string) (int, error) {
	stored, err := db.GetItem(ctx, &dynamodb.GetItemInput{TableName: new("shop"), Key: balanceKey(customer), ConsistentRead: new(true)})
	if err != nil {
		return 0, err
	}

	number, ok := stored.Item["balance"].(*types.AttributeValueMemberN)
	if !ok {
		return 0, nil // a new customer
	}
	return strconv.Atoi(number.Value)
}

func balanceKey(customer string) lockkit.Item {
	return lockkit.Item{"pk": &types.AttributeValueMemberS{Value: "BALANCE#" + customer}}
}
