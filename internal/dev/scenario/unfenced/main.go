// The build tag hides this job from `solotick up`.
//go:build demo

// Command unfenced closes orders with an unfenced read and write. The demo substitutes it for
// order-sweeper to prove that its checks can fail. Do not copy it.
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
	// The demo runs this job with order-sweeper's name and settings.
	solotick.Start(job.Spec{Name: "unfenced"}, s.sweep)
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
	// Ignore the loss of the lease.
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

// close has a deliberate race: another run can take over between the read and the write.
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
