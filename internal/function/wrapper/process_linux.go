package wrapper

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"time"
)

// diesWithThread asks the kernel to kill a process when the thread that started it exits.
func diesWithThread() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}

// tree is the runtime and the processes that it started. Lambda does not allow
// PR_SET_CHILD_SUBREAPER, so orphaned processes do not become the wrapper's children. The
// wrapper recognizes them by their process group or by an inherited environment variable
// instead.
type tree struct {
	root   processInfo
	marker []byte
}

func newTree(pid int, marker string) tree {
	root, _ := readProcess(pid)
	return tree{root: root, marker: []byte(marker + "\x00")}
}

// kill kills every process of the tree and waits until none is running. It first sends SIGSTOP
// to all of them, because the children of a killed process can no longer be found by their
// parent ID.
func (t tree) kill() {
	if t.root.pid == 0 {
		return
	}
	stopped := map[int]processInfo{}
	if t.root.alive() && syscall.Kill(t.root.pid, syscall.SIGSTOP) == nil {
		stopped[t.root.pid] = t.root
	}
	for {
		if t.stopMore(stopped) {
			continue
		}
		if len(stopped) == 0 {
			return
		}
		for pid, p := range stopped {
			if !p.alive() || syscall.Kill(pid, syscall.SIGKILL) != nil {
				delete(stopped, pid)
			}
		}
		time.Sleep(time.Millisecond) // give the killed processes CPU time to exit
	}
}

// stopMore scans /proc once, sends SIGSTOP to each process of the tree that is not yet in the
// stopped map, and adds it to the map. It reports whether it added any process.
func (t tree) stopMore(stopped map[int]processInfo) (found bool) {
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if _, known := stopped[pid]; err != nil || known {
			continue
		}
		p, running := readProcess(pid)
		if !running || p.started < t.root.started {
			continue
		}
		_, child := stopped[p.parent]
		inTree := child || t.ownsOrphan(p)
		if inTree && syscall.Kill(pid, syscall.SIGSTOP) == nil {
			stopped[pid] = p
			found = true
		}
	}
	return found
}

func (t tree) ownsOrphan(p processInfo) bool {
	// The runtime cannot have started a process that is older than itself, such as another
	// wrapper's agent. Start times have a low resolution, so the process ID breaks a tie.
	afterRuntime := p.started > t.root.started || p.pid > t.root.pid
	inWrapperGroup := p.group == os.Getpid() && p.pid != p.group
	if inWrapperGroup && afterRuntime {
		return true
	}
	environ, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", p.pid))
	return bytes.Contains(environ, t.marker)
}

// processInfo is part of /proc/PID/stat. The start time distinguishes processes with a reused ID.
type processInfo struct{ pid, parent, group, started int }

func (p processInfo) alive() bool {
	now, running := readProcess(p.pid)
	return running && now.started == p.started
}

// readProcess parses /proc/PID/stat. A zombie does not count as running, because an orphan may
// never be reaped.
func readProcess(pid int) (p processInfo, running bool) {
	const state, parent, group, threads, started = 0, 1, 2, 17, 19 // field indexes, counted after the command name
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) <= started {
		return p, false
	}
	number := func(i int) int {
		n, _ := strconv.Atoi(string(fields[i]))
		return n
	}
	p = processInfo{pid: pid, parent: number(parent), group: number(group), started: number(started)}
	return p, !bytes.ContainsAny(fields[state], "ZX") || number(threads) > 1
}
