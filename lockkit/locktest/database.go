package locktest

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

// DB is an in-memory DynamoDB with a request log and fault injection. Create one with [New].
// It is safe for concurrent use, runs no background goroutines and does not need to be closed.
type DB = dynamotest.DB

// New returns an empty DB. A DB created outside a synctest bubble can be used inside one.
func New() *DB { return dynamotest.New() }

// CreateTable creates an on-demand table with string keys on any DynamoDB endpoint. It waits
// up to five minutes for the table to become active, or until ctx is canceled. If sortKey is
// empty, the table has no sort key. If the table already exists, the error is a
// types.ResourceInUseException.
func CreateTable(ctx context.Context, client *dynamodb.Client, table, partitionKey, sortKey string) error {
	return dynamotest.CreateTable(ctx, client, table, partitionKey, sortKey)
}

// Request is an entry in the request log. See [dynamotest.DB.Requests].
type Request = dynamotest.Request

// Journal receives the changes made to a DB. See [dynamotest.DB.Keep].
type Journal = dynamotest.Journal

// Fault describes a failure to inject into matching requests. See [dynamotest.DB.Inject]. The
// zero value matches the next request and has no effect.
type Fault = dynamotest.Fault

// FaultRequest is the request passed to [dynamotest.Fault.Match].
type FaultRequest = dynamotest.FaultRequest

// FaultKind selects the effect of an injected [Fault].
type FaultKind = dynamotest.FaultKind

const (
	// FaultNone lets the request proceed normally.
	FaultNone = dynamotest.FaultNone
	// FaultFailBefore returns 500 InternalServerError without applying the request.
	FaultFailBefore = dynamotest.FaultFailBefore
	// FaultDropAnswer applies the request and then drops the connection.
	FaultDropAnswer = dynamotest.FaultDropAnswer
	// FaultDelay waits before processing the request.
	FaultDelay = dynamotest.FaultDelay
	// FaultDelayAnswer applies the request and delays the response.
	FaultDelayAnswer = dynamotest.FaultDelayAnswer
	// FaultLate drops the connection immediately and applies the request later.
	FaultLate = dynamotest.FaultLate
	// FaultBlackHole never applies the request and never responds.
	FaultBlackHole = dynamotest.FaultBlackHole
	// FaultThrottle returns ProvisionedThroughputExceededException.
	FaultThrottle = dynamotest.FaultThrottle
	// FaultConflict simulates a conflict with a concurrent transaction.
	FaultConflict = dynamotest.FaultConflict
	// FaultError returns the error specified in the Fault.
	FaultError = dynamotest.FaultError
)
