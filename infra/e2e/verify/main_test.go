//go:build verify

package verify

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/repo/awsenv"
)

var (
	account  = flag.String("account", "", "ID of the AWS account that the credentials must belong to")
	arch     = flag.String("arch", "arm64", "architecture of the functions in dist/lambda")
	loadTime = flag.Duration("load", time.Minute, "duration of the fenced transactions")
	timeout  = flag.Duration("timeout", 40*time.Minute, "time after which cleanup starts")
)

// current is the run that TestMain prepares for TestVerify.
var current *verification

func TestMain(m *testing.M) {
	awsenv.ClearLocal()
	flag.Parse()

	var err error
	current, err = prepare(context.Background())
	if err != nil {
		fmt.Fprintf(os.Stderr, "verify-aws: %v\nNothing was created.\n", err)
		os.Exit(2)
	}

	code := m.Run()
	current.printReport()
	if !current.passed() {
		code = 1
	}
	os.Exit(code)
}

func TestVerify(t *testing.T) {
	v := current
	ctx, cancel := context.WithTimeout(interruptible(t), *timeout)
	defer cancel()

	stopNotice := context.AfterFunc(ctx, func() { fmt.Println("\nStopping. Wait for the cleanup.") })
	defer stopNotice()

	v.printPlan()
	t.Cleanup(func() {
		v.step(context.WithoutCancel(ctx), t, "cleanup", v.cleanUp)
	})

	// The other steps are still informative if DynamoDB differs in one detail.
	v.step(ctx, t, "conformance", func(ctx context.Context) error { return v.conformance(ctx, t) })
	if !v.step(ctx, t, "fencing", v.fencing) {
		return
	}
	if !v.step(ctx, t, "deploy", v.deploy) {
		return
	}

	// If a job fails, the checks may find the cause.
	v.step(ctx, t, "ticks", v.ticks)
	v.step(ctx, t, "check", v.check)
}

// interruptible returns a context that a signal cancels. Further signals do not stop the cleanup.
func interruptible(t *testing.T) context.Context {
	t.Helper()
	signal.Ignore(syscall.SIGPIPE) // Ctrl-C also ends the reader in `make verify-aws | tee log`

	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(t.Context(), signals...)
	t.Cleanup(stop)
	return ctx
}

// step runs a step unless ctx is canceled, records the result, and reports whether it passed.
func (v *verification) step(ctx context.Context, t *testing.T, name string, run func(context.Context) error) bool {
	t.Helper()
	if ctx.Err() != nil {
		t.Fail()
		return false
	}

	fmt.Printf("\n== %s\n", name)
	v.running = &result{}
	v.results[name] = v.running
	began := time.Now()
	err := run(ctx)
	v.running.took = time.Since(began).Round(time.Second)
	v.running.status = statusOf(ctx, err)

	if err != nil {
		fmt.Println(err)
	}
	if code := awserr.Code(err); code != "" {
		v.notef("error code: %s", code)
	}
	fmt.Println(name, v.running.status)

	if v.running.status != passed {
		t.Fail()
		return false
	}
	return true
}

// poll calls try until it is done, and returns its error. Before that, try's error describes what
// is pending, and poll prints it as progress.
func poll(ctx context.Context, limit time.Duration, try func(context.Context) (done bool, err error)) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	var printed time.Time
	for delay := time.Second; ; delay = min(delay+time.Second, 10*time.Second) {
		attempt, cancel := context.WithTimeout(ctx, time.Minute)
		done, err := try(attempt)
		cancel()
		if done {
			return err
		}

		if time.Since(printed) > 30*time.Second {
			fmt.Println("waiting:", err)
			printed = time.Now()
		}
		if !wait.For(ctx, delay) {
			return errors.Join(err, ctx.Err())
		}
	}
}
