//go:build compat

package compat

import (
	"os/exec"
	"path/filepath"
	"testing"
)

// Users can upgrade the root module without upgrading infra, whose released versions import
// internal packages of the root. This test needs the Git history.
func TestReleasedConstructsCompile(t *testing.T) {
	checkout, err := filepath.Abs(library.dir)
	if err != nil {
		t.Fatal(err)
	}

	for _, release := range toBuild(allReleases) {
		t.Run(release, func(t *testing.T) {
			dir := t.TempDir()
			archive := filepath.Join(dir, "infra.tar")
			for _, args := range [][]string{
				{"git", "-C", checkout, "archive", "-o", archive, release + ":infra"},
				{"tar", "-xf", archive},
				{"go", "mod", "edit", "-replace", root + "=" + checkout},
				{"go", "build", "-mod=mod", "./cdk"},
			} {
				cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
				cmd.Dir = dir
				if out, err := cmd.CombinedOutput(); err != nil {
					t.Fatalf("%s: %v\n%s", cmd, err, out)
				}
			}
		})
	}
}
