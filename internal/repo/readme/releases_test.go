package readme

import (
	"regexp"
	"testing"
)

// The manual describes the current product. Only the changelog says what a release changed.
func TestUserPagesNameNoRelease(t *testing.T) {
	release := regexp.MustCompile(`(?i)\b(releases?|commits?) ` + "`?" + `(v?\d+|[0-9a-f]{7,40})\b`)
	for _, name := range markdownPages(t) {
		if name == "CHANGELOG.md" || forMaintainers(name) {
			continue
		}
		for _, found := range release.FindAllString(readAll(t, name), -1) {
			t.Errorf("%s names %q: describe the current behavior, and put upgrade steps in CHANGELOG.md", name, found)
		}
	}
}
