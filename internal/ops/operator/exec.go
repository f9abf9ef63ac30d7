package operator

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/runapi"
	"github.com/solotick/solotick/internal/shell"
	"github.com/solotick/solotick/internal/toolkit/group"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Command is a program that is run as a singleton run of a job.
type Command struct {
	Args     []string
	In       io.Reader
	Out, Err io.Writer // Err has our warning before the command's own words, too
	// Grace is how long a command that is asked to end may take. One that ends because
	// its lease is lost gets none: its successor may begin.
	Grace time.Duration
	// Waits is called when the run still contends for the lock after a second.
	Waits func()
	// Alone puts the command into a process group of its own, which is ended as a
	// whole; see InForeground.
	Alone bool
	// RunAPI configures how the command's writes to DynamoDB are fenced. Exec adds the client.
	RunAPI runapi.Config

	environ []string // of the run's address
}

// Exec runs a command while it holds a job's lock, and returns its exit status; -1
// if it did not run. Its environment has SOLOTICK_JOB, SOLOTICK_TOKEN (the fencing
// token), SOLOTICK_RUN, the address of package runapi, and, for a run with a tick,
// SOLOTICK_TICK and SOLOTICK_SINCE. An exit status other than 0 is a failed run, which
// does not complete its tick. The end of ctx stops the run, as an operator's stop does.
func (c *Client) Exec(ctx context.Context, spec job.Spec, tick time.Time, cmd Command) (singleton.Result, int, error) {
	status := -1
	var options []singleton.Option
	if c.bus != nil {
		options = append(options, singleton.WithPublisher(c.bus))
	}
	stopWaiting := callAfter(time.Second, cmd.Waits)
	defer stopWaiting()
	running, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	defer stop(nil)
	defer context.AfterFunc(ctx, func() { stop(fmt.Errorf("%w: %w", singleton.ErrStopped, ctx.Err())) })()
	began := time.Now()
	result, err := singleton.Do(running, c.locks, spec, events.Tick{Time: tick, Source: events.KindManual}, func(working context.Context, run *singleton.Run) error {
		stopWaiting()
		status = -1 // The command may already have run for an earlier interval.
		// The first token of a lock is the time, so this run made the lock.
		if run.Token() > began.UnixMilli() {
			c.warnOfSimilar(working, spec.Name, cmd.Err)
		}
		cmd.RunAPI.Client = c.aws.dynamoDB()
		server, err := runapi.Listen(working, cmd.RunAPI)
		if err != nil {
			return err
		}
		defer func() { _ = server.Close() }() // the command has ended
		defer server.Serve(run)()
		cmd.environ = server.Environ()
		status, err = cmd.run(working, run, spec.Name)
		if err == nil && server.FenceUnused() {
			fmt.Fprintln(cmd.Err, "solotick exec:", runapi.UnusedFenceWarning)
		}
		if working.Err() != nil && ctx.Err() != nil {
			return errors.New("interrupted: " + context.Cause(ctx).Error())
		}
		return err
	}, options...)
	switch {
	case err == nil || status >= 0:
		return result, status, nil
	case result.Outcome == singleton.Failed: // the command did not start
		return result, status, err
	default:
		return result, status, c.explainUpdate(err)
	}
}

// warnOfSimilar warns of a new lock whose name is similar to another one's: where that was
// meant, the command runs beside what it should exclude. A new name alone is how a lock begins.
func (c *Client) warnOfSimilar(ctx context.Context, name string, to io.Writer) {
	if similar := c.Similar(ctx, control.State{Job: name}); len(similar) > 0 {
		fmt.Fprintf(to, "solotick exec: %s\n", show.Clean(name+" has its first run. "+c.NoLock(similar)))
	}
}

// callAfter calls f after d, unless cancel is called before. When cancel returns, f does not
// run any more.
func callAfter(d time.Duration, f func()) (cancel func()) {
	done := make(chan struct{})
	timer := time.AfterFunc(d, func() {
		defer close(done)
		f()
	})
	return sync.OnceFunc(func() {
		if !timer.Stop() {
			<-done
		}
	})
}

func (c Command) run(ctx context.Context, run *singleton.Run, name string) (status int, err error) {
	lease, err := lockkit.LeaseFromContext(ctx)
	if err != nil {
		return -1, err
	}
	// Linux ends the command when the thread that started it ends, so that it does
	// not outlive a solotick that was killed. What the command has started is ended by
	// a guard.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cmd := c.command(ctx, run, name, c.Args)
	program := cmd.Path
	err = cmd.Start()
	if errors.Is(err, syscall.ENOEXEC) && runsInShell(program) { // the system leaves a script without #! to shells
		cmd = c.command(ctx, run, name, append([]string{"/bin/sh", program}, c.Args[1:]...))
		err = cmd.Start()
	}
	if err != nil {
		return -1, fmt.Errorf("the command did not start: %w", explainStart(program, err))
	}
	if c.Alone {
		defer group.Guard(cmd.Process.Pid)() // what a script has started would go on without the lock
	}
	err = c.wait(cmd, lease)
	if c.Alone {
		_ = endCommand(cmd, true, true) // what it left in the background would go on without the lock
	}
	if status = exitStatus(cmd.ProcessState); status != 0 && windowsLines(program) {
		fmt.Fprintln(c.Err, "solotick exec:", unixLines(program))
	}
	return status, err
}

