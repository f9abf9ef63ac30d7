package solotick_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	lambdaevents "github.com/aws/aws-lambda-go/events"
	golambda "github.com/aws/aws-lambda-go/lambda"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/lockkit/singleton"
)

// catchAllMain turns every error into a response, as an HTTP handler does.
func catchAllMain() {
	golambda.Start(solotick.Wrap(func(ctx context.Context, event struct{ Do string }) (lambdaevents.APIGatewayProxyResponse, error) {
		run, _ := solotick.RunFromContext(ctx)

		var err error
		switch event.Do {
		case "fail":
			err = errors.New("own error")
		case "page":
			err = twoPages(ctx, run)
		}

		if err != nil {
			return lambdaevents.APIGatewayProxyResponse{StatusCode: 500, Body: err.Error()}, nil //nolint:nilerr // the subject of the test
		}
		return lambdaevents.APIGatewayProxyResponse{StatusCode: 200}, nil
	}))
}

func TestWrapFailsRunForServerErrorButReturnsResponse(t *testing.T) {
	t.Parallel()
	f := shared(t, "catch-all")

	res := f.Invoke(payload(t, doing("fail"), due(1)))
	if res.FunctionError != "" || !strings.Contains(string(res.Payload), `"body":"own error"`) {
		t.Errorf("got %s, want the handler's response", res.Payload)
	}

	if res := f.Invoke(payload(t, doing("work"), due(1))); !strings.Contains(string(res.Payload), `"statusCode":200`) {
		t.Errorf("got %s, want the failed tick to run again", res.Payload)
	}
	f.MustSucceed(payload(t, doing("work"), due(1)), singleton.Duplicate)
}

func TestWrapContinuesAfterYieldThatBecomesServerError(t *testing.T) {
	t.Parallel()
	f := shared(t, "catch-all", describe.Spec+`={"finishWithin": "1h"}`)

	f.MustSucceed(payload(t, doing("page"), due(1)), singleton.Continued)
}
