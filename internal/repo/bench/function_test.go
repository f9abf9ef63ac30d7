//go:build bench

package bench

import (
	"bytes"
	"fmt"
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

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// sessions is how often everything about processes is measured anew; the figure
// is the middle one.
const sessions = 3

// starts is how often a session starts each function. Starts vary so much that with a few
// dozen a function differs from itself by more than the goals allow.
const starts = 150

// TestLockInAFunction adds the lock to a Lambda function that sends the same two
// writes without it. What two requests cost is the network's and the SDK's, and
// the same on both sides; the line without a goal tells the whole.
func TestLockInAFunction(t *testing.T) {
	s, env := newService(t)
	nothing, plain, locked := build(t, handler("nothing")), build(t, handler("plain")), build(t, handler("locked"))
	more := size(t, locked) - size(t, plain)
	report(t, row{
		11, "the lock in a function: size of the binary", "≤ +0.15 MiB",
		fmt.Sprintf("%+.3f MiB (of %.2f)", more, size(t, plain)), check(more <= 0.15),
	})
	names := []string{"nothing", "plain", "again", "locked"}
	s.create("nothing", nothing, nil)
	s.create("plain", plain, env)
	s.create("again", build(t, handler("plain")), env) // a file of its own: two processes of one share what the processor has cached
	s.create("locked", locked, env)

	var init, same, base []float64
	for range sessions {
		all := samples(starts, names[1:], s.init)
		init = append(init, median(all["locked"])/median(all["plain"]))
		same = append(same, median(all["again"])/median(all["plain"]))
		base = append(base, median(all["plain"]))
	}
	ratio := median(init)
	report(t, row{
		11, "  init, of a function that has a DynamoDB client", "≤ 1.05",
		fmt.Sprintf("%.3f (of %.1f ms; sessions %.3f)", ratio, median(base)/1e6, init), check(ratio <= 1.05),
	})
	report(t, row{11, "  control: the function without the lock against itself", "", fmt.Sprintf("%.3f (sessions %.3f)", median(same), same), control})
	s.compareWarm(names)
}

// compareWarm compares warm invocations. Where the pages of a process happen to lie in memory
// decides how much of it stays cached, and is good for 50 µs: hence many processes, and both
// copies of the function without the lock as the measure.
func (s *service) compareWarm(names []string) {
	s.t.Helper()
	var more, quiet, same, whole, base []float64
	for range 5 * sessions {
		s.restart(names)
		all := samples(100, names, s.invoke)
		plain := (median(all["plain"]) + median(all["again"])) / 2
		more = append(more, (median(all["locked"])-plain)/1e3)
		quiet = append(quiet, (percentile10(all["locked"])-(percentile10(all["plain"])+percentile10(all["again"]))/2)/1e3)
		same = append(same, (median(all["again"])-median(all["plain"]))/1e3)
		whole = append(whole, (median(all["locked"])-median(all["nothing"]))/1e3)
		base = append(base, plain/1e3)
	}
	d := median(more)
	report(s.t, row{
		11, "  warm invoke, of a function that sends the same two writes", "≤ +75 µs",
		fmt.Sprintf("%+.0f µs (of %.0f; sessions %+.0f)", d, median(base), more), check(d <= 75),
	})
	report(s.t, row{11, "  control: the function without the lock against itself", "", fmt.Sprintf("%+.0f µs (sessions %+.0f)", median(same), same), control})
	report(s.t, row{11, "  the quickest tenth, which a busy machine has disturbed least", "", fmt.Sprintf("%+.0f µs (sessions %+.0f)", median(quiet), quiet), control})
	report(s.t, row{11, "  the whole lock, two requests over loopback included", "", fmt.Sprintf("%+.0f µs (sessions %+.0f)", median(whole), whole), control})
}

// restart gives each function a new process for a session, and warms up its caches and
// connection.
func (s *service) restart(names []string) {
	s.t.Helper()
	for _, name := range names {
		for _, e := range s.Environments(name) {
			_ = s.Kill(e.ID) // one that ends already is no harm
		}
	}
	samples(50, names, s.invoke)
}

// TestInitOfTheFunctions compares the start of the deployed functions with that
// of a handler that does nothing.
func TestInitOfTheFunctions(t *testing.T) {
	s, env := newService(t)
	nothing := build(t, handler("nothing"))
	s.create("nothing", nothing, nil)
	s.create("again", build(t, handler("nothing")), nil) // likewise
	var jobs []string
	for _, spec := range functions.Jobs() {
		jobs = append(jobs, spec.Name)
		s.create(spec.Name, build(t, "functions/"+spec.Name), env)
	}
	ratios, base := map[string][]float64{}, []float64{}
	for range sessions {
		all := samples(starts, append([]string{"nothing", "again"}, jobs...), s.init)
		for name := range all {
			ratios[name] = append(ratios[name], median(all[name])/median(all["nothing"]))
		}
		base = append(base, median(all["nothing"]))
	}
	for _, name := range jobs {
		ratio := median(ratios[name])
		report(t, row{
			12, fmt.Sprintf("init of %s against a function that does nothing", name), "≤ 1.70",
			fmt.Sprintf("%.3f (of %.1f ms; sessions %.3f)", ratio, median(base)/1e6, ratios[name]), check(ratio <= 1.7),
		})
	}
	report(t, row{12, "  control: the function that does nothing against itself", "", fmt.Sprintf("%.3f (sessions %.3f)", median(ratios["again"]), ratios["again"]), control})
}

// service runs bootstraps as real processes behind the Runtime API, against the
// in-memory endpoint over loopback.
type service struct {
	*lambda.Service
	t *testing.T

	mu      sync.Mutex
	started map[string]time.Time // by environment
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

// observe notes how long an init took: from before the fork to the first request
// for an invocation.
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

// create adds a function. Two names may share a bootstrap: then one of them is
// the other's control.
func (s *service) create(name, bootstrap string, env map[string]string) {
	s.t.Helper()
	if err := s.Create(lambda.Function{Name: name, Bootstrap: bootstrap, Env: env}); err != nil {
		s.t.Fatal(err)
	}
}

// init starts a new process of a function, and ends it again. The event is one
// that a job refuses before it sends anything.
func (s *service) init(name string) time.Duration {
	s.t.Helper()
	res, err := s.Invoke(s.t.Context(), name, []byte(`"only to see the process start"`))
	if err != nil {
		s.t.Fatal(err)
	}
	if err := s.Kill(res.Environment); err != nil {
		s.t.Fatalf("%s: %v, after the answer %s", name, err, res.Payload)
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

// invoke is how long a warm process takes from the hand-over to its answer.
func (s *service) invoke(name string) time.Duration {
	s.t.Helper()
	res, err := s.Invoke(s.t.Context(), name, []byte(`{}`))
	if err != nil || res.FunctionError != "" {
		s.t.Fatalf("%s: %v, %s", name, err, res.Payload)
	}
	return res.Duration
}

// samples calls measure for all names, each round in an order of its own, and returns the
// durations by name: what the machine does meanwhile meets them alike, and so does what the
// one before has left in the processor's caches.
func samples(rounds int, names []string, measure func(name string) time.Duration) map[string][]float64 {
	all := map[string][]float64{}
	for range rounds {
		for _, i := range rand.Perm(len(names)) {
			all[names[i]] = append(all[names[i]], float64(measure(names[i])))
		}
	}
	return all
}

// root is the folder of the module: the benchmark may be started in another.
func root(t *testing.T) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "env", "GOMOD").Output()
	if err != nil {
		t.Fatalf("go env GOMOD: %v", err)
	}
	return filepath.Dir(strings.TrimSpace(string(out)))
}

// buildCommand is the command that the Makefile builds a deployed function by,
// taken from there so that the two cannot differ.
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
	t.Fatalf("no line of the Makefile begins with %q, which says how a function is built", variable)
	return ""
}

// build builds a package of the module as a function is built, and returns the
// bootstrap.
func build(t *testing.T, pkg string) string {
	t.Helper()
	root := root(t)
	bootstrap := filepath.Join(t.TempDir(), "bootstrap")
	cmd := exec.CommandContext(t.Context(), "sh", "-c", buildCommand(t, root)+` -o "$0" "$1"`, bootstrap, "./"+pkg)
	cmd.Dir = root
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &said, &said
	if err := cmd.Run(); err != nil {
		t.Fatalf("build %s: %v\n%s", pkg, err, said.Bytes())
	}
	return bootstrap
}

// size is that of a file in MiB.
func size(t *testing.T, path string) float64 {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return float64(info.Size()) / (1 << 20)
}

// handler is the package of a program that is only measured.
func handler(name string) string { return fmt.Sprintf("internal/repo/bench/handlers/%s", name) }

// unlogged drops the log of requests, which would grow from session to session, and the
// endpoint's garbage collection with it.
type unlogged struct{ *dynamotest.DB }

func (f unlogged) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.DB.ServeHTTP(w, r)
	f.ResetRequests()
}
