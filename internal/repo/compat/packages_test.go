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

// A module of this repository, and what of it users may import.
type module struct {
	folder string   // from here
	public []string // paths of packages, of which those below are public too
}

const root = "github.com/solotick/solotick"

var (
	library    = module{folder: "../../..", public: []string{root + "/lockkit", root + "/events", root + "/functions"}}
	constructs = module{folder: "../../../infra", public: []string{root + "/infra/cdk"}}
)

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

// isPublic reports whether users may import a package and build on it.
func (m module) isPublic(path string) bool {
	return path == root || !isInternal(path) && slices.ContainsFunc(m.public, func(p string) bool { return path == p || strings.HasPrefix(path, p+"/") })
}

// listed is what `go list` says of a package.
type listed struct {
	ImportPath, Name, Dir, Export string
	GoFiles                       []string
}

func list(t *testing.T, folder string, args ...string) []listed {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"list", "-json=ImportPath,Name,Dir,Export,GoFiles"}, args...)...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = folder, &stderr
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

// load returns the public packages of a module, as the compiler sees them.
func load(t *testing.T, m module) []*types.Package {
	t.Helper()
	var public []string
	for _, p := range list(t, m.folder, "./...") {
		if p.Name != "main" && m.isPublic(p.ImportPath) {
			public = append(public, p.ImportPath)
		}
	}
	exports := map[string]string{}
	for _, p := range list(t, m.folder, append([]string{"-export", "-deps"}, public...)...) {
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
