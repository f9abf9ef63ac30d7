package endpoint

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/internal/base/httpclient"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// The hold delays the first sender's writes, including retries. Other senders are not
// affected.
func TestHoldDelaysFirstSender(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &Endpoint{}
		h := e.Hold(func(c Call) bool { return c.WriteSummary() == "a" })
		passed := make(chan string, 9)
		send := func(caller, order string) {
			go func() {
				if responded := e.waitForHold(Call{Caller: caller, Writes: []Item{{Key: order}}}); responded != nil {
					responded()
				}
				passed <- caller + order
			}()
			synctest.Wait()
		}
		send("first", "b")
		send("first", "a")
		send("first", "a")
		send("other", "a")
		send("first", "")
		if n := len(passed); n != 3 {
			t.Errorf("%d passed, want 3", n)
		}
		<-h.Arrived
		select {
		case <-h.Responded:
			t.Error("got a response before Release")
		default:
		}
		h.Release()
		h.Release()
		<-h.Responded
		synctest.Wait()
		send("first", "a")
		if n := len(passed); n != 6 {
			t.Errorf("%d passed, want all 6", n)
		}
	})
}

// A held write reaches the table on Release, even if its sender has disconnected.
func TestHeldWriteArrivesAfterRelease(t *testing.T) {
	log := &callLog{}
	e := New(nil, "locks", log.add)
	server, err := Serve(t.Context(), "127.0.0.1:0", e)
	if err != nil {
		t.Fatal(err)
	}
	client := func(app string) *dynamodb.Client {
		return dynamodb.New(dynamodb.Options{
			Region: Region, BaseEndpoint: aws.String(server.URL), AppID: app, Retryer: aws.NopRetryer{},
			APIOptions:  []func(*middleware.Stack) error{httpclient.PlainBodies},
			Credentials: credentials.NewStaticCredentialsProvider("local", "local", ""),
		})
	}
	if err := dynamotest.CreateTable(t.Context(), client(Runner), "orders", "orderId", ""); err != nil {
		t.Fatal(err)
	}
	write := func(ctx context.Context, app, order string) error {
		_, err := client(app).UpdateItem(ctx, &dynamodb.UpdateItemInput{
			TableName: aws.String("orders"), Key: text("orderId", order), UpdateExpression: aws.String("REMOVE nothing"),
		})
		return err
	}
	h := e.Hold(func(c Call) bool { return c.WriteSummary() == "order-8b" })
	if err := write(t.Context(), "solotick-a", "order-8a"); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	sent := make(chan error, 1)
	go func() { sent <- write(ctx, "solotick-a", "order-8b") }()
	<-h.Arrived
	cancel()
	if err := <-sent; err == nil {
		t.Error("the held write got a response")
	}
	if err := write(t.Context(), "solotick-b", "order-8b"); err != nil {
		t.Errorf("another sender's write was also held: %v", err)
	}
	before := len(log.of("solotick-a"))
	h.Release()
	<-h.Responded
	if calls := log.of("solotick-a"); len(calls) != before+1 || calls[before].WriteSummary() != "order-8b" || calls[before].Caller != "solotick-a" || calls[before].ErrorCode != "" {
		t.Errorf("%+v", calls[before:])
	}
	if err := server.Close(t.Context()); err != nil {
		t.Error(err)
	}
}
