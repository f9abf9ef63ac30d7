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

	"github.com/solotick/solotick/internal/deployed/wait"
)

// stubEndpoint is an endpoint that does nothing but answer: every acquire finds a free
// lock, and every other write succeeds. Whatever is measured against it is the
// client's.
type stubEndpoint struct {
	wait time.Duration // before each answer
}

// The two answers, with the checksum that the SDK compares: without one that fits
// it makes an error for every answer, and the numbers are noise.
var (
	free    = newAnswer(`{"Attributes":{"pk":{"S":"LOCK#nightly-report"},"sk":{"S":"LOCK"},"_type":{"S":"LOCK"},"rvn":{"S":"BC4XPMR2HYVSOQLJWJ3E7ZTG5I"},"fence":{"N":"1900000000000"}}}`)
	nothing = newAnswer(`{}`)
	askOld  = []byte(`"ReturnValues":"ALL_OLD"`) // an acquire asks for the item before it
)

type answer struct {
	body   []byte
	header http.Header
}

func newAnswer(body string) answer {
	return answer{[]byte(body), http.Header{
		"Content-Type":     {"application/x-amz-json-1.0"},
		"Content-Length":   {strconv.Itoa(len(body))},
		"X-Amz-Crc32":      {strconv.FormatUint(uint64(crc32.ChecksumIEEE([]byte(body))), 10)},
		"X-Amzn-Requestid": {"4KBNVRGD0RG1KEHJF66Q9ASUAAJG"},
	}}
}

// Do answers without a socket, so that no kernel is measured either.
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
	if bytes.Contains(body, askOld) {
		a = free
	}
	return &http.Response{
		Status: "200 OK", StatusCode: http.StatusOK, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: a.header, Body: io.NopCloser(bytes.NewReader(a.body)), ContentLength: int64(len(a.body)), Request: req,
	}, nil
}

// clientOf is a client of the SDK as a user makes one, with its standard retryer.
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
