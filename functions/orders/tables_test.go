package orders_test

import (
	"encoding/json"
	"os"
	"reflect"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/lockkit/locktest"
)

// Local runs use tables.json and tests use CreateTable, so the two must agree.
func TestTablesFileMatchesCreateTable(t *testing.T) {
	text, err := os.ReadFile("tables.json")
	if err != nil {
		t.Fatal(err)
	}
	var file []dynamodb.CreateTableInput
	if err := json.Unmarshal(text, &file); err != nil || len(file) != 3 {
		t.Fatalf("%d tables, %v", len(file), err)
	}
	client := locktest.New().Client()
	if err := orders.CreateTable(t.Context(), client, "orders"); err != nil {
		t.Fatal(err)
	}
	if err := locktest.CreateTable(t.Context(), client, "reports", orders.AttrReport, ""); err != nil {
		t.Fatal(err)
	}
	if err := locktest.CreateTable(t.Context(), client, "snapshots", orders.AttrID, "tick"); err != nil {
		t.Fatal(err)
	}
	for _, in := range file {
		created, err := client.DescribeTable(t.Context(), &dynamodb.DescribeTableInput{TableName: in.TableName})
		if err != nil {
			t.Fatal(err)
		}
		var indexes []types.GlobalSecondaryIndex
		for _, x := range created.Table.GlobalSecondaryIndexes {
			indexes = append(indexes, types.GlobalSecondaryIndex{IndexName: x.IndexName, KeySchema: x.KeySchema, Projection: x.Projection})
		}
		if !reflect.DeepEqual(in.KeySchema, created.Table.KeySchema) || !reflect.DeepEqual(in.GlobalSecondaryIndexes, indexes) || len(in.AttributeDefinitions) != len(created.Table.AttributeDefinitions) {
			t.Errorf("%s: tables.json has keys %+v and indexes %+v, want %+v and %+v", *in.TableName, in.KeySchema, in.GlobalSecondaryIndexes, created.Table.KeySchema, indexes)
		}
	}
}
