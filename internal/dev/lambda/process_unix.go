//go:build linux || darwin

package lambda

import (
	"fmt"
	"os"
	"sync"
	"syscall"
)

// process is the leader of a process group. Signals go to the whole group.
type process struct {
	pid    int
	handle *os.Process

	mu     sync.Mutex
	reaped bool // the process has exited, so its PID may now belong to another process
}

func supported() error { return nil }

// startProcess starts a function in a new process group, with empty standard input.
func startProcess(by forker, f Function, env []string, output *os.File) (*process, error) {
	input, err := os.Open(os.DevNull)
	if err != nil {
		return nil, err
	}
	defer input.Close()
	var handle *os.Process
	by.do(func() {
		handle, err = os.StartProcess(f.Bootstrap, append([]string{f.Bootstrap}, f.Args...), &os.ProcAttr{
			Dir: f.Root, Env: env, Files: []*os.File{input, output, output}, Sys: processAttributes(),
		})
	})
	if err != nil {
		return nil, explainStart(f, err)
	}
	return &process{pid: handle.Pid, handle: handle}, nil
}

func (p *process) stop() error   { return p.signal(syscall.SIGSTOP) }
func (p *process) resume() error { return p.signal(syscall.SIGCONT) }

// kill kills the process group if it still exists.
func (p *process) kill() { _ = p.signal(syscall.SIGKILL) }

func (p *process) signal(signal syscall.Signal) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.reaped {
		return os.ErrProcessDone
	}
	if err := syscall.Kill(-p.pid, signal); err != nil {
		return fmt.Errorf("%v to process group %d: %w", signal, p.pid, err)
	}
	return nil
}

// reap disables further signals and returns the formatted exit status. p.mu must be held.
func (p *process) reap(state *os.ProcessState, err error) string {
	p.reaped = true
	if err != nil {
		return fmt.Sprintf("exit status unknown: %v", err)
	}
	return state.String()
}
