package alert

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
)

const (
	keyPrefix  = "ALERT#"
	attrRecord = "record" // S, a Record as JSON
)

// Store keeps one item per job. The partition key is "ALERT#" plus Scope, and the sort key is
// the job's lock name.
type Store struct {
	Client                       *dynamodb.Client
	Table, PartitionKey, SortKey string
	Scope                        string // separates observers that share a table
}

// Load returns the records by lock name. It omits invalid items, which the next Save replaces.
func (s Store) Load(ctx context.Context) (map[string]Record, error) {
	in := &dynamodb.QueryInput{
		TableName: &s.Table, ConsistentRead: aws.Bool(true), KeyConditionExpression: aws.String("#pk = :pk"),
		ExpressionAttributeNames:  map[string]string{"#pk": s.PartitionKey},
		ExpressionAttributeValues: lockkit.Item{":pk": attribute.String(keyPrefix + s.Scope)},
	}
	records := map[string]Record{}
	for pages := dynamodb.NewQueryPaginator(s.Client, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, fmt.Errorf("read alert states from table %q: %w", s.Table, err)
		}
		for _, item := range page.Items {
			var r Record
			if text, _ := attribute.Text(item[attrRecord]); json.Unmarshal([]byte(text), &r) == nil && r.Job.Name != "" {
				records[r.Job.Name] = r
			}
		}
	}
	return records, nil
}

// Save stores a record. If the record's State is Disappeared, Save deletes the stored item
// instead.
func (s Store) Save(ctx context.Context, r Record) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	item := lockkit.Item{s.PartitionKey: attribute.String(keyPrefix + s.Scope), s.SortKey: attribute.String(r.Job.Name)}
	if r.State == Disappeared {
		_, err = s.Client.DeleteItem(ctx, &dynamodb.DeleteItemInput{TableName: &s.Table, Key: item})
	} else {
		item[attrRecord] = attribute.String(string(text))
		_, err = s.Client.PutItem(ctx, &dynamodb.PutItemInput{TableName: &s.Table, Item: item})
	}
	if err != nil {
		return fmt.Errorf("save alert state of job %q in table %q: %w", r.Name(), s.Table, err)
	}
	return nil
}
