package singletontest_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

var spec = job.Spec{Name: "billing", Lease: 10 * time.Second, Timeout: 5 * time.Minute, ExpectedInterval: time.Hour}

const bills = "bills"

func text(s string) types.AttributeValue { return &types.AttributeValueMemberS{Value: s} }

func number(n int64) types.AttributeValue {
	return &types.AttributeValueMemberN{Value: strconv.FormatInt(n, 10)}
}

func billsTable(w *singletontest.World) { w.CreateTable(bills, "id", "") }

// billOf is the key of a tick's bill.
func billOf(tick time.Time) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"id": text(tick.Format(time.RFC3339))}
}

// billing is a job that writes one bill per tick. The attribute "sent" counts the writes, and
// "by" holds the last writer's token.
func billing(write func(context.Context, *dynamodb.Client, *singleton.Run) error) singletontest.Program {
	return func(p *singletontest.Process) singleton.Work {
		client := p.Client()
		return func(ctx context.Context, run *singleton.Run) error { return write(ctx, client, run) }
	}
}

func sendUpdate(run *singleton.Run) *types.Update {
	return &types.Update{
		TableName: aws.String(bills), Key: billOf(run.Tick), UpdateExpression: aws.String("SET #by = :token ADD sent :one"),
		ExpressionAttributeNames:  map[string]string{"#by": "by"},
		ExpressionAttributeValues: map[string]types.AttributeValue{":one": number(1), ":token": number(run.Token())},
	}
}

// plain writes the bill with an ordinary UpdateItem call, without checking the lease.
func plain(ctx context.Context, client *dynamodb.Client, run *singleton.Run) error {
	u := sendUpdate(run)
	_, err := client.UpdateItem(ctx, &dynamodb.UpdateItemInput{
		TableName: u.TableName, Key: u.Key, UpdateExpression: u.UpdateExpression,
		ExpressionAttributeNames: u.ExpressionAttributeNames, ExpressionAttributeValues: u.ExpressionAttributeValues,
	})
	return err
}

// fenced sends the bill with the lease condition check. This stops stale runs, but a crash can
// still repeat the bill.
func fenced(ctx context.Context, client *dynamodb.Client, run *singleton.Run) error {
	_, err := client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{
		TransactItems: []types.TransactWriteItem{run.ConditionCheck(), {Update: sendUpdate(run)}},
	})
	return err
}

// idempotent is like fenced, but skips a bill that already exists.
func idempotent(ctx context.Context, client *dynamodb.Client, run *singleton.Run) error {
	u := sendUpdate(run)
	u.ConditionExpression = aws.String("attribute_not_exists(id)")
	_, err := client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{
		TransactItems: []types.TransactWriteItem{run.ConditionCheck(), {Update: u}},
	})
	canceled, ok := errors.AsType[*types.TransactionCanceledException](err)
	if ok && aws.ToString(canceled.CancellationReasons[0].Code) == "None" && aws.ToString(canceled.CancellationReasons[1].Code) == "ConditionalCheckFailed" {
		return nil // an earlier delivery has sent it
	}
	return err
}

// sentOnce checks that the last completed tick has a bill and that no bill was sent twice.
func sentOnce(w *singletontest.World) error {
	out, err := w.Client().Scan(w.T.Context(), &dynamodb.ScanInput{TableName: aws.String(bills)})
	if err != nil {
		return err
	}
	for _, bill := range out.Items {
		if sent := bill["sent"].(*types.AttributeValueMemberN).Value; sent != "1" {
			return fmt.Errorf("the bill %s was sent %s times", bill["id"].(*types.AttributeValueMemberS).Value, sent)
		}
	}
	if last := w.Completed(spec.Name); w.DB.Item(bills, billOf(last)) == nil {
		return fmt.Errorf("the bill of the completed tick %s was not sent", last)
	}
	return nil
}
