package schema

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// properties defines a table with both index types and several ignored properties.
const properties = `
	"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"},{"AttributeName":"at","AttributeType":"N"},{"AttributeName":"sum","AttributeType":"N"}],
	"KeySchema":[{"AttributeName":"id","KeyType":"HASH"},{"AttributeName":"at","KeyType":"RANGE"}],
	"GlobalSecondaryIndexes":[{"IndexName":"by-at","KeySchema":[{"AttributeName":"at","KeyType":"HASH"}],
		"Projection":{"ProjectionType":"INCLUDE","NonKeyAttributes":["total"]},
		"ProvisionedThroughput":{"ReadCapacityUnits":5,"WriteCapacityUnits":5},"IndexStatus":"ACTIVE","WarmThroughput":{"Status":"ACTIVE"}}],
	"LocalSecondaryIndexes":[{"IndexName":"by-sum","KeySchema":[{"AttributeName":"id","KeyType":"HASH"},{"AttributeName":"sum","KeyType":"RANGE"}],"Projection":{"ProjectionType":"ALL"}}],
	"ProvisionedThroughput":{"ReadCapacityUnits":5,"WriteCapacityUnits":5,"NumberOfDecreasesToday":0},
	"StreamSpecification":{"StreamEnabled":true,"StreamViewType":"NEW_IMAGE"},"SSESpecification":{"SSEEnabled":true},
	"Tags":[{"Key":"team","Value":"shop"}],"Replicas":[{"Region":"eu-central-1"}]`

func want(name string) dynamodb.CreateTableInput {
	id, at, sum := "id", "at", "sum"
	byAt, bySum := "by-at", "by-sum"
	return dynamodb.CreateTableInput{
		TableName: &name, BillingMode: types.BillingModePayPerRequest,
		AttributeDefinitions: []types.AttributeDefinition{{AttributeName: &id, AttributeType: "S"}, {AttributeName: &at, AttributeType: "N"}, {AttributeName: &sum, AttributeType: "N"}},
		KeySchema:            []types.KeySchemaElement{{AttributeName: &id, KeyType: "HASH"}, {AttributeName: &at, KeyType: "RANGE"}},
		GlobalSecondaryIndexes: []types.GlobalSecondaryIndex{{
			IndexName: &byAt, KeySchema: []types.KeySchemaElement{{AttributeName: &at, KeyType: "HASH"}},
			Projection: &types.Projection{ProjectionType: "INCLUDE", NonKeyAttributes: []string{"total"}},
		}},
		LocalSecondaryIndexes: []types.LocalSecondaryIndex{{
			IndexName: &bySum, KeySchema: []types.KeySchemaElement{{AttributeName: &id, KeyType: "HASH"}, {AttributeName: &sum, KeyType: "RANGE"}}, Projection: &types.Projection{ProjectionType: "ALL"},
		}},
	}
}

func TestReadTableFormats(t *testing.T) {
	input := `{"TableName":"orders",` + properties + `}`
	described := `{"Table":{"TableName":"orders","TableStatus":"ACTIVE","CreationDateTime":"2026-01-02T03:04:05+01:00","ItemCount":3,` + properties + `}}`
	second := `{"TableName":"stock",` + properties + `}`
	for name, text := range map[string]string{
		"create-table": input, "describe-table": described, "an array": "[" + described + "," + second + "]", "concatenated": input + "\n" + second + "\n",
		"a template": `{"Resources":{"Orders":{"Type":"AWS::DynamoDB::GlobalTable","Properties":{"TableName":"orders",` + properties + `}}}}`,
	} {
		s, err := Read([]byte(text))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		expected := []dynamodb.CreateTableInput{want("orders"), want("stock")}[:len(s.Tables)]
		if len(s.Tables) == 0 || len(s.Tables) != 1+strings.Count(text, `"stock"`) || !reflect.DeepEqual(s.Tables, expected) {
			got, _ := json.Marshal(s.Tables)
			t.Errorf("%s: got %s", name, got)
		}
	}
}

