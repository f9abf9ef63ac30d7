package fence_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/fence"
)

// A new holder starts with an update that has no expression. The update stores the holder's token
// and returns the item. After that, DynamoDB rejects the old holder's writes, including those
// already in flight.
func ExampleItem_Update() {
	ctx := context.Background()
	client := dynamotest.New().Client() // your client; the table may be in another Region
	if err := dynamotest.CreateTable(ctx, client, "reports", "pk", ""); err != nil {
		panic(err)
	}
	key := map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: "total"}}
	send := func(guard fence.Item, in dynamodb.UpdateItemInput) (*dynamodb.UpdateItemOutput, error) {
		in.TableName, in.Key = aws.String("reports"), key
		guarded, err := guard.Update(&in)
		if err != nil {
			return nil, err
		}
		out, err := client.UpdateItem(ctx, guarded)
		return out, guard.Refused(err)
	}
	add := dynamodb.UpdateItemInput{
		UpdateExpression:          aws.String("ADD orders :n"),
		ExpressionAttributeValues: map[string]types.AttributeValue{":n": &types.AttributeValueMemberN{Value: "3"}},
	}
	old := fence.Item{Resource: "the total", Token: 1796130790756} // token of the lease
	_, err := send(old, add)
	fmt.Println("old holder:", err)

	successor := fence.Item{Resource: "the total", Token: 1796130790757}
	out, err := send(successor, dynamodb.UpdateItemInput{ReturnValues: types.ReturnValueAllNew})
	if err != nil {
		panic(err)
	}
	fmt.Println("successor reads:", out.Attributes["orders"].(*types.AttributeValueMemberN).Value)

	_, err = send(old, add)
	fmt.Println("old holder is stale:", errors.Is(err, fence.ErrStale))
	_, err = send(successor, add)
	fmt.Println("successor:", err)
	// Output:
	// old holder: <nil>
	// successor reads: 3
	// old holder is stale: true
	// successor: <nil>
}
