//go:build debugger

package playground

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/lockkit/singleton"
)

const (
	stocktaker = "stocktaker"
	shortLease = 5 * time.Second
)

// debugged starts a playground with a job built for debugging.
func debugged(t *testing.T, timeout time.Duration, await bool) *Playground {
	t.Helper()
	built, err := project.Load(t.Context(), project.Options{
		Packages: []string{"./testdata/stocktaker"}, Schemas: []string{"testdata/stocktaker/tables.json"}, Lease: shortLease, Debug: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	built.Functions[0].Spec.Timeout = timeout
	p, _, err := Open(t.Context(), Options{Project: *built, Listen: "127.0.0.1:0", Debug: true, AwaitDebugger: await, Out: t.Output()})
	if err != nil {
		t.Fatal(errors.Join(err, built.Close()))
	}
	t.Cleanup(func() {
		if err := errors.Join(p.Close(context.WithoutCancel(t.Context())), built.Close()); err != nil {
			t.Error(err)
		}
	})
	return p
}

// tick delivers a tick and returns its request ID.
func (p *Playground) tick(t *testing.T) (request string) {
	t.Helper()
	ids, err := p.Deliver(stocktaker, time.Now(), 1)
	if err != nil {
		t.Fatal(err)
	}
	return ids[0]
}

// await waits until the request's run satisfies the predicate.
func (p *Playground) await(t *testing.T, what, request string, is func(board.Run) bool) board.Run {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	run, err := p.Board.Await(ctx, func(r board.Run) bool { return r.Request == request && is(r) })
	if err != nil {
		t.Fatalf("waiting for %s: %v; %+v", what, err, p.Board.Since(0).Lines)
	}
	return run
}

func wrote(r board.Run) bool { return r.HasMark("wrote") }
func ended(r board.Run) bool { return r.Ended != 0 }

func (p *Playground) processOf(t *testing.T, r board.Run) lambda.Environment {
	t.Helper()
	env, err := p.environment(r.Environment)
	if err != nil {
		t.Fatal(err)
	}
	return env
}

// countedBy returns the number of shelves written under each token.
func (p *Playground) countedBy(t *testing.T) map[string]int {
	t.Helper()
	out, err := p.Client.Scan(t.Context(), &dynamodb.ScanInput{TableName: aws.String("stock"), ConsistentRead: aws.Bool(true)})
	if err != nil {
		t.Fatal(err)
	}
	tokens := map[string]int{}
	for _, item := range out.Items {
		token, _ := item["counted_by"].(*types.AttributeValueMemberN)
		tokens[token.Value]++
	}
	return tokens
}

// delve is the real debugger, attached to a process.
type delve struct {
	t    *testing.T
	in   io.Writer
	read int // bytes of output consumed

	mu      sync.Mutex
	printed strings.Builder
}

func (d *delve) Write(p []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.printed.Write(p)
}

func attach(t *testing.T, pid int) *delve {
	t.Helper()
	program := os.Getenv("DLV")
	if program == "" {
		t.Fatal("DLV is not set: run `make test-debugger`, which installs Delve")
	}
	d := &delve{t: t}
	cmd := exec.CommandContext(t.Context(), program, "attach", "--allow-non-terminal-interactive", strconv.Itoa(pid))
	cmd.Stdout, cmd.Stderr = d, d
	in, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	d.in = in
	t.Cleanup(func() { _ = cmd.Wait() }) // Delve quits on command or is killed when the test ends
	return d
}

func (d *delve) send(command string) {
	d.t.Helper()
	if _, err := io.WriteString(d.in, command+"\n"); err != nil {
		d.t.Fatal(err)
	}
}

// expect waits until Delve's unread output contains the given text.
func (d *delve) expect(what string) {
	d.t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		d.mu.Lock()
		printed := d.printed.String()
		d.mu.Unlock()
		if at := strings.Index(printed[d.read:], what); at >= 0 {
			d.read += at + len(what)
			return
		}
		if time.Now().After(end) {
			d.t.Fatalf("Delve did not print %q:\n%s", what, printed)
		}
	}
}

// stopAt continues the process to a breakpoint in the named function.
func (d *delve) stopAt(function string) {
	d.t.Helper()
	d.send("break " + function)
	d.expect("Breakpoint 1 set")
	d.send("continue")
	d.expect("> [Breakpoint 1] " + function)
}

// detach detaches the debugger and resumes the process.
func (d *delve) detach() {
	d.t.Helper()
	d.send("clearall\nquit\nn")
}

// A job at a breakpoint keeps its lock and does not time out, even if another run is waiting.
func TestDebuggerPauseOutlastsLease(t *testing.T) {
	const timeout = 12 * time.Second
	p := debugged(t, timeout, false)
	first := p.tick(t)
	run := p.await(t, "the first write", first, wrote)
	d := attach(t, p.processOf(t, run).PID)
	d.stopAt("main.stock.count")
	second := p.tick(t)
	time.Sleep(max(3*shortLease, timeout) + time.Second)
	if !p.isDebugged(stocktaker) {
		t.Error("the schedule is not paused")
	}
	if p.await(t, "a second run", second, func(r board.Run) bool { return r.Invoked != 0 }).Acquired != 0 {
		t.Error("the lock was taken from a job at a breakpoint")
	}
	d.send("continue")
	d.expect("> [Breakpoint 1] main.stock.count") // a second hit proves that the write after the first pause succeeded
	d.detach()
	run = p.await(t, "the end of the run", first, ended)
	if run.Outcome != string(singleton.Completed) || len(run.Spans) == 0 {
		t.Errorf("the run at the breakpoint: %+v", run)
	}
	// The second run is skipped if it sees a renewal. Otherwise it runs after the first run
	// ends.
	if other := p.await(t, "the end of the second run", second, ended); other.TookOver != 0 || !slices.Contains([]singleton.Outcome{singleton.Skipped, singleton.Completed}, singleton.Outcome(other.Outcome)) {
		t.Errorf("the run that waited: %+v", other)
	}
}

// The debugger stays attached while the process is frozen between ticks.
func TestDebuggerStaysAttachedBetweenTicks(t *testing.T) {
	p := debugged(t, time.Minute, false)
	run := p.await(t, "a first run", p.tick(t), ended)
	d := attach(t, p.processOf(t, run).PID)
	d.send("break main.stock.take")
	d.expect("Breakpoint 1 set")
	d.send("continue")
	for range 2 {
		if err := p.Lambda.Idle(t.Context()); err != nil { // otherwise another process gets the tick
			t.Fatal(err)
		}
		next := p.tick(t)
		d.expect("> [Breakpoint 1] main.stock.take")
		if at := p.await(t, "the next run", next, func(r board.Run) bool { return r.Invoked != 0 }); at.Environment != run.Environment {
			t.Errorf("another process got the tick: %+v", at)
		}
		d.send("continue")
		p.await(t, "its end", next, ended)
	}
}

// With solotick invoke --debug, the handler does not start until breakpoints are set.
func TestDebuggerIsAwaited(t *testing.T) {
	p := debugged(t, time.Minute, true)
	first := p.tick(t)
	var d *delve
	for end := time.Now().Add(time.Minute); d == nil; time.Sleep(10 * time.Millisecond) {
		if found := p.Lambda.Environments(stocktaker); len(found) > 0 && found[0].State == lambda.StateBusy {
			d = attach(t, found[0].PID)
		} else if time.Now().After(end) {
			t.Fatalf("no process is waiting: %+v", found)
		}
	}
	d.stopAt("main.stock.take")
	d.detach()
	if run := p.await(t, "the end of the run", first, ended); run.Outcome != string(singleton.Completed) {
		t.Errorf("%+v", run)
	}
}

// A process that stalls without a debugger loses its lock, as in production.
func TestDebuggerModeAllowsTakeoverAfterSIGSTOP(t *testing.T) {
	p := debugged(t, time.Minute, false)
	first := p.tick(t)
	run := p.await(t, "the first write", first, wrote)
	pid := p.processOf(t, run).PID
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	next := p.await(t, "the end of the next run", p.tick(t), ended)
	if next.Outcome != string(singleton.Completed) || next.TookOver != run.Token {
		t.Errorf("the next run: %+v", next)
	}
	if err := syscall.Kill(pid, syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	if run = p.await(t, "the end of the run", first, ended); run.Outcome != string(singleton.Lost) {
		t.Errorf("the run that was stopped: %+v", run)
	}
	if got := p.countedBy(t); got[strconv.FormatInt(next.Token, 10)] != 6 {
		t.Errorf("the shelves were counted by %v, want token %d", got, next.Token)
	}
}
