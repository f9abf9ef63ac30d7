//go:build integration

package integration

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/solotick/solotick/integration/history"
	"github.com/solotick/solotick/internal/repo/seed"
)

// group is a set of processes that contend for locks. Each process uses a separate proxy.
type group struct {
	t      *testing.T
	config contender // settings shared by all members
	url    string    // endpoint URL, without a proxy
	names  *nameserver
	dir    string
	log    *history.Log // records injected faults

	mu      sync.Mutex
	members []*member
}

// member is one process of a group.
type member struct {
	*exec.Cmd
	name   string
	proxy  *proxy
	log    string
	stdin  io.Closer
	killed bool          // true if the test killed the process
	ended  chan struct{} // closed when the process has ended
	err    error         // exit error, valid after ended is closed
}

func newGroup(t *testing.T, config contender, size int) *group {
	t.Helper()
	c := &group{t: t, config: config, url: endpoint(t), names: newNameserver(t), dir: t.TempDir()}
	c.config.Table, c.config.Nameserver = newTable(t, c.url), c.names.address
	file, err := os.Create(filepath.Join(c.dir, "test"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	c.log = history.NewLog("test", file)
	for range size {
		c.start(newProxy(t, c.url))
	}
	return c
}

// start adds a process that connects through w.
func (c *group) start(w *proxy) *member {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	own := c.config
	own.Name = fmt.Sprintf("p%d", len(c.members)+1)
	own.Seed = seed.First(c.t) + uint64(len(c.members))
	own.Log = filepath.Join(c.dir, own.Name)
	own.Endpoint = w.named()
	config, err := json.Marshal(own)
	if err != nil {
		c.t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		c.t.Fatal(err)
	}
	w.gap = c.config.Lease / 5
	m := &member{name: own.Name, proxy: w, log: own.Log, ended: make(chan struct{})}
	m.Cmd = exec.Command(self) //nolint:noctx // stopped by closing its standard input or by a signal
	m.Env = append(os.Environ(), contenderEnv+"="+string(config))
	// Use a separate process group. If the test dies while this process is stopped, the group
	// becomes orphaned and the kernel terminates the process with SIGHUP.
	m.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	var logged strings.Builder
	m.Stderr = &logged
	if m.stdin, err = m.StdinPipe(); err != nil {
		c.t.Fatal(err)
	}
	if err := m.Start(); err != nil {
		c.t.Fatal(err)
	}
	go func() {
		defer close(m.ended)
		if err := m.Wait(); err != nil {
			m.err = fmt.Errorf("%s: %w\n%s", m.name, err, logged.String())
		}
	}()
	c.t.Cleanup(func() { m.signal(syscall.SIGKILL); <-m.ended })
	c.members = append(c.members, m)
	return m
}

// member returns a process by its name.
func (c *group) member(name string) *member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.members[slices.IndexFunc(c.members, func(m *member) bool { return m.name == name })]
}

func (m *member) signal(s syscall.Signal) { _ = m.Process.Signal(s) }

// stop ends the remaining processes and returns the history.
func (c *group) stop() history.History {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.members {
		_ = m.stdin.Close()
	}
	late := time.NewTimer(waitLimit)
	defer late.Stop()
	for _, m := range c.members {
		select {
		case <-m.ended:
			if m.err != nil && !m.killed {
				c.t.Error(m.err)
			}
		case <-late.C:
			c.t.Fatalf("%s did not exit", m.name)
		}
	}
	return history.History{Lease: c.config.Lease, Records: c.records(), Entries: entries(c.t, c.url, c.config.Table, c.config.Locks)}
}

// records reads all logs. Callers hold mu.
func (c *group) records() (all []history.Record) {
	c.t.Helper()
	paths := []string{filepath.Join(c.dir, "test")}
	for _, m := range c.members {
		paths = append(paths, m.log)
	}
	for _, path := range paths {
		records, err := history.Read(path)
		if err != nil && !os.IsNotExist(err) { // a process that is still starting has no log
			c.t.Fatal(err)
		}
		all = append(all, records...)
	}
	return all
}

// await waits for a record and returns it.
func (c *group) await(what string, is func(history.Record) bool) history.Record {
	c.t.Helper()
	for end := time.Now().Add(waitLimit); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		c.mu.Lock()
		records := c.records()
		c.mu.Unlock()
		if i := slices.IndexFunc(records, is); i >= 0 {
			return records[i]
		}
		if err := c.crashed(); err != nil {
			c.t.Fatalf("%s: a process has crashed: %v", what, err)
		}
	}
	c.t.Fatalf("%s: timed out after %s", what, waitLimit)
	return history.Record{}
}

// crashed returns the exit error of a process that the test did not kill, or nil.
func (c *group) crashed() error {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, m := range c.members {
		select {
		case <-m.ended:
			if m.err != nil && !m.killed {
				return m.err
			}
		default:
		}
	}
	return nil
}

// wrote matches an acknowledged write that started after the given time.
func wrote(after time.Duration) func(history.Record) bool {
	return func(r history.Record) bool {
		return r.Kind == history.Wrote && r.Outcome == history.Done && r.From > after
	}
}

// kill sends SIGKILL.
func (c *group) kill(m *member) {
	now := history.Now()
	m.killed = true
	m.signal(syscall.SIGKILL)
	<-m.ended
	c.log.Append(history.Record{Kind: history.Killed, Process: m.name, From: now, To: history.Now()})
}

// disturb applies a fault to a process and undoes it after d.
func (c *group) disturb(kind history.Kind, m *member, do func(), d time.Duration, undo func()) {
	r := history.Record{Kind: kind, Process: m.name, From: history.Now()}
	do()
	time.Sleep(d)
	undo()
	r.To = history.Now()
	c.log.Append(r)
}

// freeze stops a process for d.
func (c *group) freeze(m *member, d time.Duration) {
	c.disturb(history.Frozen, m, func() { m.signal(syscall.SIGSTOP) }, d, func() { m.signal(syscall.SIGCONT) })
}

// cut disconnects a process from the endpoint for d. The fault h determines whether its
// connections hang or are reset.
func (c *group) cut(m *member, h fault, d time.Duration) {
	c.disturb(history.CutOff, m, func() {
		m.proxy.setFault(func(string) fault { return h })
		if h == blackHole {
			m.proxy.blackHoleAll()
		} else {
			m.proxy.resetAll()
		}
	}, d, func() {
		m.proxy.setFault(nil)
		m.proxy.resetAll()
	})
}

// fault injects the network fault h into two of every three requests from process m, for the
// duration d.
func (c *group) fault(m *member, h fault, d time.Duration) {
	c.disturb(history.BadNetwork, m, func() { m.proxy.faultMost(h) }, d, func() { m.proxy.setFault(nil) })
}

// each calls the given function concurrently for all live processes.
func (c *group) each(do func(*member)) {
	c.mu.Lock()
	members := slices.Clone(c.members)
	c.mu.Unlock()
	var all sync.WaitGroup
	for _, m := range members {
		if !m.killed {
			all.Go(func() { do(m) })
		}
	}
	all.Wait()
}

// down makes the endpoint unreachable for all processes for d.
func (c *group) down(d time.Duration) { c.each(func(m *member) { c.cut(m, cutBefore, d) }) }

// dnsOutage removes the endpoint's DNS name for d.
func (c *group) dnsOutage(d time.Duration) {
	c.names.lost.Store(true)
	c.each(func(m *member) { c.disturb(history.CutOff, m, m.proxy.resetAll, d, func() {}) })
	c.names.lost.Store(false)
}
