package lockexec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"syscall"
	"time"

	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/lockkit"
)

const (
	pollInterval  = 10 * time.Millisecond // between searches while waiting for descendants
	trackInterval = time.Second           // between searches while the command runs
	failureGrace  = time.Second           // for the filters of a failed command
	startTimeout  = time.Second           // for a forked shell to set up its standard input
	killTimeout   = 2 * time.Second       // for a process to exit after SIGKILL

	// A signal to a whole group can end the command before solotick has handled its own copy.
	// These are the waits for that copy, if the exit status does or does not name a signal.
	likelySignalDelay   = 500 * time.Millisecond
	possibleSignalDelay = 50 * time.Millisecond

	signalStatus = 128 // a shell reports death by a signal as this number plus the signal
)

// exit describes how a command ended.
type exit struct {
	status int // -1 if the command did not start
	err    error
	final  bool // a later stop request does not change the outcome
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
	if ctx.Err() != nil {
		s.stop()
		result := s.kill()
		result.err = cmp.Or(result.err, ctx.Err())
		return result
	}
	if !c.NewProcessGroup {
		return s.exit
	}

	unfinished := s.waitForFilters()
	result := s.kill()
	for _, name := range unfinished {
		fmt.Fprintf(c.Err, "solotick exec: the filter %s was cut off, so its output may be incomplete; make the script wait for it\n", name)
	}
	result.final = true
	return result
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
	switch signal := syscall.Signal(s.exit.status - signalStatus); {
	case signal == syscall.SIGINT, signal == syscall.SIGTERM, signal == syscall.SIGHUP:
		return likelySignalDelay
	case !s.NewProcessGroup && !s.tree.gone():
		return possibleSignalDelay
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

// waitForFilters lets the filters of an exited command finish, and names those that did not. It
// ignores a stop request, because the tick of a successful command will not run again.
func (s *supervisor) waitForFilters() (unfinished []string) {
	limit := s.Grace
	if s.exit.status != 0 {
		limit = min(limit, failureGrace)
	}

	lastActive := time.Now() // like the command, a filter can fork another filter as it exits
	s.poll(limit, func() bool {
		var starting bool
		unfinished, starting = s.tree.filters()
		if len(unfinished) > 0 {
			s.tree.killWatchdogs() // they could fire during the wait, or keep a filter's pipe open
			lastActive = time.Now()
			return false
		}
		return !starting || time.Since(lastActive) >= startTimeout
	})
	return unfinished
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
