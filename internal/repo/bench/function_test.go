//go:build bench

package bench

import (
	"bytes"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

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
	if err := dynamotest.CreateTable(t.Context(), db.Client(), lockTable, "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	endpoint := httptest.NewServer(unlogged{db})
	s := &service{t: t, started: map[string]time.Time{}, inits: map[string]time.Duration{}}
	s.Service = lambda.New(lambda.Options{Observer: s.observe})
	t.Cleanup(func() {
		s.Close()
		endpoint.Close()
	})
	return s, map[string]string{"SOLOTICK_LOCK_TABLE": lockTable, "DYNAMODB_ENDPOINT": endpoint.URL}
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

// invoke delivers an event, and fails the test if the function fails.
func (s *service) invoke(name, event string) lambda.Result {
	s.t.Helper()
	res, err := s.Invoke(s.t.Context(), name, []byte(event))
	if err != nil || res.FunctionError != "" {
		s.t.Fatalf("%s: %v, %s", name, err, res.Payload)
	}
	return res
}

// runtimeCommand returns the command that starts a runtime interface client.
func runtimeCommand(t *testing.T, variable string) []string {
	t.Helper()
	command := strings.Fields(os.Getenv(variable))
	if len(command) == 0 {
		t.Fatalf("%s is not set: run `make bench`", variable)
	}
	return command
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
