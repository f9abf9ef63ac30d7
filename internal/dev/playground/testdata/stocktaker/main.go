// Command stocktaker is the debugger tests' job. It counts six shelves in order and records
// which run counted each shelf.
package main

import (
	"context"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func main() {
	s := stock{solotick.Table("STOCK_TABLE", "with the stock")}
	solotick.Start(job.Spec{Name: "stocktaker"}, s.take)
}

type stock struct{ table string }

func (s stock) take(ctx context.Context, run *solotick.Run) error {
	for shelf := range 6 {
		if err := s.count(ctx, run, shelf); err != nil {
			return err
		}
		time.Sleep(300 * time.Millisecond)
	}
	return nil
}

func (s stock) count(ctx context.Context, run *solotick.Run, shelf int) error {
	return run.Write(ctx, types.TransactWriteItem{Put: &types.Put{TableName: &s.table, Item: map[string]types.AttributeValue{
		"shelf":      &types.AttributeValueMemberS{Value: strconv.Itoa(shelf)},
		"counted_by": &types.AttributeValueMemberN{Value: strconv.FormatInt(run.Token(), 10)},
	}}})
}
