package bus_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/events/bus"
)

// Publish turns the SDK's retries off, so it must retry everything that the SDK would.
func TestPublishRetriesWhatSDKRetries(t *testing.T) {
	type response struct {
		status int
		body   string
	}
	withCode := func(status int, code string) response { return response{status, fmt.Sprintf(`{"__type":%q}`, code)} }

	wantRequests := map[response]int{
		withCode(400, "ValidationException"):       1,
		withCode(400, "ResourceNotFoundException"): 1,
		withCode(403, "AccessDeniedException"):     1,
	}
	for status := range retry.DefaultRetryableHTTPStatusCodes {
		wantRequests[response{status, ""}] = 2
		wantRequests[response{status, "<html>Bad Gateway</html>"}] = 2
		wantRequests[withCode(status, "ServiceUnavailable")] = 2
	}
	for _, codes := range []map[string]struct{}{retry.DefaultRetryableErrorCodes, retry.DefaultThrottleErrorCodes} {
		for code := range codes {
			wantRequests[withCode(400, code)] = 2
		}
	}

	for first, want := range wantRequests {
		test := func(t *testing.T) {
			t.Helper()
			requests := 0
			service := smithyhttp.ClientDoFunc(func(*http.Request) (*http.Response, error) {
				r := response{200, `{"Entries":[{"EventId":"1"}]}`}
				if requests == 0 {
					r = first
				}
				requests++
				return &http.Response{StatusCode: r.status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(r.body))}, nil
			})
			b, err := bus.New("main", func() bus.Client {
				return eventbridge.New(eventbridge.Options{Region: "us-east-1", BaseEndpoint: new("http://127.0.0.1"), HTTPClient: service})
			})
			if err != nil {
				t.Fatal(err)
			}

			details, _ := gaps(1)
			err = b.Publish(t.Context(), details...)
			if retried := want > 1; requests != want || (err == nil) != retried {
				t.Errorf("got %d requests and the error %v, want %d requests", requests, err, want)
			}
		}
		t.Run(fmt.Sprint(first), func(t *testing.T) { synctest.Test(t, test) })
	}
}
