//go:build unix

// Package group terminates a command and its descendants. A process that starts a new session
// leaves the group and is not terminated.
package group

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// Own runs cmd in a new process group. When the command's context is canceled, the group gets
// SIGKILL, or SIGTERM if cmd.WaitDelay is set. Always call the returned function, which kills
// any remaining processes.
func Own(cmd *exec.Cmd) (end func()) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	signal := func(s syscall.Signal) {
		if cmd.Process != nil {
			_ = syscall.Kill(-cmd.Process.Pid, s) // The group is usually empty by now.
		}
	}
	cmd.Cancel = func() error {
		if cmd.WaitDelay > 0 {
			signal(syscall.SIGTERM)
		} else {
			signal(syscall.SIGKILL)
		}
		return nil
	}
	return func() { signal(syscall.SIGKILL) }
}

// Gone reports whether all processes in a group have exited. It reports false if the group ID
// has been reused.
func Gone(group int) bool {
	return errors.Is(syscall.Kill(-group, 0), syscall.ESRCH) || onlyZombies(group)
}

// onlyZombies reports whether a group contains only unreaped processes, as happens in a
// container without init. It reports false if /proc is unavailable.
func onlyZombies(group int) bool {
	all, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is a constant
	found := false
	for _, path := range all {
		text, _ := os.ReadFile(path) // The process may have exited.
		fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
		if len(fields) < 3 || fields[2] != strconv.Itoa(group) {
			continue
		}
		if state := fields[0]; state != "Z" && state != "X" {
			return false
		}
		found = true
	}
	return found
}

// Guard starts a shell that kills the group if this process dies. The shell blocks on a pipe
// that only this process holds open. Call the returned function to stop the guard. Guard does
// nothing if there is no shell.
func Guard(group int) (dismiss func()) {
	in, out, err := os.Pipe()
	if err != nil {
		return func() {}
	}
	defer in.Close()
	//nolint:noctx // the guard must outlive every context
	cmd := exec.Command("/bin/sh", "-c", `read -r _; kill -9 "-$1"`, "solotick-guard", strconv.Itoa(group))
	cmd.Stdin = in
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Keep the guard out of the groups that may be killed.
	if cmd.Start() != nil {
		_ = out.Close()
		return func() {}
	}
	return func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		_ = out.Close() // Closing the pipe earlier would make the shell kill the group.
	}
}
