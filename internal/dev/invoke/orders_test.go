package invoke

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/dev/project/schema"
)

const orderCount = 8

// ordersOptions returns the options for an [ordersJob], whose table has orderCount orders.
func ordersOptions(t *testing.T, mode string, partitions int) (o Options, response *bytes.Buffer) {
	t.Helper()
	o, _, response = longOptions(t, "", time.Hour, partitions)
	f := &o.Functions[0]
	f.Env["JOB_MODE"] = "orders " + mode
	f.Env["INPUT"] = t.TempDir()

	orders := o.Tables[0]
	orders.TableName = new("orders")
	o.Tables = append(o.Tables, orders)
	o.Items = schema.Items{}
	for i := range orderCount {
		o.Items["orders"] = append(o.Items["orders"], fmt.Appendf(nil, `{"sku": {"S": "%03d"}}`, i))
	}
	return o, response
}

// ordersJob reads the table orders, and writes to the table stock. Its words select the handlers, and
// their mistakes.
type ordersJob string

func (j ordersJob) has(word string) bool { return strings.Contains(string(j), word) }

func (j ordersJob) start() {
	if j.has("final") {
		solotick.StartWithFinal(reportSpec, j.work, j.final)
	}
	solotick.Start(reportSpec, j.work)
}

func (j ordersJob) work(ctx context.Context, run *solotick.Run) error {
	switch {
	case j.has("after the loop"):
		return j.writeAfterLoop(ctx, run)
	case j.has("drain"):
		return drain(ctx, run)
	case j.has("one message"):
		return takeMessage(ctx, run)
	case j.has("delete messages"):
		return deleteMessage(ctx, run)
	case j.has("many writes"):
		return writeManyTimes(ctx, run)
	case j.has("mail"):
		return j.mail(ctx, run)
	}

	err := solotick.Pages(ctx, run, func(ctx context.Context, after solotick.Key) ([]types.TransactWriteItem, solotick.Key, error) {
		skus, next, err := j.scan(ctx, run, after)
		return j.writesFor(run, skus), next, err
	})
	if err == nil && j.has("publish") && run.Partitions == 1 { // as in the manual's staging sample
		return j.final(ctx, run)
	}
	return err
}

// scan returns a page of the run's orders.
func (j ordersJob) scan(ctx context.Context, run *solotick.Run, after solotick.Key) (skus []string, next solotick.Key, err error) {
	in := &dynamodb.ScanInput{TableName: new("orders"), ExclusiveStartKey: after, Limit: new(int32(99))}
	if j.has("short pages") {
		in.Limit = new(int32(orderCount / 2))
	}
	if j.has("segment") {
		in.Segment = new(int32(run.Partition))
		in.TotalSegments = new(int32(run.Partitions))
	}
	page, err := solotick.DynamoDB().Scan(ctx, in)
	if err != nil {
		return nil, nil, err
	}

	for _, order := range page.Items {
		sku := order["sku"].(*types.AttributeValueMemberS).Value
		if !j.has("owns") || run.Owns(sku) {
			skus = append(skus, sku)
		}
	}
	return skus, page.LastEvaluatedKey, nil
}

func (j ordersJob) writesFor(run *solotick.Run, skus []string) (writes []types.TransactWriteItem) {
	for _, sku := range skus {
		switch {
		case j.has("increment"):
			writes = append(writes, add(sku, 1))
		case j.has("stage"):
			writes = append(writes, add(fmt.Sprint(run.Partition, "/", sku), 1))
		case j.has("delete"):
			writes = append(writes, types.TransactWriteItem{Delete: &types.Delete{TableName: new("orders"), Key: skuKey(sku)}})
		}
	}

	switch {
	case j.has("subtotals"):
		return append(writes, add(fmt.Sprint("part-", run.Partition), len(skus)))
	case j.has("total"):
		return append(writes, add("total", len(skus)))
	case j.has("count pages"):
		return append(writes, add("pages", 1))
	}
	return writes
}

// final publishes the orders, or writes one item. With "expects", it first needs the subtotals of two partitions.
func (j ordersJob) final(ctx context.Context, run *solotick.Run) error {
	var writes []types.TransactWriteItem
	if j.has("publish") {
		for i := range orderCount {
			writes = append(writes, types.TransactWriteItem{Put: &types.Put{TableName: new("stock"), Item: skuKey(strconv.Itoa(i))}})
		}
		return run.Commit(ctx, writes...)
	}

	return solotick.Pages(ctx, run, func(ctx context.Context, _ int) ([]types.TransactWriteItem, int, error) {
		second, err := solotick.DynamoDB().GetItem(ctx, &dynamodb.GetItemInput{TableName: new("stock"), Key: skuKey("part-1")})
		switch {
		case err != nil || second.Item != nil || !j.has("expects"):
			return append(writes, add("done", 1)), 0, err
		case j.has("waits"):
			return nil, 0, solotick.RetryAfter(time.Minute)
		case j.has("polls"):
			fmt.Println("polling")
			return nil, 0, solotick.RetryAfter(time.Second) // too short to end the run
		}
		return nil, 0, errors.New("a subtotal is missing")
	})
}

