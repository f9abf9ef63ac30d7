package invoke

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/dev/lambda"
)

func TestLogOmitsMaskedCopyOfResponse(t *testing.T) {
	for name, fields := range map[string]string{
		"error": `"error":"dial redis://:***@cache with ***"`,
		"panic": `"error":"the handler panicked: dial redis://:***@cache with ***","stack":"main.go:1"`,
	} {
		var out strings.Builder
		p := logPrinter{out: &out, pending: map[string][]string{}}
		p.observe(lambda.Event{Kind: lambda.EventLog, Line: `{"level":"ERROR","msg":"run ended","job":"a","outcome":"failed",` + fields + `}`})
		p.observe(lambda.Event{Kind: lambda.EventEnded, Result: &lambda.Result{FunctionError: "Error", ErrorMessage: "dial redis://:hunter2@cache with made-up-password-1"}})

		if strings.Contains(out.String(), "redis") {
			t.Errorf("%s: the log repeats the response: %s", name, &out)
		}
	}
}

// Behind the layer, the runtime logs the error before the run ends.
func TestLogOmitsRuntimesCopyOfResponse(t *testing.T) {
	const report = `"errorType":"TypeError","errorMessage":"dial redis://:hunter2@cache"`
	for name, logged := range map[string]string{
		"JSON":   `{"level":"ERROR",` + report + `,"stackTrace":["app.py:4"]}`,
		"nested": `{"level":"ERROR","message":{` + report + `}}`,
		"text":   "ERROR\tInvoke Error \t{" + report + "}",
	} {
		const own = `{"errorType":"TypeError","errorMessage":"an error that the handler has caught"}`
		var out strings.Builder
		p := logPrinter{out: &out, pending: map[string][]string{}}
		for _, line := range []string{own, logged, `{"message":"run ended","job":"a","outcome":"failed","error":"TypeError: dial redis://:***@cache"}`} {
			p.observe(lambda.Event{Kind: lambda.EventLog, Line: line})
		}
		p.observe(lambda.Event{Kind: lambda.EventEnded, Result: &lambda.Result{FunctionError: "TypeError", ErrorMessage: "dial redis://:hunter2@cache"}})

		if got := out.String(); got != own+"\n" {
			t.Errorf("%s: got %s, want only the handler's line", name, got)
		}
	}
}

func TestLogKeepsErrorThatDiffersFromResponse(t *testing.T) {
	var out strings.Builder
	p := logPrinter{out: &out, pending: map[string][]string{}}
	p.observe(lambda.Event{Kind: lambda.EventLog, Line: `{"level":"ERROR","msg":"run ended","job":"a","outcome":"failed","error":"dial *** failed"}`})
	p.observe(lambda.Event{Kind: lambda.EventEnded, Result: &lambda.Result{FunctionError: "Error", ErrorMessage: "Task timed out"}})

	if !strings.Contains(out.String(), "dial *** failed") {
		t.Errorf("the error is missing: %s", &out)
	}
}

// Publishing has half a second, which a busy machine can exceed.
func TestLogOmitsResultBeforeUnpublishedEvents(t *testing.T) {
	var out strings.Builder
	p := logPrinter{out: &out, pending: map[string][]string{}}
	p.observe(lambda.Event{Kind: lambda.EventLog, Line: `{"level":"INFO","msg":"run ended","job":"a","outcome":"completed"}`})
	p.observe(lambda.Event{Kind: lambda.EventLog, Line: `{"level":"WARN","msg":"events not published","job":"a","events":1}`})
	p.observe(lambda.Event{Kind: lambda.EventEnded, Result: &lambda.Result{Payload: []byte(`{"job":"a","outcome":"completed"}`)}})

	if strings.Contains(out.String(), "run ended") {
		t.Errorf("the log repeats the response: %s", &out)
	}
	if !strings.Contains(out.String(), "events not published") {
		t.Errorf("the warning is missing: %s", &out)
	}
}

func TestLogPrintsTabsAsSpaces(t *testing.T) {
	var out strings.Builder
	p := logPrinter{out: &out, pending: map[string][]string{}}
	p.observe(lambda.Event{Kind: lambda.EventLog, Line: "\tmain.go:12\x1b[2J\r\v\u202e C:\\temp"})

	if got, want := out.String(), `    main.go:12\x1b[2J\r\v\u202e C:\temp`+"\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
