package state

import (
	"io"
	"os"
	"path/filepath"

	"github.com/solotick/solotick/internal/toolkit/filelock"
)

// Running returns the address of the `solotick up` that is using the state directory, or "" if
// the directory is not in use.
func Running(dir string) string {
	lock, err := os.Open(filepath.Join(dir, "lock"))
	if err != nil {
		return ""
	}
	defer lock.Close()
	if free, err := filelock.TryLock(lock); free || err != nil {
		return ""
	}
	address, err := io.ReadAll(lock)
	if err != nil {
		return ""
	}
	return string(address)
}
