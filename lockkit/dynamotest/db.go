package dynamotest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/internal/base/memclient"
)

// DB is an in-memory DynamoDB with a request log and fault injection. Create one with [New].
// It is safe for concurrent use and applies each request atomically. It does not need to be
// closed.
//
// DB implements aws.HTTPClient for custom SDK clients and [http.Handler] for use by other
// processes.
type DB struct {
	parsed parseCache
	reads  cache[readKey, call]
	faults faultList
	log    requestLog

	mu      sync.Mutex // guards the fields below; never held while waiting
	tables  map[string]*table
	tokens  tokenLog
	journal Journal      // may be nil
	changes journalEntry // changes by the current request, not yet journaled
}

// New returns an empty DB. A DB and its injected faults can be created outside a synctest
// bubble and used inside one. Delays use the clock of the goroutine that sends the request.
func New() *DB {
	return &DB{tables: make(map[string]*table)}
}

// tableName returns the table name, given either a name or an ARN.
func tableName(name string) string {
	if _, table, ok := strings.Cut(name, ":table/"); ok && strings.HasPrefix(name, "arn:") {
		return table
	}
	return name
}

// Item returns a copy of the item with the given key, bypassing the request log and faults. It
// returns nil if the table or item does not exist, or if the key does not match the schema.
func (db *DB) Item(table string, key map[string]types.AttributeValue) map[string]types.AttributeValue {
	db.mu.Lock()
	defer db.mu.Unlock()
	t, k, err := db.tableAndItem(table, key)
	if err != nil || t.key.checkKey(k) != nil {
		return nil
	}
	return toSDK(t.get(k))
}

// Put stores an item unconditionally, bypassing the request log and faults. Like PutItem, it
// fails if the table does not exist or the item is invalid.
func (db *DB) Put(table string, it map[string]types.AttributeValue) error {
	return db.mutate(func() error {
		t, stored, err := db.tableAndItem(table, it)
		if err != nil {
			return err
		}
		if err := t.check(stored, putTooLarge); err != nil {
			return err
		}
		t.apply(stored, stored)
		return nil
	})
}

// Delete removes an item, bypassing the request log and faults. It fails if the table does not
// exist or the key does not match the schema. A missing item is not an error.
func (db *DB) Delete(table string, key map[string]types.AttributeValue) error {
	return db.mutate(func() error {
		t, k, err := db.tableAndItem(table, key)
		if err != nil {
			return err
		}
		if err := t.key.checkKey(k); err != nil {
			return err
		}
		t.apply(k, nil)
		return nil
	})
}

// tableAndItem looks up the table and converts the attributes passed to Item, Put or Delete.
func (db *DB) tableAndItem(name string, attributes map[string]types.AttributeValue) (*table, item, error) {
	t, err := db.table(name)
	if err != nil {
		return nil, nil, err
	}
	it, err := fromSDK(attributes)
	return t, it, err
}

// Client returns an SDK client that calls db directly, without sockets. It has dummy
// credentials and the SDK's default retries. In a synctest bubble, retry backoff uses virtual
// time. Requests have a placeholder signature unless an option sets other credentials.
func (db *DB) Client(optFns ...func(*dynamodb.Options)) *dynamodb.Client {
	optFns = append([]func(*dynamodb.Options){memclient.DynamoDB}, optFns...)
	return dynamodb.New(dynamodb.Options{
		Region:      memclient.Region,
		Credentials: credentials.NewStaticCredentialsProvider(memclient.DummyKey, memclient.DummyKey, ""),
		HTTPClient:  db,
		APIOptions:  []func(*middleware.Stack) error{memclient.GrowStack},
	}, optFns...)
}

const (
	tablePoll = 100 * time.Millisecond
	tableWait = 5 * time.Minute
)

// CreateTable creates an on-demand table with string keys on any DynamoDB endpoint. It waits
// up to five minutes for the table to become active, or until ctx is canceled. If sortKey is
// empty, the table has no sort key. If the table already exists, the error is a
// [types.ResourceInUseException].
func CreateTable(ctx context.Context, client *dynamodb.Client, table, partitionKey, sortKey string) error {
	in := &dynamodb.CreateTableInput{TableName: &table, BillingMode: types.BillingModePayPerRequest}
	addKey := func(name string, role types.KeyType) {
		in.AttributeDefinitions = append(in.AttributeDefinitions, types.AttributeDefinition{AttributeName: &name, AttributeType: types.ScalarAttributeTypeS})
		in.KeySchema = append(in.KeySchema, types.KeySchemaElement{AttributeName: &name, KeyType: role})
	}
	addKey(partitionKey, types.KeyTypeHash)
	if sortKey != "" {
		addKey(sortKey, types.KeyTypeRange)
	}
	attempts := &countingClient{}
	_, err := client.CreateTable(ctx, in, func(o *dynamodb.Options) { attempts.HTTPClient, o.HTTPClient = o.HTTPClient, attempts })
	if _, exists := errors.AsType[*types.ResourceInUseException](err); exists && attempts.n > 1 {
		err = nil // an earlier attempt succeeded, but its response was lost
	}
	if err != nil {
		return fmt.Errorf("create table %s: %w", table, err)
	}
	waiter := dynamodb.NewTableExistsWaiter(client, func(o *dynamodb.TableExistsWaiterOptions) {
		o.MinDelay, o.MaxDelay = tablePoll, 10*tablePoll
	})
	if err := waiter.Wait(ctx, &dynamodb.DescribeTableInput{TableName: aws.String(table)}, tableWait); err != nil {
		return fmt.Errorf("wait for new table %s to become active: %w", table, err)
	}
	return nil
}

// countingClient counts the HTTP attempts of one SDK call.
type countingClient struct {
	dynamodb.HTTPClient
	n int
}

func (t *countingClient) Do(r *http.Request) (*http.Response, error) {
	t.n++
	return t.HTTPClient.Do(r)
}
