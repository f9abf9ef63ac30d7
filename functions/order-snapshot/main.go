// Command order-snapshot is a sample job that copies the orders table with a parallel Scan.
// A missed tick gets no snapshot, and a forced rerun copies the orders at the time of the rerun.
package main

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var spec = job.Spec{Name: "order-snapshot", Schedule: "cron(0 4 * * ? *)", FinishWithin: 6 * time.Hour, Partitions: 4}

func main() {
	orders := solotick.Table("SOLOTICK_ORDERS_TABLE", "with the orders")
	snapshots := solotick.Table("SOLOTICK_SNAPSHOTS_TABLE", "for the copies")
	solotick.Start(spec, snapshot(solotick.DynamoDB(), orders, snapshots))
}

func snapshot(db *dynamodb.Client, orders, snapshots string) singleton.Work {
	return func(ctx context.Context, run *solotick.Run) error {
		return solotick.Pages(ctx, run, func(ctx context.Context, after solotick.Key) (writes []types.TransactWriteItem, next solotick.Key, err error) {
			page, err := db.Scan(ctx, &dynamodb.ScanInput{
				TableName: &orders, ExclusiveStartKey: after, Limit: new(int32(99)), // a page and its checkpoint fit in one transaction
				Segment: new(int32(run.Partition)), TotalSegments: new(int32(run.Partitions)),
			})
			if err != nil {
				return nil, nil, err
			}
			for _, order := range page.Items {
				order["tick"] = &types.AttributeValueMemberS{Value: run.Tick.Format(time.RFC3339)}
				writes = append(writes, types.TransactWriteItem{Put: &types.Put{TableName: &snapshots, Item: order}})
			}
			return writes, page.LastEvaluatedKey, nil
		})
	}
}
