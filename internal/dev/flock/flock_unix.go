//go:build linux || darwin

// Package flock locks files between processes. The system gives back what a process that
// was killed had.
package flock

import (
	"errors"
	"os"
	"syscall"
)

// Try locks a file until it is closed, and reports false if somebody else has it.
func Try(f *os.File) (free bool, err error) {
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}
