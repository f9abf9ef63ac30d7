//go:build integration

package integration

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/samples"
)

// Lambda may initialize a function without invoking it, and may repeat a slow init. So a
// function must send no requests before it polls for its first invocation.
func TestInitSendsNoRequests(t *testing.T) {
	// Not parallel: the build would starve tests that hold short leases.
	dir := t.TempDir()
	// Use the Makefile's flags to share its build cache.
	args := []string{"-C", "..", "build", "-trimpath", "-buildvcs=false", "-tags", "lambda.norpc", "-ldflags=-s -w -buildid=", "-o", dir + "/", "./cmd/observer"}
	for _, spec := range samples.Jobs() {
		args = append(args, "./functions/"+spec.Name)
	}
	build := exec.CommandContext(t.Context(), "go", args...)
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	built, err := os.ReadDir(dir)
	if err != nil || len(built) != len(samples.Jobs())+1 {
		t.Fatalf("built %d functions for %d jobs, error %v", len(built), len(samples.Jobs()), err)
	}
	for _, function := range built {
		t.Run(function.Name(), func(t *testing.T) {
			var requests atomic.Int64
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				requests.Add(1)
				w.WriteHeader(http.StatusInternalServerError)
			}))
			defer server.Close()
			for i := range 2 {
				if err := initialize(t, filepath.Join(dir, function.Name()), map[string]string{
					"AWS_LAMBDA_FUNCTION_NAME": function.Name(), "AWS_LAMBDA_LOG_STREAM_NAME": fmt.Sprintf("stream-%d", i),
					"AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": "local", "AWS_SECRET_ACCESS_KEY": "local", "AWS_ENDPOINT_URL": server.URL,
					"SOLOTICK_LOCK_TABLE": "locks", "SOLOTICK_EVENT_BUS": "jobs", "SOLOTICK_ORDERS_TABLE": "orders", "SOLOTICK_REPORTS_TABLE": "reports",
					"SOLOTICK_CACHE_SOURCE": server.URL, "SOLOTICK_CACHE_TARGET": server.URL,
				}); err != nil {
					t.Error(err)
				}
			}
			if n := requests.Load(); n != 0 {
				t.Errorf("%d requests", n)
			}
		})
	}
}

// initialize starts a function, lets it poll for an invocation briefly, and kills it.
func initialize(t *testing.T, bootstrap string, env map[string]string) error {
	t.Helper()
	ready := make(chan struct{}, 1)
	runtime := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/invocation/next") {
			ready <- struct{}{}
			<-r.Context().Done()
		}
	}))
	defer runtime.Close()
	var out strings.Builder
	cmd := exec.CommandContext(t.Context(), bootstrap)
	cmd.Stdout, cmd.Stderr = &out, &out
	cmd.Env = []string{"AWS_LAMBDA_RUNTIME_API=" + strings.TrimPrefix(runtime.URL, "http://")}
	for name, value := range env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	waitLimit := time.NewTimer(20 * time.Second)
	defer waitLimit.Stop()
	select {
	case <-ready:
		time.Sleep(200 * time.Millisecond) // allow time for any background requests
	case err := <-ended:
		return fmt.Errorf("the function exited during init: %w\n%s", err, out.String())
	case <-waitLimit.C:
		_ = cmd.Process.Kill()
		<-ended
		return fmt.Errorf("the function never polled for an invocation:\n%s", out.String())
	}
	if err := cmd.Process.Kill(); err != nil {
		return err
	}
	<-ended
	return nil
}
