//go:build bench

package bench

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
)

// aHandler does nothing, in Python.
const aHandler = "def handler(event, context):\n    return None\n"

// TestWrapper compares a function in Python with itself behind the wrapper. What the lock's
// two requests cost is that of two writes by the SDK, in a function in Go.
func TestWrapper(t *testing.T) {
	s, env := newService(t)
	runtime := strings.Fields(os.Getenv("RUNTIME_PYTHON"))
	if len(runtime) == 0 {
		t.Fatal("RUNTIME_PYTHON is not set: start this by `make bench`")
	}
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, "app.py"), []byte(aHandler), 0o600); err != nil {
		t.Fatal(err)
	}
	runtime = append(runtime, "app.handler")
	wrapper := build(t, "cmd/solotick-wrapper")
	env = maps.Clone(env)
	env["SOLOTICK_SPEC"] = `{"name": "wrapped"}`
	for name, command := range map[string][]string{"alone": runtime, "again": runtime, "wrapped": append([]string{wrapper}, runtime...)} {
		if err := s.Create(lambda.Function{Name: name, Bootstrap: command[0], Args: command[1:], Root: root, Handler: "app.handler", Env: env, Timeout: 5 * time.Minute}); err != nil {
			t.Fatal(err)
		}
	}
	s.create("nothing", build(t, handler("nothing")), nil)
	s.create("plain", build(t, handler("plain")), env)

	var init, same, base, more, whole, requests []float64
	for range sessions {
		all := samples(starts, []string{"alone", "again", "wrapped"}, s.init)
		alone := median(all["alone"])
		init, same, base = append(init, median(all["wrapped"])/alone), append(same, median(all["again"])/alone), append(base, alone/1e6)

		names := []string{"alone", "wrapped", "nothing", "plain"}
		s.restart(names)
		all = samples(300, names, s.invoke)
		two := median(all["plain"]) - median(all["nothing"])
		added := median(all["wrapped"]) - median(all["alone"])
		more, whole, requests = append(more, (added-two)/1e6), append(whole, added/1e6), append(requests, two/1e6)
	}
	report(t, row{
		16, "init of a function in Python, with the wrapper against without", "≤ 1.10",
		fmt.Sprintf("%.3f (of %.0f ms; sessions %.3f)", median(init), median(base), init), check(median(init) <= 1.1),
	})
	report(t, row{16, "  control: the function without the wrapper against itself", "", fmt.Sprintf("%.3f (sessions %.3f)", median(same), same), control})
	report(t, row{
		16, "  warm invoke, without what two requests cost", "≤ +2.0 ms",
		fmt.Sprintf("%+.2f ms (sessions %+.2f)", median(more), more), check(median(more) <= 2),
	})
	report(t, row{16, "  the whole, two requests over loopback included", "", fmt.Sprintf("%+.2f ms (of which requests %.2f)", median(whole), median(requests)), control})
}
