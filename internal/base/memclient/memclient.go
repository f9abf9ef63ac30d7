// Package memclient reduces the CPU time of SDK clients that call an in-memory fake. A simulation
// sends thousands of requests, and most of its time goes to the SDK.
//
// The SDK still validates, encodes, retries and decodes every request, so faults and responses
// reach the caller as they do on AWS.
package memclient

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	endpoints "github.com/aws/smithy-go/endpoints"
	"github.com/aws/smithy-go/middleware"
)

const (
	// Region is the default Region of the fakes' clients.
	Region = "us-east-1"
	// DummyKey is the access key ID and the secret of the fakes' clients.
	DummyKey = "dynamotest"
)

// DynamoDB is a client option with two shortcuts. If the secret is [DummyKey], requests get a
// placeholder signature. If a request is for the default endpoint of [Region], the SDK's endpoint
// rules do not run.
func DynamoDB(o *dynamodb.Options) {
	o.HTTPSignerV4 = signer{sdk: o.HTTPSignerV4}
	o.EndpointResolverV2 = resolver{sdk: o.EndpointResolverV2}
}

type signer struct{ sdk dynamodb.HTTPSignerV4 }

// SignHTTP keeps the credential scope, because emulators read the service and Region from it.
func (s signer) SignHTTP(ctx context.Context, key aws.Credentials, r *http.Request, payloadHash, service, region string, at time.Time, options ...func(*v4.SignerOptions)) error {
	if key.SecretAccessKey != DummyKey || key.SessionToken != "" {
		return s.sdk.SignHTTP(ctx, key, r, payloadHash, service, region, at, options...)
	}
	timestamp := at.UTC().Format("20060102T150405Z")
	date := timestamp[:len("20060102")]
	scope := key.AccessKeyID + "/" + date + "/" + region + "/" + service + "/aws4_request"
	r.Header.Set("X-Amz-Date", timestamp)
	r.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+scope+", SignedHeaders=host;x-amz-date, Signature="+payloadHash)
	return nil
}

type resolver struct{ sdk dynamodb.EndpointResolverV2 }

func (r resolver) ResolveEndpoint(ctx context.Context, p dynamodb.EndpointParameters) (endpoints.Endpoint, error) {
	if !usesDefaultEndpoint(p) {
		return r.sdk.ResolveEndpoint(ctx, p)
	}
	return endpoints.Endpoint{URI: url.URL{Scheme: "https", Host: "dynamodb." + Region + ".amazonaws.com"}}, nil
}

func usesDefaultEndpoint(p dynamodb.EndpointParameters) bool {
	usesVariant := aws.ToBool(p.UseFIPS) || aws.ToBool(p.UseDualStack)
	return p.Endpoint == nil && aws.ToString(p.Region) == Region && !usesVariant && !mayUseAccountEndpoint(p)
}

// mayUseAccountEndpoint reports whether the settings, the credentials or a table's ARN can select the
// endpoint of an account.
func mayUseAccountEndpoint(p dynamodb.EndpointParameters) bool {
	if aws.ToString(p.AccountIdEndpointMode) != "" || aws.ToString(p.AccountId) != "" {
		return true
	}
	return arn.IsARN(aws.ToString(p.ResourceArn)) || slices.ContainsFunc(p.ResourceArnList, arn.IsARN)
}

// requestStack makes the runtime allocate a stack of at least 64 KiB, which is enough for most requests.
const requestStack = 32 << 10

// GrowStack is an SDK API option that grows the goroutine's stack before the request starts. Otherwise
// the runtime doubles the stack several times during the request, and copies dozens of frames each time.
func GrowStack(*middleware.Stack) error {
	useStack(0)
	return nil
}

// useStack has a large frame. The variable index keeps the compiler from removing the array.
//
//go:noinline
func useStack(index int) byte {
	var frame [requestStack]byte
	return frame[index]
}
