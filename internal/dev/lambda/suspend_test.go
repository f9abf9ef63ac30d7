//go:build linux || darwin

package lambda

import (
	"os/exec"
	"syscall"
	"testing"
)

// idleProcess starts a process in its own group, and kills it when the test ends.
func idleProcess(t *testing.T) *process {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sleep", "600")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	return &process{pid: cmd.Process.Pid}
}

func TestSuspendAndResumeReportOnlyChanges(t *testing.T) {
	running := idleProcess(t)
	suspend := (*Service).suspend
	resume := func(s *Service, e *environment) { s.resume(e, ReasonBetween) }
	thaw := func(s *Service, e *environment) { s.resume(e, ReasonManual) }
	for _, c := range []struct {
		name string
		act  func(*Service, *environment)
		e    environment
		want bool
	}{
		{"suspend", suspend, environment{process: running}, true},
		{"suspend while ending", suspend, environment{process: running, initFailed: true}, false},
		{"suspend twice", suspend, environment{process: running, suspended: true}, false},
		{"suspend under a debugger", suspend, environment{process: running, debugged: true}, false},
		{"suspend after the exit", suspend, environment{process: &process{reaped: true}}, false},
		{"resume", resume, environment{process: running, suspended: true}, true},
		{"resume before the start", resume, environment{}, false},
		{"resume while frozen", resume, environment{process: running, frozen: true}, false},
		{"thaw while suspended", thaw, environment{process: running, suspended: true}, false},
		{"resume after the exit", resume, environment{process: &process{reaped: true}}, false},
	} {
		s := &Service{events: &eventQueue{}}
		c.e.fn = &function{}
		c.e.config.MaxConcurrency = 1
		c.act(s, &c.e)
		if reported := s.events.seq > 0; reported != c.want {
			t.Errorf("%s: reported = %t, want %t", c.name, reported, c.want)
		}
	}
}