// A job gets the environment variables that name its tables, but not variables whose values
// may refer to production. The template's lock table is left out of the schema.
func TestReadJobFromTemplate(t *testing.T) {
	table := func(kind string) string {
		return `{"Type":"AWS::DynamoDB::` + kind + `","Properties":{` + properties + `}}`
	}
	s, err := Read([]byte(`{"Resources":{
		"LocksTable0123ABCD":` + table("GlobalTable") + `,
		"StockTable4567CDEF":` + table("Table") + `,
		"OrdersAAAAAAAA":` + table("Table") + `,
		"OrdersBBBBBBBB":` + table("Table") + `,
		"TFFFFFFFF":` + table("Table") + `,
		"Count":{"Type":"AWS::Lambda::Function","Properties":{"Description":"singleton job stock-count","Timeout":300,"MemorySize":{"Ref":"Memory"},
			"Environment":{"Variables":{
				"SOLOTICK_LOCK_TABLE":{"Ref":"LocksTable0123ABCD"},"SOLOTICK_LOCK_PARTITION_KEY":"pk",
				"STOCK_TABLE":{"Ref":"StockTable4567CDEF"},"ORDERS":{"Fn::GetAtt":["OrdersAAAAAAAA","Arn"]},"STREAM":{"Fn::GetAtt":["OrdersAAAAAAAA","StreamArn"]},
				"SHOP_URL":"https://shop.example.com","QUEUE":{"Ref":"Queue"},"JOINED":{"Fn::Join":["",["https://",{"Ref":"Api"}]]}}}}},
		"CountSchedule":{"Type":"AWS::Scheduler::Schedule","Properties":{"ScheduleExpression":"rate(1 minute)","ScheduleExpressionTimezone":"UTC",
			"Description":"ticks of the singleton job stock-count","Target":{"Arn":{"Fn::GetAtt":["Count","Arn"]}}}},
		"Own":{"Type":"AWS::Lambda::Function","Properties":{"Description":"sends the news"}},
		"OwnSchedule":{"Type":"AWS::Scheduler::Schedule","Properties":{"ScheduleExpression":"rate(1 hour)",
			"Description":"ticks of the singleton job news","Target":{"Arn":{"Fn::GetAtt":["Own","Arn"]}}}},
		"Other":{"Type":"AWS::Lambda::Function"},
		"Queue":{"Type":"AWS::SQS::Queue"}}}`))
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(s.Names(), " "); got != "OrdersAAAAAAAA OrdersBBBBBBBB StockTable TFFFFFFFF" {
		t.Errorf("got the tables %s", got)
	}
	jobs := map[string]JobSettings{
		"stock-count": {Tables: map[string]string{"STOCK_TABLE": "StockTable", "ORDERS": "OrdersAAAAAAAA"}, Others: map[string]string{"STREAM": "", "SHOP_URL": "", "QUEUE": "", "JOINED": ""}, Withheld: map[string]string{"SHOP_URL": "https://shop.example.com"}, Timeout: 5 * time.Minute, Schedule: "rate(1 minute)", TimeZone: "UTC"},
		"news":        {Tables: map[string]string{}, Others: map[string]string{}, Schedule: "rate(1 hour)"},
	}
	if !reflect.DeepEqual(s.Jobs, jobs) {
		t.Errorf("got %+v\nwant %+v", s.Jobs, jobs)
	}
}

// A wrapped function is identified by SOLOTICK_SPEC, even without a construct. Its code is in
// a CDK asset directory.
func TestReadWrappedFunction(t *testing.T) {
	function := func(metadata, more string) string {
		return `{"Type":"AWS::Lambda::Function","Metadata":{` + metadata + `},"Properties":{"Runtime":"python3.12","Handler":"app.handler","Timeout":60,
			"Code":{"S3Bucket":{"Fn::Sub":"assets"},"S3Key":"0ab1.zip"},
			"Environment":{"Variables":{"AWS_LAMBDA_EXEC_WRAPPER":"/opt/solotick","SENDER":"shop@example.com"` + more + `}}}}`
	}
	s, err := Read([]byte(`{"Resources":{
		"Digest":` + function("", `,"SOLOTICK_FENCE":"dynamodb","SOLOTICK_SPEC":"{\"name\": \"digest\", \"lease\": \"30s\"}"`) + `,
		"Export":` + function(`"aws:asset:path":"/src/export"`, `,"SOLOTICK_SPEC":"{\"name\": \"export\"}"`) + `,
		"Traced":` + function("", "") + `}}`))
	if err != nil {
		t.Fatal(err)
	}
	others, withheld := map[string]string{"SENDER": ""}, map[string]string{"SENDER": "shop@example.com"}
	want := map[string]JobSettings{
		"digest": {Tables: map[string]string{}, Others: others, Withheld: withheld, Timeout: time.Minute, Spec: job.Spec{Name: "digest", Lease: 30 * time.Second}, Wrapped: &Wrapped{Runtime: "python3.12", Handler: "app.handler", Code: "asset.0ab1", Fence: "dynamodb"}},
		"export": {Tables: map[string]string{}, Others: others, Withheld: withheld, Timeout: time.Minute, Spec: job.Spec{Name: "export"}, Wrapped: &Wrapped{Runtime: "python3.12", Handler: "app.handler", Code: "/src/export"}},
	}
	if !reflect.DeepEqual(s.Jobs, want) {
		t.Errorf("got %+v\nwant %+v", s.Jobs, want)
	}
	if _, err := Read([]byte(`{"Resources":{"Digest":` + function("", `,"SOLOTICK_SPEC":"{\"leas\": 1}"`) + `}}`)); err == nil || !strings.Contains(err.Error(), `function Digest: invalid SOLOTICK_SPEC`) {
		t.Errorf("invalid SOLOTICK_SPEC: %v", err)
	}
}

