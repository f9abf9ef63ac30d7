package conformance

import (
	"bytes"
	"errors"
	"io"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/deployed/httpclient"
)

// withPlainBodies returns the same client without a defect of the SDK's that would be held
// against the endpoint: now and then it loses the answer of a call that succeeded
// and sends the call again, so that one addition counts twice.
func withPlainBodies(client *dynamodb.Client) *dynamodb.Client {
	return dynamodb.New(client.Options(), func(o *dynamodb.Options) { o.HTTPClient = httpclient.PlainBodies(o.HTTPClient) })
}

// repeated sends each request so many times and returns the last answer. The text stays the
// same, for which a request token stands: the SDK writes the maps of an input that is sent
// again in another order.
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
		answer, err := c.HTTPClient.Do(again)
		if err != nil || n == c.times || answer.StatusCode != http.StatusOK {
			return answer, err
		}
		if _, err := io.Copy(io.Discard, answer.Body); err != nil {
			return nil, errors.Join(err, answer.Body.Close())
		}
		if err := answer.Body.Close(); err != nil {
			return nil, err
		}
	}
}
