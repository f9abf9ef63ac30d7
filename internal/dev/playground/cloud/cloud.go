// Package cloud emulates the AWS APIs, other than DynamoDB, that solotick's functions and
// commands call: EventBridge PutEvents, Parameter Store reads, Lambda Invoke, Scheduler
// GetSchedule, and reading and purging SQS dead-letter queues.
//
// Other requests are rejected with an error that names the service, or forwarded to a real
// account if the user chose a [Profile]. Signatures are not verified.
package cloud

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/dev/lambda"
)

// Functions backs Invoke and the dead-letter queues. [lambda.Service] implements it.
type Functions interface {
	Invoke(ctx context.Context, function string, payload []byte) (lambda.Result, error)
	InvokeAsync(function string, payload []byte, copies int) (requestIDs []string, err error)
	DeadLetters(function string) []lambda.DeadLetter
}

// Account is an emulated AWS account. It is safe for concurrent use. Do not modify its
// exported fields after the first request.
type Account struct {
	Lambda   Functions
	Stack    string                   // the value for --stack
	Manifest func() manifest.Manifest // returns the current manifest
	// Deployed, if set, returns when the manifest was stored.
	Deployed func() time.Time
	// Rule receives each event on the bus, in EventBridge's delivery format.
	Rule func(event []byte)
	// Profile receives requests for other services. If nil, those requests are rejected.
	Profile *Profile

	mu     sync.Mutex
	hidden map[string]time.Time // end of the visibility timeout, by receipt handle
	purged map[string]time.Time // time of the last purge, by queue URL
}

const invokePrefix = "/2015-03-31/functions/"

// Serves reports whether r comes from an AWS client.
func Serves(r *http.Request) bool {
	return r.Header.Get("X-Amz-Target") != "" || strings.HasPrefix(r.URL.Path, invokePrefix) || strings.HasPrefix(r.URL.Path, schedulePrefix) || signatureOf(r).service != ""
}

// IsInvoke reports whether r calls Lambda's Invoke.
func IsInvoke(r *http.Request) bool {
	return strings.HasPrefix(r.URL.Path, invokePrefix) && strings.HasSuffix(r.URL.Path, "/invocations")
}

// maxBody limits a request body, in bytes. It exceeds the limits of all emulated services.
const maxBody = 16 << 20

// ServeHTTP handles a request for which [Serves] is true.
func (a *Account) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	if _, long := errors.AsType[*http.MaxBytesError](err); long {
		respond(w, http.StatusRequestEntityTooLarge, newError("RequestEntityTooLargeException", "request body exceeds the limit of %d bytes", maxBody))
		return
	}
	if err != nil {
		return // the client disconnected
	}

	if a.isForProfile(r, body) {
		a.Profile.forward(w, r, body)
		return
	}
	if IsInvoke(r) {
		a.invoke(w, r, body)
		return
	}
	if name, is := strings.CutPrefix(r.URL.Path, schedulePrefix); is && r.Method == http.MethodGet {
		a.getSchedule(w, name)
		return
	}

	operations := map[string]func([]byte) (any, error){
		"AWSEvents.PutEvents":                    operation(a.putEvents),
		"AmazonSSM.GetParametersByPath":          operation(a.getParameters),
		"AmazonSQS.ReceiveMessage":               operation(a.receiveMessage),
		"AmazonSQS.ChangeMessageVisibilityBatch": operation(a.changeVisibility),
		"AmazonSQS.GetQueueAttributes":           operation(a.getQueueAttributes),
		"AmazonSQS.PurgeQueue":                   operation(a.purgeQueue),
	}
	target := r.Header.Get("X-Amz-Target")
	run, known := operations[target]
	if !known {
		a.reject(w, r, cmp.Or(target, signatureOf(r).service))
		return
	}

	out, err := run(body)
	if apiErr, is := errors.AsType[*apiError](err); is {
		respond(w, http.StatusBadRequest, apiErr)
		return
	}
	if err != nil {
		respond(w, http.StatusInternalServerError, newError("InternalFailure", "%v", err))
		return
	}

	respond(w, http.StatusOK, out)
}

// apiError is an error in AWS's JSON protocols.
type apiError struct {
	Type    string `json:"__type"`
	Message string `json:"message"`
}

func (e *apiError) Error() string { return e.Type + ": " + e.Message }

func newError(code, format string, args ...any) error {
	return &apiError{Type: code, Message: fmt.Sprintf(format, args...)}
}

func respond(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/x-amz-json-1.1")
	if e, is := body.(*apiError); is {
		w.Header().Set("X-Amzn-Errortype", e.Type)
	}
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails if the client is gone
}

// operation adapts a function to take a JSON request body.
func operation[In any](run func(In) (any, error)) func([]byte) (any, error) {
	return func(body []byte) (any, error) {
		var in In
		if err := json.Unmarshal(body, &in); err != nil {
			return nil, newError("SerializationException", "invalid JSON for this operation: %v", err)
		}
		return run(in)
	}
}

// getParameters returns one parameter per page, to exercise pagination in clients.
func (a *Account) getParameters(in struct{ Path, NextToken string }) (any, error) {
	all, err := a.Manifest().Parameters(a.Stack)
	if err != nil {
		return nil, err
	}
	at, _ := strconv.Atoi(in.NextToken) // no token selects the first page
	if at < 0 || at >= len(all) {
		return nil, newError("InvalidNextToken", "invalid NextToken %q", in.NextToken)
	}
	out := map[string]any{}
	if p := all[at]; strings.HasPrefix(p.Name, strings.TrimSuffix(in.Path, "/")+"/") {
		parameter := map[string]any{"Name": p.Name, "Type": "String", "Value": p.Value, "Version": 1, "ARN": arn("ssm", "parameter"+p.Name)}
		if a.Deployed != nil {
			parameter["LastModifiedDate"] = a.Deployed().Unix()
		}
		out["Parameters"] = []any{parameter}
	}
	if at+1 < len(all) {
		out["NextToken"] = strconv.Itoa(at + 1)
	}
	return out, nil
}

type putEventsInput struct {
	Entries []struct {
		Source, DetailType, Detail string
		EventBusName               string
		Time                       json.Number // seconds
	}
}

// putEvents implements EventBridge PutEvents by passing the events to the a.Rule callback.
func (a *Account) putEvents(in putEventsInput) (any, error) {
	failed, entries := 0, []map[string]string{}
	for _, e := range in.Entries {
		at := time.Now()
		if seconds, err := e.Time.Float64(); err == nil {
			at = time.UnixMilli(int64(seconds * 1000))
		}
		id := rand.Text()
		event, err := json.Marshal(map[string]any{
			"version": "0", "id": id, "source": e.Source, "detail-type": e.DetailType, "detail": json.RawMessage(e.Detail),
			"account": "000000000000", "region": "us-east-1", "time": at.UTC().Format(time.RFC3339), "resources": []string{},
		})
		if err != nil { // Detail is not valid JSON
			failed++
			entries = append(entries, map[string]string{"ErrorCode": "MalformedDetail", "ErrorMessage": "Detail is malformed."})
			continue
		}
		entries = append(entries, map[string]string{"EventId": id})
		if e.EventBusName == a.Manifest().Bus {
			a.Rule(event)
		}
	}
	return map[string]any{"FailedEntryCount": failed, "Entries": entries}, nil
}