// wait waits for the command, and kills it if the lease ends first. cmd.Cancel is not enough:
// it runs only once, and the lease can end later, during the grace period.
func (c Command) wait(cmd *exec.Cmd, lease *lockkit.Lease) error {
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	select {
	case err := <-exited:
		return err
	case <-lease.Done():
		_ = endCommand(cmd, c.Alone, true) // The command may have just exited.
		return <-exited
	}
}

// command returns a command that has not started yet.
func (c Command) command(ctx context.Context, run *singleton.Run, name string, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = c.In, c.Out, c.Err
	cmd.Env = append(os.Environ(), "SOLOTICK_JOB="+name, "SOLOTICK_TOKEN="+strconv.FormatInt(run.Token(), 10))
	for variable, t := range map[string]time.Time{"SOLOTICK_TICK": run.Tick, "SOLOTICK_SINCE": run.Since} {
		if !t.IsZero() {
			cmd.Env = append(cmd.Env, variable+"="+t.UTC().Format(time.RFC3339Nano))
		}
	}
	cmd.Env = append(cmd.Env, c.environ...)
	configure(cmd, c.Alone)
	cmd.WaitDelay = c.Grace
	cmd.Cancel = func() error {
		_, lost := errors.AsType[*lockkit.EndedError](context.Cause(ctx))
		return endCommand(cmd, c.Alone, lost)
	}
	return cmd
}

// firstLine is that of a file, or the beginning of a long one.
func firstLine(path string) []byte {
	file, err := os.Open(path)
	if err != nil {
		return nil // starting it reports the error
	}
	defer file.Close()
	line, _ := bufio.NewReader(io.LimitReader(file, 256)).ReadBytes('\n') // as much as there is
	return line
}

// isText tells a script from a program for another machine.
func isText(path string) bool { return bytes.IndexByte(firstLine(path), 0) < 0 }

// byteOrderMark is what editors put before a text. The system does not see a #! behind it.
const byteOrderMark = "\ufeff"

// runsInShell reports whether sh runs a file that the system does not: one that names another
// interpreter behind a byte order mark is not for it.
func runsInShell(path string) bool {
	return isText(path) && !bytes.HasPrefix(firstLine(path), []byte(byteOrderMark+"#!"))
}

func windowsLines(path string) bool {
	return bytes.HasSuffix(firstLine(path), []byte("\r\n")) && isText(path)
}

func unixLines(path string) string {
	return fmt.Sprintf("the lines of %s end as on Windows, which no shell takes; this mends it: %s", show.Quote(path), shell.Line("sed", "-i.bak", `s/\r$//`, path))
}

// explainStart finds the cause of an error that is not about the file that it names.
func explainStart(path string, err error) error {
	interpreter, script := strings.CutPrefix(strings.TrimSpace(string(firstLine(path))), "#!")
	wide := strings.HasPrefix(interpreter, "\xff\xfe") || strings.HasPrefix(interpreter, "\xfe\xff")
	switch {
	case errors.Is(err, syscall.ENOEXEC) && wide:
		return fmt.Errorf("%s is saved as UTF-16, which no shell takes: save it as UTF-8", show.Quote(path))
	case errors.Is(err, syscall.ENOEXEC) && isText(path):
		return fmt.Errorf("%s has a byte order mark before its #!, which hides that: save it as UTF-8 without one", show.Quote(path))
	case errors.Is(err, syscall.ENOEXEC):
		return fmt.Errorf("%s is a program for another kind of machine: build it for this one", show.Quote(path))
	case errors.Is(err, fs.ErrPermission) && isFile(path):
		return fmt.Errorf("%s is not executable; this mends it: %s", show.Quote(path), shell.Line("chmod", "+x", path))
	case !script || !errors.Is(err, fs.ErrNotExist):
		return err
	case windowsLines(path):
		return errors.New(unixLines(path))
	default:
		return fmt.Errorf("the first line of %s wants %s, which is not here: install or correct it", show.Quote(path), show.Quote(strings.TrimSpace(interpreter)))
	}
}

// isFile reports whether it is a file that lacks the permission to be run.
func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && info.Mode().Perm()&0o111 == 0
}
