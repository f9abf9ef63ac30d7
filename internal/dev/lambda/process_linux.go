package lambda

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"unsafe"
)

// unreadRequest asks how many bytes wait in a pipe (FIONREAD).
const unreadRequest = syscall.TIOCINQ

// processAttributes ask the kernel to kill the process when the thread that
// started it ends, so that it cannot outlive a runner that was killed.
func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// wait returns the exit status once the process has ended, and ends what is
// left of its group before: until the leader is reaped, the group's id cannot
// belong to a stranger. Call it once.
func (p *process) wait() string {
	awaitZombie(p.pid)
	p.kill()
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.reap(p.handle.Wait())
}

// debugged reports whether a debugger is attached, and whether it holds the process now. A
// process that was stopped by a signal alone is not held.
func (p *process) debugged() (attached, held bool) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid))
	if err != nil {
		return false, false // it has ended
	}
	attached = !bytes.Contains(status, []byte("\nTracerPid:\t0\n"))
	return attached, attached && bytes.Contains(status, []byte("\nState:\tt"))
}

// awaitZombie waits for the end of a child without reaping it. Should the
// kernel refuse, reaping waits instead.
func awaitZombie(pid int) {
	const (
		byPID  = 1 // P_PID
		exited = 4 // WEXITED
		noReap = 0x1000000
	)
	var info [128]byte // siginfo_t
	for {
		_, _, errno := syscall.Syscall6(syscall.SYS_WAITID, byPID, uintptr(pid),
			uintptr(unsafe.Pointer(&info)), exited|noReap, 0, 0)
		if errno != syscall.EINTR {
			return
		}
	}
}

// killStrays ends what an environment's process has started outside of its group, and
// returns when none is left. Lambda ends everything there is in an environment. The
// variable that names the log stream is in that environment only, and each process inherits
// it.
func killStrays(logStream string) {
	mark := []byte(logStreamVariable + "=" + logStream + "\x00")
	for found := true; found; {
		found = false
		all, _ := filepath.Glob("/proc/[0-9]*/environ") // the pattern is a constant
		for _, path := range all {
			pid, err := strconv.Atoi(filepath.Base(filepath.Dir(path)))
			if err != nil {
				continue
			}
			if stray, err := os.FindProcess(pid); err == nil { // by a handle: its number may be another's next
				if environ, _ := os.ReadFile(path); bytes.Contains(environ, mark) { // one that has ended has none
					found = true
					_ = stray.Kill()
				}
				_ = stray.Release()
			}
		}
	}
}