// If a variable's value comes from outside the template, such as from a secret, Read reports
// the source so that the user can look up the value.
func TestReadReportsVariableSources(t *testing.T) {
	for value, want := range map[string]string{
		`"https://shop.example.com"`:          "",
		`{"Ref":"DbUrl"}`:                     "Parameter Store /acme/db",
		`{"Ref":"Stage"}`:                     "",
		`{"Ref":"Queue"}`:                     "",
		`{"Fn::Sub":"postgres://${DbUrl}/x"}`: "Parameter Store /acme/db",
		`"{{resolve:ssm:/acme/sender:3}}"`:    "Parameter Store /acme/sender:3",
		`"{{resolve:ssm-secure:/acme/key}}"`:  "Parameter Store /acme/key",

		`"x{{resolve:secretsmanager:acme/db:SecretString:password::}}"`:                                 "Secrets Manager acme/db:SecretString:password::",
		`{"Fn::Join":["",["{{resolve:secretsmanager:",{"Ref":"Secret"},":SecretString:password::}}"]]}`: "Secrets Manager …:SecretString:password::",
		`{"Fn::ImportValue":"Data:ExportsOutputRefOrders1234"}`:                                         "another stack Data:ExportsOutputRefOrders1234",
		`{"Fn::Join":["",["https://",{"Fn::ImportValue":{"Fn::Sub":"${Stage}-api"}},"/v1"]]}`:           "another stack",
		`{"Fn::GetAtt":["ExportsReader8B249524","/cdk/exports/acme/Data1"]}`:                            "another stack /cdk/exports/acme/Data1",
		`{"Fn::GetAtt":["Queue","Arn"]}`:                                                                "",
	} {
		s, err := Read([]byte(`{"Parameters":{"DbUrl":{"Type":"AWS::SSM::Parameter::Value<String>","Default":"/acme/db"},"Stage":{"Type":"String","Default":"dev"}},
			"Resources":{"Queue":{"Type":"AWS::SQS::Queue"},"ExportsReader8B249524":{"Type":"Custom::CrossRegionExportReader"},
			"F":{"Type":"AWS::Lambda::Function","Properties":{"Description":"singleton job report","Environment":{"Variables":{"X":` + value + `}}}}}}`))
		if got := s.Jobs["report"].Others["X"]; err != nil || got != want {
			t.Errorf("%s comes from %q, %v, want %q", value, got, err, want)
		}
	}
}

func TestReadRejectsInvalidSchema(t *testing.T) {
	for _, text := range []string{
		"",
		"[]",
		"null",
		"3",
		`{"TableNames":["stock"]}`,
		"{\n\"TableName\": \"stock\",\n}",
		`{"TableName":"stock"}`,
		`{"KeySchema":[]}`,
		`{"TableName":"stock","KeySchema":{}}`,
		`{"Resources":{"Stock":{"Type":"AWS::DynamoDB::Table","Properties":{"KeySchema":{"Fn::If":[]}}}}}`,
		"Resources: {F: {Type: AWS::Serverless::Function, Properties: {Environment: {Variables: pasted}}}}",
		`{"TableName":"my stock",` + properties + `}`,
		`{"TableName":"stock","KeySchema":[{"KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]}`,
		`{"TableName":"stock","KeySchema":[null],"AttributeDefinitions":[null]}`,
		"Resources: {F: {Type: AWS::Serverless::Function, Properties: {Timeout: 5m}}}",
		`{"Resources":{"Stock":{"Type":"AWS::DynamoDB::Table"}}}`,
	} {
		_, err := Read([]byte(text))
		golden.Error(t, err, text)
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(`{"TableName":"orders",` + properties + `}`))
	f.Add([]byte(`{"Resources":{"F":{"Type":"AWS::Lambda::Function","Properties":{"Environment":{"Variables":{"T":{"Ref":"F"}}}}}}}`))
	f.Add([]byte(`{"Parameters":{"P":{"Type":"AWS::SSM::Parameter::Value<String>"}},"Resources":{"F":{"Type":"AWS::Lambda::Function","Properties":{"Description":"singleton job x","Environment":{"Variables":{"T":{"Fn::Join":["",[{"Ref":"P"},"{{resolve:ssm:"]]}}}}}}}`))
	f.Add([]byte(`[{"Table":{"Table":null}}]`))
	f.Add([]byte(withVariable(strings.Repeat(`!Sub ["${a}${a}", {a: `, 40) + "x" + strings.Repeat("}]", 40))))
	f.Fuzz(func(t *testing.T, text []byte) {
		s, err := Read(text)
		if err != nil {
			return
		}
		for _, table := range s.Tables {
			if *table.TableName == "" || table.KeySchema == nil {
				t.Errorf("%s has %+v", text, table)
			}
		}
	})
}

func TestReadNamesTableWithShortLogicalID(t *testing.T) {
	s, err := Read([]byte("Resources: {DB: {Type: AWS::Serverless::SimpleTable}}"))
	if err != nil || len(s.Tables) != 1 || *s.Tables[0].TableName != "DB-table" {
		t.Errorf("got tables %q: %v", s.Names(), err)
	}
}
