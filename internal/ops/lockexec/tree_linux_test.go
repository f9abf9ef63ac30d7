package lockexec

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/repo/seed"
)

// statAfterName is the stat line of a sleeping background job, from the third field.
const statAfterName = "S 7 8 9 0 -1 4194304 90 0 0 0 0 0 0 0 20 0 1 0 1234 2990080 380 18446744073709551615 " +
	"4096 8192 9000 0 0 0 0 6 0 1 0 0 17 1 0 0 0 0 0 100 200 300 400 500 500 620 0\n"

func checkStat(t rapid.TB, name string) {
	t.Helper()
	want := process{identity: identity{pid: 42, started: 1234}, name: name, parent: 7, group: 8, session: 9, environSize: 120, ignoresSIGINT: true}
	if got, _ := parseStat("42 (" + name + ") " + statAfterName); got != want {
		t.Errorf("got %#v, want %#v", got, want)
	}
}

func TestParseStatAcceptsAnyName(t *testing.T) {
	seed.Check(t, func(t *rapid.T) { checkStat(t, rapid.StringMatching(`[() \nZ1é]*`).Draw(t, "name")) })
}

func FuzzParseStat(f *testing.F) {
	f.Add("1 (a) Z 1 1")
	f.Fuzz(func(t *testing.T, text string) {
		checkStat(t, text)
		if p, ok := parseStat(text); ok && !strings.Contains(text, "("+p.name+")") {
			t.Errorf("%q has no name %q", text, p.name)
		}
	})
}

// startShell starts a script in a new group, and returns the number that it prints.
func startShell(t *testing.T, script string) (cmd *exec.Cmd, printed int) {
	t.Helper()
	cmd = exec.CommandContext(t.Context(), "sh", "-c", script)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })

	if _, err := fmt.Fscan(out, &printed); err != nil {
		t.Fatal(err)
	}
	return cmd, printed
}

func TestTreeSparesProcessWithReusedID(t *testing.T) {
	cmd, _ := startShell(t, "echo 0; exec sleep 120")
	earlier := newTree(cmd.Process, true, rand.Text()).(*procTree)
	earlier.root.started--

	earlier.root.signal(syscall.SIGKILL)
	earlier.terminate()
	earlier.kill()

	cmd.Process.Signal(syscall.SIGPROF)
	cmd.Wait()
	if exitStatus(cmd.ProcessState) != signalStatus+int(syscall.SIGPROF) {
		t.Errorf("the process ended before the test's own signal: %s", cmd.ProcessState)
	}
}

func TestTreeKillsTrackedOrphanOfZombie(t *testing.T) {
	cmd, child := startShell(t, "sleep 120 & echo $!; wait")
	tree := newTree(cmd.Process, false, rand.Text())
	tree.track()
	cmd.Process.Kill()
	if err := unix.Waitid(unix.P_PID, cmd.Process.Pid, nil, unix.WEXITED|unix.WNOWAIT, nil); err != nil {
		t.Fatal(err)
	}

	if survivors := tree.kill(); survivors != nil {
		t.Errorf("survivors: %v", survivors)
	}
	if p, ok := readProcess(child); ok && !p.exited {
		t.Errorf("%s is still running", p)
	}
}

// unkillable simulates a command of another user, which only root could start.
type unkillable struct{ tree }

func (unkillable) kill() []string { return []string{"rsync"} }

func TestKillNamesSurvivorAndReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stderr bytes.Buffer
		s := supervisor{Command: Command{Err: &stderr}, tree: unkillable{}}

		if got := s.kill(); got.status != 137 {
			t.Errorf("got %+v, want status 137", got)
		}
		if !strings.Contains(stderr.String(), "rsync") {
			t.Errorf("the warning does not name the process: %s", &stderr)
		}
	})
}
