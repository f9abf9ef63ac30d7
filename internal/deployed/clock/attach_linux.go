package clock

import (
	"os"
	"syscall"
)

// AllowDebugger lets any debugger of the user's attach to this process, where the system
// allows that to its parent only (Yama). It does nothing in a deployed process.
func AllowDebugger() {
	if os.Getenv(PauseFile) != "" {
		const anybody = ^uintptr(0)
		_, _, _ = syscall.Syscall(syscall.SYS_PRCTL, syscall.PR_SET_PTRACER, anybody, 0) // without Yama there is nothing to allow
	}
}
