//go:build !linux && !darwin

package filelock

import (
	"errors"
	"fmt"
	"os"
	"runtime"
)

// TryLock is not supported on this system.
func TryLock(*os.File) (free bool, err error) {
	return false, fmt.Errorf("running functions locally requires linux or darwin, not %s: %w", runtime.GOOS, errors.ErrUnsupported)
}
