package history

import (
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/conditional"
)

// missedSort sorts before every timestamp, so that a query for the newest entries does not pay for
// the item.
const missedSort = "#missed"

// Missed returns the observer's record of a job's missed ticks, or "" if there is none. The format
// is internal; `solotick status --json` reports the ticks. The read is strongly consistent.
func (s *Store) Missed(ctx context.Context, job string) (string, error) {
	out, err := s.client.GetItem(ctx, &dynamodb.GetItemInput{TableName: aws.String(s.table), Key: s.key(job, missedSort), ConsistentRead: aws.Bool(true)})
	if err != nil {
		return "", fmt.Errorf("history: read missed ticks of job %q in table %q: %w", job, s.table, err)
	}
	record, _ := attribute.Text(out.Item[attrDetail])
	return record, nil
}

// UpdateMissed replaces the result of [Store.Missed] with the result of change. It calls change again
// if another writer was faster, and writes nothing if the record stays the same.
func (s *Store) UpdateMissed(ctx context.Context, job string, change func(record string) string) error {
	return conditional.Retry(maxUpdateAttempts, func(*conditional.ConflictError) error {
		old, err := s.Missed(ctx, job)
		if err != nil {
			return err
		}
		record := change(old)
		if record == old {
			return nil
		}
		item := s.key(job, missedSort)
		item[attrKind] = attribute.String(missedSort)
		item[attrDetail] = attribute.String(record)
		_, err = s.client.PutItem(ctx, &dynamodb.PutItemInput{
			TableName: aws.String(s.table), Item: item, ConditionExpression: aws.String("NOT attribute_type(#detail, :string) OR #detail = :old"),
			ExpressionAttributeNames:  map[string]string{"#detail": attrDetail},
			ExpressionAttributeValues: map[string]types.AttributeValue{":string": attribute.String("S"), ":old": attribute.String(old)},
		})
		if err != nil {
			return fmt.Errorf("history: write missed ticks of job %q in table %q: %w", job, s.table, err)
		}
		return nil
	})
}
