//go:build runtimes

package runtimes

import (
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// holdFirstWrite returns a proxy that applies the first fenced write, and holds its response until the
// handler reports another attempt at /attempt.
func holdFirstWrite(db http.Handler) http.Handler {
	var held atomic.Bool
	retried := make(chan struct{})
	release := sync.OnceFunc(func() { close(retried) })

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/attempt" {
			if held.Load() {
				release()
			}
			return
		}

		db.ServeHTTP(w, r) // the server buffers this short response until the function returns
		if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".TransactWriteItems") {
			held.Store(true)
			select {
			case <-retried:
			case <-r.Context().Done():
			}
		}
	})
}

func TestFenceAppliesWriteOnceAfterClientTimeout(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		const handler = "impatient.handler"
		j.database = newDatabase(j.T, holdFirstWrite)
		wrapper := []string{"AWS_ENDPOINT_URL_DYNAMODB=" + j.url, built.wrapper} // overrides the endpoint from wrappertest

		f := wrappertest.NewSandboxed(j.T, lambda.Function{
			Bootstrap: "/usr/bin/env", Args: slices.Concat(wrapper, strings.Fields(j.language.runtime), []string{handler}),
			Root: filepath.Dir(j.language.script(j.T, "impatient")), Handler: handler, Timeout: 5 * time.Minute,
			Env: map[string]string{
				"SOLOTICK_SPEC": `{"name": "bills", "schedule": "rate(1 hour)", "lease": "1m"}`, "SOLOTICK_FENCE": "dynamodb",
				"ATTEMPT_URL": j.url + "/attempt", "AWS_EC2_METADATA_DISABLED": "true",
			},
		})
		reply := f.MustSucceed(tick(1, ""), singleton.Completed)

		if attempts := reply.Counts["fenced_requests"]; attempts < 3 {
			j.Errorf("two calls made %d attempts, want a retry", attempts)
		}
		if got := j.written(); got != "200000" {
			j.Errorf("two calls wrote %s, want 200000", got)
		}
	})
}
