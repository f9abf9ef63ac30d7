//go:build unix

package operator

import (
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// InForeground reports whether this process is in the foreground of a terminal. A command
// that is to read from that, as what asks for a password does, must stay in the group
// that is there: in any other it would be stopped.
func InForeground() bool {
	terminal, err := os.Open("/dev/tty")
	if err != nil {
		return false // there is none
	}
	defer terminal.Close()
	group, err := unix.IoctlGetInt(int(terminal.Fd()), unix.TIOCGPGRP)
	return err == nil && group == unix.Getpgrp()
}

// endCommand asks a command to end, or kills it; with its group if it has one.
func endCommand(cmd *exec.Cmd, group, now bool) error {
	signal, pid := syscall.SIGTERM, cmd.Process.Pid
	if now {
		signal = syscall.SIGKILL
	}
	if group {
		pid = -pid
	}
	if err := syscall.Kill(pid, signal); err != nil {
		return os.ErrProcessDone
	}
	return nil
}

// exitStatus is what a shell would say.
func exitStatus(s *os.ProcessState) int {
	if w, ok := s.Sys().(syscall.WaitStatus); ok && w.Signaled() {
		return 128 + int(w.Signal())
	}
	return s.ExitCode()
}
