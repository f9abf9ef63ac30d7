package observer

import (
	"errors"
	"net/http"
	"testing"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/catalog"
)

func TestInvokerRejectsInvalidTick(t *testing.T) {
	err := lambdaInvoker{}.Invoke(t.Context(), catalog.Job{}, events.Tick{Force: true})
	if _, invalid := errors.AsType[*events.InputError](err); !invalid {
		t.Errorf("error = %v, want an InputError", err)
	}
}

func TestInvokeErrorsAboutFunction(t *testing.T) {
	for code, want := range map[string]bool{
		"InvalidRuntimeException":   true,
		"InvalidSignatureException": false,
		"ServiceException":          false,
	} {
		if got := isAboutFunction(&smithy.GenericAPIError{Code: code}); got != want {
			t.Errorf("isAboutFunction(%s) = %t, want %t", code, got, want)
		}
	}
}

// The SDK sets no fault on an error that the service's model lacks, such as a gateway's.
func TestServerErrorIsNotRejectedInvocation(t *testing.T) {
	for status, want := range map[int]bool{400: true, 429: true, 500: false, 502: false, 503: false, 504: false} {
		err := &smithyhttp.ResponseError{
			Response: &smithyhttp.Response{Response: &http.Response{StatusCode: status}},
			Err:      &smithy.GenericAPIError{Code: "UnknownError"},
		}
		if got := isRejected(err); got != want {
			t.Errorf("status %d: isRejected = %t, want %t", status, got, want)
		}
	}
}

func TestJobOfStackNeedsNoDryRun(t *testing.T) {
	var withoutClient lambdaInvoker
	if denial := withoutClient.Denial(t.Context(), catalog.Job{Origin: catalog.Stack}); denial != "" {
		t.Errorf("denial = %q, want none", denial)
	}
}
