// Command credit is a Lambda function that changes a balance under a lock per customer.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/aws/aws-lambda-go/lambda"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
)

func main() {
	if err := start(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func start() error {
	cfg, err := config.LoadDefaultConfig(context.Background())
	if err != nil {
		return err
	}
	db := dynamodb.NewFromConfig(cfg)

	// This call is also safe in a job. NewFromEnv needs SOLOTICK_LOCK_TABLE, which would move the job's own lock.
	locks, err := lockkit.New(db, os.Getenv("CUSTOMER_LOCK_TABLE"),
		lockkit.WithAdaptivePolling(),
		lockkit.WithTTL("expires", 30*24*time.Hour),
		// A clock that is wrong by more than this can replace a live holder. Write then rejects that holder.
		lockkit.WithClockExpiry(5*time.Second),
	)
	if err != nil {
		return err
	}

	lambda.Start(accounts{db: db, table: os.Getenv("SHOP_TABLE"), locks: locks}.credit)
	return nil
}

type accounts struct {
	db    *dynamodb.Client
	table string
	locks *lockkit.LockTable
}

type request struct {
	Customer string `json:"customer"`
	Amount   int    `json:"amount"`
}

// credit adds an amount to a customer's balance, and returns the new balance. A lock does not
// deduplicate requests, so a retried request is credited twice.
func (a accounts) credit(ctx context.Context, req request) (int, error) {
	lease, err := a.locks.Acquire(ctx, "customer/"+req.Customer, 10*time.Second)
	if err != nil {
		return 0, err
	}
	defer lease.Release(ctx) //nolint:errcheck // an unreleased lease expires

	key := &types.AttributeValueMemberS{Value: "BALANCE#" + req.Customer}
	stored, err := a.db.GetItem(ctx, &dynamodb.GetItemInput{
		TableName:      &a.table,
		Key:            map[string]types.AttributeValue{"pk": key},
		ConsistentRead: new(true), // includes the previous holder's write
	})
	if err != nil {
		return 0, err
	}

	balance := 0
	if number, ok := stored.Item["balance"].(*types.AttributeValueMemberN); ok {
		if balance, err = strconv.Atoi(number.Value); err != nil {
			return 0, err
		}
	}

	balance += req.Amount
	return balance, lease.Write(ctx, types.TransactWriteItem{Put: &types.Put{
		TableName: &a.table,
		Item: map[string]types.AttributeValue{
			"pk":      key,
			"balance": &types.AttributeValueMemberN{Value: strconv.Itoa(balance)},
		},
	}})
}
