package operator

import (
	"os/exec"
	"syscall"
)

// configure makes the kernel end the command with the thread that started it.
func configure(cmd *exec.Cmd, group bool) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: group, Pdeathsig: syscall.SIGKILL}
}
