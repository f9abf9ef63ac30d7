// Command expire is a job that ends the subscriptions whose paid period is over.
//
// It selects every active subscription that ended by the tick, and ignores run.Interval. The next run
// therefore also finds the subscriptions of missed ticks, and those that reached the index late.
//
// table.json defines the table. The function needs dynamodb:UpdateItem on the table, and
// dynamodb:Query on its index.
package main

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/feature/dynamodb/attributevalue"
	"github.com/aws/aws-sdk-go-v2/feature/dynamodb/expression"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var spec = job.Spec{Name: "expire", Schedule: "rate(1 hour)", FinishWithin: time.Hour}

func main() {
	e := expirer{db: solotick.DynamoDB(), table: solotick.Table("SUBSCRIPTIONS_TABLE", "with the subscriptions")}
	solotick.Start(spec, e.handle)
}

type subscription struct {
	ID     string    `dynamodbav:"id"`
	Status string    `dynamodbav:"status"`
	EndsAt time.Time `dynamodbav:"endsAt,unixtime"`
}

type expirer struct {
	db    dynamodb.QueryAPIClient
	table string
}

func (e expirer) handle(ctx context.Context, run *solotick.Run) error {
	return solotick.Pages(ctx, run, func(ctx context.Context, after solotick.Key) ([]types.TransactWriteItem, solotick.Key, error) {
		due, next, err := e.listDue(ctx, run.Tick, after)
		if err != nil {
			return nil, nil, err
		}

		var writes []types.TransactWriteItem
		for _, s := range due {
			update, err := e.expire(s)
			if err != nil {
				return nil, nil, err
			}
			writes = append(writes, types.TransactWriteItem{Update: update})
		}
		return writes, next, nil
	})
}

// listDue returns a page of the active subscriptions that ended by the tick.
func (e expirer) listDue(ctx context.Context, tick time.Time, after solotick.Key) (due []subscription, next solotick.Key, err error) {
	active := expression.Key("status").Equal(expression.Value("active"))
	ended := expression.Key("endsAt").LessThanEqual(expression.Value(tick.Unix()))
	expr, err := expression.NewBuilder().WithKeyCondition(active.And(ended)).Build()
	if err != nil {
		return nil, nil, err
	}

	page, err := e.db.Query(ctx, &dynamodb.QueryInput{
		TableName:                 &e.table,
		IndexName:                 new("byEnd"),
		KeyConditionExpression:    expr.KeyCondition(),
		ExpressionAttributeNames:  expr.Names(),
		ExpressionAttributeValues: expr.Values(),
		ExclusiveStartKey:         after,
		Limit:                     new(int32(99)), // the most writes that a page can have
	})
	if err != nil {
		return nil, nil, err
	}

	err = attributevalue.UnmarshalListOfMaps(page.Items, &due)
	return due, page.LastEvaluatedKey, err
}

// expire returns a conditional update, because the index can lag and the customer can renew after the
// query. If the condition fails, the page writes nothing, and the run's retry queries the index again.
func (e expirer) expire(s subscription) (*types.Update, error) {
	active := expression.Name("status").Equal(expression.Value("active"))
	notRenewed := expression.Name("endsAt").Equal(expression.Value(s.EndsAt.Unix()))
	update := expression.Set(expression.Name("status"), expression.Value("expired"))
	expr, err := expression.NewBuilder().WithCondition(active.And(notRenewed)).WithUpdate(update).Build()
	if err != nil {
		return nil, err
	}

	return &types.Update{
		TableName:                 &e.table,
		Key:                       solotick.Key{"id": &types.AttributeValueMemberS{Value: s.ID}},
		ConditionExpression:       expr.Condition(),
		UpdateExpression:          expr.Update(),
		ExpressionAttributeNames:  expr.Names(),
		ExpressionAttributeValues: expr.Values(),
	}, nil
}
