//go:build unix

package lockexec

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/solotick/solotick/internal/toolkit/show"
)

// maxSearches limits repeated searches, because other processes may never stop forking.
const maxSearches = 10

// identity includes a process's start time, because process IDs are reused.
type identity struct{ pid, started int }

// process is a snapshot of Linux's /proc/PID/stat.
type process struct {
	identity
	name                   string
	parent, group, session int
	environSize            int // -1 during execve

	exited        bool // a zombie, which may never be reaped
	ignoresSIGINT bool
}

func (p process) String() string { return fmt.Sprintf("%s (PID %d)", show.Quote(p.name), p.pid) }

// leftovers implements [tree.leftovers] for the live processes of a tree.
func leftovers(all []process, kill func(process)) (names []string) {
	for _, p := range all {
		isParent := func(other process) bool { return other.pid == p.parent }
		if p.name == "sleep" && !slices.ContainsFunc(all, isParent) {
			kill(p)
		} else {
			names = append(names, p.String())
		}
	}
	return names
}

func procPath(pid int, file string) string { return fmt.Sprintf("/proc/%d/%s", pid, file) }

// hasProc reports whether /proc exists and uses the process IDs of solotick's namespace.
func hasProc() bool {
	stat, _ := os.ReadFile("/proc/self/stat") // empty on error
	self, ok := parseStat(string(stat))
	return ok && self.pid == os.Getpid()
}

func readProcess(pid int) (p process, ok bool) {
	stat, _ := os.ReadFile(procPath(pid, "stat")) // empty if the process is gone
	return parseStat(string(stat))
}

func parseStat(stat string) (p process, ok bool) {
	const ( // field numbers in proc_pid_stat(5)
		state, parent, group, session, threads = 3, 4, 5, 6, 20
		started, codeStart, ignored            = 22, 26, 33
		environStart, environEnd               = 50, 51
	)

	pid, rest, _ := strings.Cut(stat, " (")
	end := strings.LastIndexByte(rest, ')') // the name may contain any character
	if end < 0 {
		return p, false
	}
	fields := append([]string{pid, rest[:end]}, strings.Fields(rest[end+1:])...)
	if len(fields) < environEnd {
		return p, false
	}
	number := func(field int) int {
		n, _ := strconv.ParseUint(fields[field-1], 10, 64) // the kernel writes valid numbers
		return int(n)
	}

	p = process{
		identity: identity{pid: number(1), started: number(started)}, name: rest[:end],
		parent: number(parent), group: number(group), session: number(session),
		environSize:   number(environEnd) - number(environStart),
		exited:        strings.ContainsAny(fields[state-1], "ZX") && number(threads) <= 1,
		ignoresSIGINT: number(ignored)&(1<<(syscall.SIGINT-1)) != 0,
	}
	if number(codeStart) == 0 {
		p.environSize = -1
	}
	return p, true
}

// listSession returns the live processes of root's original session, oldest first. It includes
// root even if root has left the session.
func listSession(root process) (all []process) {
	seen := map[int]bool{}
	for range maxSearches {
		complete := true
		entries, _ := os.ReadDir("/proc") // hasProc has checked the directory
		for _, entry := range entries {
			pid, err := strconv.Atoi(entry.Name())
			if err != nil || seen[pid] {
				continue
			}
			seen[pid] = true
			if session, err := unix.Getsid(pid); err == nil && session != root.session && pid != root.pid {
				continue // much cheaper than readProcess
			}

			complete = false // the process may have forked since the listing
			p, ok := readProcess(pid)
			belongs := p.session == root.session || p.identity == root.identity
			if ok && belongs && !p.exited {
				all = append(all, p)
			}
		}
		if complete {
			break
		}
	}

	slices.SortFunc(all, func(a, b process) int { return cmp.Or(a.started-b.started, a.pid-b.pid) })
	return all
}

// signal does nothing if the process has exited or called setsid since the snapshot.
func (p process) signal(signal syscall.Signal) {
	handle, err := os.FindProcess(p.pid) // since Linux 5.3, a handle never refers to a later process
	if err != nil {
		return
	}
	defer func() { _ = handle.Release() }()

	if now, ok := readProcess(p.pid); ok && now.identity == p.identity && now.session == p.session {
		_ = handle.Signal(signal) // tree.kill reports the processes that survive
	}
}

// environ returns the process's initial variables, separated by NUL, or "" if they are unreadable.
// It retries during execve, when Linux returns only some of them or none.
func (p process) environ() string {
	const attempts = 100

	var environ []byte
	for range attempts {
		var err error
		environ, err = os.ReadFile(procPath(p.pid, "environ"))
		now, ok := readProcess(p.pid)
		if err != nil || !ok || now.exited || now.identity != p.identity {
			return ""
		}
		if len(environ) == now.environSize {
			break
		}
		time.Sleep(time.Millisecond)
	}
	return string(environ)
}

// isExec reports whether the process is a solotick exec, of this binary or another release.
func (p process) isExec() bool {
	self, _ := os.Stat("/proc/self/exe") // SameFile is false after an error
	binary, _ := os.Stat(procPath(p.pid, "exe"))
	line, _ := os.ReadFile(procPath(p.pid, "cmdline"))
	args := strings.Split(string(line), "\x00")

	isSolotick := os.SameFile(self, binary) || filepath.Base(args[0]) == "solotick"
	return isSolotick && slices.Contains(args, "exec")
}
