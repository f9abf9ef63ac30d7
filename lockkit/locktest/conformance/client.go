package conformance

import (
	"bytes"
	"errors"
	"io"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/httpclient"
)

// withPlainBodies returns a copy of the client that works around an SDK bug. The SDK
// occasionally loses a successful response and retries the request. An increment is then
// applied twice, and a check fails although the endpoint is correct.
func withPlainBodies(client *dynamodb.Client) *dynamodb.Client {
	return dynamodb.New(client.Options(), func(o *dynamodb.Options) { o.APIOptions = append(o.APIOptions, httpclient.PlainBodies) })
}

// repeated is an HTTP client that sends each request several times and returns the last
// response. Requests that share a request token must have identical bodies. Separate SDK calls
// would not ensure that, because the SDK serializes maps in random order.
type repeated struct {
	dynamodb.HTTPClient
	times int
}

func (c repeated) Do(r *http.Request) (*http.Response, error) {
	text, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	for n := 1; ; n++ {
		again := r.Clone(r.Context())
		again.Body = io.NopCloser(bytes.NewReader(text))
		response, err := c.HTTPClient.Do(again)
		if err != nil || n == c.times || response.StatusCode != http.StatusOK {
			return response, err
		}
		if _, err := io.Copy(io.Discard, response.Body); err != nil {
			return nil, errors.Join(err, response.Body.Close())
		}
		if err := response.Body.Close(); err != nil {
			return nil, err
		}
	}
}
