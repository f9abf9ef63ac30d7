//go:build compat

package compat

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// recordRelease records all contracts in a new subdirectory of dir, and deletes the recordings that
// they supersede. It changes nothing unless every existing recording passes, because the new
// recordings would otherwise hide a breaking change.
func recordRelease(t *testing.T, dir, release string, contracts []contract, passes func(*testing.T, recording) bool) error {
	t.Helper()
	target := filepath.Join(dir, release)
	if _, err := os.Stat(target); err == nil {
		return fmt.Errorf("%s already exists: pass the name of a new release to -record", target)
	}

	older := recordingsIn(t, dir, contracts)
	for _, r := range older {
		if !passes(t, r) {
			return fmt.Errorf("nothing was recorded, because the check of %s failed or did not run", r.path)
		}
	}

	files := map[string][]byte{}
	for _, c := range contracts {
		files[c.file] = c.write(t)
	}
	if t.Failed() {
		return errors.New("nothing was recorded, because a scenario failed")
	}

	if err := os.Mkdir(target, 0o755); err != nil {
		return err
	}
	for file, text := range files {
		if err := os.WriteFile(filepath.Join(target, file), text, 0o644); err != nil {
			return err
		}
	}

	return deleteSuperseded(t, older, files)
}

// deleteSuperseded deletes the recordings that the newer files supersede. The keys of newer are file names.
func deleteSuperseded(t *testing.T, older []recording, newer map[string][]byte) error {
	t.Helper()
	for _, r := range older {
		if r.stored && !equalExceptChance(t, newer[r.file], readFile(t, r.path)) {
			continue
		}

		if err := os.Remove(r.path); err != nil {
			return err
		}
	}
	return nil
}

// randomID matches the result of rand.Text, and the part of it that a lock's owner ID contains.
var randomID = regexp.MustCompile(`\b([A-Z2-7]{26}|[A-Z2-7]{16})\b`)

// equalExceptChance reports whether two JSON recordings differ only in random IDs and the order of events.
func equalExceptChance(t *testing.T, newer, older []byte) bool {
	t.Helper()
	normalize := func(text []byte) string {
		text = randomID.ReplaceAll(text, []byte("ID"))
		text = eventID.ReplaceAll(text, []byte(`$1"ID"`))
		value := plain(t, json.RawMessage(text))
		sortEvents(value)
		return show(value)
	}
	return normalize(newer) == normalize(older)
}

// eventID matches the ID of a recorded event, which is a letter that shows its place in the order.
var eventID = regexp.MustCompile(`("(?:id|ID|EventID)": (?:\{"S": )?)"[a-z]"`)

// sortEvents sorts the lists of events in decoded JSON. Events with the same time have no fixed order.
func sortEvents(value any) {
	object, _ := value.(map[string]any)
	for key, member := range object {
		sortEvents(member)
		if list, ok := member.([]any); ok && slices.Contains([]string{"events", "history", "entries"}, key) {
			slices.SortFunc(list, func(a, b any) int { return strings.Compare(show(a), show(b)) })
		}
	}
}
