package observer

import (
	"errors"
	"testing"

	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/catalog"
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

func TestJobOfStackNeedsNoDryRun(t *testing.T) {
	var withoutClient lambdaInvoker
	if denial := withoutClient.Denial(t.Context(), catalog.Job{Origin: catalog.Stack}); denial != "" {
		t.Errorf("denial = %q, want none", denial)
	}
}
