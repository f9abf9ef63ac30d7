//go:build unix && !linux

package operator

import (
	"os/exec"
	"syscall"
)

// configure cannot make the kernel end the command with this process here. At a terminal,
// where it has no guard, the command outlives a solotick that is killed, and only its fencing
// token keeps its writes apart from its successor's.
func configure(cmd *exec.Cmd, group bool) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: group} }
