package lockkit_test

import (
	"bytes"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/lockkit"
)

// All users of an SDK client share one retry budget. The heartbeat must still retry after the
// job exhausts that budget.
func TestHeartbeatRetriesAfterSDKBudgetIsExhausted(t *testing.T) {
	inWorld(t, func(w *world) {
		var failNext atomic.Bool
		w.client = w.db.Client(func(o *dynamodb.Options) {
			o.HTTPClient = smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
				fromJob := strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".ListTables")
				if !fromJob && !failNext.Swap(false) {
					return w.db.Do(r)
				}
				response := httptest.NewRecorder()
				http.Error(response, `{"__type": "InternalServerError"}`, http.StatusInternalServerError)
				return response.Result(), nil
			})
		})
		var log bytes.Buffer
		logger := slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		l, err := w.process(lockkit.WithLogger(logger)).Acquire(w.t.Context(), name, lease)
		if err != nil {
			w.t.Fatal(err)
		}

		for range 150 {
			if _, err = w.client.ListTables(w.t.Context(), nil); err == nil {
				w.t.Error("the job's request succeeded, want a failure")
			}
		}
		if _, exhausted := errors.AsType[ratelimit.QuotaExceededError](err); !exhausted {
			w.t.Errorf("the budget is not used up: %v", err)
		}

		const failures = 3
		for range failures {
			failNext.Store(true)
			time.Sleep(lease)
		}
		if err := errors.Join(l.Renew(w.t.Context()), l.Release(w.t.Context())); err != nil {
			w.t.Error(err)
		}

		if got := strings.Count(log.String(), "InternalServerError"); got != failures {
			w.t.Errorf("got %d failed renewals, want %d:\n%s", got, failures, &log)
		}
		if strings.Contains(log.String(), "quota") {
			w.t.Errorf("a renewal depended on the budget:\n%s", &log)
		}
	})
}
