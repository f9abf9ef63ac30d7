package dynamotest_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/seed"
)

type keyConditions = map[string]types.Condition

func keyIs(operator types.ComparisonOperator, values ...types.AttributeValue) types.Condition {
	return types.Condition{ComparisonOperator: operator, AttributeValueList: values}
}

func TestKeyConditionsSelectTheSameItemsAsExpressions(t *testing.T) {
	db, client := newSorted(t)
	for i := range 30 {
		putItems(t, db, attrs{"pk": str("p"), "sk": str(strconv.Itoa(i))})
	}
	query := func(in *dynamodb.QueryInput) (result string) {
		in.TableName = text(table)
		out, err := client.Query(t.Context(), in)
		if err != nil {
			result, _ = codeAndMessage(t, err)
			return result
		}
		var keys []string
		for _, it := range out.Items {
			keys = append(keys, show(it))
		}
		return strings.Join(keys, " ")
	}

	random := seed.Rand(t)
	for range 20 {
		a, b := str(strconv.Itoa(random.IntN(35))), str(strconv.Itoa(random.IntN(35)))
		for expression, condition := range (keyConditions{
			"sk = :0": keyIs("EQ", a), "sk < :0": keyIs("LT", a), "sk <= :0": keyIs("LE", a), "sk > :0": keyIs("GT", a), "sk >= :0": keyIs("GE", a),
			"begins_with(sk, :0)": keyIs("BEGINS_WITH", a), "sk BETWEEN :0 AND :1": keyIs("BETWEEN", a, b),
		}) {
			values := attrs{":p": str("p")}
			for i, v := range condition.AttributeValueList {
				values[":"+strconv.Itoa(i)] = v
			}

			want := query(&dynamodb.QueryInput{KeyConditionExpression: text("pk = :p AND " + expression), ExpressionAttributeValues: values})
			got := query(&dynamodb.QueryInput{KeyConditions: keyConditions{"pk": keyIs("EQ", str("p")), "sk": condition}})
			if got != want {
				t.Fatalf("%s with %s: got %s, want %s", expression, show(values), got, want)
			}
		}
	}
}

func TestKeyConditionsPageThroughFilteredIndex(t *testing.T) {
	_, client := newIndexed(t)
	pages := dynamodb.NewQueryPaginator(client, &dynamodb.QueryInput{
		TableName: text(table), IndexName: text("by-g"), Limit: new(int32(2)), ScanIndexForward: new(false),
		KeyConditions:    keyConditions{"g": keyIs("EQ", str("even")), "sk": keyIs("GT", num("0"))},
		FilterExpression: text("a > :a"), ExpressionAttributeValues: attrs{":a": num("0")}, ProjectionExpression: text("sk"),
	})

	var items []attrs
	for pages.HasMorePages() {
		page, err := pages.NextPage(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		items = append(items, page.Items...)
	}
	if got, want := sortKeys(items), "8 6 2"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestKeyConditionsRejectInvalidRequests(t *testing.T) {
	_, client := newIndexed(t)
	partition, one := keyIs("EQ", str("p")), num("1")
	sortKey := func(c types.Condition) keyConditions { return keyConditions{"pk": partition, "sk": c} }
	valid := keyConditions{"pk": partition}

	for want, in := range map[string]dynamodb.QueryInput{
		"length 1 or 2":                 {KeyConditions: keyConditions{}},
		"1 or 2 only":                   {KeyConditions: keyConditions{"pk": partition, "sk": keyIs("EQ", one), "a": keyIs("EQ", one)}},
		"schema element: pk":            {KeyConditions: keyConditions{"sk": keyIs("EQ", one)}},
		"schema element: sk":            {KeyConditions: keyConditions{"pk": partition, "total": keyIs("EQ", one)}},
		"schema element: g":             {KeyConditions: valid, IndexName: text("by-g")},
		"key condition not supported":   {KeyConditions: keyConditions{"pk": keyIs("GT", str("p"))}},
		"empty string":                  {KeyConditions: keyConditions{"pk": keyIs("EQ", str(""))}},
		"not an indexable operation":    {KeyConditions: sortKey(keyIs("NE", one))},
		"argument(s) for the EQ":        {KeyConditions: sortKey(keyIs("EQ"))},
		"argument(s) for the LT":        {KeyConditions: sortKey(keyIs("LT", one, one))},
		"argument(s) for the BETWEEN":   {KeyConditions: sortKey(keyIs("BETWEEN", one))},
		"upper bound":                   {KeyConditions: sortKey(keyIs("BETWEEN", num("2"), one))},
		"does not match schema type":    {KeyConditions: sortKey(keyIs("EQ", str("1")))},
		"parameter type":                {KeyConditions: sortKey(keyIs("BEGINS_WITH", one))},
		"expression and non-expression": {KeyConditions: valid, KeyConditionExpression: text("pk = :p"), ExpressionAttributeValues: attrs{":p": str("p")}},
		"when using expressions":        {KeyConditions: valid, ExpressionAttributeValues: attrs{":p": one}},
		"non-primary key attributes":    {KeyConditions: valid, FilterExpression: text("attribute_exists(sk)")},
		"legacy parameter QueryFilter":  {KeyConditions: valid, QueryFilter: keyConditions{"a": keyIs("EQ", one)}},
	} {
		in.TableName = text(table)
		_, err := client.Query(t.Context(), &in)
		if code, message := codeAndMessage(t, err); code != "ValidationException" || !strings.Contains(message, want) {
			t.Errorf("got %s: %s; want a ValidationException with %q", code, message, want)
		}
	}
}
