package main

import (
	"crypto/rand"
	"os"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit/locktest"
)

// testClient uses DYNAMODB_ENDPOINT if it is set, and otherwise an in-memory DynamoDB.
func testClient() *dynamodb.Client {
	endpoint := os.Getenv("DYNAMODB_ENDPOINT")
	if endpoint == "" {
		return locktest.New().Client()
	}
	return dynamodb.New(dynamodb.Options{
		BaseEndpoint: &endpoint,
		Region:       "us-east-1",
		Credentials:  credentials.NewStaticCredentialsProvider("local", "local", ""),
	})
}

// The tables have random names, so this test can share a server with other tests.
func TestConcurrentCreditsAddUp(t *testing.T) {
	ctx, db := t.Context(), testClient()
	lockTable, shopTable := "locks-"+rand.Text(), "shop-"+rand.Text()
	if err := locktest.CreateTable(ctx, db, lockTable, "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	if err := locktest.CreateTable(ctx, db, shopTable, "pk", ""); err != nil {
		t.Fatal(err)
	}

	t.Setenv("CUSTOMER_LOCK_TABLE", lockTable)
	locks, err := customerLocks(db)
	if err != nil {
		t.Fatal(err)
	}
	a := accounts{db: db, table: shopTable, locks: locks}

	var callers sync.WaitGroup
	for range 30 {
		callers.Go(func() {
			if _, err := a.credit(ctx, request{Customer: "ada", Amount: 5}); err != nil {
				t.Error(err)
			}
		})
	}
	callers.Wait()

	balance, err := a.credit(ctx, request{Customer: "ada"})
	if err != nil || balance != 150 {
		t.Errorf("got %d, %v; want 150", balance, err)
	}
}
