package httpclient

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

const (
	listRequest  = `{"ExclusiveStartTableName":"first"}`
	listResponse = `{"TableNames":["second"]}`
)

// listTables sends one request with PlainBodies, and checks the response.
func listTables(t *testing.T, transport aws.HTTPClient, options ...func(*dynamodb.Options)) {
	t.Helper()
	client := dynamodb.New(dynamodb.Options{
		Region: "us-east-1", BaseEndpoint: aws.String("http://127.0.0.1"), HTTPClient: transport, Retryer: aws.NopRetryer{},
		Credentials: credentials.NewStaticCredentialsProvider("local", "local", ""),
		APIOptions:  []func(*middleware.Stack) error{PlainBodies},
	})
	out, err := client.ListTables(t.Context(), &dynamodb.ListTablesInput{ExclusiveStartTableName: aws.String("first")}, options...)
	if err != nil || !slices.Equal(out.TableNames, []string{"second"}) {
		t.Errorf("got %+v, %v", out, err)
	}
}

// stallingConn stalls after each write, like a goroutine that waits for a CPU.
type stallingConn struct{ net.Conn }

func (c stallingConn) Write(p []byte) (int, error) {
	defer time.Sleep(time.Second)
	return c.Conn.Write(p)
}

// respondSlowly sends the response headers immediately, and the body after the client's stall.
func respondSlowly(t *testing.T, conn net.Conn) {
	t.Helper()
	defer conn.Close()
	request, err := http.ReadRequest(bufio.NewReader(conn))
	if err != nil {
		t.Error(err)
		return
	}
	io.Copy(io.Discard, request.Body)
	fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n", len(listResponse))
	time.Sleep(2 * time.Second)
	io.WriteString(conn, listResponse)
}

func TestPlainBodiesKeepsResponseThatOvertakesWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var servers sync.WaitGroup
		defer servers.Wait()
		listTables(t, awshttp.NewBuildableClient().WithTransportOptions(func(transport *http.Transport) {
			transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
				client, server := net.Pipe()
				servers.Go(func() { respondSlowly(t, server) })
				return stallingConn{client}, nil
			}
		}))
	})
}

// checkBodies returns an HTTP client that checks each request and responds with the next status.
func checkBodies(t *testing.T, statuses *[]int) aws.HTTPClient {
	t.Helper()
	return smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
		if _, ok := r.Body.(io.WriterTo); ok {
			t.Error("the body's WriteTo is visible")
		}
		body, err := io.ReadAll(r.Body)
		if err != nil || string(body) != listRequest || r.ContentLength != int64(len(listRequest)) {
			t.Errorf("got body %q with length %d, %v", body, r.ContentLength, err)
		}
		status := (*statuses)[0]
		*statuses = (*statuses)[1:]
		return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(listResponse))}, nil
	})
}

func TestPlainBodiesSendsWholeBodyInEachAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		statuses := []int{http.StatusServiceUnavailable, http.StatusOK}
		listTables(t, checkBodies(t, &statuses), func(o *dynamodb.Options) { o.Retryer = retry.NewStandard() })
		if len(statuses) != 0 {
			t.Error("the request was not retried")
		}
	})
}

func TestOnceHidesWriteTo(t *testing.T) {
	statuses := []int{http.StatusOK, http.StatusOK}
	listTables(t, checkBodies(t, &statuses), Once)
	listTables(t, checkBodies(t, &statuses), func(o *dynamodb.Options) { o.APIOptions = nil }, Once)
}
