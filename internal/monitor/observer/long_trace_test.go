package observer

import (
	"log/slog"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Lambda's loop detection counts invocations in the trace header, and would drop a continuation.
func TestContinuationHasNoTraceHeader(t *testing.T) {
	const trace = "Root=1-00000000-000000000000000000000000;Sampled=0;Lineage=16:1a2b3c4d:15"
	t.Setenv("AWS_LAMBDA_FUNCTION_NAME", "observer")
	t.Setenv("_X_AMZN_TRACE_ID", trace)
	var sent []string
	client := lambda.New(lambda.Options{
		Region: "us-east-1", BaseEndpoint: new("http://127.0.0.1:1"),
		HTTPClient: smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
			sent = append(sent, r.Header.Get("X-Amzn-Trace-Id"))
			return &http.Response{StatusCode: http.StatusAccepted, Body: http.NoBody}, nil
		}),
	})
	j := catalog.FromManifest(manifest.Job{Spec: job.Spec{Name: "long", FinishWithin: time.Hour}, Function: "f-long"})
	if err := (lambdaInvoker{client, slog.Default()}).Invoke(t.Context(), j, events.Tick{Time: time.Unix(1, 0), Source: events.KindContinuation}); err != nil {
		t.Fatal(err)
	}
	// A plain call shows that the SDK would send the header here.
	if _, err := client.Invoke(t.Context(), &lambda.InvokeInput{FunctionName: &j.Function}); err != nil {
		t.Fatal(err)
	}
	if want := []string{"", trace}; !slices.Equal(sent, want) {
		t.Errorf("trace headers %q, want %q", sent, want)
	}
}

// A project builds the observer with its own version of the SDK, which may name the step differently.
func TestWithoutTraceHeaderAcceptsAnotherSDK(t *testing.T) {
	t.Parallel()
	if err := withoutTraceHeader(middleware.NewStack("Invoke", smithyhttp.NewStackRequest)); err != nil {
		t.Error(err)
	}
}
