package endpoint

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/lockkit/dynamotest"
)

func TestFindAcceptsOnlyDynamoDB(t *testing.T) {
	respond := func(status int, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			_, _ = w.Write([]byte(body))
		}
	}
	for name, test := range map[string]struct {
		handler http.Handler
		want    string // empty if Find succeeds
	}{
		"DynamoDB":     {dynamotest.New(), ""},
		"web page":     {respond(200, "<html>"), "status 200"},
		"empty":        {respond(200, ""), "empty"},
		"other JSON":   {respond(200, `{"ok":true}`), "empty"},
		"no POST":      {respond(501, "<html>Unsupported method"), "status 501"},
		"JSON error":   {respond(404, `{"message":"no such page"}`), "status 404"},
		"redirect":     {http.RedirectHandler("/login", http.StatusFound), "status 302"},
		"unauthorized": {respond(400, `{"__type":"x#UnrecognizedClientException","message":"who are you"}`), "UnrecognizedClientException: who are you"},
		"aborted":      {http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }), "EOF"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(test.handler)
			defer server.Close()
			_, err := Find(t.Context(), server.URL, "absent", nil)
			if test.want == "" {
				if err != nil {
					t.Error(err)
				}
				return
			}
			if err == nil {
				t.Fatal("Find accepted the server")
			}
			for _, want := range []string{"DYNAMODB_ENDPOINT " + server.URL, test.want, urlHint} {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("%q is missing in: %v", want, err)
				}
			}
		})
	}
}

// flakyDB is a DynamoDB that drops every connection while it is down.
type flakyDB struct {
	http.Handler
	dead        atomic.Bool
	midResponse bool // fail in the middle of the response
}

func (m *flakyDB) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !m.dead.Load() {
		m.Handler.ServeHTTP(w, r)
		return
	}
	if m.midResponse {
		w.Header().Set("Content-Length", "100")
		_, _ = w.Write([]byte("{"))
	}
	panic(http.ErrAbortHandler)
}

func TestLostUpstreamIsReportedOnce(t *testing.T) {
	for name, midResponse := range map[string]bool{"before the response": false, "during the response": true} {
		t.Run(name, func(t *testing.T) {
			m := &flakyDB{Handler: dynamotest.New(), midResponse: midResponse}
			backend := httptest.NewServer(m)
			defer backend.Close()
			var reported []error
			upstream, err := Find(t.Context(), backend.URL, "locks", func(err error) { reported = append(reported, err) })
			if err != nil {
				t.Fatal(err)
			}
			server, _ := serve(t, upstream)
			defer server.Close(context.WithoutCancel(t.Context()))
			listTables := func() error {
				_, err := NewClient(server.URL).ListTables(t.Context(), &dynamodb.ListTablesInput{}, func(o *dynamodb.Options) { o.Retryer = aws.NopRetryer{} })
				return err
			}
			for _, step := range []struct{ failures, reported int }{{maxFailures - 1, 0}, {maxFailures + 1, 1}} {
				m.dead.Store(true)
				for range step.failures {
					err := listTables()
					if api, ok := errors.AsType[smithy.APIError](err); !ok || api.ErrorCode() != "InternalServerError" {
						t.Errorf("got %v, want InternalServerError", err)
					}
				}
				if len(reported) != step.reported {
					t.Errorf("reported %v, want %d", reported, step.reported)
				}
				m.dead.Store(false)
				if err := listTables(); err != nil {
					t.Error(err)
				}
			}
			if len(reported) == 1 && !strings.HasPrefix(reported[0].Error(), "DYNAMODB_ENDPOINT "+backend.URL+" stopped") {
				t.Errorf("got %v", reported[0])
			}
		})
	}
}

func TestClientDisconnectIsNotUpstreamFailure(t *testing.T) {
	u := &Upstream{onLost: func(err error) { t.Error(err) }}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for range maxFailures {
		u.handleFailure(httptest.NewRecorder(), httptest.NewRequestWithContext(canceled, http.MethodPost, "/", nil), context.Canceled)
	}
}
