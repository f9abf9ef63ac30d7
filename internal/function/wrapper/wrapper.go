package wrapper

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/solotick/solotick/internal/base/loopback"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/function/adopt"
	"github.com/solotick/solotick/internal/function/runapi"
	"github.com/solotick/solotick/internal/function/runtimeapi"
	"github.com/solotick/solotick/internal/function/wiring"
)

const (
	runtimeAPI = "AWS_LAMBDA_RUNTIME_API"
	// Other is the variable that names a second wrapper. That wrapper starts first, so that
	// its Runtime API proxy, if any, is between Lambda and solotick.
	Other = "SOLOTICK_WRAPPER"

	configurationError = "Solotick.Configuration"
	// maxConnections limits connections to the run API, so that some of Lambda's 1,024 file
	// descriptors stay free for lease renewals. Each connection can use two descriptors: one for
	// the client and one for DynamoDB.
	maxConnections = 400
)

// Main runs the wrapper and returns its exit code. The command argument is the runtime's command
// line and must be a suffix of os.Args.
func Main(command []string) int {
	code, err := run(command)
	if err != nil {
		_, _ = fmt.Fprintln(os.Stderr, "solotick:", err)
	}
	return code
}

func run(command []string) (code int, err error) {
	command, err = restoreRuntime(command)
	if err != nil {
		return 1, err
	}
	if len(command) == 0 {
		return 2, errors.New("the runtime's command line is missing: set AWS_LAMBDA_EXEC_WRAPPER=/opt/solotick in the function's environment, or prepend this binary to the image's entry point")
	}
	if other := os.Getenv(Other); other != "" && other != describe.WrapperPath {
		return 127, execOther(other, command)
	}
	if variables := adopt.Environment(); adopt.UnderWrapper(variables) || adopt.SAMLocal(variables) {
		return 127, execRuntime(command)
	}
	address := os.Getenv(runtimeAPI)
	if address == "" {
		return 2, fmt.Errorf("%s is not set: the wrapper runs only in Lambda; elsewhere, use `solotick exec`", runtimeAPI)
	}
	return serve(command, runtimeapi.NewClient(address))
}

// wrapper holds the state of one execution environment.
type wrapper struct {
	command []string // the runtime's command line
	runner  *adopt.Runner
	lambda  *runtimeapi.Client
	api     *runtimeapi.Server // Runtime API proxy
	runAPI  *runapi.Server     // run API for the handler
	runtime *process
	restart bool  // the next event needs a new runtime
	stuck   error // set if the runtime could not be killed

	onLambda bool // false in an emulator

	initTime    time.Duration // duration of initialization; zero after a runtime's first event
	startErr    error         // why the runtime failed before it requested an event
	startMarker string        // the file of markStart, if any
}

// serve starts the runtime and handles events until the environment must shut down.
func serve(command []string, lambda *runtimeapi.Client) (code int, err error) {
	began := time.Now()
	w := &wrapper{command: command, lambda: lambda}
	if err := w.open(); err != nil {
		return 1, w.failInit(configurationError, fmt.Errorf("the function cannot start as a job: %w", err))
	}

	repeated := w.markStart()
	if err := w.startRuntime(repeated); err != nil {
		return 1, w.failInit("Runtime.InvalidEntrypoint", err)
	}
	wiring.LoadRoots(w.runner.Client) // while the runtime initializes, to shorten the cold start
	w.awaitStart(began)
	if w.startErr != nil && !repeated {
		return w.runtime.code, w.startErr
	}

	for err == nil {
		err = w.serveNext()
		w.initTime = 0
	}

	if w.stuck != nil {
		return 1, err
	}
	exited := w.runtime.exited()
	w.runtime.kill() // even an exited runtime may have left processes
	if exited {
		return w.runtime.code, err
	}
	return 1, err
}

// open reads the environment and starts the run API, which lasts as long as the process. An
// adopted function also starts with invalid settings, so that its other triggers keep working.
func (w *wrapper) open() error {
	variables := adopt.Environment()
	w.onLambda = adopt.OnLambda(variables)
	s, errs := parseSettings(variables, w.onLambda)
	w.runner = &adopt.Runner{Config: s.config, Variables: s.variables, Client: wiring.ClientFrom(s.variables), Logger: wiring.RunLogger()}
	err := errors.Join(errs...)
	if err == nil {
		_, err = w.runner.App(s.config.Settings.WithDefaults().Lease)
	}
	if err != nil && s.config.Named() {
		return err
	}
	w.runner.Invalid = err
	s.api.Fence = s.api.Fence && err == nil
	s.api.Client = w.runner.Client
	s.api.Logger = w.runner.Logger
	s.api.MaxConnections = maxConnections
	w.runAPI, err = runapi.Listen(context.Background(), s.api)
	return err
}

// startRuntime starts the function's runtime with a new Runtime API server. On the old server,
// a pending request from the previous runtime could receive the next event.
//
// If holdInitError is true, the wrapper receives the runtime's init error instead of Lambda.
func (w *wrapper) startRuntime(holdInitError bool) error {
	listener, err := new(net.ListenConfig).Listen(context.Background(), "tcp4", "127.0.0.1:0")
	if err != nil {
		return err
	}

	w.runAPI.Bypass(!w.runner.Config.Named()) // an adopted function may write during initialization
	environ := slices.Concat(os.Environ(), w.runAPI.Environ(), []string{runtimeAPI + "=" + listener.Addr().String()})
	runtime, err := start(w.command, environ, w.runAPI.Variable())
	if err != nil {
		return errors.Join(fmt.Errorf("the function's runtime cannot be started: %w", err), listener.Close())
	}

	limit := int64(runtimeapi.MaxResponse)
	if !w.runner.Config.Named() {
		limit = runtimeapi.MaxPayload
	}
	w.runtime = runtime
	w.api = runtimeapi.NewServer(w.lambda, limit)
	if holdInitError {
		w.api.HoldInitError()
	}
	w.restart = false

	server := &http.Server{Handler: w.api, ReadHeaderTimeout: time.Minute, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)}
	if !w.onLambda { // a browser may run on this machine
		server.Handler = loopback.GuardAPI(w.api)
	}
	go func() { _ = server.Serve(listener) }()
	context.AfterFunc(runtime.ended, func() { _ = server.Close() })
	return nil
}

// failInit reports an init error to Lambda and returns it.
func (w *wrapper) failInit(kind string, cause error) error {
	return errors.Join(cause, w.lambda.FailInit(context.Background(), runtimeapi.NewFailure(kind, cause.Error())))
}
