package playground

import (
	"errors"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/solotick/solotick/internal/dev/lambda"
)

// Another checkout's mock can own the address of a --with command, which then fails.
func TestFailedWithCommandStopsPlaygroundBeforeFirstJob(t *testing.T) {
	other, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()

	var events atomic.Int64
	o := stockOptions(t)
	o.Functions[0].Env["SHOP_URL"] = "http://" + other.Addr().String()
	o.With = []string{"sleep 300", "sleep 300 & sleep 0.1; exit 3"}
	o.OnLambdaEvent = func(lambda.Event) { events.Add(1) }

	if err := Run(t.Context(), o); !errors.Is(err, ErrWithFailed) {
		t.Errorf("Run: got %v, want %v", err, ErrWithFailed)
	}

	p, ctx := mustOpen(t, o)
	if _, err := p.Finish(ctx, spec.Name, []byte("{}"), Follow{}); !errors.Is(err, ErrWithFailed) {
		t.Errorf("Finish: got %v, want %v", err, ErrWithFailed)
	}
	if events.Load() > 0 {
		t.Error("a job has started")
	}
}

// A mock that starts quickly must not shorten the wait for a second mock, whose address is taken.
func TestListeningWithCommandDoesNotHideTakenAddress(t *testing.T) {
	taken := httptest.NewServer(nil)
	defer taken.Close()
	free := httptest.NewServer(nil)
	free.Close()

	o := stockOptions(t)
	o.Functions[0].Env["SHOP_URL"] = taken.URL
	o.Functions[0].Env["MAIL_URL"] = free.URL
	o.With = []string{"echo started; sleep 0.3; exit 3"}
	o.WithOut = listenOnWrite{t, free.Listener.Addr().(*net.TCPAddr).Port}
	p, _ := mustOpen(t, o)

	if err := p.awaitWith(); !errors.Is(err, ErrWithFailed) {
		t.Errorf("got %v, want %v", err, ErrWithFailed)
	}
}

// listenOnWrite acts as a mock that listens as soon as a command prints a line.
type listenOnWrite struct {
	t    *testing.T
	port int
}

func (l listenOnWrite) Write(line []byte) (int, error) {
	listener, err := new(net.ListenConfig).Listen(l.t.Context(), "tcp", "127.0.0.1:"+strconv.Itoa(l.port))
	if err != nil {
		return 0, err
	}
	l.t.Cleanup(func() { _ = listener.Close() })
	return len(line), nil
}

func TestLateFailureOfWithCommandStopsCommand(t *testing.T) {
	started := filepath.Join(t.TempDir(), "started")
	o := stockOptions(t)
	o.With = []string{"until [ -e " + started + " ]; do sleep 0.05; done; exit 1"}
	o.Command = Command{Args: []string{"/bin/sh", "-c", ": >" + started + "; exec sleep 300"}}

	if err := Run(t.Context(), o); !errors.Is(err, ErrWithFailed) {
		t.Errorf("got %v, want %v", err, ErrWithFailed)
	}
}

func TestEachWithCommandStartsOnceAndMaySucceed(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	o := stockOptions(t)
	o.Functions[0].Env["NO_WORK"] = "true"
	o.With = []string{"echo a >>" + log, "echo a >>" + log + "; sleep 300"}
	p, ctx := mustOpen(t, o)

	for range 2 {
		if result, err := p.Finish(ctx, spec.Name, []byte("{}"), Follow{}); err != nil || result.FunctionError != "" {
			t.Fatalf("got %s, %v", result.Payload, err)
		}
	}
	if got, err := os.ReadFile(log); string(got) != "a\na\n" {
		t.Errorf("the commands wrote %q, %v", got, err)
	}
}
