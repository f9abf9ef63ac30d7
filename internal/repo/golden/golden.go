// Package golden compares messages with the tested package's testdata/messages.golden, so that
// rewording a message does not require editing tests.
//
// Run `go test ./PACKAGE -update` to record the current messages, then review the diff. An update
// keeps the entries of tests that did not run. To drop obsolete entries, delete the file first.
package golden

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// An entry is a heading line followed by the message. Message lines are indented, so they
// cannot be mistaken for headings.
const heading, indent = "== ", "\t"

var (
	update    = flag.Bool("update", false, "record messages in testdata/messages.golden")
	tempDir   = regexp.MustCompile(`/[^\s"']*/Test[^\s/]*\d/\d{3}`)
	requestID = regexp.MustCompile(`RequestID: [\w-]+`)

	// The path is resolved at startup because tests may change the working directory.
	file, errFile = filepath.Abs(filepath.Join("testdata", "messages.golden"))
	fileMu        sync.Mutex
)

// Error is like [Text] for err's message. A nil error fails the test, even with -update.
func Error(tb testing.TB, err error, labels ...any) {
	tb.Helper()
	if err == nil {
		tb.Errorf("%s: got nil, want an error", entryName(tb, labels))
		return
	}
	Text(tb, err.Error(), labels...)
}

// Text fails the test if got differs from the entry for the test's name and the labels.
// Directories created by TempDir are replaced with $TMP, and AWS request IDs with $ID.
func Text(tb testing.TB, got string, labels ...any) {
	tb.Helper()
	got = tempDir.ReplaceAllLiteralString(got, "$TMP")
	got = requestID.ReplaceAllLiteralString(got, "RequestID: $ID")
	if err := check(entryName(tb, labels), got); err != nil {
		tb.Error(err)
	}
}

func entryName(tb testing.TB, labels []any) string {
	tb.Helper()
	parts := []string{tb.Name()}
	for _, label := range labels {
		parts = append(parts, fmt.Sprintf("%#q", fmt.Sprint(label)))
	}
	return strings.Join(parts, " ")
}

func check(name, message string) error {
	fileMu.Lock()
	defer fileMu.Unlock()
	entries, err := read()
	if err != nil {
		return err
	}
	got := indent + strings.ReplaceAll(message, "\n", "\n"+indent) + "\n"
	got = strings.ReplaceAll(got, "\n"+indent+"\n", "\n\n")
	switch {
	case got == entries[name]:
		return nil
	case *update:
		entries[name] = got
		return write(entries)
	default:
		return fmt.Errorf("%s: got\n%swant\n%sif the change is intended, run this test with -update", name, got, entries[name])
	}
}

func read() (map[string]string, error) {
	if errFile != nil {
		return nil, errFile
	}
	data, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	entries, name := map[string]string{}, ""
	for line := range strings.Lines(string(data)) {
		if rest, ok := strings.CutPrefix(line, heading); ok {
			name = strings.TrimSpace(rest)
		} else {
			entries[name] += line
		}
	}
	return entries, nil
}

func write(entries map[string]string) error {
	var data []byte
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		data = append(data, heading+name+"\n"+entries[name]...)
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o750); err != nil {
		return err
	}
	return os.WriteFile(file, data, 0o600)
}
