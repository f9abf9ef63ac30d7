//go:build compat

package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// programOf is a program that uses every name that the packages of a module export. As
// long as it compiles, so does everybody's.
func programOf(m module, file string) promise {
	return promise{
		file: file,
		write: func(t *testing.T) []byte {
			t.Helper()
			return write(t, load(t, m))
		},
		check: func(t *testing.T, file string) {
			t.Helper()
			for _, fault := range compile(t, m, file) {
				t.Error(fault)
			}
		},
	}
}

// compile returns what the compiler says of a program, each with the line it is about.
func compile(t *testing.T, m module, file string) []string {
	t.Helper()
	file, err := filepath.Abs(file)
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "go", "build", "-gcflags=-e", file) // -e: all errors, and not ten
	cmd.Dir = m.folder
	out, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}
	lines := strings.Split(string(source), "\n")
	var faults []string
	for _, at := range regexp.MustCompile(`(?m)^.*`+regexp.QuoteMeta(filepath.Base(file))+`:(\d+):\d+: (.*)$`).FindAllStringSubmatch(string(out), -1) {
		n, err := strconv.Atoi(at[1])
		if err != nil || n < 1 || n > len(lines) {
			t.Fatalf("%s: %v", at[0], err)
		}
		what := strings.ReplaceAll(at[2], "duplicate key false in map literal", "the constant has another value")
		faults = append(faults, strings.TrimSpace(lines[n-1])+"\n\t"+what)
	}
	if faults == nil {
		t.Fatalf("%s: %v\n%s", file, err, out)
	}
	return faults
}
