package invoke

import (
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/base/errtext"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/logline"
	"github.com/solotick/solotick/internal/function/runtimeapi"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton"
)

// nearResult matches the lines that can surround a run's result, just before the response: the runtime's copy of an error,
// the Go runtime's exit after a panic, and the warning about events that a slow machine has dropped.
var nearResult = regexp.MustCompile("errorMessage|resulted in a panic|events not published")

// logPrinter prints a function's log. It drops the last lines of an invocation if they only
// repeat the response: solotick logs each result, and the Lambda runtime logs each error again.
type logPrinter struct {
	out     io.Writer
	pending map[string][]string // lines held back until they can be compared with the response, by process

	onAssumedStart func() // called for each run that would have waited for its start on AWS

	discarded bool // an asynchronous invocation failed every attempt
}

func (p *logPrinter) observe(e lambda.Event) {
	switch e.Kind {
	case lambda.EventLog:
		line, _ := logline.Read(e.Line)
		if line.Result != nil && slices.ContainsFunc(p.pending[e.Environment], isResult) {
			p.flush(e.Environment, nil) // only an invocation's last run can repeat its response
		}
		p.pending[e.Environment] = append(p.pending[e.Environment], e.Line)
		if line.Result == nil && !nearResult.MatchString(e.Line) {
			p.flush(e.Environment, nil)
		}
	case lambda.EventEnded:
		p.flush(e.Environment, e.Result)
	case lambda.EventExited:
		p.flush(e.Environment, nil)
	case lambda.EventRetry:
		fmt.Fprintf(p.out, "Retrying an asynchronous invocation that failed: %s\n", show.Clean(e.Reason))
	case lambda.EventDeadLetter:
		p.discarded = true
		l := e.DeadLetter
		fmt.Fprintf(p.out, "An asynchronous invocation failed (%s): %s\n", l.Reason, show.Clean(l.ErrorType+": "+l.ErrorMessage))
	case lambda.EventAwaitingDebugger:
		fmt.Fprintf(p.out, "Waiting for a debugger: run dlv attach %d, or attach your editor to process %d, and then continue.\n", e.PID, e.PID)
	default:
	}
}

func isResult(raw string) bool {
	line, _ := logline.Read(raw)
	return line.Result != nil
}

// flush prints the pending lines that do not repeat the response. The response may be nil.
func (p *logPrinter) flush(process string, response *lambda.Result) {
	for _, raw := range p.pending[process] {
		line, _ := logline.Read(raw)
		switch {
		case response == nil || !repeats(raw, line, *response):
			fmt.Fprintln(p.out, show.LogLine(raw))
		case line.Result != nil: // only the log has the stack of a panic
			for frame := range strings.Lines(line.Result.Stack) {
				fmt.Fprintln(p.out, show.LogLine(frame))
			}
		}
		if line.Result != nil && line.Result.AssumedStart {
			p.onAssumedStart()
		}
		if line.Result != nil && !line.Result.Outcome.IsError() {
			p.printWarnings(line.Result.Result, response)
		}
	}
	delete(p.pending, process)
}

// printWarnings prints the problems that are easy to miss in a successful run's JSON.
func (p *logPrinter) printWarnings(r singleton.Result, response *lambda.Result) {
	if r.Warning != "" {
		fmt.Fprintf(p.out, "Warning: %s.\n", show.Clean(r.Warning))
	}

	failedAfterCommit := r.Error != "" && (r.Committed || r.PartitionDone)
	responseHasError := response != nil && response.FunctionError != "" // the wrapper returns the handler's error
	if failedAfterCommit && !responseHasError {
		fmt.Fprintf(p.out, "Warning: the handler failed after its Commit, so nothing retries the rest of its work: %s.\n", show.Clean(r.Error))
	}
}

// repeats reports whether a log line only repeats the response. The response is exact, but the function
// masks the error in its log.
func repeats(raw string, line logline.Line, response lambda.Result) bool {
	switch result := line.Result; {
	case response.FunctionError == "":
		return result != nil && result.Outcome != "" && result.Outcome == outcomeOf(response)
	case result != nil && result.Stack != "":
		_, value, isPanic := strings.Cut(result.Error, "panicked: ")
		return isPanic && errtext.IsMaskedIn(value, response.ErrorMessage)
	case result != nil:
		text := response.ErrorMessage
		if result.Outcome == singleton.Failed && result.Warning == "" { // the layer logs the error's type too
			text = response.FunctionError + ": " + text
		}
		return result.Error != "" && errtext.IsMaskedIn(result.Error, text)
	default:
		return endsWithError(raw, response) || endsWithError(line.Message, response)
	}
}

// endsWithError reports whether text ends with a runtime's JSON report of the response's error.
func endsWithError(text string, response lambda.Result) bool {
	_, fields, _ := strings.Cut(text, "{")

	var report runtimeapi.Report
	if err := json.Unmarshal([]byte("{"+fields), &report); err != nil {
		return false
	}
	return report == runtimeapi.Report{Type: response.FunctionError, Message: response.ErrorMessage}
}
