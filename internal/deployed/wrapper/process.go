package wrapper

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
)

// process is the function's runtime.
type process struct {
	cmd   *exec.Cmd
	code  int             // by which it has exited, or 1 after a signal
	ended context.Context // is over once the runtime is; its cause says how it ended
}

// start starts the runtime. It stays in the wrapper's process group, which is what Lambda
// freezes and ends.
func start(command, environ []string) (*process, error) {
	adopt()
	cmd := exec.Command(command[0], command[1:]...) //nolint:noctx // kill ends it
	cmd.Env = environ
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = diesWithThread()
	ended, end := context.WithCancelCause(context.Background())
	p := &process{cmd: cmd, ended: ended}
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // to the end of the runtime, which dies with this thread
		err := cmd.Start()
		started <- err
		if err == nil {
			var how string
			how, p.code = wait(cmd)
			err = errors.New("the runtime exited: " + how)
		}
		end(err)
	}()
	return p, <-started
}

// forwardSignal gives the runtime each signal of a kind that this process gets. Lambda sends one
// before it ends an environment with extensions, and functions clean up on it.
func (p *process) forwardSignal(kind os.Signal) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, kind)
	for s := range signals {
		_ = p.cmd.Process.Signal(s) // one that has ended needs none
	}
}

// exited reports whether the runtime has ended.
func (p *process) exited() bool { return p.ended.Err() != nil }

// kill ends the runtime and all that it has started, and returns when they are gone.
func (p *process) kill() {
	if !p.exited() { // else its id may belong to another process
		_ = p.cmd.Process.Kill()
	}
	killBelow()
	<-p.ended.Done()
	for killBelow() {
		reap()
	}
}
