package lambda

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"

	"github.com/solotick/solotick/internal/deployed/runtimeapi"
)

// Result is what became of an invocation.
type Result struct {
	RequestID   string `json:"request_id"`
	Environment string `json:"environment"`
	// Payload is the function's answer, or the error as Lambda renders it.
	Payload []byte `json:"payload,omitempty"`
	// FunctionError is the type of the error, empty if there was none. Lambda's
	// own are Sandbox.Timedout, Runtime.ExitError, Runtime.InvalidEntrypoint and
	// Function.ResponseSizeTooLarge; any other comes from the function.
	FunctionError string `json:"function_error,omitempty"`
	// ErrorMessage is the message of the error, empty if there was none.
	ErrorMessage string `json:"error_message,omitempty"`
	// Duration is the time from the hand-over to the answer, init not counted.
	Duration time.Duration `json:"duration"`
	// Log is the end of what the process said from its start or hand-over to the answer, at
	// most 4 KB.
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

// invocation is one delivery to an environment. Service.mu guards it from
// answered on; done is closed once the environment is at rest or gone.
type invocation struct {
	id      string
	traceID string
	payload []byte
	attempt int
	event   *asyncEvent // nil: synchronous
	done    chan struct{}

	started     time.Time     // when it was handed over; zero: not yet
	deadline    time.Time     // that the function is told
	ends        time.Time     // when it times out, as function.now has it; zero: never
	log         []byte        // the end of it
	retriesInit bool          // its first init timed out
	initTime    time.Duration // of the second init, which counts toward the timeout
	answered    bool
	leftRunning bool // it has timed out, and its handler still runs
	result      Result
	interrupted bool // Close came first
}

func newInvocation(id string, payload []byte) *invocation {
	return &invocation{id: id, traceID: newTraceID(), payload: payload, attempt: 1, done: make(chan struct{})}
}

// failure renders an error of Lambda's own as Lambda does.
func failure(inv *invocation, kind, message string) Result {
	message = fmt.Sprintf("RequestId: %s Error: %s", inv.id, message)
	return Result{Payload: runtimeapi.NewFailure(kind, message).Report, FunctionError: kind, ErrorMessage: message}
}

// reported takes over an error that the function reported.
func reported(f *runtimeapi.Failure) Result {
	var report runtimeapi.Report
	_ = json.Unmarshal(f.Report, &report) // else the type is all there is
	return Result{Payload: f.Report, FunctionError: cmp.Or(report.Type, f.Type, errorUnknownReport), ErrorMessage: report.Message}
}

// newRequestID is a random UUID, as Lambda's are.
func newRequestID() string {
	b := make([]byte, 16)
	rand.Read(b)
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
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
