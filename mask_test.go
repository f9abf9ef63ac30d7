package solotick_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"

	golambda "github.com/aws/aws-lambda-go/lambda"
	"github.com/aws/aws-lambda-go/lambda/messages"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/base/errtext"
	"github.com/solotick/solotick/internal/dev/lambda"
)

const fetchedSecret = "made-up-key-4711"

// leak fails as the variable LEAK says.
func leak(context.Context) error {
	errtext.AddSecret(fetchedSecret) // like secret.Get
	err := &fs.PathError{Op: "open", Path: fetchedSecret, Err: fs.ErrPermission}

	switch os.Getenv("LEAK") {
	case "panic":
		panic(err)
	case "panic with text":
		panic(err.Error())
	case "own report":
		return messages.InvokeResponse_Error{Type: "Denied", Message: err.Error()}
	case "nothing":
		err.Path = "prices.csv"
	}
	return err
}

func leakingStartMain() {
	solotick.Start(stockCount, func(ctx context.Context, _ *solotick.Run) error { return leak(ctx) })
}

func leakingWrapMain() { golambda.Start(solotick.Wrap(leak)) }

func leakingMiddlewareMain() {
	wrapped := solotick.Wrap(leak).(func(context.Context, json.RawMessage) (any, error))
	golambda.Start(func(ctx context.Context, event json.RawMessage) (any, error) {
		response, err := wrapped(ctx, event)
		if _, ok := errors.AsType[*fs.PathError](err); !ok || !errors.Is(err, fs.ErrPermission) {
			return nil, fmt.Errorf("the chain is broken at %T", err)
		}
		return response, err
	})
}

func TestLambdaGetsNoFetchedSecret(t *testing.T) {
	const masked = "open ***: permission denied"
	scheduled := ruleEvent("nightly", 0)

	for _, c := range []struct{ main, leak, event, kind, message string }{
		{"leaking Start", "error", scheduled, "OutcomeError", masked},
		{"leaking Start", "panic", scheduled, "PathError", masked},
		{"leaking Wrap", "error", scheduled, "maskedError", masked},
		{"leaking Wrap", "error without lock", "{}", "maskedError", masked},
		{"leaking Wrap", "error under the wrapper", scheduled, "maskedError", masked},
		{"leaking Wrap", "own report", scheduled, "Denied", masked},
		{"leaking Wrap", "nothing", scheduled, "PathError", "open prices.csv: permission denied"},
		{"leaking middleware", "error", scheduled, "maskedError", masked},
		{"leaking middleware", "panic", scheduled, "maskedError", masked},
		{"leaking middleware", "panic with text", scheduled, "string", masked},
	} {
		t.Run(c.main+"/"+c.leak, func(t *testing.T) {
			t.Parallel()
			variables := []string{"LEAK=" + c.leak}
			if c.main == "leaking Start" {
				variables = append(variables, "SOLOTICK_LOCK_TABLE=solotick", "SOLOTICK_SPEC=")
			}
			if c.leak == "error under the wrapper" {
				variables = append(variables, underWrapper)
			}
			f := shared(t, c.main, variables...)

			res := f.MustFail(c.event, c.kind, c.message)
			f.Await("the runtime's log line", func(e lambda.Event) bool { return strings.Contains(e.Line, `"errorType"`) })
			if text := string(res.Payload) + f.Printed(); strings.Contains(text, fetchedSecret) {
				t.Errorf("the response or the log has the secret:\n%s", text)
			}
		})
	}
}
