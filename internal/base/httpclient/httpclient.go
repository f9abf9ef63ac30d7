// Package httpclient controls the AWS SDK's retries and connection reuse.
package httpclient

import (
	"io"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

// Once disables the SDK's retries for an operation. Use it if the caller retries by itself.
// The caller then knows when a write was first sent, can set a timeout for each attempt, and
// does not depend on the client's shared retry quota.
func Once(o *dynamodb.Options) {
	o.Retryer = once
	o.HTTPClient = PlainBodies(o.HTTPClient)
}

// once is a retryer that never retries. It is based on the standard retryer, which is already
// linked into the binary.
var once = retry.NewStandard(func(o *retry.StandardOptions) { o.Retryables = nil })

// PlainBodies returns a client whose request bodies expose only Read and Close to net/http.
//
// The SDK closes a request body as soon as the response headers arrive. If net/http is still
// calling the body's WriteTo, it sees a failed write and drops the connection. With a nearby
// endpoint, this affects a quarter of requests and sometimes loses the response. The SDK then
// retries, and a conditional write fails because it was already applied.
func PlainBodies(client aws.HTTPClient) aws.HTTPClient {
	if _, ok := client.(plainBodies); ok {
		return client
	}
	return plainBodies{client}
}

type plainBodies struct{ aws.HTTPClient }

// Do sends r. It may modify r, because the SDK builds a new request for each call.
func (p plainBodies) Do(r *http.Request) (*http.Response, error) {
	if r.Body != nil && r.Body != http.NoBody {
		r.Body = struct{ io.ReadCloser }{r.Body}
	}
	return p.HTTPClient.Do(r)
}
