//go:build compat

package compat

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"testing"
)

var record = flag.String("record", "", "name of a `release`: write what this tree promises to testdata, and check nothing")

// A promise is a file in the folder of each release.
type promise struct {
	file string
	// write returns what this tree promises.
	write func(t *testing.T) []byte
	// check finds what this tree does not keep of what a release wrote.
	check func(t *testing.T, file string)
}

func promises() []promise {
	return []promise{
		programOf(library, "program.go"),
		kept("tables.json", leaveTables, readTables),
		kept("documents.json", writeDocuments, readDocuments),
		kept("parameters.json", writeParameters, readParameters),
		kept("schemas.json", schemas, readSchemas),
		kept("variables.json", writeVariables, readVariables),
		kept("terminal.json", writeTerminal, readTerminal),
		programOf(constructs, "constructs.go"),
	}
}

// kept is a promise in JSON.
func kept[V any](file string, write func(t *testing.T) V, check func(t *testing.T, was V)) promise {
	return promise{
		file: file,
		write: func(t *testing.T) []byte {
			t.Helper()
			text, err := json.MarshalIndent(write(t), "", " ")
			if err != nil {
				t.Fatal(err)
			}
			return append(text, '\n')
		},
		check: func(t *testing.T, file string) {
			t.Helper()
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var was V
			if err := json.Unmarshal(text, &was); err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			check(t, was)
		},
	}
}

func TestReleasesAreKept(t *testing.T) {
	if *record != "" {
		recordRelease(t, filepath.Join("testdata", *record))
		return
	}
	releases, err := filepath.Glob("testdata/*")
	if err != nil || len(releases) == 0 {
		t.Fatalf("there is no release on record: %v", err)
	}
	for _, folder := range releases {
		for _, p := range promises() {
			t.Run(filepath.Base(folder)+"/"+p.file, func(t *testing.T) { p.check(t, filepath.Join(folder, p.file)) })
		}
	}
}

// recordRelease writes all promises or none, and never those of a release anew.
func recordRelease(t *testing.T, folder string) {
	t.Helper()
	if _, err := os.Stat(folder); err == nil {
		t.Fatalf("%s is there: what a release promised does not change; give -record the name of a new one", folder)
	}
	files := map[string][]byte{}
	for _, p := range promises() {
		files[p.file] = p.write(t)
	}
	if t.Failed() {
		return
	}
	if err := os.MkdirAll(folder, 0o755); err != nil {
		t.Fatal(err)
	}
	for file, text := range files {
		if err := os.WriteFile(filepath.Join(folder, file), text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
