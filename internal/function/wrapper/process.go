package wrapper

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"syscall"

	"github.com/solotick/solotick/internal/function/trigger"
)

// process is the function's runtime.
type process struct {
	cmd   *exec.Cmd
	tree  tree
	code  int             // exit code, or 1 after a signal
	ended context.Context // canceled when the runtime exits; the cause has its status
}

// start starts the function's runtime. The runtime stays in the wrapper's process group, which
// Lambda freezes and kills. The marker is a unique NAME=VALUE entry in environ, by which the
// wrapper later recognizes the runtime's descendants.
func start(command, environ []string, marker string) (*process, error) {
	ended, end := context.WithCancelCause(context.Background())
	p := &process{ended: ended}

	spawn := func(attributes *syscall.SysProcAttr) error {
		p.cmd = exec.Command(command[0], command[1:]...) //nolint:noctx // kill ends it
		p.cmd.Env = environ
		p.cmd.SysProcAttr = attributes
		p.cmd.Stdin = os.Stdin
		p.cmd.Stdout = os.Stdout
		p.cmd.Stderr = os.Stderr
		return p.cmd.Start()
	}

	started := make(chan error)
	go func() {
		runtime.LockOSThread() // Pdeathsig kills the child if this thread exits
		err := spawn(diesWithThread())
		if err != nil {
			// Lambda rejects prctl, so retry without Pdeathsig. That is safe because Lambda kills
			// the whole environment if the wrapper dies.
			err = spawn(nil)
		}
		if err != nil {
			end(err)
			started <- err
			return
		}

		p.tree = newTree(p.cmd.Process.Pid, marker)
		started <- nil
		end(p.wait())
	}()

	return p, <-started
}

// wait returns the runtime's exit status as an error. Until then it forwards SIGTERM, which
// Lambda sends before it shuts down an environment with extensions.
func (p *process) wait() error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	defer signal.Stop(signals)
	exited := make(chan error)
	go func() { exited <- p.cmd.Wait() }()
	for {
		select {
		case s := <-signals:
			_ = p.cmd.Process.Signal(s) // it may have just exited
		case err := <-exited:
			p.code = p.cmd.ProcessState.ExitCode()
			if p.code < 0 {
				p.code = 1
			}
			if err == nil {
				err = errors.New(p.cmd.ProcessState.String())
			}
			return fmt.Errorf(trigger.RuntimeExited+"%w", err)
		}
	}
}

func (p *process) exited() bool { return p.ended.Err() != nil }

// kill kills the runtime and the processes that it started, and waits until they have exited.
func (p *process) kill() {
	p.tree.kill()
	_ = p.cmd.Process.Kill() // in case /proc is not available
	<-p.ended.Done()
}
