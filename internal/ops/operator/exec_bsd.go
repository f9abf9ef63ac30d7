//go:build unix && !linux

package operator

import (
	"os/exec"
	"syscall"
)

// configure sets the process group. These systems have no parent-death signal, and a
// foreground command has no guard. If solotick is killed, that command keeps running, and only
// the fencing token protects against its writes.
func configure(cmd *exec.Cmd, group bool) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: group} }
