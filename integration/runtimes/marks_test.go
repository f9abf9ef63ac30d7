//go:build runtimes

package runtimes

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// mark writes a timestamp to the named file every 2 ms until the process is killed.
func mark(name string) {
	marks, err := os.Create(filepath.Join(os.Getenv("MARKS"), name))
	for ; err == nil; time.Sleep(2 * time.Millisecond) {
		_, err = fmt.Fprintln(marks, time.Now().UnixNano())
	}
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

// timestampWriter is a Lambda function whose first run keeps writing timestamps to files, from both
// the handler and a child process. The last timestamps show when those processes were killed.
type timestampWriter struct {
	*wrappertest.Function
	dir   string
	first lambda.Event       // start of the first run
	ended chan lambda.Result // result of the first run
}

func newTimestampWriter(t *testing.T, l language) *timestampWriter {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	m := &timestampWriter{dir: t.TempDir(), ended: make(chan lambda.Result, 1)}
	m.Function = function(t, l, time.Minute, "MARKS="+m.dir, "MARKER="+self)
	go func() {
		defer close(m.ended) // a failed Invoke exits this goroutine without a result
		m.ended <- m.Invoke(tick(1, "mark"))
	}()
	m.first = m.Await("the first run", func(e lambda.Event) bool { return strings.Contains(e.Line, "handler started") })
	for _, name := range []string{"child", "grandchild"} {
		for begin := time.Now(); m.last(name) == 0; time.Sleep(time.Millisecond) {
			if time.Since(begin) > time.Minute {
				t.Fatalf("the %s wrote no timestamps:\n%s", name, m.Printed())
			}
		}
	}
	return m
}

// last returns the last complete timestamp in the named file.
func (m *timestampWriter) last(name string) int64 {
	text, _ := os.ReadFile(filepath.Join(m.dir, name)) // the file may not exist yet
	lines := strings.Split(string(text), "\n")
	if len(lines) < 2 {
		return 0
	}
	at, err := strconv.ParseInt(lines[len(lines)-2], 10, 64)
	if err != nil {
		m.Fatal(err)
	}
	return at
}

// checkStopped checks that no process is still writing timestamps.
func (m *timestampWriter) checkStopped() {
	m.Helper()
	for _, name := range []string{"child", "grandchild"} {
		before := m.last(name)
		time.Sleep(100 * time.Millisecond)
		if m.last(name) != before {
			m.Errorf("the %s is still running", name)
		}
	}
}

// disconnect disconnects the first run from DynamoDB. It returns the time from that run's last
// timestamp to the start of the next run's handler.
func (m *timestampWriter) disconnect() time.Duration {
	m.Helper()
	m.MustSucceed(tick(1, "work"), singleton.Duplicate) // warm up a process for the next run
	m.Cut(m.first.Environment)
	next := m.MustSucceed(tick(1, "work"), singleton.Completed)
	if next.Takeover == nil || next.Takeover.RequestID != m.first.RequestID {
		m.Errorf("no takeover from the first run: %+v", next.Result)
	}
	m.checkStopped()
	if failure := <-m.ended; failure.FunctionError != "OutcomeError" || !strings.Contains(failure.ErrorMessage, ": lost: ") {
		m.Errorf("%s", failure.Payload)
	}
	return time.Duration(response(m.TB.(*testing.T), next).At - max(m.last("child"), m.last("grandchild")))
}

func TestDisconnectedRunStopsBeforeTakeover(t *testing.T) {
	forEachLanguage(t, func(s languageTest) {
		t, l := s.T, s.language
		if gap := newTimestampWriter(t, l).disconnect(); gap <= 0 {
			t.Errorf("the runs overlapped by %s", -gap)
		}
	})
}

// Several functions run concurrently to create CPU contention.
func TestDisconnectedRunStopsBeforeTakeoverUnderLoad(t *testing.T) {
	const times, concurrency = 50, 6
	begin := make(chan struct{}, concurrency)
	for i := range times {
		t.Run(strconv.Itoa(i+1), func(t *testing.T) {
			t.Parallel()
			begin <- struct{}{}
			defer func() { <-begin }()
			gap := newTimestampWriter(t, built.languages["Python"]).disconnect()
			if gap <= 0 {
				t.Errorf("the runs overlapped by %s", -gap)
			}
			t.Logf("the first run stopped %s before the takeover", gap)
		})
	}
}

func TestKillingWrapperStopsFunction(t *testing.T) {
	forEachLanguage(t, func(s languageTest) {
		t, l := s.T, s.language
		m := newTimestampWriter(t, l)
		if err := syscall.Kill(m.first.PID, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		if failure := <-m.ended; failure.FunctionError != lambda.ErrorExit {
			t.Errorf("%s", failure.Payload)
		}
		m.checkStopped()
	})
}
