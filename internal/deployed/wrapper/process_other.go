//go:build !linux

package wrapper

import (
	"os/exec"
	"syscall"
)

func adopt() {}

func diesWithThread() *syscall.SysProcAttr { return nil }

func wait(cmd *exec.Cmd) (how string, code int) {
	_ = cmd.Wait() // its state says the same
	if code = cmd.ProcessState.ExitCode(); code < 0 {
		code = 1 // a signal has ended it
	}
	return cmd.ProcessState.String(), code
}

func reap() {}

func killBelow() bool { return false }
