package schema

import (
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

// omitUnsupportedIndexes removes the indexes that the emulator cannot create, and returns a warning
// for each. Jobs that do not read those indexes can then run.
func omitUnsupportedIndexes(t *dynamodb.CreateTableInput) (notes []string) {
	warn := func(index *string, feature string) {
		notes = append(notes, fmt.Sprintf("index %q of table %q is omitted, because the DynamoDB emulator does not support %s; reading that index will fail",
			aws.ToString(index), *t.TableName, feature))
	}

	var kept []types.GlobalSecondaryIndex
	for _, index := range t.GlobalSecondaryIndexes {
		if !isMultiAttribute(index.KeySchema) {
			kept = append(kept, index)
			continue
		}
		warn(index.IndexName, "multi-attribute keys")
	}
	for _, index := range t.VectorIndexes {
		warn(index.IndexName, "vector indexes")
	}
	if notes == nil {
		return nil
	}

	t.GlobalSecondaryIndexes = kept
	t.VectorIndexes = nil
	omitUnusedAttributes(t)
	return notes
}

// omitUnusedAttributes removes the definitions of attributes that no key uses, which DynamoDB rejects.
func omitUnusedAttributes(t *dynamodb.CreateTableInput) {
	t.AttributeDefinitions = slices.DeleteFunc(t.AttributeDefinitions, func(d types.AttributeDefinition) bool {
		return !isKeyAttribute(t, aws.ToString(d.AttributeName))
	})
}

// isMultiAttribute reports whether a key has several partition attributes or several sort attributes.
func isMultiAttribute(key []types.KeySchemaElement) bool {
	if len(key) < 2 || key[0].KeyType != types.KeyTypeHash {
		return false
	}
	return len(key) > 2 || key[1].KeyType == types.KeyTypeHash
}

// isKeyAttribute reports whether the key of the table or of an index uses an attribute.
func isKeyAttribute(t *dynamodb.CreateTableInput, name string) bool {
	keys := slices.Clone(t.KeySchema)
	for _, index := range t.GlobalSecondaryIndexes {
		keys = append(keys, index.KeySchema...)
	}
	for _, index := range t.LocalSecondaryIndexes {
		keys = append(keys, index.KeySchema...)
	}

	return slices.ContainsFunc(keys, func(k types.KeySchemaElement) bool { return aws.ToString(k.AttributeName) == name })
}
