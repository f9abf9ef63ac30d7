package arch

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Only reports can have a known defect. A fault of the lock, the runner or the fence must be fixed.
var mayHaveDefects = []string{"internal/monitor/observer", "internal/repo/acceptance", "internal/repo/advice"}

var knownDefect = regexp.MustCompile(`(?m)(?:^// limits\.md: (.+)\n)?^func (TestKnownDefect\w*)`)

func TestManualStatesEveryKnownDefect(t *testing.T) {
	limits := readFile(t, "docs/limits.md")
	files, err := parseRepository()
	if err != nil {
		t.Fatal(err)
	}

	for _, f := range files {
		for _, match := range knownDefect.FindAllStringSubmatch(readFile(t, f.name), -1) {
			sentence, test := match[1], match[2]
			if sentence == "" || !strings.Contains(limits, sentence) {
				t.Errorf("%s: end its comment with \"limits.md: \" and a quotation from docs/limits.md", test)
			}
			if !slices.Contains(mayHaveDefects, path.Dir(f.name)) {
				t.Errorf("%s: fix the defect, because only %v can have one", test, mayHaveDefects)
			}
		}
	}
}
