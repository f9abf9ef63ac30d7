//go:build compat

package compat

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	root       = "github.com/solotick/solotick" // the root module
	repository = "../../.."
)

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

// listed is a package as reported by `go list`.
type listed struct {
	ImportPath, Name, Dir string
	GoFiles               []string
}

func list(t *testing.T, dir string, args ...string) []listed {
	t.Helper()
	out := output(t, dir, "go", append([]string{"list", "-json=ImportPath,Name,Dir,GoFiles"}, args...)...)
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

func readFile(t *testing.T, path ...string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// output runs a program in dir, and returns its standard output.
func output(t *testing.T, dir, name string, args ...string) []byte {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Stderr = dir, t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return out
}
