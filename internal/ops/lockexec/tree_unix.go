//go:build unix

package lockexec

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// procTree finds a command's descendants in /proc. A process of solotick's session is a
// descendant if one of these holds:
//
//   - An earlier search found it.
//   - Its parent or its group's leader is a descendant.
//   - It is in the group that solotick created for the command.
//   - Its environment contains the run API endpoint, which is random.
//
// Solotick's own group and children prove nothing, because they can include the user's pipeline.
// For the same reason, solotick does not adopt orphans as a subreaper.
type procTree struct {
	root     process
	group    int // the command's separate group; 0 if it has none, or the ID may have been reused
	endpoint string

	known      map[identity]bool // whether each process of the last search is a descendant
	terminated map[identity]bool
}

// newTree must be called before the command is reaped.
func newTree(command *os.Process, ownGroup bool, endpoint string) tree {
	root, ok := readProcess(command.Pid)
	session, err := unix.Getsid(0)
	if !ok || err != nil || !hasProc() {
		return &groupTree{command: command, ownGroup: ownGroup}
	}
	root.session = session // the command may already have called setsid

	t := &procTree{root: root, endpoint: endpoint, known: map[identity]bool{}, terminated: map[identity]bool{}}
	if ownGroup {
		t.group = root.pid
	}
	return t
}

// search returns the command and its descendants, oldest first. In that order, a shell is
// signaled before it can react to the death of its child.
func (t *procTree) search() []process {
	all := listSession(t.root)
	leader, exists := readProcess(t.root.pid)
	reused := exists && leader.identity != t.root.identity
	empty := errors.Is(syscall.Kill(-t.root.pid, 0), syscall.ESRCH)
	if reused || empty {
		t.group = 0
	}

	members := map[int]bool{}
	for _, p := range all {
		members[p.pid] = members[p.parent] || t.recognizes(p)
	}
	addOffspring(all, members)

	clear(t.known)
	for _, p := range all {
		t.known[p.identity] = members[p.pid]
	}
	return slices.DeleteFunc(all, func(p process) bool { return !members[p.pid] })
}

func (t *procTree) inGroup(p process) bool { return t.group != 0 && p.group == t.group }

// recognizes reports whether p is a descendant, without relying on its parent.
func (t *procTree) recognizes(p process) bool {
	if p.identity == t.root.identity || t.inGroup(p) {
		return true
	}
	if descendant, ok := t.known[p.identity]; ok {
		return descendant
	}
	return p.started >= t.root.started && strings.Contains(p.environ(), t.endpoint)
}

// addOffspring adds to a set of process IDs each process whose parent or group leader is in the set.
func addOffspring(all []process, set map[int]bool) {
	for added := true; added; {
		added = false
		for _, p := range all {
			related := set[p.parent] || set[p.group]
			if related && !set[p.pid] {
				set[p.pid] = true
				added = true
			}
		}
	}
}

func (t *procTree) track() { t.search() }

func (t *procTree) gone() bool { return len(t.search()) == 0 }

func (t *procTree) terminateUninterrupted() {
	for _, p := range t.withoutNested(t.resume()) {
		if p.ignoresSIGINT || p.group != unix.Getpgrp() {
			p.signal(syscall.SIGTERM)
			t.terminated[p.identity] = true
		}
	}
}

func (t *procTree) terminate() {
	all := t.withoutNested(t.resume())
	t.signalGroup(syscall.SIGTERM)

	for _, p := range all {
		if !t.inGroup(p) && !t.terminated[p.identity] {
			p.signal(syscall.SIGTERM)
		}
	}
}

// resume continues and returns all processes. It must precede SIGTERM, because the kernel sends
// SIGHUP to a group that is orphaned while one of its members is suspended.
func (t *procTree) resume() []process {
	all := t.search()
	for _, p := range all {
		p.signal(syscall.SIGCONT)
	}
	return all
}

// signalGroup also reaches children that were forked after the search, which must be recent.
func (t *procTree) signalGroup(signal syscall.Signal) {
	if t.group != 0 {
		_ = syscall.Kill(-t.group, signal) // kill reports the processes that survive
	}
}

// withoutNested removes the processes that a nested exec supervises, and its guard.
func (t *procTree) withoutNested(all []process) []process {
	execs := map[int]bool{}
	for _, p := range all {
		if p.isExec() {
			execs[p.pid] = true
		}
	}
	if len(execs) == 0 {
		return all
	}

	nested := map[int]bool{}
	for _, p := range all {
		nested[p.pid] = execs[p.parent] || t.isOuterRunOf(p)
	}
	addOffspring(all, nested)
	return slices.DeleteFunc(all, func(p process) bool { return nested[p.pid] })
}

func (t *procTree) isOuterRunOf(p process) bool {
	for entry := range strings.SplitSeq(p.environ(), "\x00") {
		if strings.HasPrefix(entry, outerRunsVariable+"=") {
			return strings.Contains(entry, t.endpoint)
		}
	}
	return false
}

func (t *procTree) leftovers() []string {
	return leftovers(t.withoutNested(t.search()), func(p process) { p.signal(syscall.SIGKILL) })
}

func (t *procTree) kill() (survivors []string) {
	all := t.freeze()

	deadline := time.Now().Add(killTimeout)
	for len(all) > 0 || t.group != 0 { // /proc may hide members of the group
		for _, p := range slices.Backward(all) { // a parent's death would resume its child's group
			p.signal(syscall.SIGKILL)
		}
		t.signalGroup(syscall.SIGKILL)

		time.Sleep(pollInterval)
		all = t.search()
		if len(all) == 0 || time.Now().After(deadline) {
			break
		}
	}

	for _, p := range all {
		survivors = append(survivors, p.String())
	}
	return survivors
}

// freeze suspends and returns all processes. Otherwise a child that is forked during the kill could
// lose its parent unseen, and a filter could mistake its writer's death for the end of the data.
func (t *procTree) freeze() []process {
	frozen := map[identity]process{}
	all := t.search()
	for range maxSearches {
		before := len(frozen)
		for _, p := range all {
			p.signal(syscall.SIGSTOP)
			frozen[p.identity] = p
		}
		if len(frozen) == before {
			break
		}
		all = t.search()
	}

	for _, p := range frozen {
		if now, ok := readProcess(p.pid); ok && now.identity == p.identity && now.session != p.session {
			now.signal(syscall.SIGCONT) // it became a daemon just as SIGSTOP was sent
		}
	}
	return all
}
