//go:build compat

package compat

import (
	"bytes"
	"encoding/json"
	"errors"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// module describes one of the repository's modules and its public packages.
type module struct {
	dir    string   // relative to this package
	public []string // public package paths, including their subpackages
}

const root = "github.com/solotick/solotick"

var (
	library    = module{dir: "../../..", public: []string{root + "/lockkit", root + "/events", root + "/functions"}}
	constructs = module{dir: "../../../infra", public: []string{root + "/infra/cdk"}}
)

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

// isPublic reports whether a package is part of the public API.
func (m module) isPublic(path string) bool {
	return path == root || !isInternal(path) && slices.ContainsFunc(m.public, func(p string) bool { return path == p || strings.HasPrefix(path, p+"/") })
}

// listed is a package as reported by `go list`.
type listed struct {
	ImportPath, Name, Dir, Export string
	GoFiles                       []string
}

func list(t *testing.T, dir string, args ...string) []listed {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"list", "-json=ImportPath,Name,Dir,Export,GoFiles"}, args...)...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v: %s", cmd, err, stderr.Bytes())
	}
	var all []listed
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p listed
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
}

// load returns type information for a module's public packages.
func load(t *testing.T, m module) []*types.Package {
	t.Helper()
	var public []string
	for _, p := range list(t, m.dir, "./...") {
		if p.Name != "main" && m.isPublic(p.ImportPath) {
			public = append(public, p.ImportPath)
		}
	}
	exports := map[string]string{}
	for _, p := range list(t, m.dir, append([]string{"-export", "-deps"}, public...)...) {
		exports[p.ImportPath] = p.Export
	}
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	var packages []*types.Package
	for _, path := range public {
		pkg, err := compiled.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		packages = append(packages, pkg)
	}
	return packages
}
