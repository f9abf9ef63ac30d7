//go:build unix

package lockexec

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"strings"
	"syscall"
	"time"

	"github.com/solotick/solotick/internal/toolkit/group"
)

const listTimeout = 5 * time.Second // for ps

// groupTree is the tree on a system without /proc, such as macOS. It reaches only the command's
// process group or, in a terminal, the command itself.
type groupTree struct {
	noSearch
	command  *os.Process
	ownGroup bool
	ended    bool // the ID may have been reused
}

func (t *groupTree) gone() bool {
	if !t.ownGroup {
		return errors.Is(t.command.Signal(syscall.Signal(0)), os.ErrProcessDone)
	}

	t.ended = t.ended || group.Gone(t.command.Pid)
	return t.ended
}

func (t *groupTree) leftovers() []string {
	if t.gone() {
		return nil
	}

	// Unlike sysctl, ps works alike on every Unix, so the tests can run this code on Linux.
	ctx, cancel := context.WithTimeout(context.Background(), listTimeout)
	defer cancel()
	listing, err := exec.CommandContext(ctx, "/bin/ps", "-A", "-o", "pid=", "-o", "ppid=", "-o", "pgid=", "-o", "stat=", "-o", "comm=").Output()

	members := parseGroup(string(listing), t.command.Pid)
	if err != nil || len(members) == 0 { // ps can miss a process that forks and exits
		return []string{fmt.Sprintf("a process in group %d", t.command.Pid)}
	}
	return leftovers(members, func(p process) { _ = syscall.Kill(p.pid, syscall.SIGKILL) }) // kill reports survivors
}

// parseGroup returns the live members of a process group from the output of ps.
func parseGroup(listing string, id int) (members []process) {
	for line := range strings.Lines(listing) {
		var p process
		var state string
		if _, err := fmt.Sscan(line, &p.pid, &p.parent, &p.group, &state); err != nil || p.group != id || state[0] == 'Z' {
			continue
		}

		_, command, _ := strings.Cut(line, state)
		p.name = path.Base(strings.TrimSpace(command)) // macOS prints a path
		members = append(members, p)
	}
	return members
}

// signal ignores errors, because kill reports the processes that survive.
func (t *groupTree) signal(signal syscall.Signal) {
	if !t.ownGroup {
		_ = t.command.Signal(signal)
	} else if !t.ended {
		_ = syscall.Kill(-t.command.Pid, signal)
	}
}

func (t *groupTree) terminate() {
	t.signal(syscall.SIGCONT) // see procTree.resume
	t.signal(syscall.SIGTERM)
}

func (t *groupTree) kill() (survivors []string) {
	t.signal(syscall.SIGKILL)

	for deadline := time.Now().Add(killTimeout); !t.gone(); time.Sleep(pollInterval) {
		if time.Now().After(deadline) {
			return []string{fmt.Sprintf("the command (PID %d) or a process in its group", t.command.Pid)}
		}
	}
	return nil
}
