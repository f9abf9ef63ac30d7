// Command sweep is the job of the partition benchmark. Each page waits for a simulated data
// source and then increments its items in one fenced transaction.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func main() {
	var pages, items int
	var latency time.Duration
	if _, err := fmt.Sscan(os.Getenv("SWEEP"), &pages, &items, &latency); err != nil {
		fmt.Fprintln(os.Stderr, "invalid SWEEP: must be three integers (pages, items per page, latency in nanoseconds):", err)
		os.Exit(1)
	}
	solotick.Start(job.Spec{Name: "sweep"}, func(ctx context.Context, run *solotick.Run) error {
		return solotick.Pages(ctx, run, func(_ context.Context, done int) (writes []types.TransactWriteItem, next int, err error) {
			time.Sleep(latency)
			page := done*run.Partitions + run.Partition
			for i := range items {
				writes = append(writes, types.TransactWriteItem{Update: &types.Update{
					TableName: aws.String("items"), Key: lockkit.Item{"id": attribute.String(fmt.Sprint(page, "-", i))},
					UpdateExpression: aws.String("ADD n :one"), ExpressionAttributeValues: lockkit.Item{":one": attribute.Number(1)},
				}})
			}
			if page+run.Partitions < pages {
				next = done + 1
			}
			return writes, next, nil
		})
	})
}
