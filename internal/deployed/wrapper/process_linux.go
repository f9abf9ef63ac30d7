package wrapper

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"
)

// adopt makes this process the parent of whatever below it loses its own, in whatever
// session that is. So it can be found.
func adopt() {
	const subreaper = 36 // PR_SET_CHILD_SUBREAPER
	_, _, _ = syscall.Syscall(syscall.SYS_PRCTL, subreaper, 1, 0)
}

// diesWithThread has the kernel kill a process when the thread ends that has started it.
func diesWithThread() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}

// wait returns how a command has ended. Meanwhile it reaps those that were adopted, or
// they would fill the table of processes.
func wait(cmd *exec.Cmd) (how string, code int) {
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, 0, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
		case err != nil:
			return err.Error(), 1
		case pid != cmd.Process.Pid:
		case status.Signaled():
			return "signal: " + status.Signal().String(), 1
		default:
			return fmt.Sprintf("exit status %d", status.ExitStatus()), status.ExitStatus()
		}
	}
}

// reap collects the children that have ended, once wait has returned.
func reap() {
	for {
		if pid, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil); err != nil || pid == 0 {
			return
		}
	}
}

// killBelow kills the processes below this one, and reports whether there were any. One that
// has ended counts until it is reaped: it may have started another.
func killBelow() (found bool) {
	below := descendants(os.Getpid())
	for _, pid := range below {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
	if len(below) > 0 {
		time.Sleep(time.Millisecond) // they need the processor to end
	}
	return len(below) > 0
}

// descendants are the processes below one, by their parents.
func descendants(of int) []int {
	below := map[int][]int{}
	entries, _ := os.ReadDir("/proc") // Lambda has it
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		stat, err := os.ReadFile("/proc/" + e.Name() + "/stat")
		if err != nil {
			continue // it is gone
		}
		// pid (name) state parent: the name may have anything in it.
		fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
		if parent, err := strconv.Atoi(string(fields[1])); err == nil {
			below[parent] = append(below[parent], pid)
		}
	}
	all := below[of]
	for i := 0; i < len(all); i++ {
		all = append(all, below[all[i]]...)
	}
	return all
}
