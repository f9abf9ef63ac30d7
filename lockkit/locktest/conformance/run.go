package conformance

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

const (
	index = "by-group" // global secondary index of the shared table

	checkTimeout = time.Minute
	tableTimeout = 2 * time.Minute
)

// Option configures the checks.
type Option func(*config)

type config struct {
	known  map[string]string
	bubble bool
}

// Known marks the named check as an expected failure. The check still runs. To keep the list
// of known failures current, the test fails if the check passes or does not exist.
func Known(check, reason string) Option {
	return func(c *config) { c.known[check] = reason }
}

// OnVirtualTime runs each check in a separate synctest bubble. Use it only with clients that
// open no sockets, such as the client of a locktest.DB.
func OnVirtualTime() Option {
	return func(c *config) { c.bubble = true }
}

// Run runs the checks of both [Endpoint] and [Locks]. It calls newClient once to create the
// table and once per check. Every call may return the same client.
func Run(t *testing.T, newClient func(testing.TB) *dynamodb.Client, opts ...Option) {
	t.Helper()
	run(t, newClient, append(endpointChecks(), lockChecks()...), opts)
}

// Endpoint is like [Run] but runs only the checks that call DynamoDB directly. It does not
// wait for leases to expire.
func Endpoint(t *testing.T, newClient func(testing.TB) *dynamodb.Client, opts ...Option) {
	t.Helper()
	run(t, newClient, endpointChecks(), opts)
}

// Locks is like [Run] but runs only the checks that use lockkit. It takes about ten seconds.
func Locks(t *testing.T, newClient func(testing.TB) *dynamodb.Client, opts ...Option) {
	t.Helper()
	run(t, newClient, lockChecks(), opts)
}

func run(t *testing.T, newClient func(testing.TB) *dynamodb.Client, checks []check, opts []Option) {
	t.Helper()
	c := config{known: map[string]string{}}
	for _, o := range opts {
		o(&c)
	}
	for _, name := range c.unknown(checks) {
		t.Errorf("unknown check %q", name)
	}
	table := newTable(t, withPlainBodies(newClient(t)))
	for _, check := range checks {
		one := func(t *testing.T) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), checkTimeout)
			defer cancel()
			report(t, check.execute(ctx, withPlainBodies(newClient(t)), table), c.known[check.name])
		}
		t.Run(check.name, func(t *testing.T) {
			if c.bubble {
				synctest.Test(t, one)
				return
			}
			one(t)
		})
	}
}

// unknown returns the names passed to [Known] that match no check.
func (c config) unknown(checks []check) []string {
	names := maps.Clone(c.known)
	for _, check := range checks {
		delete(names, check.name)
	}
	return slices.Sorted(maps.Keys(names))
}

// report fails the test if a check failed and is not listed as a known failure, or if it passed
// and is listed. A known failure is only logged.
func report(tb testing.TB, found error, known string) {
	tb.Helper()
	switch {
	case known == "" && found != nil:
		tb.Error(found)
	case known != "" && found == nil:
		tb.Errorf("check passed but is listed as a known failure: %s", known)
	case known != "":
		tb.Logf("known: %s: %v", known, found)
	}
}

// newTable creates the shared table and deletes it when the test ends.
func newTable(t *testing.T, client *dynamodb.Client) string {
	t.Helper()
	name := "solotick-conformance-" + rand.Text()
	if err := createTable(t.Context(), client, name); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), checkTimeout)
		defer cancel()
		_, err := client.DeleteTable(ctx, &dynamodb.DeleteTableInput{TableName: &name})
		if _, gone := errors.AsType[*types.ResourceNotFoundException](err); err != nil && !gone { // a retry may find the table already deleted
			t.Errorf("delete table %s: %v", name, err)
		}
	})
	return name
}

func createTable(ctx context.Context, client *dynamodb.Client, name string) error {
	attribute := func(name string, kind types.ScalarAttributeType) types.AttributeDefinition {
		return types.AttributeDefinition{AttributeName: &name, AttributeType: kind}
	}
	keys := func(hash, sort string) []types.KeySchemaElement {
		return []types.KeySchemaElement{{AttributeName: &hash, KeyType: types.KeyTypeHash}, {AttributeName: &sort, KeyType: types.KeyTypeRange}}
	}
	_, err := client.CreateTable(ctx, &dynamodb.CreateTableInput{
		TableName: &name, BillingMode: types.BillingModePayPerRequest, KeySchema: keys("pk", "sk"),
		AttributeDefinitions: []types.AttributeDefinition{
			attribute("pk", types.ScalarAttributeTypeS), attribute("sk", types.ScalarAttributeTypeS),
			attribute("grp", types.ScalarAttributeTypeS), attribute("pos", types.ScalarAttributeTypeN),
		},
		GlobalSecondaryIndexes: []types.GlobalSecondaryIndex{{
			IndexName: new(index), KeySchema: keys("grp", "pos"), Projection: &types.Projection{ProjectionType: types.ProjectionTypeAll},
		}},
	})
	// The name is random. If the table exists, an earlier attempt created it and the response
	// was lost.
	if _, exists := errors.AsType[*types.ResourceInUseException](err); err != nil && !exists {
		return fmt.Errorf("create table %s: %w", name, err)
	}
	waiter := dynamodb.NewTableExistsWaiter(client, func(o *dynamodb.TableExistsWaiterOptions) { o.MinDelay, o.MaxDelay = pollInterval, 10*pollInterval })
	if err := waiter.Wait(ctx, &dynamodb.DescribeTableInput{TableName: &name}, tableTimeout); err != nil {
		return fmt.Errorf("wait for new table %s to become active: %w", name, err)
	}
	return nil
}
