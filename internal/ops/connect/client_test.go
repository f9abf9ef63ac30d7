package connect

import (
	"io"
	"net/http"
	"testing"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// The commands that invoke a function raise the timeout, which needs the SDK's own HTTP client.
func TestClientsHavePlainBodiesAndAdjustableTimeout(t *testing.T) {
	c, err := Access{Endpoint: "http://127.0.0.1", Timeout: time.Minute}.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	functions := lambda.NewFromConfig(c.Config)
	if client, ok := functions.Options().HTTPClient.(*awshttp.BuildableClient); !ok || client.GetTimeout() != time.Minute {
		t.Errorf("got HTTP client %#v, want the SDK's client with a timeout of one minute", functions.Options().HTTPClient)
	}
	send := smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
		if _, ok := r.Body.(io.WriterTo); ok {
			t.Error("the body's WriteTo is visible")
		}
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	})
	in := &lambda.InvokeInput{FunctionName: new("report"), Payload: []byte("{}")}
	if _, err := functions.Invoke(t.Context(), in, func(o *lambda.Options) { o.HTTPClient = send }); err != nil {
		t.Error(err)
	}
}
