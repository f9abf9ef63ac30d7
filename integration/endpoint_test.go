//go:build integration

package integration

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http/httptest"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/lockhook"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// lease is the minimum lease, because these tests run in real time.
const lease = lockkit.MinLease

// stableLease is long enough for a holder to keep its lock on a busy machine.
const stableLease = 3 * lease

// timeoutsIn returns how many acquire requests for a lease can have timed out within took. On a busy
// machine, each of them adds a retry to the expected requests.
func timeoutsIn(took, lease time.Duration) int64 { return int64(took / min(lease/3, 3*time.Second)) }

// waitLimit is the timeout for expected events. It allows for a busy machine.
const waitLimit = time.Minute

// endpoint returns DYNAMODB_ENDPOINT if it is set. Otherwise it starts an in-memory DynamoDB
// and returns its URL.
func endpoint(t *testing.T) string {
	t.Helper()
	if given := os.Getenv("DYNAMODB_ENDPOINT"); given != "" {
		return given
	}
	server := httptest.NewServer(locktest.New())
	t.Cleanup(server.Close)
	return server.URL
}

// plainClient returns a client with the SDK's default HTTP client and retries. It uses dummy
// credentials.
func plainClient(url string, transport *awshttp.BuildableClient) *dynamodb.Client {
	if transport == nil {
		transport = awshttp.NewBuildableClient()
	}
	return dynamodb.New(dynamodb.Options{
		Region: "us-east-1", BaseEndpoint: aws.String(url), HTTPClient: transport,
		Credentials: credentials.NewStaticCredentialsProvider("local", "local", ""),
	})
}

// newTable creates a lock table that is deleted when the test ends.
func newTable(t *testing.T, url string) string {
	t.Helper()
	client, table := plainClient(url, nil), "solotick-integration-"+rand.Text()
	if err := locktest.CreateTable(t.Context(), client, table, "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), 10*time.Second)
		defer cancel()
		_, err := client.DeleteTable(ctx, &dynamodb.DeleteTableInput{TableName: &table})
		if _, gone := errors.AsType[*types.ResourceNotFoundException](err); err != nil && !gone { // an earlier attempt may have deleted it
			t.Errorf("delete table %s: %v", table, err)
		}
	})
	return table
}

// newLocks returns an independent LockTable, as a separate process would have.
func newLocks(t *testing.T, client lockkit.Client, table string, opts ...lockkit.Option) *lockkit.LockTable {
	t.Helper()
	locks, err := lockkit.New(client, table, opts...)
	if err != nil {
		t.Fatal(err)
	}
	return locks
}

// state reads the named lock's state directly from DynamoDB, bypassing the fault-injecting proxy.
func state(t *testing.T, url, table, name string) lockkit.State {
	t.Helper()
	st, err := newLocks(t, plainClient(url, nil), table).State(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	return st
}

// acquire takes the named lock. It returns the lease, the number of DynamoDB requests and the
// elapsed time.
func acquire(t *testing.T, locks *lockkit.LockTable, name string, lease time.Duration, opts ...lockkit.AcquireOption) (l *lockkit.Lease, requests int64, took time.Duration) {
	t.Helper()
	var n atomic.Int64
	start := time.Now()
	l, err := locks.Acquire(t.Context(), name, lease, append(opts, lockhook.CountRequests(&n))...)
	took = time.Since(start)
	if err != nil {
		t.Fatalf("after %d requests and %s: %v", n.Load(), took, err)
	}
	return l, n.Load(), took
}

func release(t *testing.T, l *lockkit.Lease) {
	t.Helper()
	if err := l.Release(t.Context()); err != nil {
		t.Error(err)
	}
}
