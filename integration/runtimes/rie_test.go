//go:build runtimes

package runtimes

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambda"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
)

const (
	longWork = `SOLOTICK_SPEC={"workTime": "20m"}`
	// wrapArgument makes the test binary a function that calls solotick.Wrap.
	wrapArgument = "wrap"
)

// checkAdopted checks a function with a timeout of 30 minutes and the settings in longWork.
func (r *rie) checkAdopted() {
	r.Helper()
	first := r.want(r.send(tick(1, "work")), "")
	if left := time.Duration(first.Left) * time.Millisecond; left < 20*time.Minute || left > 30*time.Minute {
		r.Errorf("the handler has %s left, want at least its work time", left)
	}
	r.want(r.send(tick(1, "work")), singleton.Duplicate)
	if failure := r.send(tick(2, "fail")); failure.ErrorMessage != "no such customer" {
		r.Errorf("got %s, want the handler's error", failure.body)
	}
	for _, event := range []string{tick(2, "work"), `{"do": "direct"}`} {
		if next := r.want(r.send(event), ""); next.PID != first.PID {
			r.Errorf("%s: the process was not reused: %s, %s", event, first.body, next.body)
		}
	}
}

func TestRIERunsWrapper(t *testing.T) {
	forEachLanguage(t, func(s languageTest) {
		dir, err := filepath.Abs(s.dir)
		if err != nil {
			s.Fatal(err)
		}
		startRIE(s.T, dir, 30*time.Minute, append([]string{built.wrapper}, s.command...), longWork, "LAMBDA_TASK_ROOT="+dir).checkAdopted()
	})
}

// serveWrapped behaves like the handlers in functions/. The SIGTERM option registers an extension.
func serveWrapped() {
	lambda.Start(solotick.Wrap(func(ctx context.Context, event struct{ Do string }) (rieReply, error) {
		switch event.Do {
		case "fail":
			return rieReply{}, errors.New("no such customer")
		case "panic":
			panic("no such order")
		}
		deadline, _ := ctx.Deadline()
		return rieReply{Left: time.Until(deadline).Milliseconds(), PID: os.Getpid()}, nil
	}, lambda.WithEnableSIGTERM()))
}

func TestRIERunsWrap(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	r := startRIE(t, t.TempDir(), 30*time.Minute, []string{self, wrapArgument}, longWork)
	r.checkAdopted()
	if failure := r.send(tick(3, "panic")); !strings.Contains(failure.ErrorMessage, "no such order") {
		t.Errorf("got %s, want the panic", failure.body)
	}
	r.want(r.send(tick(3, "work")), "")
}

// startWithExtension starts a function whose runtime registers an internal extension. The handler
// fails unless the extension has received the same invocation.
func startWithExtension(t *testing.T, timeout time.Duration, variables ...string) *rie {
	t.Helper()
	command := append([]string{built.wrapper}, strings.Fields(os.Getenv("RUNTIME_PYTHON"))...)
	return startRIE(t, "testdata", timeout, append(command, "extension.handler"), variables...)
}

// The wrapper restarts the runtime, but Lambda accepts a registration only during initialization.
func TestRIEExtensionSurvivesRunOutOfTime(t *testing.T) {
	t.Parallel()
	r := startWithExtension(t, 12*time.Second, `SOLOTICK_SPEC={"finishWithin": "1h", "lease": "2s"}`)
	r.want(r.send(`{"do": "start"}`), "") // a slow start would use the run's time
	r.want(r.send(tick(1, "resume")), singleton.Continued)
	r.want(r.send(tick(1, "resume")), "")
	r.want(r.send(tick(1, "resume")), singleton.Duplicate)
}

// An extension that flushes after the handler has not asked for its next event when it is killed.
// Lambda would wait for that request until the timeout, and could then retry the stopped run.
func TestRIEExtensionSurvivesStoppedRuns(t *testing.T) {
	t.Parallel()
	r := startWithExtension(t, time.Minute, `SOLOTICK_SPEC={"lease": "3s"}`, "FLUSH=true")
	locks, err := lockkit.New(r.db.Client(), wrappertest.Table)
	r.must(err)
	var config trigger.Config
	name := config.LockName(rieFunction, config.Classify([]byte(tick(1, "sleep"))).Trigger)
	for minute := 1; minute <= 2; minute++ {
		stopped := make(chan rieReply, 1)
		go func() { stopped <- r.send(tick(minute, "sleep")) }()
		r.await("the handler", func() bool { return strings.Count(r.log(), "sleeping") == minute })
		lock, err := control.New(locks).Look(t.Context(), name)
		r.must(err)
		r.must(control.New(locks).Stop(t.Context(), name, lock.Token, "jane"))
		r.want(<-stopped, singleton.Stopped)
	}
	r.want(r.send(tick(2, "work")), "")
	r.want(r.send(tick(3, "work")), "")
}
