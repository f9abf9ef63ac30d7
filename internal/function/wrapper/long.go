package wrapper

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"syscall"

	"github.com/solotick/solotick/internal/contract/describe"
)

// runtimeVariable holds the runtime's executable while the other wrapper runs.
const runtimeVariable = "SOLOTICK_RUNTIME"

// checkOther returns an error if another wrapper would never start solotick's wrapper.
func checkOther(other string) error {
	if other != describe.WebAdapterPath {
		return nil
	}
	return fmt.Errorf("the wrapper %s (Lambda Web Adapter) cannot be combined with solotick, because it starts the application itself, without the lock: move the scheduled work to a separate function", other)
}

// execOther replaces this process with the wrapper named in SOLOTICK_WRAPPER. That wrapper
// receives the runtime's command line with solotick's executable in the first position, so it
// starts solotick's wrapper again. The other arguments keep their positions, because wrappers
// for Java insert options after the executable.
func execOther(other string, command []string) error {
	if err := checkOther(other); err != nil {
		_, _ = fmt.Fprintln(os.Stderr, "solotick:", err)
	}
	self, err := os.Executable()
	if err == nil {
		err = errors.Join(os.Unsetenv(Other), os.Setenv(runtimeVariable, command[0]))
	}
	if err == nil {
		subcommand := os.Args[1 : len(os.Args)-len(command)] // empty in the layer
		err = syscall.Exec(other, slices.Concat([]string{other, self}, subcommand, command[1:]), os.Environ())
	}
	return fmt.Errorf("cannot start the wrapper %q named in %s: %w", other, Other, err)
}

// restoreRuntime puts the executable that execOther removed back in front of the arguments.
func restoreRuntime(arguments []string) (command []string, _ error) {
	executable := os.Getenv(runtimeVariable)
	if executable == "" {
		return arguments, nil
	}
	// The other wrapper may have exported SOLOTICK_WRAPPER again, but it must run only once.
	return append([]string{executable}, arguments...), errors.Join(os.Unsetenv(runtimeVariable), os.Unsetenv(Other))
}

// execRuntime replaces this process with the runtime.
func execRuntime(command []string) error {
	path, err := exec.LookPath(command[0])
	if err == nil {
		err = syscall.Exec(path, command, os.Environ())
	}
	return fmt.Errorf("the function's runtime cannot be started: %w", err)
}
