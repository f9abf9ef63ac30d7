// Package httpclient has the AWS SDK send a request once, and keep its connections.
package httpclient

import (
	"io"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

// Once has an operation send a single request, for callers that try again themselves: they
// must know when each write was first sent, bound every try, and not be starved by the budget
// for retries that all users of the client share.
func Once(o *dynamodb.Options) {
	o.Retryer = once
	o.HTTPClient = PlainBodies(o.HTTPClient)
}

// once is the SDK's own retryer, which every program with a client has in it. No error is worth another try to it.
var once = retry.NewStandard(func(o *retry.StandardOptions) { o.Retryables = nil })

// PlainBodies returns a client that shows net/http nothing of a request's body but Read and Close.
//
// The SDK closes the body as soon as the headers of an answer are there. If net/http
// still looks for the body's end through its WriteTo at that moment, it takes that for
// a failed write and drops the connection: with an endpoint that is near, a quarter of
// the requests have to open a new one, and now and then an answer is lost. The SDK sends
// the request again, which a write that is conditional on its own absence does not survive.
func PlainBodies(client aws.HTTPClient) aws.HTTPClient {
	if _, is := client.(plainBodies); is {
		return client
	}
	return plainBodies{client}
}

type plainBodies struct{ aws.HTTPClient }

// Do sends the request, which the SDK has made for this one call.
func (p plainBodies) Do(r *http.Request) (*http.Response, error) {
	if r.Body != nil && r.Body != http.NoBody {
		r.Body = struct{ io.ReadCloser }{r.Body}
	}
	return p.HTTPClient.Do(r)
}
