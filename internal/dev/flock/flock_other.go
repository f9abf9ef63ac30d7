//go:build !linux && !darwin

// Package flock locks files between processes, where functions can run.
package flock

import (
	"errors"
	"fmt"
	"os"
	"runtime"
)

// Try refuses.
func Try(*os.File) (free bool, err error) {
	return false, fmt.Errorf("functions run here on linux and darwin and not on %s: %w", runtime.GOOS, errors.ErrUnsupported)
}
