package dispatch

import (
	"testing"
	"time"

	"github.com/solotick/solotick/internal/ops/invocation"
	"github.com/solotick/solotick/internal/runner/control"
)

// The observer has already started the next run, so the lock no longer shows the failed run.
func TestAdoptedResultTellsExceptionFromCrash(t *testing.T) {
	for _, c := range []struct {
		payload, want string
		raised        bool
	}{
		{`{"errorType": "KeyError", "errorMessage": "'email'"}`, "KeyError: 'email'", true},
		{`{"errorType": "AssertionError", "errorMessage": ""}`, "AssertionError", true},
		{`{"errorType": "java.io.IOException", "errorMessage": "closed"}`, "java.io.IOException: closed", true},
		{`{"errorType": "errorString", "errorMessage": "no rows"}`, "no rows", true},
		{`{"errorType": "Runtime.ExitError", "errorMessage": "exit status 9"}`, "exit status 9", false},
		{`{"errorType": "Sandbox.Timedout", "errorMessage": "Task timed out"}`, "Task timed out", false},
		{`{"errorMessage": "Task timed out"}`, "Task timed out", false},
		{`<html>`, "Unhandled", false},
	} {
		ran := adoptedResult("report", time.Time{}, Invocation{Response: invocation.Response{Payload: []byte(c.payload), Failed: "Unhandled"}}, control.State{})
		if ran.Error != c.want || ran.raised != c.raised {
			t.Errorf("%s: error %q, raised %t; want %q, %t", c.payload, ran.Error, ran.raised, c.want, c.raised)
		}
	}
}
