package playground

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/deployed/wait"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/toolkit/group"
	"github.com/solotick/solotick/internal/toolkit/local"
	"github.com/solotick/solotick/internal/toolkit/show"
)

const maxSpeed = 600

// CheckSpeed refuses a speed that [Run] does not support.
func CheckSpeed(speed float64) error {
	if valid := speed >= 1 && speed <= maxSpeed; !valid { // nor is NaN
		return fmt.Errorf("--speed is %g: expected 1 to %d", speed, maxSpeed)
	}
	return nil
}

// Run plays the schedules of the jobs and returns when ctx ends and everything that was
// started is stopped, or when the command has ended; the error is then nil, or an
// [ExitError]. Any other error says why there is no playground.
func Run(ctx context.Context, o Options) (err error) {
	if err := errors.Join(CheckSpeed(o.Speed), o.checkOff()); err != nil {
		return err
	}
	caller := ctx
	p, ctx, err := Open(ctx, o)
	if left, is := errors.AsType[*leftTablesError](err); is && caller.Err() != nil {
		return left
	}
	if err != nil && caller.Err() != nil { // it was stopped while it started
		return nil
	}
	if err != nil {
		return err
	}
	var changes sync.WaitGroup
	defer func() {
		p.fail(nil)
		changes.Wait() // it may have made a table that Close deletes
		err = errors.Join(err, p.Close(context.WithoutCancel(ctx)))
	}()
	p.start(p.expireItems)
	p.start(p.watchLocks)
	p.print(Message{Event: "ready", URL: p.URL, Text: fmt.Sprintf("The playground runs at %s\nCtrl-C stops it. `solotick --stack %s status` asks about its jobs, with AWS_ENDPOINT_URL set to that address.", p.URL, stack)})
	if hint := o.debugHint(); hint != "" {
		p.printNote(hint)
	}
	if o.Profile != nil {
		p.printNote(o.Profile.String())
	}
	for _, note := range p.options.Notes {
		p.printNote(note)
	}
	for _, text := range o.Problems {
		p.printNote("not played: " + text)
	}
	if o.DotEnvNote != "" {
		p.printNote(o.DotEnvNote)
	}
	if o.Logs != "" {
		p.printNote("What the jobs log is in files below " + o.Logs)
	}
	p.start(p.printNews)
	p.startWith(ctx, &p.started)
	for _, j := range p.jobs().current {
		p.startSchedule(ctx, j.Spec, true)
	}
	changes.Go(func() { p.followChanges(ctx) })
	if len(o.Command.Args) > 0 {
		return p.runCommand(ctx)
	}
	<-ctx.Done()
	p.print(Message{Event: "stopping", Text: "\nStopping what was started."})
	if caller.Err() == nil { // its DynamoDB stopped answering
		return context.Cause(ctx)
	}
	return nil
}

// CanDebug reports whether the local Lambda notices a debugger on this system.
const CanDebug = runtime.GOOS == "linux"

// debugHint says how to debug the jobs in Go; "": there are none.
func (o Options) debugHint() string {
	if !slices.ContainsFunc(o.Functions, func(f project.Function) bool { return f.Runtime == nil }) {
		return ""
	}
	if !o.Debug {
		return "To stop a job at a breakpoint, start with --debug."
	}
	time := "At a breakpoint its lease and its timeout stand still."
	if !CanDebug {
		time = "Its lease and its timeout go on at a breakpoint."
	}
	return "Debug a job with `dlv attach PID`, or attach your editor: the page has the PID of each process. " + time
}

// Message is a line of output about the playground.
type Message struct {
	At    time.Time `json:"at" doc:"when it happened"`
	Event string    `json:"event" doc:"ready, schedule (of a job), changed (a job, by what was saved), broken (what was saved, so the job is as before), failed (a run, and not as the ones before), recovered (a job that failed), note, or stopping"`
	Job   string    `json:"job,omitempty" doc:"name"`
	URL   string    `json:"url,omitempty" doc:"of the page, which is AWS_ENDPOINT_URL for the commands"`
	Text  string    `json:"text,omitempty" doc:"what happened"`
}

// Format is how the messages are written.
type Format int

// The formats.
const (
	Prose Format = iota // for somebody at a terminal
	Lines               // for a log: a line for each message, which begins with its event
	JSON                // for programs: the same, with all fields
)

