//go:build bench

package bench

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// TestFunctionSizeAndInit reports the binary size and init time of each sample job, and of an empty
// function for comparison.
func TestFunctionSizeAndInit(t *testing.T) {
	s, env := newService(t)
	binaries := map[string]string{"empty": build(t, "internal/repo/bench/nothing")}
	for _, spec := range functions.Jobs() {
		binaries[spec.Name] = build(t, "functions/"+spec.Name)
	}
	names := slices.Sorted(maps.Keys(binaries))
	for _, name := range names {
		if err := s.Create(lambda.Function{Name: name, Bootstrap: binaries[name], Env: env}); err != nil {
			t.Fatal(err)
		}
	}
	inits := samples(scaled(50, 1), names, s.init)
	for _, name := range names {
		report(t, row{usage, "function " + name, "", fmt.Sprintf("%.1f MiB, init %.1f ms", size(t, binaries[name]), median(inits[name])/1e6), control})
	}
}

// service runs bootstraps as real processes behind the Runtime API, against the
// in-memory endpoint over loopback.
type service struct {
	*lambda.Service
	t *testing.T

	mu      sync.Mutex
	started map[string]time.Time // start time of each execution environment
	inits   map[string]time.Duration
}

func newService(t *testing.T) (*service, map[string]string) {
	t.Helper()
	db := dynamotest.New()
	for _, table := range []string{lockTable, "orders", "reports"} {
		if err := dynamotest.CreateTable(t.Context(), db.Client(), table, "pk", "sk"); err != nil {
			t.Fatal(err)
		}
	}
	endpoint := httptest.NewServer(unlogged{db})
	s := &service{t: t, started: map[string]time.Time{}, inits: map[string]time.Duration{}}
	s.Service = lambda.New(lambda.Options{Observer: s.observe})
	t.Cleanup(func() {
		s.Close()
		endpoint.Close()
	})
	return s, map[string]string{
		"SOLOTICK_LOCK_TABLE": lockTable, "SOLOTICK_ORDERS_TABLE": "orders", "SOLOTICK_REPORTS_TABLE": "reports",
		"SOLOTICK_CACHE_SOURCE": endpoint.URL + "/source", "SOLOTICK_CACHE_TARGET": endpoint.URL + "/target",
		"DYNAMODB_ENDPOINT": endpoint.URL,
	}
}

// observe records the init time, from just before the fork to the first poll for an
// invocation.
func (s *service) observe(e lambda.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch e.Kind {
	case lambda.EventStarting:
		s.started[e.Environment] = e.Time
	case lambda.EventInitDone:
		s.inits[e.Environment] = e.Time.Sub(s.started[e.Environment])
	default:
	}
}

// init starts and stops a function process and returns its init time. The event is invalid, so
// the job sends no requests.
func (s *service) init(name string) time.Duration {
	s.t.Helper()
	res, err := s.Invoke(s.t.Context(), name, []byte(`"only to see the process start"`))
	if err != nil {
		s.t.Fatal(err)
	}
	return s.stop(name, res)
}

// stop ends the process that returned res, and returns its init time.
func (s *service) stop(name string, res lambda.Result) time.Duration {
	s.t.Helper()
	if err := s.Kill(res.Environment); err != nil {
		s.t.Fatalf("%s: %v, after response %s", name, err, res.Payload)
	}
	if err := s.Idle(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	took, done := s.inits[res.Environment]
	if !done {
		s.t.Fatalf("%s did not finish its init: %s", name, res.Payload)
	}
	return took
}

// invoke returns the duration of a warm invocation.
func (s *service) invoke(name string) time.Duration {
	s.t.Helper()
	res, err := s.Invoke(s.t.Context(), name, []byte(`{}`))
	if err != nil || res.FunctionError != "" {
		s.t.Fatalf("%s: %v, %s", name, err, res.Payload)
	}
	return res.Duration
}

// samples measures each name once per round and returns the durations by name. The order
// changes every round, so background load and CPU caches affect all names equally.
func samples(rounds int, names []string, measure func(name string) time.Duration) map[string][]float64 {
	all, order := map[string][]float64{}, rand.New(rand.NewPCG(*seed, 2))
	for range rounds {
		for _, i := range order.Perm(len(names)) {
			all[names[i]] = append(all[names[i]], float64(measure(names[i])))
		}
	}
	return all
}

// root returns the module's root directory.
func root(t *testing.T) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "env", "GOMOD").Output()
	if err != nil {
		t.Fatalf("go env GOMOD: %v", err)
	}
	return filepath.Dir(strings.TrimSpace(string(out)))
}

// buildCommand reads the build command for Lambda functions from the Makefile, so that the
// benchmark measures the deployed binaries.
func buildCommand(t *testing.T, root string) string {
	t.Helper()
	makefile, err := os.ReadFile(filepath.Join(root, "Makefile"))
	if err != nil {
		t.Fatal(err)
	}
	const variable = "FUNCTION := "
	for line := range strings.Lines(string(makefile)) {
		if command, found := strings.CutPrefix(line, variable); found {
			return strings.TrimSpace(command)
		}
	}
	t.Fatalf("no Makefile line starts with %q", variable)
	return ""
}

// build compiles a package for Lambda and returns the binary's path. With -short, it uses the
// default flags to share the build cache.
func build(t *testing.T, pkg string) string {
	t.Helper()
	root := root(t)
	bootstrap := filepath.Join(t.TempDir(), "bootstrap")
	cmd := exec.CommandContext(t.Context(), "sh", "-c", scaled(buildCommand(t, root), "go build")+` -o "$0" "$1"`, bootstrap, "./"+pkg)
	cmd.Dir = root
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Run(); err != nil {
		t.Fatalf("build %s: %v\n%s", pkg, err, output.Bytes())
	}
	return bootstrap
}

// size returns a file's size in MiB.
func size(t *testing.T, path string) float64 {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return float64(info.Size()) / (1 << 20)
}

// unlogged discards the request log. A growing log would slow later samples through garbage
// collection.
type unlogged struct{ *dynamotest.DB }

func (f unlogged) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.DB.ServeHTTP(w, r)
	f.ResetRequests()
}
