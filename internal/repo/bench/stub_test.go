//go:build bench

package bench

import (
	"bytes"
	"hash/crc32"
	"io"
	"net/http"
	"strconv"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/wait"
)

// stubEndpoint returns canned responses, so that only the client's cost is measured. Every
// acquire finds a free lock, and every other write succeeds.
type stubEndpoint struct {
	wait time.Duration // delay before each response
}

// The responses need valid checksums. Otherwise the SDK allocates an error for each response,
// which distorts the results.
var (
	free      = newResponse(`{"Attributes":{"pk":{"S":"LOCK#nightly-report"},"sk":{"S":"LOCK"},"_type":{"S":"LOCK"},"rvn":{"S":"BC4XPMR2HYVSOQLJWJ3E7ZTG5I"},"fence":{"N":"1900000000000"}}}`)
	nothing   = newResponse(`{}`)
	returnOld = []byte(`"ReturnValues":"ALL_OLD"`) // only an acquire requests the old item
)

type response struct {
	body   []byte
	header http.Header
}

func newResponse(body string) response {
	return response{[]byte(body), http.Header{
		"Content-Type":     {"application/x-amz-json-1.0"},
		"Content-Length":   {strconv.Itoa(len(body))},
		"X-Amz-Crc32":      {strconv.FormatUint(uint64(crc32.ChecksumIEEE([]byte(body))), 10)},
		"X-Amzn-Requestid": {"4KBNVRGD0RG1KEHJF66Q9ASUAAJG"},
	}}
}

// Do responds in process, to keep kernel time out of the measurement.
func (c *stubEndpoint) Do(req *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return nil, err
	}
	if c.wait > 0 {
		if !wait.For(req.Context(), c.wait) {
			return nil, req.Context().Err()
		}
	}
	a := nothing
	if bytes.Contains(body, returnOld) {
		a = free
	}
	return &http.Response{
		Status: "200 OK", StatusCode: http.StatusOK, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: a.header, Body: io.NopCloser(bytes.NewReader(a.body)), ContentLength: int64(len(a.body)), Request: req,
	}, nil
}

// clientOf returns an SDK client with the standard retryer.
func clientOf(endpoint dynamodb.HTTPClient) *dynamodb.Client {
	return dynamodb.New(dynamodb.Options{
		Region:      "eu-central-1",
		Credentials: credentials.NewStaticCredentialsProvider("bench", "bench", ""),
		HTTPClient:  endpoint,
	})
}

// loopbackClient returns an SDK client for a local server.
func loopbackClient(url string) *dynamodb.Client {
	return dynamodb.New(clientOf(awshttp.NewBuildableClient()).Options(), func(o *dynamodb.Options) { o.BaseEndpoint = &url })
}
