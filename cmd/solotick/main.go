// Command solotick runs the whole system on this machine, and is what an operator
// types about jobs that run elsewhere. `solotick help` lists its commands.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/term"

	"github.com/solotick/solotick/internal/deployed/wrapper"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/ops/operator"
	"github.com/solotick/solotick/internal/toolkit/show"
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == project.WrapperCommand { // the local Lambda has started a function in another language
		os.Exit(wrapper.Main(os.Args[2:]))
	}
	ctx, stop := interruptible()
	code := run(ctx, os.Args[1:], terminal())
	stop()
	os.Exit(code)
}

// console is what a command reads from and writes to, and what is known of the terminal.
type console struct {
	Getenv      func(string) string
	In          io.Reader
	Out, Err    io.Writer
	Child       io.Writer // Out as it is, for a program that inherits it
	Interactive bool      // somebody is there to answer
	Foreground  bool      // this is in the foreground of a terminal, whatever is redirected
	Width       int       // of the terminal behind Out; 0: there is none
	Color       bool
}

// terminal is the console of the process.
func terminal() console {
	c := console{Getenv: os.Getenv, In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Foreground: operator.InForeground()}
	c.Interactive = term.IsTerminal(int(os.Stdin.Fd())) && term.IsTerminal(int(os.Stderr.Fd()))
	if width, _, err := term.GetSize(int(os.Stdout.Fd())); err == nil {
		c.Width = width
		c.Color = os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
	}
	return c
}

// interruptible returns a context that ends with Ctrl-C, SIGTERM, or the terminal, unless
// nohup is to outlive that. A second signal ends the program at once.
func interruptible() (context.Context, context.CancelFunc) {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}

// run executes one command line and returns the exit code. An error is one line on
// standard error; output that could not be written is a failure.
func run(ctx context.Context, args []string, c console) int {
	out := &output{to: c.Out}
	c.Out, c.Child = out, c.Out
	root := newRoot(c) //nolint:contextcheck // the commands get theirs from cobra
	root.SetArgs(expandAliases(args))
	cmd, err := root.ExecuteContextC(ctx)
	err = suggestLocalStack(err, args)
	if errors.Is(err, context.Canceled) && ctx.Err() != nil {
		err = &exitError{exitInterrupt, errors.New("interrupted")}
	}
	code := exitOK
	if ended, is := errors.AsType[*exitError](err); is {
		code = ended.code
	} else if err != nil {
		code = exitCannot
	}
	if err != nil && err.Error() != "" {
		fmt.Fprintf(c.Err, "%s: %s\n", cmd.CommandPath(), errorLines(err.Error()))
	}
	if err := out.failure(); err != nil {
		fmt.Fprintf(c.Err, "solotick: cannot write to standard output: %v; direct it to where there is room, for what nobody could read counts for nothing\n", err)
		if code != exitInterrupt {
			return exitCannot
		}
	}
	return code
}

// errorLines formats an error. All lines but the first are indented, so that a quoted text
// cannot pass for a message of solotick.
func errorLines(text string) string {
	var all []string
	for line := range strings.Lines(strings.TrimSpace(text)) {
		all = append(all, show.Clean(strings.TrimSpace(line)))
	}
	return strings.Join(all, "\n\t")
}

// expandAliases accepts -help and --version as well.
func expandAliases(args []string) []string {
	if len(args) == 0 {
		return []string{} // nil would be the arguments of the process
	}
	if full, is := map[string]string{"-help": "--help", "-version": "version", "--version": "version"}[args[0]]; is {
		return append([]string{full}, args[1:]...)
	}
	return args
}

// The exit codes.
const (
	exitOK        = 0
	exitFailed    = 1   // it was done, and the answer is no: a check failed, a run did not complete
	exitCannot    = 2   // bad usage, or it cannot be done
	exitInterrupt = 130 // Ctrl-C or SIGTERM; everything that was started is stopped
)

// exitError ends the program with a code of its own. Without an error in it nothing more
// is printed.
type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string {
	if e.err == nil {
		return ""
	}
	return e.err.Error()
}

func (e *exitError) Unwrap() error { return e.err }

// verdict is the error of a command that has run processes and checked the result.
func verdict(ctx context.Context, ok bool, err error) error {
	switch {
	case ctx.Err() != nil:
		return &exitError{exitInterrupt, errors.New("interrupted; everything that was started is stopped")}
	case err == nil && !ok:
		return &exitError{code: exitFailed}
	default:
		return err
	}
}

// output remembers the first error of a write, and writes nothing after it.
type output struct {
	to  io.Writer
	mu  sync.Mutex
	err error
}

// Write returns the error of the first write that failed, then and ever after.
func (o *output) Write(p []byte) (n int, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.err == nil {
		n, o.err = o.to.Write(p)
	}
	return n, o.err
}

func (o *output) failure() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.err
}
