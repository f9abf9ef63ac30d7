package acceptance

// This file reads the commands of the drills from the manual.

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	manualCommand     = regexp.MustCompile("(?ms)^ *```sh\n *(.*?)\n *```$|`(solotick [^`]* --reason [^`]*)`")
	manualPlaceholder = regexp.MustCompile(`\b[A-Z][A-Z_]+\b`)
)

// placeholders maps the manual's placeholders to their values.
type placeholders map[string]string

// A manualSection has the steps under one heading: each shell block, and each inline command that changes a job.
// A drill must take them all in order, so it fails if the manual adds, removes or moves a step.
type manualSection struct {
	t       *testing.T
	heading string
	steps   []string
}

// readSection reads a section of a page, whose path is relative to docs.
func readSection(t *testing.T, page, heading string) *manualSection {
	t.Helper()
	content, err := os.ReadFile("../../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	_, text, found := strings.Cut(string(content), "# "+heading+"\n")
	if !found {
		t.Fatalf("%s has no heading %q", page, heading)
	}
	text, _, _ = strings.Cut(text, "\n#")

	s := &manualSection{t: t, heading: heading}
	for _, m := range manualCommand.FindAllStringSubmatch(text, -1) {
		s.steps = append(s.steps, m[1]+m[2])
	}
	t.Cleanup(func() {
		if len(s.steps) > 0 && !t.Failed() {
			t.Errorf("%s: the drill lacks the steps %q", heading, s.steps)
		}
	})
	return s
}

// next returns the next step, which must contain a word, and fills in its placeholders.
func (s *manualSection) next(word string, values placeholders) string {
	s.t.Helper()
	if len(s.steps) == 0 || !slices.Contains(strings.Fields(s.steps[0]), word) {
		s.t.Fatalf("%s: want a step with %s, but the remaining steps are %q", s.heading, word, s.steps)
	}

	step := s.steps[0]
	s.steps = s.steps[1:]
	return manualPlaceholder.ReplaceAllStringFunc(step, func(name string) string {
		if value, found := values[name]; found {
			return value
		}
		return name
	})
}
