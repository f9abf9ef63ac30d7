package wrapper

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strconv"
	"syscall"
	"time"

	"github.com/solotick/solotick/internal/deployed/runapi"
	"github.com/solotick/solotick/internal/deployed/runtimeapi"
	"github.com/solotick/solotick/internal/deployed/wiring"
	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const (
	runtimeAPI = "AWS_LAMBDA_RUNTIME_API"
	// Other is the variable that names another wrapper. It is started first, with this one
	// as a part of its command line: who gives a runtime an address of its own for events
	// must be asked for them by this one.
	Other = "SOLOTICK_WRAPPER"
)

// Main is a wrapper's program. command is the runtime's command line, and the end of the
// process's own. It returns the exit code.
func Main(command []string) int {
	code, err := run(command)
	if err != nil {
		_, _ = fmt.Fprintln(os.Stderr, "solotick:", err)
	}
	return code
}

func run(command []string) (code int, err error) {
	if len(command) == 0 {
		return 2, errors.New("the runtime's command line is missing: set AWS_LAMBDA_EXEC_WRAPPER=/opt/solotick in the function's environment, or in an image write this program in front of its entry point")
	}
	if other := os.Getenv(Other); other != "" {
		return 127, execOther(other)
	}
	address := os.Getenv(runtimeAPI)
	if address == "" {
		return 2, fmt.Errorf("%s is not set: this program runs in Lambda; elsewhere `solotick exec` runs a command alone", runtimeAPI)
	}
	return serve(command, runtimeapi.NewClient(address))
}

// execOther replaces this process by another wrapper, which comes back to this one.
func execOther(other string) error {
	self, err := os.Executable()
	if err == nil {
		err = os.Unsetenv(Other)
	}
	if err == nil {
		err = syscall.Exec(other, append([]string{other, self}, os.Args[1:]...), os.Environ())
	}
	return fmt.Errorf("%s is %q, which cannot be started (%w): expected the path of another wrapper", Other, other, err)
}

// wrapper is one environment of the function.
type wrapper struct {
	spec    job.Spec
	app     *wiring.App
	lambda  *runtimeapi.Client
	api     *runtimeapi.Server // of the runtime
	address *runapi.Server     // of the run, for the function's code
	runtime *process
	stuck   error // why the runtime goes on although it was killed; nil: it does not
}

// serve runs the function in front of its runtime until the environment has to end.
func serve(command []string, lambda *runtimeapi.Client) (code int, err error) {
	w := &wrapper{lambda: lambda, api: runtimeapi.NewServer(lambda)}
	environ, err := w.open()
	if err != nil {
		return 1, w.failInit("Solotick.Configuration", fmt.Errorf("the function cannot start as a job: %w", err))
	}
	if w.runtime, err = start(command, append(os.Environ(), environ...)); err != nil {
		return 1, w.failInit("Runtime.InvalidEntrypoint", fmt.Errorf("the function's runtime cannot be started: %w", err))
	}
	go w.runtime.forwardSignal(syscall.SIGTERM)
	for err == nil {
		err = w.serveNext()
	}
	if w.stuck != nil {
		return 1, err
	}
	exited := w.runtime.exited()
	w.runtime.kill() // also what one that has exited has left
	if exited {
		return w.runtime.code, err
	}
	return 1, err
}

// open reads the environment and makes all that stands between Lambda and the runtime. It
// returns the variables by which the runtime finds that. The servers end with the process.
func (w *wrapper) open() (environ []string, err error) {
	spec, address, err := configure(os.Getenv)
	client := wiring.Client()
	app, wrong := wiring.Load(client, nil, lockkit.WithSafetyMargin(margin(spec.WithDefaults().Lease)))
	if err := errors.Join(err, wrong); err != nil {
		return nil, err
	}
	w.spec, w.app = spec, app
	address.Client, address.Logger = client, app.Logger
	ctx := context.Background()
	if w.address, err = runapi.Listen(ctx, address); err != nil {
		return nil, err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp4", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	server := &http.Server{Handler: w.api, ReadHeaderTimeout: time.Minute, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)}
	go func() { _ = server.Serve(listener) }()
	return append(w.address.Environ(), runtimeAPI+"="+listener.Addr().String()), nil
}

// margin is the fraction of a lease before its end at which the runtime is killed. A process
// that is to end needs the processor for it, which others may have: a second is enough on a
// busy machine, and a short lease gives what it has without missing a renewal.
func margin(lease time.Duration) float64 {
	return min(max(float64(time.Second)/float64(lease), 0.1), 0.3)
}

// failInit tells Lambda why the environment cannot work, and returns that.
func (w *wrapper) failInit(kind string, why error) error {
	return errors.Join(why, w.lambda.FailInit(context.Background(), runtimeapi.NewFailure(kind, why.Error())))
}

// The variables that say what no job can run in, yet.
const (
	initialised = "AWS_LAMBDA_INITIALIZATION_TYPE"
	concurrency = "AWS_LAMBDA_MAX_CONCURRENCY"
)

// configure reads what the environment says, but for what package wiring does, and names
// everything in it that is wrong.
func configure(getenv func(string) string) (spec job.Spec, run runapi.Config, err error) {
	var faults []error
	fault := func(format string, args ...any) { faults = append(faults, fmt.Errorf(format, args...)) }
	if text := getenv(describe.Spec); text == "" {
		fault(`%s is not set: expected the job, such as {"name": "mail-digest", "schedule": "rate(1 hour)", "lease": "30s"}`, describe.Spec)
	} else if spec, err = describe.ReadSpec(job.Spec{}, text); err != nil {
		faults = append(faults, err)
	} else if err := spec.Validate(); err != nil {
		fault("%s is %q: %w", describe.Spec, text, err)
	} else if spec.Policy == job.Queue {
		fault("%s is %q: the policy %q runs the tick that has waited in the invocation of another, and a function in another language gets one event for each: choose %q to wait for the run before, or leave the policy out",
			describe.Spec, text, job.Queue, job.Wait)
	}
	if fence := getenv(runapi.FenceVariable); run.SetFence(fence) != nil {
		fault("%s is %q (%w): expected %s", runapi.FenceVariable, fence, run.SetFence(fence), runapi.FenceWant)
	}
	if i := getenv(initialised); i == "snap-start" {
		fault("%s is %q: expected a function without SnapStart, whose copies would begin with one and the same state of the lock's client; turn SnapStart off", initialised, i)
	}
	if n := getenv(concurrency); n != "" {
		if most, err := strconv.Atoi(n); err != nil || most > 1 {
			fault("%s is %q: expected 1, because a job runs once at a time; set the concurrency of each environment to 1", concurrency, n)
		}
	}
	return spec, run, errors.Join(faults...)
}
