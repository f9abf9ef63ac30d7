// Package ownitems accesses the observer's private items in the lock table. The observer's role
// allows only PutItem, DeleteItem and Query on them, so they cannot use a lockkit lease.
package ownitems

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/conditional"
	"github.com/solotick/solotick/lockkit"
)

const (
	// single is the sort key and the JSON attribute of an item that has its own partition key.
	single     = "value"
	attrUntil  = "until" // N, when a turn ends, in Unix ms
	maxSortKey = 1024    // DynamoDB's limit, in bytes
	// timeout keeps an unreachable table from using all of the function's time.
	timeout = 20 * time.Second
)

// Table is the lock table. Its errors include its name.
type Table struct {
	Client                      *dynamodb.Client
	Name, PartitionKey, SortKey string
}

// Key returns an item's key. It replaces a sort key that is too long with its hash.
func (t Table) Key(partition, sort string) lockkit.Item {
	if len(sort) > maxSortKey {
		sort = fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(sort)))
	}
	return lockkit.Item{t.PartitionKey: attribute.String(partition), t.SortKey: attribute.String(sort)}
}

func (t Table) send(ctx context.Context, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := request(ctx); err != nil {
		return fmt.Errorf("table %q: %w", t.Name, err)
	}
	return nil
}

// Put stores a value as JSON in the named attribute.
func (t Table) Put(ctx context.Context, partition, sort, name string, value any) error {
	return t.send(ctx, func(ctx context.Context) error {
		text, err := json.Marshal(value)
		if err == nil {
			item := t.Key(partition, sort)
			item[name] = attribute.String(string(text))
			_, err = t.Client.PutItem(ctx, &dynamodb.PutItemInput{TableName: &t.Name, Item: item})
		}
		return err
	})
}

// Delete deletes an item, if it exists.
func (t Table) Delete(ctx context.Context, partition, sort string) error {
	return t.send(ctx, func(ctx context.Context) error {
		_, err := t.Client.DeleteItem(ctx, &dynamodb.DeleteItemInput{TableName: &t.Name, Key: t.Key(partition, sort)})
		return err
	})
}

// Items returns all items of a partition key, with consistent reads. Unlike the other methods, it
// sets no timeout and does not wrap the SDK's error.
func (t Table) Items(ctx context.Context, partition string) ([]lockkit.Item, error) {
	pages := dynamodb.NewQueryPaginator(t.Client, &dynamodb.QueryInput{
		TableName: &t.Name, ConsistentRead: new(true), KeyConditionExpression: new("#pk = :pk"),
		ExpressionAttributeNames:  map[string]string{"#pk": t.PartitionKey},
		ExpressionAttributeValues: lockkit.Item{":pk": attribute.String(partition)},
	})
	var items []lockkit.Item
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		items = append(items, page.Items...)
	}
	return items, nil
}

// Query returns the values of [Table.Put] under a partition key, with consistent reads. It omits
// invalid items, which the next Put replaces.
func Query[T any](ctx context.Context, t Table, partition, name string) (values []T, _ error) {
	err := t.send(ctx, func(ctx context.Context) error {
		items, err := t.Items(ctx, partition)
		for _, item := range items {
			var v T
			text, _ := attribute.Text(item[name])
			if json.Unmarshal([]byte(text), &v) == nil {
				values = append(values, v)
			}
		}
		return err
	})
	return values, err
}

// Set stores the single value of a partition key.
func (t Table) Set(ctx context.Context, key string, value any) error {
	return t.Put(ctx, key, single, single, value)
}

// Clear deletes the value of [Table.Set].
func (t Table) Clear(ctx context.Context, key string) error { return t.Delete(ctx, key, single) }

// Get returns the value of [Table.Set]. The result is zero if the item is missing or invalid.
func Get[T any](ctx context.Context, t Table, key string) (value T, _ error) {
	values, err := Query[T](ctx, t, key, single)
	if len(values) > 0 {
		value = values[0]
	}
	return value, err
}

// Read is like [Get], for the commands. It needs dynamodb:GetItem instead of dynamodb:Query.
func Read[T any](ctx context.Context, t Table, key string) (T, error) {
	return ReadItem[T](ctx, t, key, single, single)
}

// ReadItem returns the value that [Table.Put] has stored in the named attribute, with dynamodb:GetItem. The result is
// zero if the item is missing or invalid.
func ReadItem[T any](ctx context.Context, t Table, partition, sort, name string) (value T, _ error) {
	err := t.send(ctx, func(ctx context.Context) error {
		out, err := t.Client.GetItem(ctx, &dynamodb.GetItemInput{TableName: &t.Name, Key: t.Key(partition, sort)})
		if err != nil {
			return err
		}
		var decoded T
		if text, _ := attribute.Text(out.Item[name]); json.Unmarshal([]byte(text), &decoded) == nil {
			value = decoded
		}
		return nil
	})
	return value, err
}

// TakeTurn starts a turn, which reserves an item for one instance until the time until. It reports
// false if the stored turn ends later than the time after, which is usually the current time. To move
// the end of its own turn, a caller passes the old end as after.
func (t Table) TakeTurn(ctx context.Context, partition, sort string, after, until time.Time) (bool, error) {
	item := t.Key(partition, sort)
	item[attrUntil] = attribute.Number(until.UnixMilli())

	attempts := 0
	countAttempts := func(o *dynamodb.Options) {
		client := o.HTTPClient
		o.HTTPClient = smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
			attempts++
			return client.Do(r)
		})
	}

	err := t.send(ctx, func(ctx context.Context) error {
		_, err := t.Client.PutItem(ctx, &dynamodb.PutItemInput{
			TableName: &t.Name, Item: item, ConditionExpression: new("attribute_not_exists(#until) OR #until <= :after"),
			ExpressionAttributeNames: map[string]string{"#until": attrUntil}, ExpressionAttributeValues: lockkit.Item{":after": attribute.Number(after.UnixMilli())},
			ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
		}, countAttempts)
		return err
	})
	conflict, failed := errors.AsType[*conditional.ConflictError](err)
	if !failed {
		return err == nil, err
	}

	// A retry fails its condition if an earlier attempt was applied. The stored end alone does not show that,
	// because another instance can choose the same millisecond. If that coincides with a retry, both instances
	// get the turn, which only repeats a message or a search.
	stored, _ := attribute.Integer(conflict.Item[attrUntil])
	return attempts > 1 && stored == until.UnixMilli(), nil
}

// EndTurn deletes the turn that lasts until the given time. If the request fails, the turn expires.
func (t Table) EndTurn(ctx context.Context, partition, sort string, until time.Time) {
	_, _ = t.Client.DeleteItem(ctx, &dynamodb.DeleteItemInput{
		TableName: &t.Name, Key: t.Key(partition, sort), ConditionExpression: new("#until = :until"),
		ExpressionAttributeNames: map[string]string{"#until": attrUntil}, ExpressionAttributeValues: lockkit.Item{":until": attribute.Number(until.UnixMilli())},
	})
}