func (p *Playground) print(m Message) {
	m.At = time.Now()
	switch p.options.Format {
	case JSON:
		m.Text = strings.TrimSpace(m.Text)
		_ = show.JSONLine(p.options.Out, m) // the jobs run without a reader, too
	case Lines:
		text := strings.TrimSpace(m.Job + " " + cmp.Or(m.URL, strings.TrimSpace(m.Text)))
		fmt.Fprintf(p.options.Out, "%s: %s\n", m.Event, strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\t' }), " | "))
	default:
		fmt.Fprintln(p.options.Out, strings.TrimPrefix(m.Job+" "+m.Text, " "))
	}
}

func (p *Playground) printNote(text string) { p.print(Message{Event: "note", Text: text}) }

// warn shows a warning on the page and prints it: during the start after the address.
func (p *Playground) warn(text string) {
	p.Board.AddNote(text)
	select {
	case <-p.ready:
		p.printNote(text)
	default:
		p.options.Notes = append(slices.Clip(p.options.Notes), text)
	}
}

// Shared makes a writer safe for concurrent use; nil: one that discards everything.
func Shared(to io.Writer) io.Writer {
	if to == nil {
		return io.Discard
	}
	return &sharedWriter{to: to}
}

type sharedWriter struct {
	mu sync.Mutex
	to io.Writer
}

func (s *sharedWriter) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.to.Write(p)
}

// Command is run when every job is ready, such as an end-to-end test.
type Command struct {
	Args     []string // none: the playground runs until it is stopped
	In       io.Reader
	Out, Err io.Writer
}

// ExitError has the exit code of the command, if it is not 0.
type ExitError struct{ Code int }

func (e *ExitError) Error() string { return fmt.Sprintf("the command ended with code %d", e.Code) }

func (p *Playground) runCommand(ctx context.Context) error {
	c := p.options.Command
	cmd := exec.CommandContext(ctx, c.Args[0], c.Args[1:]...)
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = p.commandEnvironment(), c.In, c.Out, c.Err
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 10 * time.Second
	err := cmd.Run()
	if exit, is := errors.AsType[*exec.ExitError](err); is {
		return &ExitError{max(exit.ExitCode(), 1)} // below 0 it was killed
	}
	if err != nil {
		return fmt.Errorf("the command did not start: %w", err)
	}
	return nil
}

// commandEnvironment has the variables of the user and of the jobs for a command of the
// user's, without access to the real AWS.
func (p *Playground) commandEnvironment() []string {
	env := slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "AWS_") })
	for name, value := range p.functionEnvironment() {
		if !strings.HasPrefix(name, "AWS_LAMBDA_") {
			env = append(env, name+"="+value)
		}
	}
	for _, f := range p.options.Functions {
		for name, value := range f.Env {
			env = append(env, name+"="+value)
		}
	}
	return append(env, "SOLOTICK_STACK="+stack)
}

// withStartTimeout is how long the command beside the jobs has to start listening: it may have to
// be compiled.
const withStartTimeout = 20 * time.Second

// startWith starts the command beside the jobs, such as a mock of a service, which ends with
// ctx. It returns when every address on this machine that the jobs' variables name answers.
func (p *Playground) startWith(ctx context.Context, running *sync.WaitGroup) {
	if p.options.With == "" {
		return
	}
	waiting, stop := context.WithTimeout(ctx, withStartTimeout)
	defer stop()
	running.Go(func() {
		if err := p.runWith(ctx); err != nil && ctx.Err() == nil {
			p.warn(fmt.Sprintf("the command beside the jobs, %s: %v", p.options.With, err))
			stop()
		}
	})
	for _, address := range p.serviceAddresses() {
		for !answers(waiting, address) {
			if !wait.For(waiting, 50*time.Millisecond) {
				if errors.Is(waiting.Err(), context.DeadlineExceeded) {
					p.warn("nobody answers at " + address + ", which a variable of the jobs names")
				}
				return
			}
		}
	}
}

// keepGroup runs a command and, if that succeeds, goes on until it is killed: processes that
// the command has left in the background are found by the process group of this shell.
const keepGroup = `/bin/sh -c "$1" && exec sleep 2147483647`

func (p *Playground) runWith(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", keepGroup, "solotick-with", p.options.With)
	cmd.Env = p.commandEnvironment()
	cmd.Stdout, cmd.Stderr = p.options.WithOut, p.options.WithOut
	cmd.WaitDelay = 2 * time.Second
	end := group.Own(cmd)
	if err := cmd.Start(); err != nil {
		return err
	}
	defer group.Guard(cmd.Process.Pid)() // until the others of the group have ended, too
	defer end()
	return cmd.Wait()
}

// serviceAddresses are those on this machine that the functions' variables name.
func (p *Playground) serviceAddresses() (all []string) {
	for _, f := range p.options.Functions {
		for _, value := range f.Env {
			if u, err := url.Parse(value); err == nil && u.Port() != "" && local.IsLoopback(u.Hostname()) && !slices.Contains(all, u.Host) {
				all = append(all, u.Host)
			}
		}
	}
	return all
}

func answers(ctx context.Context, address string) bool {
	conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", address)
	if err != nil {
		return false
	}
	_ = conn.Close() // only the connection was tested
	return true
}
