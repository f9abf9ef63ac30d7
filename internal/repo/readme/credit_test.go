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

// This file holds a copy of examples/go-job/credit, so that tests can run it in virtual time.
func TestCreditCopyMatchesExample(t *testing.T) {
	copied, err := os.ReadFile("credit_test.go")
	if err != nil {
		t.Fatal(err)
	}

	code := regexp.MustCompile(`(?s)func customerLocks.*`).FindString(readExample(t, creditExample))
	if code == "" || !strings.Contains(string(copied), code) {
		t.Errorf("copy this code to credit_test.go:\n%s", code)
	}
}

func customerLocks(db *dynamodb.Client) (*lockkit.LockTable, error) {
	return lockkit.New(db, os.Getenv("CUSTOMER_LOCK_TABLE"),
		lockkit.WithTTL("expires", 30*24*time.Hour), // lets DynamoDB delete unused locks
		lockkit.WithClockExpiry(5*time.Second),      // takes over a long-dead lock without waiting
	)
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
	waiting, stopWaiting := context.WithTimeout(ctx, 15*time.Second) // one lease, plus earlier callers' work
	defer stopWaiting()
	lease, err := a.locks.Acquire(waiting, "customer/"+req.Customer, 10*time.Second)
	if err != nil {
		return 0, err
	}
	defer lease.Release(ctx)

	// Only a consistent read after Acquire is sure to include the previous holder's write.
	stored, err := a.db.GetItem(ctx, &dynamodb.GetItemInput{
		TableName: &a.table, Key: balanceKey(req.Customer), ConsistentRead: new(true),
	})
	if err != nil {
		return 0, err
	}
	balance, err := parseBalance(stored.Item)
	if err != nil {
		return 0, err
	}

	balance += req.Amount
	put := &types.Put{TableName: &a.table, Item: balanceItem(req.Customer, balance)}
	return balance, lease.Write(ctx, types.TransactWriteItem{Put: put}) // rejected after a takeover
}

func balanceKey(customer string) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: "BALANCE#" + customer}}
}

func balanceItem(customer string, balance int) map[string]types.AttributeValue {
	item := balanceKey(customer)
	item["balance"] = &types.AttributeValueMemberN{Value: strconv.Itoa(balance)}
	return item
}

func parseBalance(item map[string]types.AttributeValue) (int, error) {
	number, ok := item["balance"].(*types.AttributeValueMemberN)
	if !ok {
		return 0, nil // a new customer
	}
	return strconv.Atoi(number.Value)
}
