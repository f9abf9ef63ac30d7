//go:build compat

package compat

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestRecordDeletesOnlySupersededRecordings(t *testing.T) {
	const (
		item    = `{"owner": "a-AACJPLNH3TRB4BY3", "rvn": "3CC2WNVRCGNMMZIFYZNKQSNFP7", "fence": 1}`
		withIDs = `{"owner": "a-KN4B72QZDXEMUQV2", "rvn": "7NOGOYXMDPZUKAH5ETJSI5Y7LT", "fence": 1}`
	)

	for name, c := range map[string]struct {
		file, older, newer string
		kept               bool
	}{
		"order of events":   {file: "tables.json", older: `{"a": {"events": [1, 2]}}`, newer: `{"a": {"events": [2, 1]}}`},
		"missing event":     {file: "tables.json", older: `{"a": {"events": [1, 1]}}`, newer: `{"a": {"events": [1]}}`, kept: true},
		"order in an item":  {file: "tables.json", older: `{"a": {"L": [1, 2]}}`, newer: `{"a": {"L": [2, 1]}}`, kept: true},
		"other random IDs":  {file: "interrupted.json", older: item, newer: withIDs},
		"another value":     {file: "interrupted.json", older: item, newer: strings.Replace(item, "1}", "2}", 1), kept: true},
		"empty ID":          {file: "interrupted.json", older: item, newer: strings.Replace(item, "3CC2WNVRCGNMMZIFYZNKQSNFP7", "", 1), kept: true},
		"another interface": {file: "variables.json", older: `["SOLOTICK_RUN"]`, newer: `["SOLOTICK_JOB"]`},
	} {
		t.Run(name, func(t *testing.T) {
			dir, contracts := oneRecording(t, c.file, c.older, c.newer)

			if err := recordRelease(t, dir, "v2", contracts, func(*testing.T, recording) bool { return true }); err != nil {
				t.Fatal(err)
			}

			want := []string{"v2/" + c.file}
			if c.kept {
				want = []string{"v1/" + c.file, "v2/" + c.file}
			}
			wantFiles(t, dir, want...)
		})
	}
}

func TestRecordChangesNothingAfterError(t *testing.T) {
	for name, c := range map[string]struct {
		release string
		passed  bool
	}{
		"failed check":     {release: "v2"},
		"existing release": {release: "v1", passed: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir, contracts := oneRecording(t, "tables.json", "{}", "{}")

			if err := recordRelease(t, dir, c.release, contracts, func(*testing.T, recording) bool { return c.passed }); err == nil {
				t.Error("got no error")
			}

			wantFiles(t, dir, "v1/tables.json")
		})
	}
}

// oneRecording returns a directory in which release v1 has a file with the older text. It also
// returns that file's contract, changed to record the newer text.
func oneRecording(t *testing.T, file, older, newer string) (string, []contract) {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{"v1/" + file: {Data: []byte(older)}}); err != nil {
		t.Fatal(err)
	}

	only := slices.DeleteFunc(contracts(), func(c contract) bool { return c.file != file })
	only[0].write = func(*testing.T) []byte { return []byte(newer) }
	return dir, only
}

func wantFiles(t *testing.T, dir string, want ...string) {
	t.Helper()
	got, err := fs.Glob(os.DirFS(dir), "*/*")
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the files %q, want %q", got, want)
	}
}
