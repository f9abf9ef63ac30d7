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

// startTree starts a command with a child. The gone channel is closed after both have exited.
func startTree(ctx context.Context, t *testing.T, script string, wait time.Duration) (cmd *exec.Cmd, end func(), gone chan struct{}) {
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
			_, _ = f.Read(make([]byte, 1)) // Blocks until all writers have exited.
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

func TestOwnKillsChildren(t *testing.T) {
	for name, c := range map[string]struct {
		script string
		wait   time.Duration
		cancel bool
	}{
		"killed":             {"sleep 300 & wait", 0, true},
		"terminated":         {"sleep 300 & wait", time.Minute, true},
		"parent exits first": {"sleep 300 &", 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			cmd, end, gone := startTree(ctx, t, c.script, c.wait)
			if c.cancel {
				cancel()
			}
			_ = cmd.Wait()
			end()
			<-gone
		})
	}
}

func TestDismissedGuardDoesNotKill(t *testing.T) {
	cmd, end, gone := startTree(t.Context(), t, "sleep 300 & wait", 0)
	Guard(cmd.Process.Pid)()
	select {
	case <-gone:
		t.Error("the guard killed the group")
	default:
	}
	end()
	_ = cmd.Wait()
	<-gone
}

// An exited process counts as gone even before its parent reaps it.
func TestGone(t *testing.T) {
	cmd, end, gone := startTree(t.Context(), t, "sleep 300 & wait", 0)
	if Gone(cmd.Process.Pid) {
		t.Error("Gone = true for a running group")
	}
	end()
	<-gone
	for begin := time.Now(); runtime.GOOS == "linux" && !Gone(cmd.Process.Pid); time.Sleep(time.Millisecond) {
		if time.Since(begin) > time.Minute {
			t.Fatal("Gone = false for a zombie")
		}
	}
	_ = cmd.Wait()
	for begin := time.Now(); !Gone(cmd.Process.Pid); time.Sleep(time.Millisecond) { // The orphaned child is reaped asynchronously.
		if time.Since(begin) > time.Minute {
			t.Fatal("Gone = false after exit")
		}
	}
}
