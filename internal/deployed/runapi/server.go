package runapi

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit/singleton"
)

const (
	// maxBody is the longest request: DynamoDB's own limit.
	maxBody = 16 << 20
	// maxRequests is how many requests are served at once.
	maxRequests = 1000
	// drainTimeout is how long requests that are under way when their run ends may take.
	drainTimeout = 500 * time.Millisecond
)

// Config is what a [Server] needs to know.
type Config struct {
	// Client is the lock's own client for DynamoDB. What is not a write goes to the same
	// endpoint, signed with the same credentials.
	Client *dynamodb.Client
	// Fence sends every DynamoDB client of the child through the server.
	Fence bool
	// Unfenced are the writes that go to DynamoDB without the held check, by the names
	// that [Config.SetFence] takes.
	Unfenced []string
	// Logger gets each write that was refused because of the run or the fence: the child may
	// not log it. nil: nothing is logged.
	Logger *slog.Logger
	// MaxConnections limits open connections; further clients wait. Zero means no limit.
	MaxConnections int
}

// Server is the address of a run. It is safe for concurrent use.
type Server struct {
	cfg      Config
	upstream *upstream
	path     string // begins with a slash and ends without one
	url      string

	server      *http.Server
	serving     sync.WaitGroup
	slots       chan struct{}    // one for each request that is served
	connections *connectionLimit // nil: no limit

	bypass    atomic.Bool
	fenceUsed atomic.Bool

	mu      sync.Mutex
	current *activeRun // nil: no run is under way
}

// Listen starts a server on a free port of 127.0.0.1. Until [Server.Serve] is called it
// only reads. The server ends by [Server.Close], and not with ctx.
func Listen(ctx context.Context, cfg Config) (*Server, error) {
	if cfg.Client == nil {
		return nil, errors.New("runapi: no client for DynamoDB: pass the lock's own")
	}
	if err := cfg.checkEndpoints(); err != nil {
		return nil, err
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp4", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("runapi: no port for the run's address: %w", err)
	}
	path := "/" + rand.Text()
	s := &Server{
		cfg: cfg, upstream: &upstream{cfg.Client.Options()}, path: path, url: "http://" + listener.Addr().String() + path,
		slots: make(chan struct{}, maxRequests),
	}
	s.server = &http.Server{Handler: s, ReadHeaderTimeout: 10 * time.Second, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)}
	if cfg.MaxConnections > 0 {
		s.connections = newConnectionLimit(listener, cfg.MaxConnections)
		listener, s.server.ConnState = s.connections, s.connections.track
	}
	s.serving.Go(func() { _ = s.server.Serve(listener) }) // ends by Close
	return s, nil
}

// Close ends the server. Requests that are under way break off.
func (s *Server) Close() error {
	err := s.server.Close()
	s.serving.Wait()
	return err
}

// activeRun is one run while it is served.
type activeRun struct {
	run    *singleton.Run
	ctx    context.Context // of the requests for the run, which end with it and not with their connections
	calls  sync.WaitGroup
	tokens tokens
	fenced atomic.Int64 // DynamoDB requests that reached the fence
}

// Serve takes requests for a run, until end is called: outside of that nothing is
// written. Runs are served one after the other. end waits for what is under way, up to
// half a second, and breaks off what is left, so that nothing uses the run when its work
// has returned. It may be called again.
func (s *Server) Serve(run *singleton.Run) (end func()) {
	ctx, cancel := context.WithCancel(context.Background())
	current := &activeRun{run: run, ctx: ctx}
	s.mu.Lock()
	s.current = current
	s.mu.Unlock()
	return sync.OnceFunc(func() {
		s.mu.Lock()
		if s.current == current {
			s.current = nil
		}
		s.mu.Unlock()
		defer time.AfterFunc(drainTimeout, cancel).Stop()
		current.calls.Wait()
		s.reportFence(current)
		cancel()
	})
}

// acquireRun returns the run that a request is for, nil for none, and what to call when the
// request is answered.
func (s *Server) acquireRun() (run *activeRun, leave func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == nil {
		return nil, func() {}
	}
	s.current.calls.Add(1)
	return s.current, s.current.calls.Done
}

// ServeHTTP answers one request. It does not redirect: to an SDK that is an error.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if s.connections.crowded() {
		w.Header().Set("Connection", "close")
	}
	path, ours := strings.CutPrefix(r.URL.Path, s.path)
	if !ours || path != "" && path[0] != '/' {
		http.Error(w, "solotick: there is nothing at this address: the run's is in the variable "+variable, http.StatusNotFound)
		return
	}
	select {
	case s.slots <- struct{}{}:
		defer func() { <-s.slots }()
	default:
		s.writeError(w, r, refusal("ThrottlingException", fmt.Sprintf("more than %d requests at once: try again", maxRequests)))
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	if _, long := errors.AsType[*http.MaxBytesError](err); long {
		s.writeError(w, r, refusal("SerializationException", "the request has more than 16 MB, which DynamoDB does not take"))
		return
	}
	if err != nil {
		return // the sender is gone
	}
	if err := s.answer(w, r, strings.Trim(path, "/"), body); err != nil {
		s.writeError(w, r, err)
	}
}

