//go:build runtimes

package runtimes

import (
	"encoding/json"
	"fmt"
	"reflect"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/base/dynamojson"
	"github.com/solotick/solotick/lockkit/singleton"
)

// Both handlers copy a table, one item for each page. A second write of an item fails its condition.
const (
	pythonCopy = `import os, boto3, solotick

def handler(event, context):
    source = boto3.client("dynamodb") if os.environ["API"] == "client" else boto3.resource("dynamodb").meta.client
    convert = list if os.environ["API"] == "client" else solotick.marshal
    calls = iter(range(int(os.environ["PAGES"])))

    def page(cursor):
        next(calls)
        found = source.scan(TableName="source", Limit=1, **({"ExclusiveStartKey": cursor} if cursor else {}))
        puts = [{"Put": {"TableName": os.environ["API"], "Item": i, "ConditionExpression": "attribute_not_exists(n)"}} for i in found["Items"]]
        return convert(puts), found.get("LastEvaluatedKey")

    solotick.current().pages(page)
`
	nodeCopy = `import { DynamoDB } from "@aws-sdk/client-dynamodb";
import { DynamoDBDocument } from "@aws-sdk/lib-dynamodb";
import { current, marshal } from "solotick";

export async function handler() {
  const { API, PAGES } = process.env;
  const source = API === "client" ? new DynamoDB() : DynamoDBDocument.from(new DynamoDB(), { unmarshallOptions: { wrapNumbers: PAGES > 2 } });
  let calls = 0;
  await (await current()).pages(async (cursor) => {
    if (++calls > PAGES) throw new Error("out of pages");
    const found = await source.scan({ TableName: "source", Limit: 1, ExclusiveStartKey: cursor });
    const puts = found.Items.map((Item) => ({ Put: { TableName: API, Item, ConditionExpression: "attribute_not_exists(n)" } }));
    return [API === "client" ? puts : marshal(puts), found.LastEvaluatedKey];
  });
}
`
)

func TestClientCopiesEveryTypeWithNumericAndBinaryCursors(t *testing.T) {
	t.Parallel()
	const item = `{"n": {"N": "%s"}, "b": {"B": "/wA="}, "text": {"S": "é"}, "yes": {"BOOL": false}, "none": {"NULL": true},
		"looksTyped": {"M": {"S": {"S": "a"}}}, "list": {"L": [{"N": "-0.25"}, {"B": "AQ=="}, {"L": []}, {"M": {}}]},
		"ss": {"SS": ["a", "b"]}, "ns": {"NS": ["1", "2.5"]}, "bs": {"BS": ["AQ==", "Ag=="]}}`
	for _, api := range []string{"client", "plain"} {
		t.Run(api, func(t *testing.T) {
			t.Parallel()
			forEachClient(t, func(j *clientJob) {
				for _, table := range []string{"source", api} {
					_, err := j.Client().CreateTable(j.Context(), &dynamodb.CreateTableInput{
						TableName: &table, BillingMode: types.BillingModePayPerRequest,
						KeySchema:            []types.KeySchemaElement{{AttributeName: new("n"), KeyType: "HASH"}, {AttributeName: new("b"), KeyType: "RANGE"}},
						AttributeDefinitions: []types.AttributeDefinition{{AttributeName: new("n"), AttributeType: "N"}, {AttributeName: new("b"), AttributeType: "B"}},
					})
					j.must(err)
				}
				for _, n := range []string{"0", "7", "1.5", "12345678901234567890123456789012345678", "-9007199254740993"} {
					var decoded dynamojson.Item
					j.must(json.Unmarshal(fmt.Appendf(nil, item, n), &decoded))
					attributes, err := decoded.SDK()
					j.must(err)
					_, err = j.Client().PutItem(j.Context(), &dynamodb.PutItemInput{TableName: new("source"), Item: attributes})
					j.must(err)
				}
				j.useProject()
				j.addModule("job", j.pick(pythonCopy, nodeCopy))
				j.expect("job", []string{"API=" + api, "PAGES=2"}, singleton.Failed)
				j.expect("job", []string{"API=" + api, "PAGES=9"}, singleton.Completed)
				if got, want := j.scan(api), j.scan("source"); !reflect.DeepEqual(got, want) {
					text, _ := json.Marshal(got)
					j.Errorf("the copy differs: %s", text)
				}
			})
		})
	}
}

// scan returns a table's items.
func (j *clientJob) scan(table string) (items []dynamojson.Item) {
	j.Helper()
	out, err := j.Client().Scan(j.Context(), &dynamodb.ScanInput{TableName: &table})
	j.must(err)
	for _, item := range out.Items {
		items = append(items, dynamojson.FromSDK(item))
	}
	return items
}
