// Package workdir gives a test a directory whose path is the same in each run. Go's build cache is specific to a
// directory, so a copy of the repository in [testing.TB.TempDir] is compiled from scratch each time.
package workdir

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/solotick/solotick/internal/toolkit/filelock"
)

// Empty returns an empty directory outside the repository, which is removed after the test. If another test
// is using the name, the directory is a temporary one.
func Empty(tb testing.TB, name string) string {
	tb.Helper()
	must := func(err error) {
		tb.Helper()
		if err != nil {
			tb.Fatal(err)
		}
	}

	cache, err := os.UserCacheDir()
	must(err)
	dir := filepath.Join(cache, "solotick-tests", name)
	must(os.MkdirAll(filepath.Dir(dir), 0o700))

	lock, err := os.Create(dir + ".lock")
	must(err)
	tb.Cleanup(func() { must(lock.Close()) })
	free, err := filelock.TryLock(lock)
	must(err)
	if !free {
		return tb.TempDir()
	}

	must(os.RemoveAll(dir)) // a killed test leaves its files
	must(os.Mkdir(dir, 0o700))
	tb.Cleanup(func() { must(os.RemoveAll(dir)) })
	return dir
}
