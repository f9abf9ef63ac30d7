//go:build !linux && !darwin

package local

import (
	"errors"
	"fmt"
	"os"
	"runtime"
)

// TryLock is not supported on this system.
func TryLock(*os.File) (free bool, err error) {
	return false, fmt.Errorf("functions run here on linux and darwin and not on %s: %w", runtime.GOOS, errors.ErrUnsupported)
}
