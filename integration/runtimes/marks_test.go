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

// mark writes the time down each 2 ms, in a session of its own, until somebody ends it.
func mark(name string) {
	marks, err := os.Create(filepath.Join(os.Getenv("MARKS"), name))
	for ; err == nil; time.Sleep(2 * time.Millisecond) {
		_, err = fmt.Fprintln(marks, time.Now().UnixNano())
	}
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

// marking is a function whose first run writes marks, and has a child that does.
type marking struct {
	*wrappertest.Function
	folder string
	first  lambda.Event       // it has begun
	ended  chan lambda.Result // its end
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
	m.first = m.Await("the first run", func(e lambda.Event) bool { return strings.Contains(e.Line, "at work") })
	for _, name := range []string{"child", "grandchild"} {
		for begin := time.Now(); m.last(name) == 0; time.Sleep(time.Millisecond) {
			if time.Since(begin) > time.Minute {
				t.Fatalf("the %s writes no marks:\n%s", name, m.Printed())
			}
		}
	}
	return m
}

// last is the time of the last whole mark.
func (m *marking) last(name string) int64 {
	text, _ := os.ReadFile(filepath.Join(m.folder, name)) // it may not be there yet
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

// stopped checks that nobody writes marks any more.
func (m *marking) stopped() {
	m.Helper()
	for _, name := range []string{"child", "grandchild"} {
		before := m.last(name)
		time.Sleep(100 * time.Millisecond)
		if m.last(name) != before {
			m.Errorf("the %s is left", name)
		}
	}
}

// cutOff cuts the first run off from DynamoDB, and returns how long before the handler of
// the next one began the last process of the first had written its last mark.
func (m *marking) cutOff() time.Duration {
	m.Helper()
	m.Answered(tick(1, "work"), singleton.Duplicate) // its process is ready when the next run is due
	m.Cut(m.first.Environment)
	next := m.Answered(tick(1, "work"), singleton.Completed)
	if next.Takeover == nil || next.Takeover.RequestID != m.first.RequestID {
		m.Errorf("it has not taken over from the first run: %+v", next.Result)
	}
	m.stopped()
	if told := <-m.ended; told.FunctionError != "OutcomeError" || !strings.Contains(told.ErrorMessage, ": lost: ") {
		m.Errorf("%s", told.Payload)
	}
	return time.Duration(response(m.TB.(*testing.T), next).At - max(m.last("child"), m.last("grandchild")))
}

func TestWhoIsCutOffIsGoneBeforeTheNextRun(t *testing.T) {
	each(t, func(s scene) {
		t, l := s.T, s.language
		if ahead := newMarking(t, l).cutOff(); ahead <= 0 {
			t.Errorf("the first run was at work for %s beside the next", -ahead)
		}
	})
}

// Several side by side, so that the processor is scarce.
func TestWhoIsCutOffIsGoneBeforeTheNextRunFiftyTimes(t *testing.T) {
	const times, beside = 50, 6
	begin := make(chan struct{}, beside)
	for i := range times {
		t.Run(strconv.Itoa(i+1), func(t *testing.T) {
			t.Parallel()
			begin <- struct{}{}
			defer func() { <-begin }()
			ahead := newMarking(t, built.languages["Python"]).cutOff()
			if ahead <= 0 {
				t.Errorf("the first run was at work for %s beside the next", -ahead)
			}
			t.Logf("%s ahead", ahead)
		})
	}
}

// Whoever kills the wrapper alone ends the function with it.
func TestAKilledWrapperLeavesNobody(t *testing.T) {
	each(t, func(s scene) {
		t, l := s.T, s.language
		m := newMarking(t, l)
		if err := syscall.Kill(m.first.PID, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		if told := <-m.ended; told.FunctionError != lambda.ErrorExit {
			t.Errorf("%s", told.Payload)
		}
		m.stopped()
	})
}
