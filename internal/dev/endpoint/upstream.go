package endpoint

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/internal/base/httpclient"
)

const (
	// RequestTimeout is the timeout for requests to an external DynamoDB.
	RequestTimeout = 10 * time.Second
	// maxFailures is the number of consecutive failures after which the upstream counts as
	// unreachable. It equals the SDK's attempts per call, so an error that the SDK recovers from
	// is not reported.
	maxFailures = 3
	// urlHint is the remedy for an unusable endpoint.
	urlHint = "set the variable to a working DynamoDB URL, such as http://127.0.0.1:8000, or unset it to use the in-memory emulator"
)

// Upstream is the external DynamoDB at DYNAMODB_ENDPOINT.
type Upstream struct {
	url    *url.URL
	onLost func(error)  // called when the upstream stops responding
	failed atomic.Int32 // consecutive failures
}

// Find checks that the URL serves DynamoDB by describing a table. If the upstream later stops
// responding, onLost is called once.
func Find(ctx context.Context, value, table string, onLost func(error)) (*Upstream, error) {
	if strings.Contains(value, "@") { // omit the value, which may contain a password
		return nil, errors.New("invalid DYNAMODB_ENDPOINT: must not contain credentials or an @; " + urlHint)
	}
	target, err := url.Parse(value)
	if err != nil || target.Host == "" || (target.Scheme != "http" && target.Scheme != "https") {
		return nil, fmt.Errorf("invalid DYNAMODB_ENDPOINT %q: must be an HTTP or HTTPS URL; %s", value, urlHint)
	}
	ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
	defer cancel()
	out, err := NewClient(value).DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: aws.String(table)}, func(o *dynamodb.Options) {
		o.Retryer = aws.NopRetryer{}
	})
	_, absent := errors.AsType[*types.ResourceNotFoundException](err)
	exists := err == nil && out.Table != nil
	if absent || exists {
		return &Upstream{url: target, onLost: onLost}, nil
	}
	return nil, fmt.Errorf("no valid response from DYNAMODB_ENDPOINT %s (%s): %s", value, ReasonOf(err), urlHint)
}

// NewClient returns a DynamoDB client for the solotick CLI's own requests.
func NewClient(endpoint string) *dynamodb.Client {
	return dynamodb.New(dynamodb.Options{
		Region: Region, BaseEndpoint: aws.String(endpoint), AppID: Runner,
		Credentials: credentials.NewStaticCredentialsProvider("local", "local", ""),
		APIOptions:  []func(*middleware.Stack) error{httpclient.PlainBodies},
	})
}

// ReasonOf returns a short reason for a failed request, without the SDK's wrapping.
func ReasonOf(err error) string {
	if api, ok := errors.AsType[smithy.APIError](err); ok && api.ErrorCode() != "UnknownError" {
		return api.ErrorCode() + ": " + api.ErrorMessage()
	}
	if sending, ok := errors.AsType[*url.Error](err); ok {
		return sending.Err.Error()
	}
	if response, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		return fmt.Sprintf("unexpected response with status %d", response.HTTPStatusCode())
	}
	if err == nil {
		return "empty response"
	}
	return err.Error()
}

// handler returns a proxy for the upstream. It buffers each response, so a truncated or
// stalled response counts as a failure.
func (u *Upstream) handler() http.Handler {
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(u.url) },
		Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: 16,
			IdleConnTimeout: RequestTimeout, TLSHandshakeTimeout: RequestTimeout, ResponseHeaderTimeout: RequestTimeout,
		},
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), // handleFailure reports errors instead
		ModifyResponse: func(r *http.Response) error {
			body, err := io.ReadAll(r.Body)
			if err = errors.Join(err, r.Body.Close()); err != nil {
				return err
			}
			u.failed.Store(0)
			r.Body = io.NopCloser(bytes.NewReader(body))
			return nil
		},
		ErrorHandler: u.handleFailure,
	}
}

// handleFailure reports an upstream failure to the client as a DynamoDB error.
func (u *Upstream) handleFailure(w http.ResponseWriter, r *http.Request, err error) {
	if r.Context().Err() == nil && u.failed.Add(1) == maxFailures { // client disconnects do not count
		u.onLost(fmt.Errorf("DYNAMODB_ENDPOINT %s stopped responding (%w): restart that server and then solotick, or unset the variable to use the in-memory emulator", u.url, err))
	}
	w.Header().Set("Content-Type", "application/x-amz-json-1.0")
	w.WriteHeader(http.StatusBadGateway)
	_, _ = io.WriteString(w, `{"__type":"com.amazonaws.dynamodb.v20120810#InternalServerError","message":"no response from the upstream endpoint"}`)
}
