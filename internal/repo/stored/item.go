package stored

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/dynamojson"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// Item is the literal of a DynamoDB item or map. A value is a string, an int, an int64, a bool, an Item,
// a []Item or a [types.AttributeValue].
type Item map[string]any

// SDK converts the item to the SDK's types. It panics for a value of another type.
func (i Item) SDK() map[string]types.AttributeValue {
	item := map[string]types.AttributeValue{}
	for name, value := range i {
		item[name] = toSDK(value)
	}
	return item
}

func toSDK(value any) types.AttributeValue {
	switch v := value.(type) {
	case string:
		return attribute.String(v)
	case int, int64:
		return &types.AttributeValueMemberN{Value: fmt.Sprint(v)}
	case bool:
		return &types.AttributeValueMemberBOOL{Value: v}
	case Item:
		return &types.AttributeValueMemberM{Value: v.SDK()}
	case []Item:
		list := &types.AttributeValueMemberL{}
		for _, entry := range v {
			list.Value = append(list.Value, toSDK(entry))
		}
		return list
	case types.AttributeValue:
		return v
	default:
		panic(fmt.Sprintf("stored: unsupported value %v of type %T", value, value))
	}
}

// Equal checks that an item equals a literal.
func Equal(tb testing.TB, got map[string]types.AttributeValue, want Item) {
	tb.Helper()
	compare(tb, []map[string]types.AttributeValue{got}, []Item{want})
}

// compare ignores the order of the items.
func compare(tb testing.TB, got []map[string]types.AttributeValue, want []Item) {
	tb.Helper()
	var gotLines, wantLines []string
	for _, item := range got {
		gotLines = append(gotLines, line(item))
	}
	for _, item := range want {
		wantLines = append(wantLines, line(item.SDK()))
	}

	slices.Sort(gotLines)
	slices.Sort(wantLines)
	if !slices.Equal(gotLines, wantLines) {
		tb.Errorf("the items have changed: %s\ngot:\n%s\nwant:\n%s", remedy, strings.Join(gotLines, "\n"), strings.Join(wantLines, "\n"))
	}
}

func line(item map[string]types.AttributeValue) string {
	text, _ := json.Marshal(dynamojson.FromSDK(item)) // cannot fail for attribute values
	return string(text)
}

// TableName is the name of every [Table].
const TableName = "solotick"

// Table is an emulated lock table with the keys pk and sk.
type Table struct {
	Client *dynamodb.Client

	tb testing.TB
	db *dynamotest.DB
}

// NewTable returns a table that has the given items.
func NewTable(tb testing.TB, items ...Item) Table {
	tb.Helper()
	db := dynamotest.New()
	t := Table{Client: db.Client(), tb: tb, db: db}
	if err := dynamotest.CreateTable(tb.Context(), t.Client, TableName, "pk", "sk"); err != nil {
		tb.Fatal(err)
	}

	for _, item := range items {
		if err := db.Put(TableName, item.SDK()); err != nil {
			tb.Fatal(err)
		}
	}
	return t
}

// Text returns a string attribute of an item, or "". Use it to copy a random value into a literal.
func (t Table) Text(pk, sk, name string) string {
	text, _ := attribute.Text(t.db.Item(TableName, Item{"pk": pk, "sk": sk}.SDK())[name])
	return text
}

// Want checks that the table has exactly the given items.
func (t Table) Want(items ...Item) {
	t.tb.Helper()
	out, err := t.Client.Scan(t.tb.Context(), &dynamodb.ScanInput{TableName: new(TableName)})
	if err != nil {
		t.tb.Fatal(err)
	}
	compare(t.tb, out.Items, items)
}
