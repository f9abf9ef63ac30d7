package dynamotest_test

import (
	"fmt"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

// DynamoDB does not guarantee the order of batch results or of items with equal index keys.
// Code that depends on that order must also fail against the emulator.
func TestUnorderedResultsAreShuffled(t *testing.T) {
	db, client := newIndexed(t)
	var keys []attrs
	for i := range 20 {
		key := attrs{"pk": str("tie"), "sk": num(fmt.Sprint(i))}
		keys = append(keys, key)
		putItems(t, db, attrs{"pk": key["pk"], "sk": key["sk"], "g": str("tie"), "l": bin("same")})
	}
	batch, err := client.BatchGetItem(t.Context(), &dynamodb.BatchGetItemInput{RequestItems: map[string]types.KeysAndAttributes{table: {Keys: keys}}})
	if err != nil {
		t.Fatal(err)
	}
	ties, err := client.Query(t.Context(), &dynamodb.QueryInput{
		TableName: text(table), IndexName: text("all-g"), KeyConditionExpression: text("g = :g"), ExpressionAttributeValues: attrs{":g": str("tie")},
	})
	if err != nil {
		t.Fatal(err)
	}
	for what, got := range map[string][]attrs{"a batch": batch.Responses[table], "an index": ties.Items} {
		if len(got) != len(keys) || sortKeys(got) == sortKeys(keys) {
			t.Errorf("%s: unexpected order %s", what, sortKeys(got))
		}
	}
}

func TestThrottledBatchPartiallySucceeds(t *testing.T) {
	db, client := newTable(t)
	throttle := func() { db.Inject(dynamotest.Fault{Kind: dynamotest.FaultThrottle}) }
	writes := map[string][]types.WriteRequest{}
	for i := range 3 {
		writes[table] = append(writes[table], types.WriteRequest{PutRequest: &types.PutRequest{Item: pk(fmt.Sprint(i))}})
	}
	for _, left := range []int{2, 1, 0} {
		throttle()
		out, err := client.BatchWriteItem(t.Context(), &dynamodb.BatchWriteItemInput{RequestItems: writes})
		if left == 0 { // the whole batch was throttled
			wantError(t, err, "ProvisionedThroughputExceededException", "")
			break
		}
		if err != nil || len(out.UnprocessedItems[table]) != left {
			t.Fatalf("%v, unprocessed %v, want %d", err, out, left)
		}
		writes = out.UnprocessedItems
	}
	keys := map[string]types.KeysAndAttributes{table: {Keys: []attrs{pk("0"), pk("1"), pk("2")}, ConsistentRead: aws.Bool(true)}}
	throttle()
	out, err := client.BatchGetItem(t.Context(), &dynamodb.BatchGetItemInput{RequestItems: keys})
	if err != nil || len(out.Responses[table]) != 1 || len(out.UnprocessedKeys[table].Keys) != 2 {
		t.Fatalf("got %v, %+v; want 1 item and 2 unprocessed keys", err, out)
	}
	out, err = client.BatchGetItem(t.Context(), &dynamodb.BatchGetItemInput{RequestItems: out.UnprocessedKeys})
	if err != nil || len(out.Responses[table]) != 1 || len(out.UnprocessedKeys) != 0 {
		t.Errorf("retry of unprocessed keys, including one missing item: got %v, %+v; want 1 item and no unprocessed keys", err, out)
	}
}

func TestBatches(t *testing.T) {
	db, client := newTable(t)
	putItems(t, db, pk("old"))
	writes := []types.WriteRequest{{DeleteRequest: &types.DeleteRequest{Key: pk("old")}}}
	keys := []map[string]types.AttributeValue{pk("old")}
	for i := range 24 {
		writes = append(writes, types.WriteRequest{PutRequest: &types.PutRequest{Item: pk(fmt.Sprint(i))}})
		keys = append(keys, pk(fmt.Sprint(i)))
	}
	write := func(writes []types.WriteRequest) error {
		_, err := client.BatchWriteItem(t.Context(), &dynamodb.BatchWriteItemInput{RequestItems: map[string][]types.WriteRequest{table: writes}})
		return err
	}
	if err := write(writes); err != nil {
		t.Fatal(err)
	}
	got, err := client.BatchGetItem(t.Context(), &dynamodb.BatchGetItemInput{RequestItems: map[string]types.KeysAndAttributes{table: {Keys: keys}}})
	if err != nil {
		t.Fatal(err)
	}
	if n := len(got.Responses[table]); n != 24 || len(got.UnprocessedKeys) != 0 {
		t.Errorf("got %d items, unprocessed %v; want 24 and none", n, got.UnprocessedKeys)
	}
	wantError(t, write(append(writes, types.WriteRequest{PutRequest: &types.PutRequest{Item: pk("x")}})), "ValidationException", "")
	wantError(t, write(append(writes[:2:2], writes[1])), "ValidationException", "Provided list of item keys contains duplicates")
	_, err = client.BatchGetItem(t.Context(), &dynamodb.BatchGetItemInput{RequestItems: map[string]types.KeysAndAttributes{table: {Keys: append(keys[:1:1], keys[0])}}})
	wantError(t, err, "ValidationException", "Provided list of item keys contains duplicates")
	if r := db.Requests(); r[0].Operation != "BatchWriteItem" || r[0].Table != table || !r[0].Applied {
		t.Errorf("log %+v, want an applied BatchWriteItem", r[0])
	}
}
