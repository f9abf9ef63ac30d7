//go:build runtimes

package runtimes

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/function/runapi"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// An unmodified handler stalls, loses the lock, and then writes. With fencing, its SDK raises
// an exception. Without fencing, the stale write succeeds.
func TestThawedHandlerCannotWrite(t *testing.T) {
	for _, l := range sdks(t) {
		for _, c := range []struct {
			name          string
			fence, frozen bool
			output        string
			written       bool
		}{
			{"fenced", true, false, "billed anna", true},
			{"fenced and taken over", true, true, "LeaseLost", false},
			{"taken over without the fence", false, true, "billed anna", true},
		} {
			t.Run(l.name+" "+c.name, func(t *testing.T) {
				t.Parallel()
				s := newDatabase(t, nil)
				output := s.runBillingHandler(t, l, c.fence, c.frozen)
				if !strings.Contains(output, c.output) || !c.written && !strings.Contains(output, "Exception") && !strings.Contains(output, "ClientError") {
					t.Errorf("handler output: %s", output)
				}
				if it := s.bill("anna"); (it != nil) != c.written {
					t.Errorf("the item is %v", it)
				}
			})
		}
	}
}

// runBillingHandler runs the handler and returns its output. If the frozen argument is true,
// another run takes over before the handler writes.
func (s database) runBillingHandler(t *testing.T, l sdk, fence, frozen bool) (output string) {
	t.Helper()
	locks, err := lockkit.New(s.Client(), "locks")
	if err != nil {
		t.Fatal(err)
	}
	server, err := runapi.Listen(t.Context(), runapi.Config{Client: s.Client(), Fence: fence})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	_, err = singleton.Do(t.Context(), locks, job.Spec{Name: "bills", Lease: time.Minute}, events.Tick{}, func(ctx context.Context, run *singleton.Run) error {
		defer server.Serve(ctx, run)()
		// Keep the handler alive after the lease is lost, as if the wrapper had stalled too.
		ctx = context.WithoutCancel(ctx)
		cmd := l.command(ctx, t, "call")
		cmd.Env = append(s.environ(), server.Environ()...)
		in, err := cmd.StdinPipe()
		if err != nil {
			return err
		}
		out, err := cmd.StdoutPipe()
		if err != nil {
			return err
		}
		if err := cmd.Start(); err != nil {
			return err
		}
		lines := bufio.NewReader(out)
		if line, err := lines.ReadString('\n'); line != "ready\n" {
			return fmt.Errorf("%q, %w", line, err)
		}
		if frozen {
			if err := cmd.Process.Signal(syscall.SIGSTOP); err != nil {
				return err
			}
			if _, err := locktest.SimulateHolder(ctx, s.Client(), "locks", "bills", time.Minute, "successor"); err != nil {
				return err
			}
			if err := cmd.Process.Signal(syscall.SIGCONT); err != nil {
				return err
			}
		}
		if _, err := io.WriteString(in, `{"customer":"anna"}`+"\n"); err != nil {
			return err
		}
		text, err := io.ReadAll(lines)
		output = string(text)
		if err != nil {
			return err
		}
		return cmd.Wait()
	})
	if (err != nil) != frozen {
		t.Errorf("the run: %v", err)
	}
	return output
}
