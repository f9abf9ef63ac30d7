package endpoint

import (
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/internal/base/httpclient"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// callLog records the calls that an endpoint reports.
type callLog struct {
	mu    sync.Mutex
	calls []Call
}

func (l *callLog) add(c Call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls = append(l.calls, c)
}

// of returns the calls of one sender.
func (l *callLog) of(caller string) []Call {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.calls), func(c Call) bool { return c.Caller != caller })
}

// text returns an item with one string attribute.
func text(name, value string) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{name: &types.AttributeValueMemberS{Value: value}}
}

// serve starts an endpoint with a lock table named locks.
func serve(t *testing.T, upstream *Upstream) (*Server, *callLog) {
	t.Helper()
	log := &callLog{}
	server, err := Serve(t.Context(), "127.0.0.1:0", New(upstream, "locks", log.add))
	if err != nil {
		t.Fatal(err)
	}
	return server, log
}

func TestEndpointRecordsCallsBySender(t *testing.T) {
	for name, external := range map[string]bool{"in memory": false, "external": true} {
		t.Run(name, func(t *testing.T) {
			var upstream *Upstream
			if external {
				server := httptest.NewServer(dynamotest.New())
				defer server.Close()
				var err error
				if upstream, err = Find(t.Context(), server.URL, "locks", nil); err != nil {
					t.Fatal(err)
				}
			}
			server, log := serve(t, upstream)
			client := func(app string) *dynamodb.Client {
				return dynamodb.New(dynamodb.Options{
					Region: Region, BaseEndpoint: aws.String(server.URL), AppID: app,
					APIOptions:  []func(*middleware.Stack) error{httpclient.PlainBodies},
					Credentials: credentials.NewStaticCredentialsProvider("local", "local", ""),
				})
			}
			if err := dynamotest.CreateTable(t.Context(), client(Runner), "locks", "pk", ""); err != nil {
				t.Fatal(err)
			}
			if err := dynamotest.CreateTable(t.Context(), client(Runner), "orders", "orderId", ""); err != nil {
				t.Fatal(err)
			}
			sender := client(CallerOf("2026/12/01/[$LATEST]0123456789abcdef"))
			never := aws.String("attribute_exists(pk)")
			lock, order := text("pk", "LOCK#x"), text("orderId", "order-1")
			_, _ = sender.GetItem(t.Context(), &dynamodb.GetItemInput{TableName: aws.String("locks"), Key: lock})
			_, _ = sender.UpdateItem(t.Context(), &dynamodb.UpdateItemInput{TableName: aws.String("locks"), Key: lock, ConditionExpression: never})
			_, _ = sender.TransactWriteItems(t.Context(), &dynamodb.TransactWriteItemsInput{ClientRequestToken: aws.String("one"), TransactItems: []types.TransactWriteItem{
				{ConditionCheck: &types.ConditionCheck{TableName: aws.String("locks"), Key: lock, ConditionExpression: never}},
				{Update: &types.Update{TableName: aws.String("orders"), Key: order, UpdateExpression: aws.String("REMOVE nothing")}},
			}})
			_, _ = sender.TransactWriteItems(t.Context(), &dynamodb.TransactWriteItemsInput{ClientRequestToken: aws.String("one"), TransactItems: []types.TransactWriteItem{
				{Update: &types.Update{TableName: aws.String("locks"), Key: lock, UpdateExpression: aws.String("REMOVE nothing")}},
				{Put: &types.Put{TableName: aws.String("orders"), Item: order}},
			}})
			if err := server.Close(t.Context()); err != nil {
				t.Fatal(err)
			}
			calls := log.of("solotick-0123456789abcdef")
			for i := range calls {
				if calls[i].Sent.IsZero() || calls[i].At.Before(calls[i].Sent) || calls[i].Caller != "solotick-0123456789abcdef" {
					t.Errorf("%+v", calls[i])
				}
				calls[i].Sent, calls[i].At, calls[i].Caller = time.Time{}, time.Time{}, ""
			}
			want := []Call{
				{Operation: "GetItem", OnLock: true},
				{Operation: "UpdateItem", OnLock: true, Lock: "x", ErrorCode: "ConditionalCheckFailedException"},
				{Operation: "TransactWriteItems", Writes: []Item{{"orders", "order-1"}}, Request: "one", ErrorCode: "TransactionCanceledException", Stale: true},
				{Operation: "TransactWriteItems", OnLock: true, Lock: "x", Writes: []Item{{Table: "orders"}}, Request: "one"}, // a commit
			}
			if len(calls) != len(want) {
				t.Fatalf("%d calls, want %d: %+v", len(calls), len(want), calls)
			}
			for i, c := range want {
				if !reflect.DeepEqual(calls[i], c) {
					t.Errorf("call %d: %+v, want %+v", i, calls[i], c)
				}
			}
		})
	}
}

func TestServeRequiresLoopback(t *testing.T) {
	for address, ok := range map[string]bool{
		"127.0.0.1:0": true, "localhost:8000": true, "[::1]:0": true, "127.1.2.3:5": true,
		"0.0.0.0:0": false, ":8000": false, "[::]:0": false, "192.168.1.1:0": false, "example.com:80": false, "8000": false, "": false,
	} {
		err := CheckAddress(address)
		if (err == nil) != ok {
			t.Errorf("%q: %v", address, err)
		}
		if err != nil && (!strings.Contains(err.Error(), `"`+address+`"`) || !strings.Contains(err.Error(), "such as 127.0.0.1:0")) {
			t.Errorf("%q: the error lacks the value or the remedy: %v", address, err)
		}
	}
}

func TestEndpointRejectsOversizedRequestWithoutReadingItAll(t *testing.T) {
	body := strings.NewReader(strings.Repeat(" ", 17<<20))
	response := httptest.NewRecorder()
	New(nil, "locks", func(Call) {}).ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", body))

	if response.Code != http.StatusRequestEntityTooLarge {
		t.Errorf("got status %d, want 413", response.Code)
	}
	if body.Len() == 0 {
		t.Error("the endpoint read the whole request")
	}
}
