//go:build unix

package lockexec

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/solotick/solotick/internal/toolkit/group"
)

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
