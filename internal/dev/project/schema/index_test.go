package schema

import (
	"fmt"
	"strings"
	"testing"
)

// indexedOrders defines a table whose index byDue has the given key types. Only that index uses the attribute due.
func indexedOrders(keyTypes ...any) string {
	return fmt.Sprintf(`{"TableName":"orders",
		"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"},{"AttributeName":"shop","AttributeType":"S"},{"AttributeName":"due","AttributeType":"S"}],
		"KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
		"GlobalSecondaryIndexes":[
			{"IndexName":"byShop","Projection":{"ProjectionType":"ALL"},"KeySchema":[{"AttributeName":"shop","KeyType":"HASH"}]},
			{"IndexName":"byDue","Projection":{"ProjectionType":"ALL"},"KeySchema":[
				{"AttributeName":"shop","KeyType":%q},{"AttributeName":"due","KeyType":%q},{"AttributeName":"id","KeyType":%q}]}]}`, keyTypes...)
}

func TestReadOmitsMultiAttributeIndex(t *testing.T) {
	for name, text := range map[string]string{
		"sort key":       indexedOrders("HASH", "RANGE", "RANGE"),
		"partition key":  indexedOrders("HASH", "HASH", "RANGE"),
		"describe-table": `{"Table":` + indexedOrders("HASH", "HASH", "HASH") + `}`,
		"template":       "Resources:\n  Orders:\n    Type: AWS::DynamoDB::Table\n    Properties: " + strings.Join(strings.Fields(indexedOrders("HASH", "RANGE", "RANGE")), ""),
	} {
		t.Run(name, func(t *testing.T) {
			s, err := Read([]byte(text))
			if err != nil {
				t.Fatal(err)
			}

			if indexes := s.Tables[0].GlobalSecondaryIndexes; len(indexes) != 1 {
				t.Errorf("got %d indexes, want only byShop", len(indexes))
			}
			if !strings.Contains(fmt.Sprint(s.Notes), `"byDue"`) {
				t.Errorf("the notes %q do not name the index", s.Notes)
			}
		})
	}
}

func TestReadRejectsIndexWithoutPartitionKey(t *testing.T) {
	if _, err := Read([]byte(indexedOrders("RANGE", "RANGE", "RANGE"))); err == nil {
		t.Error("Read accepted an index that DynamoDB rejects")
	}
}

func TestReadOmitsVectorIndex(t *testing.T) {
	const documents = `{"TableName":"documents","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
		"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"},{"AttributeName":"tenant","AttributeType":"S"}],
		"VectorIndexes":[{"IndexName":"similar","SearchSchema":[{"AttributeName":"tenant","SearchSchemaElementType":"HASH"}]}]}`

	for name, text := range map[string]string{
		"create-table":   documents,
		"describe-table": `{"Table":` + documents + `}`,
		"template":       `{"Resources":{"Documents":{"Type":"AWS::DynamoDB::GlobalTable","Properties":` + documents + `}}}`,
	} {
		t.Run(name, func(t *testing.T) {
			s, err := Read([]byte(text))
			if err != nil {
				t.Fatal(err)
			}

			if indexes := s.Tables[0].VectorIndexes; indexes != nil {
				t.Errorf("got %d vector indexes, want none", len(indexes))
			}
			if !strings.Contains(fmt.Sprint(s.Notes), `"similar"`) {
				t.Errorf("the notes %q do not name the index", s.Notes)
			}
		})
	}
}
