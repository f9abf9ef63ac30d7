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

// mark starts a new session and writes a timestamp every 2 ms until the process is killed.
func mark(name string) {
	marks, err := os.Create(filepath.Join(os.Getenv("MARKS"), name))
	for ; err == nil; time.Sleep(2 * time.Millisecond) {
		_, err = fmt.Fprintln(marks, time.Now().UnixNano())
	}
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

// marking is a function whose first run writes timestamps from both the handler and a child
// process.
type marking struct {
	*wrappertest.Function
	folder string
	first  lambda.Event       // start of the first run
	ended  chan lambda.Result // result of the first run
}

func newMarking(t *testing.T, l language) *marking {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	m := &marking{folder: t.TempDir(), ended: make(chan lambda.Result, 1)}
	m.Function = function(t, l, time.Minute, "MARKS="+m.folder, "MARKER="+self)
	go func() { m.ended <- m.Invoke(tick(1, "mark")) }()
	m.first = m.Await("the first run", func(e lambda.Event) bool { return strings.Contains(e.Line, "handler started") })
	for _, name := range []string{"child", "grandchild"} {
		for begin := time.Now(); m.last(name) == 0; time.Sleep(time.Millisecond) {
			if time.Since(begin) > time.Minute {
				t.Fatalf("the %s writes no marks:\n%s", name, m.Printed())
			}
		}
	}
	return m
}

// last returns the last complete timestamp in the named file.
func (m *marking) last(name string) int64 {
	text, _ := os.ReadFile(filepath.Join(m.folder, name)) // the file may not exist yet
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

// stopped checks that no process is still writing timestamps.
func (m *marking) stopped() {
	m.Helper()
	for _, name := range []string{"child", "grandchild"} {
		before := m.last(name)
		time.Sleep(100 * time.Millisecond)
		if m.last(name) != before {
			m.Errorf("the %s is still running", name)
		}
	}
}

// cutOff disconnects the first run from DynamoDB. It returns the time from that run's last
// timestamp to the start of the next run's handler.
func (m *marking) cutOff() time.Duration {
	m.Helper()
	m.MustSucceed(tick(1, "work"), singleton.Duplicate) // warm up a process for the next run
	m.Cut(m.first.Environment)
	next := m.MustSucceed(tick(1, "work"), singleton.Completed)
	if next.Takeover == nil || next.Takeover.RequestID != m.first.RequestID {
		m.Errorf("no takeover from the first run: %+v", next.Result)
	}
	m.stopped()
	if failure := <-m.ended; failure.FunctionError != "OutcomeError" || !strings.Contains(failure.ErrorMessage, ": lost: ") {
		m.Errorf("%s", failure.Payload)
	}
	return time.Duration(response(m.TB.(*testing.T), next).At - max(m.last("child"), m.last("grandchild")))
}

func TestDisconnectedRunStopsBeforeTakeover(t *testing.T) {
	each(t, func(s scene) {
		t, l := s.T, s.language
		if ahead := newMarking(t, l).cutOff(); ahead <= 0 {
			t.Errorf("the runs overlapped by %s", -ahead)
		}
	})
}

// Several functions run concurrently to create CPU contention.
func TestDisconnectedRunStopsBeforeTakeoverUnderLoad(t *testing.T) {
	const times, beside = 50, 6
	begin := make(chan struct{}, beside)
	for i := range times {
		t.Run(strconv.Itoa(i+1), func(t *testing.T) {
			t.Parallel()
			begin <- struct{}{}
			defer func() { <-begin }()
			ahead := newMarking(t, built.languages["Python"]).cutOff()
			if ahead <= 0 {
				t.Errorf("the runs overlapped by %s", -ahead)
			}
			t.Logf("%s ahead", ahead)
		})
	}
}

func TestKillingWrapperStopsFunction(t *testing.T) {
	each(t, func(s scene) {
		t, l := s.T, s.language
		m := newMarking(t, l)
		if err := syscall.Kill(m.first.PID, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		if failure := <-m.ended; failure.FunctionError != lambda.ErrorExit {
			t.Errorf("%s", failure.Payload)
		}
		m.stopped()
	})
}