// mail writes to no table.
func (j ordersJob) mail(ctx context.Context, run *solotick.Run) error {
	return solotick.Items(ctx, run, solotick.Loop[string]{
		ListPage: func(ctx context.Context, _ string) ([]string, string, error) {
			skus, _, err := j.scan(ctx, run, nil)
			return skus, "", err
		},
		Partitioned: j.has("partitioned"),
		Shared:      !j.has("partitioned"),
		Key:         func(sku string) string { return sku },
		Handle:      func(context.Context, string, string) error { return nil },
	})
}

// writeAfterLoop collects the orders in memory, and stores their number or copies them in one batch.
// Only with "reread" does it get them from the table after the loop.
func (j ordersJob) writeAfterLoop(ctx context.Context, run *solotick.Run) error {
	var all []string
	err := solotick.Pages(ctx, run, func(ctx context.Context, after solotick.Key) ([]types.TransactWriteItem, solotick.Key, error) {
		skus, next, err := j.scan(ctx, run, after)
		all = append(all, skus...)
		return nil, next, err
	})
	if err == nil && j.has("reread") {
		all, _, err = j.scan(ctx, run, nil)
	}
	if err != nil {
		return err
	}

	if j.has("timestamp") {
		return run.Commit(ctx, add("total", len(all)), types.TransactWriteItem{Put: &types.Put{TableName: new("orders"), Item: solotick.Key{
			"sku": &types.AttributeValueMemberS{Value: "last"}, "at": &types.AttributeValueMemberS{Value: time.Now().Format(time.RFC3339)},
		}}})
	}
	if j.has("sum") {
		return run.Commit(ctx, add("total", len(all)))
	}
	var batch []types.WriteRequest
	for _, sku := range all {
		batch = append(batch, types.WriteRequest{PutRequest: &types.PutRequest{Item: skuKey(sku)}})
	}
	if len(batch) > 0 {
		_, err = solotick.DynamoDB().BatchWriteItem(ctx, &dynamodb.BatchWriteItemInput{RequestItems: map[string][]types.WriteRequest{"stock": batch}})
	}
	return err
}

// drain empties a queue outside DynamoDB, which no trial refills, and then records the run.
func drain(ctx context.Context, run *solotick.Run) error {
	if err := listWork(ctx, run, "consumed"); err != nil {
		return err
	}
	return run.Commit(ctx, add("runs", 1))
}

// takeMessage saves a checkpoint, and then handles one message of a queue outside DynamoDB, if it has any.
func takeMessage(ctx context.Context, run *solotick.Run) error {
	return solotick.Pages(ctx, run, func(_ context.Context, page int) ([]types.TransactWriteItem, int, error) {
		if page == 0 {
			return nil, 1, nil
		}

		messages, err := filepath.Glob(filepath.Join(os.Getenv("INPUT"), "*"))
		if err != nil || len(messages) == 0 {
			return nil, 0, err
		}
		return []types.TransactWriteItem{add("handled", 1)}, 0, os.Remove(messages[0])
	})
}

// deleteMessage takes a message, if there is one, and deletes a row that does not exist.
func deleteMessage(ctx context.Context, run *solotick.Run) error {
	messages, err := filepath.Glob(filepath.Join(os.Getenv("INPUT"), "*"))
	if err != nil || len(messages) == 0 {
		return err
	}

	row := add("absent", 1).Update
	err = run.Write(ctx, types.TransactWriteItem{Delete: &types.Delete{TableName: row.TableName, Key: row.Key}})
	if err != nil {
		return err
	}
	return os.Remove(messages[0])
}

func writeManyTimes(ctx context.Context, run *solotick.Run) error {
	for range manyTrials + 1 {
		if err := run.Write(ctx, add("total", 1)); err != nil {
			return err
		}
	}
	return nil
}

func skuKey(sku string) solotick.Key {
	return solotick.Key{"sku": &types.AttributeValueMemberS{Value: sku}}
}

func add(sku string, n int) types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName: new("stock"), Key: skuKey(sku), UpdateExpression: new("ADD n :n"),
		ExpressionAttributeValues: solotick.Key{":n": &types.AttributeValueMemberN{Value: strconv.Itoa(n)}},
	}}
}
