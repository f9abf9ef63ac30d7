//go:build compat

package compat

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/solotick/solotick/functions"
	own "github.com/solotick/solotick/internal/repo/samples"
)

// The other tests take an unlisted sample for a user's function, and ignore it. This test is here
// because users do not run this suite.
func TestReleaseHasExactlyTheSamples(t *testing.T) {
	if !slices.Equal(functions.Jobs(), own.Jobs()) {
		t.Error("functions.Jobs differs from samples.Jobs")
	}

	files, err := filepath.Glob("../../../functions/*/*")
	if err != nil || len(files) == 0 {
		t.Fatalf("no samples: %v", err)
	}
	for _, file := range files {
		if name := filepath.Base(filepath.Dir(file)); own.AddedByUser("functions/" + name + "/") {
			t.Fatalf("list the directory %s in internal/repo/samples", name)
		}
	}
}
