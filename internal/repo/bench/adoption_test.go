//go:build bench && linux

package bench

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
)

// httpRequest is an event from API Gateway, which takes no lock. An attempt to take one would fail
// the invocation.
const httpRequest = `{"version": "2.0", "routeKey": "GET /", "rawPath": "/", "headers": {"host": "example.com"}, "requestContext": {"http": {"method": "GET", "path": "/"}}}`

// adoption is an empty function without and with solotick.
type adoption struct {
	language       string
	alone, adopted []string // commands
	code           string   // the executable that contains solotick
	withoutTLS     bool     // the function loads no root certificates
}

// addedMiB returns what solotick adds to a figure of the function's first process. With the
// layer, that process is the wrapper, which runs in addition to the runtime.
func (a adoption) addedMiB(alone, adopted float64) float64 {
	if len(a.adopted) > 1 {
		return adopted
	}
	return adopted - alone
}

// TestAdoption measures what solotick adds to the cold start of an existing function, and to an
// event that takes no lock.
func TestAdoption(t *testing.T) {
	root := t.TempDir()
	for name, source := range map[string]string{"app.py": emptyHandler, "app.mjs": "export async function handler() {}\n"} {
		if err := os.WriteFile(filepath.Join(root, name), []byte(source), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	wrapper := build(t, "cmd/solotick-wrapper")
	withLayer := func(language, variable string) adoption {
		runtime := append(runtimeCommand(t, variable), "app.handler")
		return adoption{language: language, alone: runtime, adopted: append(layerLauncher(wrapper), runtime...), code: wrapper}
	}
	goAlone := []string{build(t, "internal/repo/bench/nothing")}
	goWrapped := []string{build(t, "internal/repo/bench/testdata/wrapped")}
	for _, a := range []adoption{
		withLayer("Python", "RUNTIME_PYTHON"),
		withLayer("Node.js", "RUNTIME_NODEJS"),
		{language: "Go", alone: goAlone, adopted: goWrapped, code: goWrapped[0]},
		// A Go function that sends HTTPS requests loads the root certificates anyway.
		{language: "Go (without root certificates)", alone: goAlone, adopted: goWrapped, code: goWrapped[0], withoutTLS: true},
	} {
		a.measure(t, root)
	}
}

func (a adoption) measure(t *testing.T, root string) {
	t.Helper()
	s, _ := newService(t)
	table := httptest.NewUnstartedServer(http.NotFoundHandler())
	if a.withoutTLS {
		table.Start()
	} else {
		table.StartTLS() // so that the function loads the root certificates, as it does on Lambda
	}
	defer table.Close()
	env := map[string]string{"SOLOTICK_SPEC": "{}", "SOLOTICK_LOCK_TABLE": lockTable, "DYNAMODB_ENDPOINT": table.URL}
	for name, command := range map[string][]string{"alone": a.alone, "adopted": a.adopted} {
		if err := s.Create(lambda.Function{Name: name, Bootstrap: command[0], Args: command[1:], Root: root, Handler: "app.handler", Env: env, Timeout: time.Minute}); err != nil {
			t.Fatal(err)
		}
	}
	names, memory := []string{"alone", "adopted"}, map[string][]float64{}
	cold := samples(scaled(50, 1), names, func(name string) time.Duration {
		res := s.invoke(name, httpRequest)
		memory[name] = append(memory[name], s.memoryMiB(name, res.Environment, residentKiB))
		return s.stop(name, res) + res.Duration
	})
	warm := samples(scaled(1000, 3), names, func(name string) time.Duration { return s.invoke(name, httpRequest).Duration })

	alone, adopted := median(cold["alone"])/1e6, median(cold["adopted"])/1e6
	report(t, row{
		goal: usage, what: "adopted " + a.language + " function, cold start with an HTTP request", verdict: control,
		measured: fmt.Sprintf("%+.1f ms (%.1f ms without solotick), %+.1f MiB of code, %+.1f MiB of memory", adopted-alone, alone,
			a.addedMiB(size(t, a.alone[0]), size(t, a.code)), a.addedMiB(median(memory["alone"]), median(memory["adopted"]))),
	})
	report(t, row{
		goal: usage, what: "adopted " + a.language + " function, warm HTTP request", verdict: control,
		measured: fmt.Sprintf("%+.2f ms", (median(warm["adopted"])-median(warm["alone"]))/1e6),
	})
}

// pid returns the ID of an environment's first process.
func (s *service) pid(name, environment string) int {
	s.t.Helper()
	for _, e := range s.Environments(name) {
		if e.ID == environment {
			return e.PID
		}
	}
	s.t.Fatalf("environment %s has exited", environment)
	return 0
}

var (
	residentKiB = regexp.MustCompile(`VmRSS:\s*(\d+) kB`)
	peakKiB     = regexp.MustCompile(`VmHWM:\s*(\d+) kB`)
)

// memoryMiB returns the current or peak resident memory of an environment's first process.
func (s *service) memoryMiB(name, environment string, field *regexp.Regexp) float64 {
	s.t.Helper()
	pid := s.pid(name, environment)
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	found := field.FindSubmatch(status)
	if found == nil {
		s.t.Fatalf("read the memory of process %d: %v", pid, err)
	}
	kib, err := strconv.ParseFloat(string(found[1]), 64)
	if err != nil {
		s.t.Fatal(err)
	}
	return kib / 1024
}
