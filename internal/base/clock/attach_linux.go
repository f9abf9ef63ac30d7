package clock

import (
	"os"
	"syscall"
)

// AllowDebugger lets any of the user's debuggers attach to this process. By default, Linux's
// Yama security module allows only an ancestor to attach. AllowDebugger does nothing in a
// deployed process.
func AllowDebugger() {
	if os.Getenv(PauseFile) != "" {
		const anyProcess = ^uintptr(0)
		_, _, _ = syscall.Syscall(syscall.SYS_PRCTL, syscall.PR_SET_PTRACER, anyProcess, 0) // fails harmlessly without Yama
	}
}
