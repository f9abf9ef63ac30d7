//go:build starter

package starter

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/module"
	"golang.org/x/mod/zip"

	"github.com/solotick/solotick/internal/base/version"
)

// modules maps the published modules to their directories.
var modules = map[string]string{version.Module: "", version.Constructs: "infra"}

// published returns a clone of this repository whose last commit is the current working tree.
func published(t *testing.T) (clone, tree string) {
	t.Helper()
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	clone = filepath.Join(t.TempDir(), "solotick")
	git := func(args ...string) string {
		out := output(t, root, nil, "git", append([]string{"--git-dir=" + clone + "/.git", "--work-tree=" + root, "-c", "user.name=test", "-c", "user.email=test@localhost"}, args...)...)
		return strings.TrimSpace(out)
	}
	output(t, root, nil, "git", "clone", "--quiet", "--no-checkout", root, clone)
	git("add", "--all")
	git("commit", "--quiet", "--allow-empty", "--message=The working tree")
	return clone, git("rev-parse", "--short=12", "HEAD^{tree}")
}

// fromGit tags a release in a clone. It returns variables that make Go fetch the module from
// that clone instead of GitHub.
func fromGit(t *testing.T, clone, release string) []string {
	t.Helper()
	output(t, clone, nil, "git", "tag", release)
	output(t, clone, nil, "git", "tag", "infra/"+release)
	return []string{
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://" + clone + ".insteadOf", "GIT_CONFIG_VALUE_0=https://github.com/solotick/solotick",
		"GOPRIVATE=" + version.Module,
	}
}

// fromProxy publishes a clone's last commit to a file proxy and returns variables that select
// the proxy.
func fromProxy(t *testing.T, clone, release string) []string {
	t.Helper()
	proxy := t.TempDir()
	for path, subdir := range modules {
		dir := filepath.Join(proxy, filepath.FromSlash(path), "@v")
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		var packed bytes.Buffer
		if err := zip.CreateFromVCS(&packed, module.Version{Path: path, Version: release}, clone, "HEAD", subdir); err != nil {
			t.Fatal(err)
		}
		for name, text := range map[string]string{
			"list": release + "\n", release + ".info": fmt.Sprintf(`{"Version":%q}`, release), release + ".zip": packed.String(),
			release + ".mod": output(t, clone, nil, "git", "show", "HEAD:"+filepath.ToSlash(filepath.Join(subdir, "go.mod"))),
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	usual := strings.TrimSpace(output(t, proxy, nil, "go", "env", "GOPROXY"))
	return []string{"GOPROXY=file://" + proxy + "," + usual, "GONOSUMDB=" + version.Module}
}

// cacheCleanup returns a function that removes a release from the module cache.
func cacheCleanup(t *testing.T, release string) func() {
	t.Helper()
	cache := strings.TrimSpace(output(t, ".", nil, "go", "env", "GOMODCACHE"))
	return func() {
		for path := range modules {
			names, err := filepath.Glob(filepath.Join(cache, "cache", "download", path, "@v", release+".*"))
			for _, name := range append(names, filepath.Join(cache, path+"@"+release)) {
				err = errors.Join(err, os.RemoveAll(name))
			}
			if err != nil {
				t.Error(err)
			}
		}
	}
}

// output runs a command and returns its standard output. It fails the test if the command
// fails.
func output(t *testing.T, dir string, env []string, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Env = dir, env
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return string(out)
}
