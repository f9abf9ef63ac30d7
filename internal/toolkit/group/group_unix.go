//go:build unix

// Package group ends a command together with all that it has started. What has begun a
// session of its own has left the group, and is not ended.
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

// Own makes a command the leader of a process group of its own. When the command's context
// ends, the whole group is killed, or asked to end if it is given time by cmd.WaitDelay. end
// kills who is left; call it also when the leader has ended by itself.
func Own(cmd *exec.Cmd) (end func()) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	signal := func(s syscall.Signal) {
		if cmd.Process != nil {
			_ = syscall.Kill(-cmd.Process.Pid, s) // mostly nobody is left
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

// Gone reports whether no process of a group runs any more. It reports false if another group
// has got the number since.
func Gone(group int) bool {
	return errors.Is(syscall.Kill(-group, 0), syscall.ESRCH) || onlyZombies(group)
}

// onlyZombies reports whether all that is left of a group are processes whose exit status was
// not read, as in a container without an init. It reports false where there is no /proc.
func onlyZombies(group int) bool {
	all, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is a constant
	found := false
	for _, path := range all {
		text, _ := os.ReadFile(path) // it may have ended by now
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

// Guard kills a process group if this process is killed before it can do so. The guard
// reads from a pipe that nobody else holds open, so it wakes up when this process is gone,
// however that came. Where there is no shell there is no guard. dismiss ends it.
func Guard(group int) (dismiss func()) {
	in, out, err := os.Pipe()
	if err != nil {
		return func() {}
	}
	defer in.Close()
	//nolint:noctx // it ends with this process, not before
	cmd := exec.Command("/bin/sh", "-c", `read -r _; kill -9 "-$1"`, "solotick-guard", strconv.Itoa(group))
	cmd.Stdin = in
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // it must outlive what it guards
	if cmd.Start() != nil {
		_ = out.Close()
		return func() {}
	}
	return func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		_ = out.Close() // not before: it would wake the guard
	}
}
