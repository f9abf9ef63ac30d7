// It is built as functions are, and otherwise not there: `solotick up` is to find no such job
// in this repository.
//go:build demo

// Command careless is a job that closes orders as one would do it without fencing: it looks
// whether an order is still placed, and then writes. The scenario runs it in the place of
// order-sweeper to see its checks fail; it is no example.
//
// It reads SOLOTICK_ORDERS_TABLE, the table with the orders.
package main

import (
	"context"
	"log/slog"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func main() {
	s := sweeper{db: solotick.DynamoDB(), table: solotick.Table("SOLOTICK_ORDERS_TABLE", "with the orders"), logger: solotick.Logger()}
	// Without a schedule it runs only where somebody asks for it. The scenario gives it
	// the numbers of order-sweeper, the name too.
	solotick.Start(job.Spec{Name: "careless"}, s.sweep)
}

type sweeper struct {
	db     *dynamodb.Client
	table  string
	logger *slog.Logger
}

func (s sweeper) sweep(ctx context.Context, run *solotick.Run) error {
	pages := dynamodb.NewQueryPaginator(s.db, &dynamodb.QueryInput{
		TableName: aws.String(s.table), IndexName: aws.String(orders.IndexByStatus),
		KeyConditionExpression:   aws.String("#status = :placed AND #placedAt < :before"),
		ExpressionAttributeNames: map[string]string{"#status": orders.AttrStatus, "#placedAt": orders.AttrPlacedAt},
		ExpressionAttributeValues: map[string]types.AttributeValue{
			":placed": orders.Text(orders.Placed), ":before": orders.Number(run.Tick.Add(-30 * time.Minute).UnixMilli()),
		},
	})
	// Code without fencing knows nothing of a lease that ends, and goes on.
	ctx = context.WithoutCancel(ctx)
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return err
		}
		for _, item := range page.Items {
			if err := s.close(ctx, run.Token(), item[orders.AttrID]); err != nil {
				return err
			}
		}
	}
	return nil
}

// close looks and writes. Between the two anything may happen, also a takeover by another
// run that does the same.
func (s sweeper) close(ctx context.Context, token int64, id types.AttributeValue) error {
	key := map[string]types.AttributeValue{orders.AttrID: id}
	found, err := s.db.GetItem(ctx, &dynamodb.GetItemInput{TableName: aws.String(s.table), Key: key, ConsistentRead: aws.Bool(true)})
	if err != nil {
		return err
	}
	now, err := orders.Read(found.Item)
	if err != nil || now.Status != orders.Placed {
		return err
	}
	change := orders.Change{Status: orders.Closed, At: time.Now(), Token: token}
	_, err = s.db.UpdateItem(ctx, &dynamodb.UpdateItemInput{
		TableName: aws.String(s.table), Key: key,
		UpdateExpression:         aws.String("SET #status = :closed, #history = list_append(if_not_exists(#history, :none), :change)"),
		ExpressionAttributeNames: map[string]string{"#status": orders.AttrStatus, "#history": orders.AttrHistory},
		ExpressionAttributeValues: map[string]types.AttributeValue{
			":closed": orders.Text(orders.Closed), ":none": &types.AttributeValueMemberL{Value: []types.AttributeValue{}},
			":change": &types.AttributeValueMemberL{Value: []types.AttributeValue{change.Value()}},
		},
	})
	if err == nil {
		s.logger.DebugContext(ctx, "order closed", slog.String("order", now.ID), slog.Int64("token", token))
	}
	return err
}
