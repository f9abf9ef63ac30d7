package readme

import (
	"context"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit"
)

// This file holds a copy of the README's function, so that tests can run it in virtual time.
func TestCreditMatchesReadme(t *testing.T) {
	copied, err := os.ReadFile("credit_test.go")
	if err != nil {
		t.Fatal(err)
	}

	sample := Block(t, "../../../README.md", "file: credit/main.go")
	for _, pattern := range []string{`lockkit\.NewFromEnv.*`, `(?s)type accounts.*`} {
		code := regexp.MustCompile(pattern).FindString(sample)
		if code == "" {
			t.Errorf("the sample does not match %s", pattern)
		}
		if !strings.Contains(string(copied), code) {
			t.Errorf("copy this code to credit_test.go:\n%s", code)
		}
	}
}

func newLocks(db *dynamodb.Client) (*lockkit.LockTable, error) {
	return lockkit.NewFromEnv(db, lockkit.WithClockExpiry(5*time.Second))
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

func (a accounts) credit(ctx context.Context, req request) (int, error) {
	lease, err := a.locks.Acquire(ctx, "customer/"+req.Customer, 10*time.Second)
	if err != nil {
		return 0, err
	}
	defer lease.Release(ctx)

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

	// Write commits only while this lease holds the lock.
	return balance, lease.Write(ctx, types.TransactWriteItem{Put: &types.Put{
		TableName: &a.table,
		Item: map[string]types.AttributeValue{
			"pk":      key,
			"balance": &types.AttributeValueMemberN{Value: strconv.Itoa(balance)},
		},
	}})
}
