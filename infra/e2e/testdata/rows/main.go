// Command rows counts how often each of 60 rows is processed. It handles one page in each
// invocation. While the table has the item "outage", every page after the first fails.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const rows = 60

func main() {
	if os.Getenv("FINAL") == "" {
		solotick.Start(job.Spec{}, pages(3))
	}
	solotick.StartWithFinal(job.Spec{}, pages(30), func(ctx context.Context, run *solotick.Run) error {
		return run.Commit(ctx, count(run, "final"))
	})
}

func pages(size int) func(context.Context, *solotick.Run) error {
	return func(ctx context.Context, run *solotick.Run) error {
		first, _ := strconv.Atoi(run.Cursor)
		outage, err := solotick.DynamoDB().GetItem(ctx, &dynamodb.GetItemInput{TableName: new("rows"), Key: key("outage")})
		if err != nil || first > 0 && len(outage.Item) > 0 {
			return errors.Join(err, errors.New("the source is unavailable"))
		}
		var writes []types.TransactWriteItem
		for i := range size {
			if row := strconv.Itoa(first + i); run.Owns(row) {
				writes = append(writes, count(run, row))
			}
		}
		if first+size == rows {
			return run.Commit(ctx, writes...)
		}
		if err := run.Checkpoint(ctx, strconv.Itoa(first+size), writes...); err != nil {
			return err
		}
		return run.Yield()
	}
}

func key(id string) lockkit.Item { return lockkit.Item{"id": &types.AttributeValueMemberS{Value: id}} }

// count increments a row and records the partition count.
func count(run *solotick.Run, row string) types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName: new("rows"), Key: key(fmt.Sprint(run.Tick.Unix(), "/", row)),
		UpdateExpression: new("SET parts = :parts ADD n :one"),
		ExpressionAttributeValues: lockkit.Item{
			":one": &types.AttributeValueMemberN{Value: "1"}, ":parts": &types.AttributeValueMemberN{Value: strconv.Itoa(run.Partitions)},
		},
	}}
}
