//go:build e2e

// This test runs a job as a real process, on the DynamoDB that `solotick up` uses. Copy this directory into the
// project of docs/getting-started.md, and see docs/testing.md#test-a-job.

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
)

func TestMain(m *testing.M) {
	if os.Getenv("AWS_SECRET_ACCESS_KEY") != "local" {
		fmt.Fprintln(os.Stderr, "run these tests under solotick up, or they would change real data")
		os.Exit(1)
	}
	m.Run()
}

func runTick(t *testing.T, job, tick string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()

	invoke := exec.CommandContext(ctx, "solotick", "invoke", "./functions/"+job, "--schema", "tables.json", "--from", tick, "--to", tick)
	invoke.Dir = ".."
	invoke.Cancel = func() error { return invoke.Process.Signal(os.Interrupt) } // lets it clean up
	invoke.WaitDelay = 30 * time.Second
	if out, err := invoke.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func TestRefillResetsQuota(t *testing.T) {
	db := solotick.DynamoDB()
	key := solotick.Key{"pk": &types.AttributeValueMemberS{Value: "quota"}}

	for _, before := range []string{"0", "250"} {
		t.Run(before, func(t *testing.T) {
			item := map[string]types.AttributeValue{"pk": key["pk"], "credits": &types.AttributeValueMemberN{Value: before}}
			if _, err := db.PutItem(t.Context(), &dynamodb.PutItemInput{TableName: new("shop"), Item: item}); err != nil {
				t.Fatal(err)
			}

			runTick(t, "refill", "2026-06-06 04:00")

			stored, err := db.GetItem(t.Context(), &dynamodb.GetItemInput{TableName: new("shop"), Key: key, ConsistentRead: new(true)})
			if err != nil {
				t.Fatal(err)
			}
			credits, ok := stored.Item["credits"].(*types.AttributeValueMemberN)
			if !ok {
				t.Fatal("the quota has no credits")
			}
			if credits.Value != "100" {
				t.Errorf("got %s credits, want 100", credits.Value)
			}
		})
	}
}
