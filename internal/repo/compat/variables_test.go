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

// A literal that is the name of a variable, or sets it. One in a sentence reads nothing.
var name = regexp.MustCompile("^[\"`]((?:SOLOTICK|AWS|DYNAMODB)_[A-Z_]+)=?[\"`]$")

// variables are the names of the environment variables that the functions know, and those
// that solotick does.
type variables struct {
	Functions []string `json:"functions"`
	Solotick  []string `json:"solotick"`
}

func findVariables(t *testing.T) variables {
	t.Helper()
	const command = root + "/cmd/solotick"
	var functions []string
	for _, p := range list(t, library.folder, "./...") {
		if p.Name == "main" && p.ImportPath != command && !isInternal(p.ImportPath) {
			functions = append(functions, p.ImportPath)
		}
	}
	return variables{Functions: named(t, functions...), Solotick: named(t, command)}
}

func writeVariables(t *testing.T) variables {
	t.Helper()
	v := findVariables(t)
	// What functions read, solotick has only to play them here.
	v.Solotick = slices.DeleteFunc(v.Solotick, func(name string) bool { return slices.Contains(v.Functions, name) })
	return v
}

func readVariables(t *testing.T, was variables) {
	t.Helper()
	for _, fault := range lost("variables", plain(t, was), plain(t, findVariables(t))) {
		t.Error(fault)
	}
}

// named finds variables in programs and in what they are made of.
func named(t *testing.T, programs ...string) []string {
	t.Helper()
	found := map[string]bool{}
	for _, p := range list(t, library.folder, append([]string{"-deps"}, programs...)...) {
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
				// The switches of the demonstration are no promise: no stack sets them.
				if is := name.FindStringSubmatch(text); kind == token.STRING && is != nil && !strings.HasPrefix(is[1], "SOLOTICK_DEMO_") {
					found[is[1]] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}
