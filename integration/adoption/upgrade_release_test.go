//go:build adoption

package adoption

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/readme"
)

// A release is the latest release or the current code.
type release struct {
	name  string   // "released" or "current"
	clone string   // the source directory
	edits []string // adapt testdata/upgrade to this release
	cli   string   // the path of its solotick binary
	jobs  string   // a directory with the bootstrap executable of the Go jobs
}

func (r release) source(t *testing.T, file string) string {
	t.Helper()
	text := strings.ReplaceAll(read(t, "testdata/upgrade", file), "@BUILD@", r.name)
	return strings.NewReplacer(r.edits...).Replace(text)
}

func (a account) buildReleases() (released, current release) {
	a.Helper()
	released = release{name: "released", clone: a.cloneLatestRelease(), cli: filepath.Join(a.TempDir(), "solotick")}
	a.exec(released.clone, "go", "build", "-o", released.cli, "./cmd/solotick")
	released.jobs = a.buildJobs(released)

	current = release{name: "current", clone: "../..", edits: changelogEdits, cli: a.cli}
	current.jobs = a.buildJobs(current)
	return released, current
}

// cloneLatestRelease needs the Git history. It keeps the clone, because Go's build cache is specific to a directory.
func (a account) cloneLatestRelease() string {
	a.Helper()
	cache, err := os.UserCacheDir()
	a.check(err)
	clone := filepath.Join(cache, "solotick", "release-"+latestRelease)
	if _, err := os.Stat(clone); err == nil {
		return clone
	}

	// Rename the clone last, so that an interrupted test leaves no partial clone.
	a.check(os.MkdirAll(filepath.Dir(clone), 0o755))
	partial, err := os.MkdirTemp(filepath.Dir(clone), "partial-")
	a.check(err)
	a.exec("../..", "git", "clone", "--no-checkout", ".", partial)
	a.exec(partial, "git", "checkout", latestRelease)
	a.check(os.Rename(partial, clone))
	return clone
}

func (a account) buildJobs(r release) (dir string) {
	a.Helper()
	dir = a.TempDir()
	bootstrap := filepath.Join(dir, "bootstrap")
	a.check(os.Rename(readme.Build(a, r.clone, r.source(a.T, "jobs/main.go")), bootstrap))
	a.check(os.Chmod(bootstrap, 0o755))
	return dir
}
