// Package httpclient controls the AWS SDK's retries and connection reuse.
package httpclient

import (
	"context"
	"io"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// Once disables the SDK's retries for an operation. Use it if the caller retries by itself.
// The caller then knows when a write was first sent, can set a timeout for each attempt, and
// does not depend on the client's shared retry quota.
func Once(o *dynamodb.Options) {
	o.Retryer = once
	o.APIOptions = append(o.APIOptions, PlainBodies)
}

// once is a retryer that never retries. It is based on the standard retryer, which is already
// linked into the binary.
var once = retry.NewStandard(func(o *retry.StandardOptions) { o.Retryables = nil })

// PlainBodies is an SDK API option that hides the WriteTo method of request bodies from net/http.
// Add it to the APIOptions of every configuration or client. Adding it twice is harmless.
//
// The SDK closes a request body as soon as the response headers arrive. If net/http then calls
// the body's WriteTo, it sees a failed write and drops the connection. With a nearby endpoint,
// this affects a quarter of requests and sometimes loses the response. The SDK then retries, so a
// function runs twice, or a conditional write fails because it was already applied.
//
// PlainBodies is middleware, because the SDK and our commands can set timeouts and CA bundles
// only on an HTTP client that is not wrapped.
func PlainBodies(stack *middleware.Stack) error {
	if _, added := stack.Deserialize.Get(plainBody{}.ID()); added {
		return nil
	}
	return stack.Deserialize.Add(plainBody{}, middleware.After)
}

// plainBody is the last middleware before the HTTP client. Signing and retries come earlier, so
// they can still rewind the original body.
type plainBody struct{}

func (plainBody) ID() string { return "solotick.PlainBody" }

func (plainBody) HandleDeserialize(ctx context.Context, in middleware.DeserializeInput, next middleware.DeserializeHandler) (middleware.DeserializeOutput, middleware.Metadata, error) {
	request, ok := in.Request.(*smithyhttp.Request)
	if !ok {
		return next.HandleDeserialize(ctx, in)
	}
	if _, ok := request.GetStream().(io.WriterTo); ok {
		plain, err := request.SetStream(struct{ io.Reader }{request.GetStream()}) // keeps ContentLength
		if err != nil {
			return middleware.DeserializeOutput{}, middleware.Metadata{}, err
		}
		in.Request = plain
	}
	return next.HandleDeserialize(ctx, in)
}
