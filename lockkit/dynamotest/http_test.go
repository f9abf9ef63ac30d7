package dynamotest_test

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/internal/base/httpclient"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// send makes a raw request and returns status, error code and message.
func send(tb testing.TB, db *dynamotest.DB, method, target, body string) (status int, code, message string) {
	tb.Helper()
	req, err := http.NewRequestWithContext(tb.Context(), method, "http://any.where/", strings.NewReader(body))
	if err != nil {
		tb.Fatal(err)
	}
	if target != "" {
		req.Header.Set("X-Amz-Target", target)
	}
	res, err := db.Do(req)
	if err != nil {
		tb.Fatal(err)
	}
	defer res.Body.Close()
	response, err := io.ReadAll(res.Body)
	if err != nil {
		tb.Fatal(err)
	}
	h := res.Header
	if got, want := h.Get("X-Amz-Crc32"), fmt.Sprint(crc32.ChecksumIEEE(response)); got != want {
		tb.Errorf("checksum %s, want %s", got, want)
	}
	if h.Get("Content-Type") != "application/x-amz-json-1.0" || h.Get("x-amzn-RequestId") == "" || res.ContentLength != int64(len(response)) {
		tb.Errorf("headers %v, want a content type, a request ID and the body's length", h)
	}
	var e struct {
		Type    string `json:"__type"`
		Message string `json:"message"`
	}
	if err := json.Unmarshal(response, &e); err != nil {
		tb.Fatalf("not JSON: %s", response)
	}
	return res.StatusCode, e.Type, e.Message
}

func TestMalformedRequests(t *testing.T) {
	const (
		v             = "DynamoDB_20120810."
		serialization = "com.amazon.coral.validate#SerializationException"
		unknown       = "com.amazon.coral.validate#UnknownOperationException"
		invalid       = "com.amazon.coral.validate#ValidationException"
	)
	tests := []struct {
		name, method, target, body string
		code                       string
	}{
		{"no target", "POST", "", "{}", unknown},
		{"another service", "POST", "DynamoDBStreams_20120810.ListStreams", "{}", unknown},
		{"unknown operation", "POST", v + "ExecuteStatement", "{}", unknown},
		{"not a post", "GET", v + "ListTables", "{}", unknown},
		{"no body", "POST", v + "ListTables", "", serialization},
		{"not JSON", "POST", v + "ListTables", "{", serialization},
		{"a list", "POST", v + "ListTables", "[]", serialization},
		{"null", "POST", v + "ListTables", "null", serialization},
		{"trailing data", "POST", v + "ListTables", "{}{}", serialization},
		{"number for string", "POST", v + "PutItem", `{"TableName":"things","Item":{"pk":{"S":1}}}`, serialization},
		{"number for number text", "POST", v + "PutItem", `{"TableName":"things","Item":{"pk":{"N":1}}}`, serialization},
		{"string for object", "POST", v + "PutItem", `{"TableName":"things","Item":"x"}`, serialization},
		{"string for value", "POST", v + "PutItem", `{"TableName":"things","Item":{"pk":"x"}}`, serialization},
		{"invalid base64", "POST", v + "PutItem", `{"TableName":"things","Item":{"pk":{"B":"?"}}}`, serialization},
		{"null value", "POST", v + "PutItem", `{"TableName":"things","Item":{"pk":null}}`, invalid},
		{"empty value", "POST", v + "PutItem", `{"TableName":"things","Item":{"pk":{}}}`, invalid},
		{"two types", "POST", v + "PutItem", `{"TableName":"things","Item":{"pk":{"S":"x","N":"1"}}}`, invalid},
		{"null in list", "POST", v + "PutItem", `{"TableName":"things","Item":{"pk":{"S":"x"},"l":{"L":[null]}}}`, invalid},
		{"no table", "POST", v + "PutItem", `{"Item":{}}`, invalid},
		{"no item", "POST", v + "PutItem", `{"TableName":"things"}`, invalid},
		{"no key", "POST", v + "GetItem", `{"TableName":"things"}`, invalid},
		{"no actions", "POST", v + "TransactWriteItems", `{}`, invalid},
		{"null action", "POST", v + "TransactWriteItems", `{"TransactItems":[null]}`, invalid},
		{"null get", "POST", v + "TransactGetItems", `{"TransactItems":[null]}`, invalid},
		{"null keys", "POST", v + "BatchGetItem", `{"RequestItems":{"things":null}}`, invalid},
		{"null writes", "POST", v + "BatchWriteItem", `{"RequestItems":{"things":[null]}}`, invalid},
		{"no schema", "POST", v + "CreateTable", `{"TableName":"another"}`, invalid},
		{"invalid enum", "POST", v + "UpdateItem", `{"TableName":"things","Key":{"pk":{"S":"x"}},"ReturnValues":"none"}`, invalid},
		{"nested too deep for JSON", "POST", v + "PutItem", `{"TableName":"things","Item":{"pk":` + strings.Repeat(`{"L":[`, 100_000), serialization},
	}
	db, _ := newTable(t)
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			status, code, message := send(t, db, test.method, test.target, test.body)
			if status != http.StatusBadRequest || code != test.code {
				t.Errorf("got %d %s: %s, want 400 %s", status, code, message, test.code)
			}
		})
	}
}

func TestBodySizeLimit(t *testing.T) {
	db, _ := newTable(t)
	status, _, _ := send(t, db, "POST", "DynamoDB_20120810.PutItem", strings.Repeat(" ", 16<<20+1))
	if status != http.StatusRequestEntityTooLarge {
		t.Errorf("status %d, want 413", status)
	}
}

// newServer serves a DB over a real socket.
func newServer(t *testing.T) (*dynamotest.DB, *dynamodb.Client) {
	t.Helper()
	db := dynamotest.New()
	server := httptest.NewServer(db)
	t.Cleanup(server.Close)
	client := dynamodb.New(dynamodb.Options{
		Region: "us-east-1", BaseEndpoint: aws.String(server.URL), RetryMaxAttempts: 1, HTTPClient: server.Client(),
		APIOptions:  []func(*middleware.Stack) error{httpclient.PlainBodies},
		Credentials: credentials.NewStaticCredentialsProvider("a", "b", ""),
	})
	if err := dynamotest.CreateTable(t.Context(), client, table, "pk", ""); err != nil {
		t.Fatal(err)
	}
	return db, client
}

func TestServeHTTP(t *testing.T) {
	db, client := newServer(t)
	if err := put(t.Context(), client); err != nil {
		t.Fatal(err)
	}
	if db.Item(table, faultKey) == nil {
		t.Error("not applied")
	}
	_, err := client.PutItem(t.Context(), &dynamodb.PutItemInput{TableName: text(table), Item: faultKey, ConditionExpression: text("attribute_not_exists(pk)")})
	wantError(t, err, "ConditionalCheckFailedException", "The conditional request failed")
}

func TestServeHTTPDropsConnection(t *testing.T) {
	db, client := newServer(t)
	db.Inject(dynamotest.Fault{Kind: dynamotest.FaultDropAnswer, Operation: "PutItem", Wait: time.Millisecond})
	if err := put(t.Context(), client); err == nil {
		t.Error("got a response, want a dropped connection")
	}
	if db.Item(table, faultKey) == nil {
		t.Error("not applied")
	}
	if err := put(t.Context(), client); err != nil {
		t.Errorf("next request: %v", err)
	}
}
