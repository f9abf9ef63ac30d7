package conformance

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit/locktest"
)

// endpoint is an aws.HTTPClient that serves an in-memory DynamoDB with one deliberate bug, which
// the conformance checks should detect.
type endpoint struct {
	db     *locktest.DB
	defect func(call) response
}

func (e endpoint) Do(r *http.Request) (*http.Response, error) {
	var body map[string]any
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		return nil, err
	}
	operation := r.Header.Get("X-Amz-Target")
	a := e.defect(call{operation: operation[strings.LastIndex(operation, ".")+1:], body: body, send: func(body map[string]any) response {
		return e.send(r, body)
	}})
	if a.err != nil {
		return nil, a.err
	}
	text, err := json.Marshal(a.body)
	if err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: a.status, Header: http.Header{}, Body: io.NopCloser(bytes.NewReader(text)), ContentLength: int64(len(text)), Request: r}, nil
}

func (e endpoint) send(r *http.Request, body map[string]any) (a response) {
	text, err := json.Marshal(body)
	if err != nil {
		return response{err: err}
	}
	inner := r.Clone(r.Context())
	inner.Body, inner.ContentLength = io.NopCloser(bytes.NewReader(text)), int64(len(text))
	res, err := e.db.Do(inner)
	if err != nil {
		return response{err: err}
	}
	defer res.Body.Close()
	a.status, a.err = res.StatusCode, json.NewDecoder(res.Body).Decode(&a.body)
	return a
}

// detectedBy maps each defect to the checks that must detect it.
var detectedBy = map[string][]string{
	"ignores conditions": {
		"conditional create", "concurrent creates", "lock: one winner", "lock: takeover", "lock: deleted", "lock: not a lock", "lock: failover",
		"lock: held", "lock: held, refused without the item",
	},
	"evaluates conditions from left to right":    {"precedence"},
	"rejects nested paths":                       {"nested paths"},
	"takes one operand of IN":                    {"many operands", "lock: heartbeat"},
	"keeps numbers in a float":                   {"exact numbers", "arithmetic", "comparison of numbers", "transaction is refused"},
	"returns no images":                          {"old image", "lock: taken over"},
	"returns the key as the image of a new item": {"old image of a new item"},
	"omits items from errors":                    {"refusal with the item", "transaction is refused"},
	"always returns items in errors":             {"refusal without the item"},
	"accepts invalid requests":                   {"reserved words", "size of keys", "size of items", "placeholders", "broken expressions", "transaction touches an item once"},
	"removes nothing":                            {"removal"},
	"applies actions one by one":                 {"transaction all or nothing", "transaction is refused"},
	"drops transactions":                         {"transaction commits", "lock: held check"},
	"reorders cancellation reasons":              {"transaction is refused"},
	"ignores request tokens":                     {"request token"},
	"returns stale reads":                        {"consistent reads", "lock: acquire, renew, release"},
	"invents items":                              {"missing item"},
	"ignores missing tables":                     {"missing table"},
	"breaks pagination":                          {"index pages"},
}

// Every defect must be detected, and every check must detect at least one defect.
func TestBrokenEndpoints(t *testing.T) {
	checks, detectsDefect := map[string]check{}, map[string]bool{}
	for _, check := range append(endpointChecks(), lockChecks()...) {
		checks[check.name] = check
	}
	for name, defect := range brokenEndpoints() {
		if len(detectedBy[name]) == 0 {
			t.Errorf("detectedBy lists no checks for an endpoint that %s", name)
		}
		for _, checkName := range detectedBy[name] {
			detectsDefect[checkName] = true
			if found := checkBroken(t, checks[checkName], defect); found == nil {
				t.Errorf("an endpoint that %s passes the check %q", name, checkName)
			}
		}
	}
	for name := range checks {
		if !detectsDefect[name] {
			t.Errorf("no broken endpoint fails the check %q", name)
		}
	}
}

// checkBroken runs one check on an endpoint with a defect.
func checkBroken(t *testing.T, check check, defect func(call) response) (found error) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		db := locktest.New()
		if err := createTable(t.Context(), db.Client(), "things"); err != nil {
			t.Fatal(err)
		}
		client := dynamodb.New(dynamodb.Options{
			Region: "us-east-1", HTTPClient: endpoint{db, defect}, RetryMaxAttempts: 1,
			Credentials: credentials.NewStaticCredentialsProvider("a", "b", ""),
		})
		ctx, cancel := context.WithTimeout(t.Context(), checkTimeout)
		defer cancel()
		found = check.execute(ctx, client, "things")
	})
	return found
}
