package lockexec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/lockkit"
)

const (
	pollInterval  = 10 * time.Millisecond // between searches while waiting for descendants
	trackInterval = time.Second           // between searches while the command runs
	failureGrace  = time.Second           // for a failed command's descendants, which may be writing partial data
	killTimeout   = 2 * time.Second       // for a process to exit after SIGKILL

	// A signal to a whole group can end a process before solotick has handled its own copy. These
	// are the waits for that copy, if the command's status names a signal, and after descendants exit.
	likelySignalDelay   = 500 * time.Millisecond
	possibleSignalDelay = 50 * time.Millisecond

	signalStatus = 128 // a shell reports death by a signal as this number plus the signal
)

// exit describes how a command ended.
type exit struct {
	status int // -1 if the command did not start
	err    error
}

// supervisor decides when the processes of a started command are signaled.
type supervisor struct {
	Command
	tree  tree
	lease *lockkit.Lease

	exited chan struct{} // closed after exit is set
	exit   exit
}

// supervise returns when the lock can be released. Canceling ctx stops the command.
func (c Command) supervise(ctx context.Context, cmd *exec.Cmd, lease *lockkit.Lease) exit {
	s := &supervisor{Command: c, tree: newTree(cmd.Process, c.NewProcessGroup, c.endpoint), lease: lease, exited: make(chan struct{})}
	go func() { // outlives this call only if the command cannot be killed
		defer close(s.exited)
		err := cmd.Wait()
		s.exit = exit{status: exitStatus(cmd.ProcessState), err: err}
	}()

	s.waitForCommand(ctx)
	var leftovers []string
	if s.stopCause(ctx) == nil {
		leftovers = s.waitForDescendants(ctx)
	}

	if cause := s.stopCause(ctx); cause != nil {
		s.stop()
		result := s.kill()
		result.err = cmp.Or(result.err, cause)
		return result
	}

	if c.NewProcessGroup { // in a terminal, a leftover may be a viewer that the script has opened for its user
		s.kill()
	}
	return s.reportLeftovers(leftovers)
}

// stopCause returns an error if the run is stopped or its lease has ended.
func (s *supervisor) stopCause(ctx context.Context) error {
	return cmp.Or(ctx.Err(), s.lease.Err())
}

// waitForCommand waits until the command exits or ctx is canceled.
func (s *supervisor) waitForCommand(ctx context.Context) {
	ticker := time.NewTicker(trackInterval)
	defer ticker.Stop()

	for {
		select {
		case <-ticker.C:
			s.tree.track()
		case <-s.exited:
			wait.For(ctx, s.signalDelay())
			return
		case <-ctx.Done():
			return
		}
	}
}

// signalDelay returns how long to wait for a signal that may have caused the command's exit.
func (s *supervisor) signalDelay() time.Duration {
	switch syscall.Signal(s.exit.status - signalStatus) {
	case syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP:
		return likelySignalDelay
	default:
		return 0
	}
}

// stop asks all processes to exit, and waits for at most the grace period.
func (s *supervisor) stop() {
	deadline := time.Now().Add(s.Grace)

	// Ctrl-C has already reached the terminal's group, and a second signal would abort its cleanup.
	// SIGTERM must still follow, because a SIGINT from kill reaches only solotick.
	afterCtrlC := !s.NewProcessGroup && s.interrupted()
	if afterCtrlC && s.lease.Err() == nil {
		s.waitForCleanup(s.Grace / 2)
	}

	if s.lease.Err() == nil {
		s.tree.terminate()
		s.poll(time.Until(deadline), s.tree.gone)
	}
}

// waitForCleanup gives the processes time to react to Ctrl-C. Those that Ctrl-C does not reach get SIGTERM only
// after the command has exited, because its cleanup may need them, such as a tunnel or tee -i.
func (s *supervisor) waitForCleanup(limit time.Duration) {
	deadline := time.Now().Add(limit)
	s.poll(limit, func() bool {
		s.tree.track()
		return s.commandExited()
	})

	if s.commandExited() && s.lease.Err() == nil {
		s.tree.terminateUninterrupted()
		s.poll(time.Until(deadline), s.tree.gone)
	}
}

func (s *supervisor) commandExited() bool {
	select {
	case <-s.exited:
		return true
	default:
		return false
	}
}

// waitForDescendants lets the descendants of an exited command finish, and names those that did not.
func (s *supervisor) waitForDescendants(ctx context.Context) (leftovers []string) {
	if s.tree.gone() {
		return nil
	}

	s.poll(s.leftoverLimit(), func() bool {
		leftovers = s.tree.leftovers()
		return len(leftovers) == 0 || ctx.Err() != nil
	})
	wait.For(ctx, possibleSignalDelay)
	return leftovers
}

// leftoverLimit returns how long the descendants of an exited command may run.
func (s *supervisor) leftoverLimit() time.Duration {
	if s.exit.status != 0 {
		return min(s.Grace, failureGrace)
	}
	return s.Grace
}

// reportLeftovers names the descendants that did not finish, and returns the run's exit. They fail
// a successful command, because solotick cannot distinguish an idle helper from unfinished work.
func (s *supervisor) reportLeftovers(names []string) exit {
	if len(names) == 0 {
		return s.exit
	}

	const maxNames = 5
	list := strings.Join(names[:min(len(names), maxNames)], ", ")
	if len(names) > maxNames {
		list += fmt.Sprintf(" and %d more", len(names)-maxNames)
	}
	fate := "killed"
	if !s.NewProcessGroup {
		fate = "left running without the lock"
	}
	message := fmt.Sprintf("%s did not end within %s of the command's exit (%s)", list, s.leftoverLimit(), fate)

	if s.IgnoreLeftovers || s.exit.status != 0 {
		fmt.Fprintln(s.Err, "solotick exec:", message)
		return s.exit
	}
	fmt.Fprintf(s.Err, "solotick exec: %s, so the run failed: make the script wait for its work and end its helpers, raise --grace, or pass --ignore-leftovers\n", message)
	return exit{status: 1, err: errors.New(message)}
}

// poll waits until done reports true, the limit has passed or the lease has ended.
func (s *supervisor) poll(limit time.Duration, done func() bool) {
	deadline := time.Now().Add(limit)
	for !done() && time.Now().Before(deadline) && s.lease.Err() == nil {
		time.Sleep(pollInterval)
	}
}

// kill kills all remaining processes, reports any survivors, and returns the command's exit.
func (s *supervisor) kill() exit {
	survivors := s.tree.kill()

	timeout := time.NewTimer(killTimeout)
	defer timeout.Stop()
	var result exit
	select {
	case <-s.exited:
		result = s.exit
	case <-timeout.C:
		result = exit{status: signalStatus + int(syscall.SIGKILL), err: errors.New("the command could not be killed")}
	}

	for _, name := range survivors {
		fmt.Fprintf(s.Err, "solotick exec: cannot kill %s, which continues without the lock\n", name)
	}
	return result
}