// answer serves a path below the address. The caller answers with the error.
func (s *Server) answer(w http.ResponseWriter, r *http.Request, at string, body []byte) error {
	operation, err := s.operation(r)
	if err != nil {
		return err
	}
	at, cursor, _ := strings.Cut(at, "/")
	switch at {
	case "":
		return s.dynamoDB(w, r, operation, body)
	case "run", "commit", "checkpoint", "count":
	default:
		return refusal("UnknownOperationException", fmt.Sprintf("there is no %q at the run's address: expected run, commit, checkpoint, count, or nothing for DynamoDB", at))
	}
	want := http.MethodPost
	if at == "run" {
		want = http.MethodGet
	}
	if r.Method != want {
		return refusal("UnknownOperationException", fmt.Sprintf("%s %s: expected %s", r.Method, at, want))
	}
	if operation != "" && operation != "TransactWriteItems" {
		return refusal("UnknownOperationException", fmt.Sprintf("%s was sent to %s, which takes TransactWriteItems only: use a client with another endpoint for the rest", operation, at))
	}
	if region := s.otherRegion(r); region != "" {
		return invalid(fmt.Sprintf("the request is for Region %s and the run's lock is in %s, which no transaction spans", region, s.upstream.Region))
	}
	run, leave := s.acquireRun()
	defer leave()
	if run == nil {
		return errNoRun
	}
	out, err := run.serve(at, cursor, body)
	if err != nil {
		return err
	}
	write(w, http.StatusOK, out)
	return nil
}

const (
	// variable has the address for the child.
	variable = "SOLOTICK_RUN"
	// FenceVariable has what [Config.SetFence] takes.
	FenceVariable = "SOLOTICK_FENCE"
	// FenceWant says what that is, as part of a sentence.
	FenceWant = `"dynamodb", which sends the program's own DynamoDB clients through the lock, and behind commas what may be written without it, such as "dynamodb,ReturnValues"`

	ignoresEndpoints = "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"
)

// Variable returns the environment entry with the server's URL, which is unique to this server.
func (s *Server) Variable() string { return variable + "=" + s.url }

// Environ returns the variables that the child needs besides those of this process. They
// come behind them: of two with one name, the last counts.
func (s *Server) Environ() []string {
	env := []string{s.Variable()}
	if s.cfg.Fence {
		env = append(env, "AWS_ENDPOINT_URL_DYNAMODB="+s.url)
	}
	return append(env, noProxy(os.Getenv)...)
}

// noProxy keeps requests for this machine away from a proxy, which some clients would
// send them to.
func noProxy(getenv func(string) string) (env []string) {
	proxied := func(name string) bool { return getenv(name) != "" || getenv(strings.ToLower(name)) != "" }
	if !proxied("HTTP_PROXY") && !proxied("ALL_PROXY") {
		return nil
	}
	for _, name := range []string{"no_proxy", "NO_PROXY"} {
		if set := getenv(name); set != "" {
			env = append(env, name+"="+set+",127.0.0.1")
		}
	}
	if env == nil {
		env = []string{"NO_PROXY=127.0.0.1"}
	}
	return env
}

// checkEndpoints refuses a fence that the child's SDK would walk past.
func (c *Config) checkEndpoints() error {
	if set := os.Getenv(ignoresEndpoints); c.Fence && strings.EqualFold(set, "true") {
		return fmt.Errorf("%s is %q, so the program's AWS SDK would not find the fence that %s asks for: remove one of the two", ignoresEndpoints, set, FenceVariable)
	}
	return nil
}

// SetFence reads the value of [FenceVariable]; "" is no fence. Its error need not repeat
// [FenceWant].
func (c *Config) SetFence(value string) error {
	c.Fence, c.Unfenced = false, nil
	if value == "" {
		return nil
	}
	service, unfenced, _ := strings.Cut(value, ",")
	if strings.TrimSpace(service) != "dynamodb" {
		return errors.New(`it does not begin with "dynamodb"`)
	}
	c.Fence = true
	for name := range strings.SplitSeq(unfenced, ",") {
		name = strings.TrimSpace(name)
		if name == "" {
			continue
		}
		if !slices.Contains(strings.Fields(unfenceable), name) {
			return fmt.Errorf("%q is nothing that can do without the fence: expected some of %s", name, strings.Join(strings.Fields(unfenceable), ", "))
		}
		c.Unfenced = append(c.Unfenced, name)
	}
	return nil
}
