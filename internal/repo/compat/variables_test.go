//go:build compat

package compat

import (
	"go/scanner"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// name matches string literals of the form "NAME" or "NAME=". It ignores names inside
// messages.
var name = regexp.MustCompile("^[\"`]((?:SOLOTICK|AWS|DYNAMODB)_[A-Z_]+)=?[\"`]$")

// variables lists the environment variables used by the functions and by the CLI.
type variables struct {
	Functions []string `json:"functions"`
	Solotick  []string `json:"solotick"`
}

func findVariables(t *testing.T) variables {
	t.Helper()
	const command = root + "/cmd/solotick"
	var functions []string
	for _, p := range list(t, repository, "./...") {
		if p.Name == "main" && p.ImportPath != command && !isInternal(p.ImportPath) {
			functions = append(functions, p.ImportPath)
		}
	}
	return variables{Functions: named(t, functions...), Solotick: named(t, command)}
}

func writeVariables(t *testing.T) variables {
	t.Helper()
	v := findVariables(t)
	// The CLI's source also contains the Lambda functions' variables, because it sets them for
	// local runs. List those variables only under Functions.
	v.Solotick = slices.DeleteFunc(v.Solotick, func(name string) bool { return slices.Contains(v.Functions, name) })
	return v
}

func readVariables(t *testing.T, recorded variables) {
	t.Helper()
	for _, problem := range regressions("variables", plain(t, recorded), plain(t, findVariables(t))) {
		t.Error(problem)
	}
}

// named returns the environment variable names that appear in the source of the given programs and
// of the solotick packages that they import.
func named(t *testing.T, programs ...string) []string {
	t.Helper()
	found := map[string]bool{}
	for _, p := range list(t, repository, append([]string{"-deps"}, programs...)...) {
		if p.ImportPath != root && !strings.HasPrefix(p.ImportPath, root+"/") {
			continue
		}
		for _, file := range p.GoFiles {
			source, err := os.ReadFile(filepath.Join(p.Dir, file))
			if err != nil {
				t.Fatal(err)
			}
			var s scanner.Scanner
			s.Init(token.NewFileSet().AddFile(file, -1, len(source)), source, nil, 0)
			for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
				// Demo variables are not public, and no stack sets them.
				if is := name.FindStringSubmatch(text); kind == token.STRING && is != nil && !strings.HasPrefix(is[1], "SOLOTICK_DEMO_") {
					found[is[1]] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}
