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

// programOf returns the contract for a module's Go API: a generated program that uses every
// exported name and must keep compiling.
func programOf(m module, file string) contract {
	return contract{
		file: file,
		write: func(t *testing.T) []byte {
			t.Helper()
			return write(t, load(t, m))
		},
		check: func(t *testing.T, file string) {
			t.Helper()
			for _, problem := range compile(t, m, file) {
				t.Error(problem)
			}
		},
		supersedes: usesAllNames,
	}
}

// compile returns a program's compiler errors, each with its source line.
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
	cmd := exec.CommandContext(t.Context(), "go", "build", "-gcflags=-e", file) // -e reports all errors instead of the first ten
	cmd.Dir = m.dir
	out, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}
	lines := strings.Split(string(source), "\n")
	var problems []string
	for _, at := range regexp.MustCompile(`(?m)^.*`+regexp.QuoteMeta(filepath.Base(file))+`:(\d+):\d+: (.*)$`).FindAllStringSubmatch(string(out), -1) {
		n, err := strconv.Atoi(at[1])
		if err != nil || n < 1 || n > len(lines) {
			t.Fatalf("%s: %v", at[0], err)
		}
		what := strings.ReplaceAll(at[2], "duplicate key false in map literal", "the constant's value changed")
		problems = append(problems, strings.TrimSpace(lines[n-1])+"\n\t"+what)
	}
	if problems == nil {
		t.Fatalf("%s: %v\n%s", file, err, out)
	}
	return problems
}
