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
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

const (
	// AnswerWithin is far above what any request of a demonstration takes.
	AnswerWithin = 10 * time.Second
	// maxFailures is how many requests in a row may fail: as many as the SDK tries
	// for one call, so that what a retry can mend does not end it.
	maxFailures = 3
	// urlHint is what to do about an endpoint that will not do.
	urlHint = "expected the URL of a DynamoDB, such as http://127.0.0.1:8000 of DynamoDB Local; start one there, correct the variable, or unset it to use a DynamoDB in memory"
)

// Upstream is a DynamoDB that the user named by DYNAMODB_ENDPOINT.
type Upstream struct {
	url    *url.URL
	lost   func(error)  // called with the reason when it stops answering
	failed atomic.Int32 // requests in a row
}

// Find checks that a DynamoDB answers at the URL, by asking for a table. lost is
// called once when it stops answering.
func Find(ctx context.Context, value, table string, lost func(error)) (*Upstream, error) {
	if strings.Contains(value, "@") { // not shown, a password may be in it
		return nil, errors.New("DYNAMODB_ENDPOINT has an @, as a URL with a user name or a password: it takes neither; " + urlHint)
	}
	target, err := url.Parse(value)
	if err != nil || target.Host == "" || target.Scheme != "http" && target.Scheme != "https" {
		return nil, fmt.Errorf("DYNAMODB_ENDPOINT is %q: %s", value, urlHint)
	}
	ctx, cancel := context.WithTimeout(ctx, AnswerWithin)
	defer cancel()
	out, err := NewClient(value).DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: aws.String(table)}, func(o *dynamodb.Options) {
		o.Retryer = aws.NopRetryer{}
	})
	if _, absent := errors.AsType[*types.ResourceNotFoundException](err); absent || err == nil && out.Table != nil {
		return &Upstream{url: target, lost: lost}, nil
	}
	return nil, fmt.Errorf("DYNAMODB_ENDPOINT is %s, and what is there does not answer as a DynamoDB (%s): %s", value, ReasonOf(err), urlHint)
}

// NewClient is the runner's own.
func NewClient(endpoint string) *dynamodb.Client {
	return dynamodb.New(dynamodb.Options{
		Region: Region, BaseEndpoint: aws.String(endpoint), AppID: Runner,
		Credentials: credentials.NewStaticCredentialsProvider("local", "local", ""),
	})
}

// ReasonOf says in a few words why a request failed: the SDK's own sentence is
// about the SDK.
func ReasonOf(err error) string {
	if api, ok := errors.AsType[smithy.APIError](err); ok && api.ErrorCode() != "UnknownError" {
		return api.ErrorCode() + ": " + api.ErrorMessage()
	}
	if sending, ok := errors.AsType[*url.Error](err); ok {
		return sending.Err.Error()
	}
	if response, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		return fmt.Sprintf("its answer has status %d and is of another kind", response.HTTPStatusCode())
	}
	if err == nil {
		return "its answer is empty"
	}
	return err.Error()
}

// handler passes requests on. What comes back is read to its end here, so that
// an endpoint that dies within an answer fails like one that gives none, and one that hangs too.
func (u *Upstream) handler() http.Handler {
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(u.url) },
		Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: 16,
			IdleConnTimeout: AnswerWithin, TLSHandshakeTimeout: AnswerWithin, ResponseHeaderTimeout: AnswerWithin,
		},
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), // answerFailure reports it, once
		ModifyResponse: func(r *http.Response) error {
			body, err := io.ReadAll(r.Body)
			if err = errors.Join(err, r.Body.Close()); err != nil {
				return err
			}
			u.failed.Store(0)
			r.Body = io.NopCloser(bytes.NewReader(body))
			return nil
		},
		ErrorHandler: u.answerFailure,
	}
}

// answerFailure tells the sender as DynamoDB would that its request failed.
func (u *Upstream) answerFailure(w http.ResponseWriter, r *http.Request, err error) {
	if r.Context().Err() == nil && u.failed.Add(1) == maxFailures { // else the sender is gone, killed perhaps
		u.lost(fmt.Errorf("DYNAMODB_ENDPOINT is %s, which has stopped answering (%w): start it again and then this, or unset the variable to use a DynamoDB in memory", u.url, err))
	}
	w.Header().Set("Content-Type", "application/x-amz-json-1.0")
	w.WriteHeader(http.StatusBadGateway)
	_, _ = io.WriteString(w, `{"__type":"com.amazonaws.dynamodb.v20120810#InternalServerError","message":"the endpoint behind this one does not answer"}`) // or the sender is gone
}
