//go:build linux || darwin

package filelock

import (
	"errors"
	"os"
	"syscall"
)

// TryLock locks f until it is closed or the process exits. It reports false if the file is
// already locked.
func TryLock(f *os.File) (free bool, err error) {
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}
