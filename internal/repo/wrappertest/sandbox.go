package wrappertest

import (
	"os"
	"runtime"
	"syscall"
	"testing"

	"github.com/solotick/solotick/internal/dev/lambda"
)

const sandboxArgument = "lambda-sandbox"

// NewSandboxed is like [New], but on Linux the function has Lambda's restrictions: prctl fails
// with EPERM, and a process can open 1,024 files. TestMain must call [ExecSandboxed].
func NewSandboxed(tb testing.TB, config lambda.Function) *Function {
	tb.Helper()
	self, err := os.Executable()
	if err != nil {
		tb.Fatal(err)
	}
	config.Args = append([]string{sandboxArgument, config.Bootstrap}, config.Args...)
	config.Bootstrap = self
	return New(tb, config)
}

// ExecSandboxed replaces the test binary with the function if [NewSandboxed] started it.
// Otherwise it returns nil.
func ExecSandboxed() error {
	if len(os.Args) < 3 || os.Args[1] != sandboxArgument {
		return nil
	}
	runtime.LockOSThread() // a seccomp filter belongs to a thread
	if err := restrict(); err != nil {
		return err
	}
	return syscall.Exec(os.Args[2], os.Args[2:], os.Environ())
}
