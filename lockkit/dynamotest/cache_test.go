package dynamotest_test

import (
	"reflect"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

func TestRepeatedReadSeesLatestWrite(t *testing.T) {
	db, client := newTable(t)
	get := &dynamodb.GetItemInput{TableName: text(table), Key: pk("lock")}
	query := &dynamodb.QueryInput{
		TableName: text(table), KeyConditionExpression: text("pk = :pk"), ExpressionAttributeValues: attrs{":pk": str("lock")},
	}
	for _, holder := range []string{"first", "second"} {
		want := attrs{"pk": str("lock"), "holder": str(holder)}
		if err := db.Put(table, want); err != nil {
			t.Fatal(err)
		}
		if got, err := client.GetItem(t.Context(), get); err != nil || !reflect.DeepEqual(got.Item, want) {
			t.Errorf("GetItem after the %s write: got %v, %v", holder, got, err)
		}
		if got, err := client.Query(t.Context(), query); err != nil || !reflect.DeepEqual(got.Items, []attrs{want}) {
			t.Errorf("Query after the %s write: got %v, %v", holder, got, err)
		}
	}
}
