package lambda

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/function/runtimeapi"
)

// Result is the outcome of an invocation.
type Result struct {
	RequestID   string `json:"request_id"`
	Environment string `json:"environment"`
	// Payload is the function's response, or the error in Lambda's format.
	Payload []byte `json:"payload,omitempty"`
	// FunctionError is the error type, or empty on success. Lambda itself reports
	// Sandbox.Timedout, Runtime.ExitError, Runtime.InvalidEntrypoint and
	// Function.ResponseSizeTooLarge.
	FunctionError string `json:"function_error,omitempty"`
	// ErrorMessage is the message of the error, empty if there was none.
	ErrorMessage string `json:"error_message,omitempty"`
	// Duration is the invocation's running time, excluding init.
	Duration time.Duration `json:"duration"`
	// Log is the last 4 KB of the invocation's output, including init on a cold start.
	Log []byte `json:"-"`
}

// Types of the errors that Lambda itself reports.
const (
	ErrorTimeout       = "Sandbox.Timedout"
	ErrorExit          = "Runtime.ExitError"
	ErrorEntrypoint    = "Runtime.InvalidEntrypoint"
	ErrorResponseSize  = "Function.ResponseSizeTooLarge"
	errorSandbox       = "Sandbox.Failure"
	errorUnknownReport = "Runtime.UnknownReason"
)

// invocation is one delivery to an environment. Service.mu guards its mutable fields. The done
// channel closes when the environment becomes idle or exits.
type invocation struct {
	id      string
	traceID string
	payload []byte
	attempt int
	event   *asyncEvent // nil for a synchronous invocation
	done    chan struct{}

	started     time.Time     // zero until the process receives it
	deadline    time.Time     // deadline reported to the function
	ends        time.Time     // when the invocation times out, excluding debugger pauses; zero if never
	log         []byte        // tail of the output
	retriesInit bool          // the first init timed out
	initTime    time.Duration // duration of the second init, which counts toward the timeout
	finished    bool
	leftRunning bool // timed out, but the handler is still running
	result      Result
	interrupted bool // interrupted by Close
}

func newInvocation(id string, payload []byte) *invocation {
	return &invocation{id: id, traceID: newTraceID(), payload: payload, attempt: 1, done: make(chan struct{})}
}

// failure builds the result for an error that Lambda itself reports.
func failure(inv *invocation, kind, message string) Result {
	message = fmt.Sprintf("RequestId: %s Error: %s", inv.id, message)
	return Result{Payload: runtimeapi.NewFailure(kind, message).Report, FunctionError: kind, ErrorMessage: message}
}

// reported builds the result for an error that the function reported.
func reported(f *runtimeapi.Failure) Result {
	var report runtimeapi.Report
	_ = json.Unmarshal(f.Report, &report) // if the report is malformed, only the type is used
	return Result{Payload: f.Report, FunctionError: cmp.Or(report.Type, f.Type, errorUnknownReport), ErrorMessage: report.Message}
}

// newRequestID returns a random UUID.
func newRequestID() string {
	b := make([]byte, 16)
	rand.Read(b)
	b[6] = b[6]&0x0f | 0x40 // version 4
	b[8] = b[8]&0x3f | 0x80 // RFC 9562 variant
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

func newTraceID() string {
	id := randomHex(20)
	return fmt.Sprintf("Root=1-%08x-%s;Parent=%s;Sampled=0", time.Now().Unix(), id[:24], id[24:])
}

func randomHex(bytes int) string {
	b := make([]byte, bytes)
	rand.Read(b)
	return hex.EncodeToString(b)
}
