//go:build unix

package group

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"
)

// whole starts a command that has a child, and returns what is closed when both are gone.
func whole(ctx context.Context, t *testing.T, script string, wait time.Duration) (cmd *exec.Cmd, end func(), gone chan struct{}) {
	t.Helper()
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	gone = make(chan struct{})
	opened := make(chan struct{})
	go func() {
		defer close(gone)
		f, err := os.Open(pipe)
		close(opened)
		if err == nil {
			_, _ = f.Read(make([]byte, 1)) // until nobody has it open for writing
			f.Close()
		}
	}()
	cmd = exec.CommandContext(ctx, "/bin/sh", "-c", "exec >"+pipe+"; "+script)
	cmd.WaitDelay = wait
	end = Own(cmd)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	<-opened
	return cmd, end, gone
}

func TestAChildEndsWithItsCommand(t *testing.T) {
	for name, c := range map[string]struct {
		script string
		wait   time.Duration
		cancel bool
	}{
		"killed":                      {"sleep 300 & wait", 0, true},
		"asked to end":                {"sleep 300 & wait", time.Minute, true},
		"ended by itself, not so its": {"sleep 300 &", 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			cmd, end, gone := whole(ctx, t, c.script, c.wait)
			if c.cancel {
				cancel()
			}
			_ = cmd.Wait()
			end()
			<-gone
		})
	}
}

// The guard acts when the pipe to this process breaks; dismissed, it does nothing.
func TestADismissedGuardLeavesTheGroupAlone(t *testing.T) {
	cmd, end, gone := whole(t.Context(), t, "sleep 300 & wait", 0)
	Guard(cmd.Process.Pid)()
	select {
	case <-gone:
		t.Error("it killed the group")
	default:
	}
	end()
	_ = cmd.Wait()
	<-gone
}

// A process that has ended is gone, whether or not its parent wants to know how.
func TestGone(t *testing.T) {
	cmd, end, gone := whole(t.Context(), t, "sleep 300 & wait", 0)
	if Gone(cmd.Process.Pid) {
		t.Error("it is gone while it runs")
	}
	end()
	<-gone
	for begin := time.Now(); runtime.GOOS == "linux" && !Gone(cmd.Process.Pid); time.Sleep(time.Millisecond) {
		if time.Since(begin) > time.Minute {
			t.Fatal("it is not gone as a zombie")
		}
	}
	_ = cmd.Wait()
	for begin := time.Now(); !Gone(cmd.Process.Pid); time.Sleep(time.Millisecond) { // its child has another parent now
		if time.Since(begin) > time.Minute {
			t.Fatal("it is not gone")
		}
	}
}
