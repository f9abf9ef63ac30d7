//go:build compat

package compat

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"testing"
)

// latest is the latest release, as a Git revision.
const latest = "fbea92e6"

var record = flag.String("record", "", "if the checks pass, record the working tree in testdata as this `release`, and delete the recordings that it supersedes")

// A contract is one part of the public interface, recorded in one file per release.
type contract struct {
	file string
	// write records the current behavior.
	write func(t *testing.T) []byte
	// check compares the current behavior with a release's recording.
	check func(t *testing.T, file string)
}

func contracts() []contract {
	return []contract{
		jsonContract("tables.json", writeTables, readTables),
		jsonContract("interrupted.json", writeInterrupted, readInterrupted),
		jsonContract("results.json", writeResults, readResults),
		jsonContract("documents.json", writeDocuments, readDocuments),
		jsonContract("parameters.json", writeParameters, readParameters),
		jsonContract("schemas.json", schemas, readSchemas),
		jsonContract("variables.json", writeVariables, readVariables),
		jsonContract("terminal.json", writeTerminal, readTerminal),
	}
}

// jsonContract returns a contract that is recorded as JSON.
func jsonContract[V any](file string, write func(t *testing.T) V, check func(t *testing.T, recorded V)) contract {
	return contract{
		file: file,
		write: func(t *testing.T) []byte {
			t.Helper()
			return formatRecording(t, write(t))
		},
		check: func(t *testing.T, file string) {
			t.Helper()
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var recorded V
			if err := json.Unmarshal(text, &recorded); err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			check(t, recorded)
		},
	}
}

// A recording is one release's file of a contract.
type recording struct {
	contract
	release string
	path    string
}

// recordingsIn returns the recordings of all releases in dir.
func recordingsIn(t *testing.T, dir string, contracts []contract) []recording {
	t.Helper()
	releases, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}

	var all []recording
	for _, release := range releases {
		for _, c := range contracts {
			path := filepath.Join(dir, release.Name(), c.file)
			if _, err := os.Stat(path); err == nil {
				all = append(all, recording{contract: c, release: release.Name(), path: path})
			}
		}
	}
	return all
}

// passes checks a recording in a subtest. It reports false if the -run or -skip flag excludes that subtest.
func passes(t *testing.T, r recording) (passed bool) {
	t.Helper()
	t.Run(r.release+"/"+r.file, func(t *testing.T) {
		r.check(t, r.path)
		passed = !t.Failed()
	})
	return passed
}

func TestCompatibleWithReleases(t *testing.T) {
	if *record != "" {
		if err := recordRelease(t, "testdata", *record, contracts(), passes); err != nil {
			t.Fatal(err)
		}
		return
	}

	for _, r := range recordingsIn(t, "testdata", contracts()) {
		passes(t, r)
	}
}

func TestNoRecordingIsMissing(t *testing.T) {
	for _, c := range contracts() {
		if _, err := os.Stat(filepath.Join("testdata", latest, c.file)); err != nil {
			t.Error(err)
		}
	}
}
