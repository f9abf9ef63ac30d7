package cli

import (
	"cmp"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// scriptTools are the programs that a test's script can call. Their loops end when the test's
// directory is removed, so a failed test leaves no process behind.
var scriptTools = map[string]string{
	// await FILE waits for a file.
	"await": `while [ ! -e "$1" ] && [ -e await ]; do sleep 0.05; done`,
	// worker NAME logs its signals. After the first, it saves its state as soon as the test allows.
	"worker": `trap 'echo TERM >>$1.signals' TERM
trap 'echo INT >>$1.signals' INT
echo $$ >$1.pid
while [ ! -e $1.signals ] && [ -e await ]; do sleep 0.05; done
while [ ! -e proceed ] && [ -e await ]; do sleep 0.05; done
[ -e await ] && echo >$1.saved`,
	// launch starts solotick and records its process ID.
	"launch": `echo $$ >solotick.pid; exec ./solotick --table locks exec backup "$@" -- bash job`,
}

// scriptRun is a bash script under a real solotick exec, in a separate session and directory.
type scriptRun struct {
	*world
	dir      string
	keyboard *os.File // nil outside a terminal
}

type scriptOptions struct {
	terminal bool
	flags    string
	line     string // the user's command line, in which run stands for solotick exec
}

func startScript(t *testing.T, script string, o scriptOptions) *scriptRun {
	t.Helper()
	r := &scriptRun{world: newWorld(t), dir: t.TempDir()}
	self, err := os.Executable()
	r.check(err)
	r.check(os.Symlink(self, filepath.Join(r.dir, "solotick")))
	for name, text := range scriptTools {
		r.write(name, "#!/bin/sh\n"+text+"\n")
	}
	r.write("job", "echo $$ >job.pid\n"+script+"\n")

	// The user's shell stays open, because its exit would hang up the terminal.
	shell := "trap : INT; echo $$ >shell.pid\n" +
		`run() { "$@" ./launch --grace 10m ` + o.flags + " 2>stderr; echo $? >code; }\n" +
		cmp.Or(o.line, "run") + "\n./await never; exit"
	c := exec.CommandContext(t.Context(), "bash", "-c", shell)
	c.Dir = r.dir
	c.Env = append(os.Environ(), asCommand+"=yes")
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: o.terminal}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	if o.terminal {
		r.keyboard, c.Stdin = openTerminal(t)
	}

	// If the tests run in the background, the shell would inherit an ignored SIGINT.
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, os.Interrupt)
	defer signal.Stop(caught)
	r.check(c.Start())
	t.Cleanup(func() {
		_ = c.Wait()
		r.until("the directory's removal", func() bool { return os.RemoveAll(r.dir) == nil }) // exiting processes may still write
	})
	return r
}

// inBothModes runs a test as cron would and in a terminal.
func inBothModes(t *testing.T, test func(t *testing.T, terminal bool)) {
	t.Helper()
	t.Run("cron", func(t *testing.T) { test(t, false) })
	t.Run("terminal", func(t *testing.T) { test(t, true) })
}

func (r *scriptRun) check(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *scriptRun) write(name, text string) {
	r.Helper()
	r.check(os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o700))
}

// read returns "" for a missing file.
func (r *scriptRun) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(r.dir, name))
	return string(text)
}

func (r *scriptRun) until(what string, done func() bool) {
	r.Helper()
	for deadline := time.Now().Add(time.Minute); !done(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			r.Fatalf("timed out waiting for %s: %s", what, r.read("stderr"))
		}
	}
}

// await waits until each file has content.
func (r *scriptRun) await(names ...string) {
	r.Helper()
	for _, name := range names {
		r.until(name, func() bool { return r.read(name) != "" })
	}
}

func (r *scriptRun) number(file string) int {
	r.Helper()
	r.await(file)
	n, err := strconv.Atoi(strings.TrimSpace(r.read(file)))
	r.check(err)
	return n
}

// state returns a process's state letter, or "" if it has exited.
func (r *scriptRun) state(name string) string {
	r.Helper()
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(r.number(name+".pid")) + "/stat")
	_, fields, _ := strings.Cut(string(stat), ") ")
	state, _, _ := strings.Cut(fields, " ")
	return strings.Trim(state, "ZX")
}

func (r *scriptRun) signal(name string, s syscall.Signal) {
	r.Helper()
	r.check(syscall.Kill(r.number(name+".pid"), s))
}

func (r *scriptRun) pressCtrlC() {
	r.Helper()
	_, err := r.keyboard.WriteString("\x03")
	r.check(err)
}

func (r *scriptRun) loseLease() {
	r.Helper()
	args := strings.Fields("--table locks release backup --force --yes --reason test")
	r.until("the release", func() bool { return r.solotick(args...) == exitOK }) // a concurrent heartbeat rejects it
}

// wantExit waits for solotick to exit.
func (r *scriptRun) wantExit(code int) {
	r.Helper()
	if got := r.number("code"); got != code {
		r.Errorf("exit code %d, want %d: %s", got, code, r.read("stderr"))
	}
}

func (r *scriptRun) wantFile(name, want string) {
	r.Helper()
	if got := r.read(name); got != want {
		r.Errorf("%s contains %q, want %q", name, got, want)
	}
}

func (r *scriptRun) wantWarning(part string) {
	r.Helper()
	if got := r.read("stderr"); !strings.Contains(got, part) {
		r.Errorf("standard error lacks %q: %s", part, got)
	}
}

func (r *scriptRun) wantDead(names ...string) {
	r.Helper()
	for _, name := range names {
		if state := r.state(name); state != "" {
			r.Errorf("%s is still in state %s", name, state)
		}
	}
}

func (r *scriptRun) wantUntouched(names ...string) {
	r.Helper()
	for _, name := range names {
		if state := r.state(name); state == "" || state == "T" {
			r.Errorf("%s was killed or suspended: state %q", name, state)
		}
		r.wantFile(name+".signals", "")
	}
}
