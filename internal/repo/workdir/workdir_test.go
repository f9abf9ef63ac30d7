package workdir

import (
	"os"
	"path/filepath"
	"testing"
)

func TestEmptyRepeatsPathButNeverSharesIt(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())

	var first string
	t.Run("first", func(t *testing.T) {
		first = Empty(t, "clone")
		if second := Empty(t, "clone"); second == first {
			t.Errorf("two users share %s", first)
		}
	})

	if err := os.MkdirAll(filepath.Join(first, "left over"), 0o700); err != nil {
		t.Fatal(err)
	}
	again := Empty(t, "clone")
	if again != first {
		t.Errorf("got %s, want %s", again, first)
	}
	if files, err := os.ReadDir(again); err != nil || len(files) > 0 {
		t.Errorf("got the files %v and the error %v, want an empty directory", files, err)
	}
}
