//go:build bench

package bench

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/lockkit"
)

// emptyHandler is an empty Python handler.
const emptyHandler = "def handler(event, context):\n    return None\n"

// TestWrapper measures the time that the wrapper adds to a Python function. The performance goal
// excludes the requests that acquire and release the lock, so the test times them separately.
func TestWrapper(t *testing.T) {
	s, env := newService(t)
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, "app.py"), []byte(emptyHandler), 0o600); err != nil {
		t.Fatal(err)
	}
	runtime := append(runtimeCommand(t, "RUNTIME_PYTHON"), "app.handler")
	wrapper := build(t, "cmd/solotick-wrapper")
	env = maps.Clone(env)
	env["SOLOTICK_SPEC"] = `{"name": "wrapped"}`
	for name, command := range map[string][]string{"alone": runtime, "wrapped": append([]string{wrapper}, runtime...)} {
		if err := s.Create(lambda.Function{Name: name, Bootstrap: command[0], Args: command[1:], Root: root, Handler: "app.handler", Env: env, Timeout: 5 * time.Minute}); err != nil {
			t.Fatal(err)
		}
	}
	locks, err := lockkit.New(loopbackClient(env["DYNAMODB_ENDPOINT"]), lockTable)
	if err != nil {
		t.Fatal(err)
	}
	warm := samples(scaled(1000, 3), []string{"alone", "wrapped", "requests"}, func(name string) time.Duration {
		if name != "requests" {
			return s.invoke(name, `{}`).Duration
		}
		start := time.Now()
		if err := acquireAndRelease(t.Context(), locks, lockLease); err != nil {
			t.Fatal(err)
		}
		return time.Since(start)
	})
	total := (median(warm["wrapped"]) - median(warm["alone"])) / 1e6
	added := total - median(warm["requests"])/1e6
	report(t, row{
		goalWrapper, "warm Python invocation, excluding the two lock requests", "≤ +2.0 ms",
		fmt.Sprintf("%+.2f ms (%+.2f ms including them)", added, total), check(added <= 2),
	})
}
