package dynamotest_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

func Example() {
	ctx := context.Background()
	db := dynamotest.New()
	client := db.Client()
	if err := dynamotest.CreateTable(ctx, client, "accounts", "id", ""); err != nil {
		fmt.Println(err)
		return
	}
	deposit := &dynamodb.UpdateItemInput{
		TableName:                 aws.String("accounts"),
		Key:                       map[string]types.AttributeValue{"id": &types.AttributeValueMemberS{Value: "42"}},
		UpdateExpression:          aws.String("ADD balance :amount"),
		ExpressionAttributeValues: map[string]types.AttributeValue{":amount": &types.AttributeValueMemberN{Value: "0.10"}},
	}
	for range 3 {
		if _, err := client.UpdateItem(ctx, deposit); err != nil {
			fmt.Println(err)
			return
		}
	}
	balance, _ := db.Item("accounts", deposit.Key)["balance"].(*types.AttributeValueMemberN)
	fmt.Println(balance.Value)
	// Output: 0.3
}

// The first write is applied, but its response is lost. The retry fails its condition because
// the item now exists.
func ExampleDB_Inject() {
	ctx := context.Background()
	db := dynamotest.New()
	client := db.Client(func(o *dynamodb.Options) { o.Retryer = aws.NopRetryer{} })
	if err := dynamotest.CreateTable(ctx, client, "locks", "id", ""); err != nil {
		fmt.Println(err)
		return
	}
	db.ResetRequests()
	db.Inject(dynamotest.Fault{Operation: "PutItem", Kind: dynamotest.FaultDropAnswer})
	create := func() error {
		_, err := client.PutItem(ctx, &dynamodb.PutItemInput{
			TableName:           aws.String("locks"),
			Item:                map[string]types.AttributeValue{"id": &types.AttributeValueMemberS{Value: "a"}},
			ConditionExpression: aws.String("attribute_not_exists(id)"),
		})
		return err
	}
	fmt.Println("got a response:", create() == nil)
	err := create()
	var rejected *types.ConditionalCheckFailedException
	fmt.Println("condition failed:", errors.As(err, &rejected))
	for _, r := range db.Requests() {
		fmt.Printf("%d %s: fault %s, applied %t\n", r.Seq, r.Operation, r.Fault, r.Applied)
	}
	// Output:
	// got a response: false
	// condition failed: true
	// 1 PutItem: fault DropAnswer, applied true
	// 2 PutItem: fault None, applied false
}
