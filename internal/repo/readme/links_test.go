package readme

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	fenced      = regexp.MustCompile("(?ms)^ *```.*?^ *```$")
	link        = regexp.MustCompile(`\]\(([^)\s]+)\)|src(?:set)?="([^"]+)"`)
	heading     = regexp.MustCompile(`(?m)^#+ (.+)$`)
	linked      = regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`)
	omitted     = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
	namedAnchor = regexp.MustCompile(`<a name="([a-z-]+)"></a>`)
	page        = regexp.MustCompile(`\b(docs/[a-z-]+\.md)\b(?:#([a-z-]+))?`)
)

// anchors returns a page's explicit anchors, and the anchors that GitHub generates for its headings.
func anchors(markdown string) map[string]bool {
	all := map[string]bool{}
	for _, m := range heading.FindAllStringSubmatch(fenced.ReplaceAllString(markdown, ""), -1) {
		text := omitted.ReplaceAllString(strings.ToLower(linked.ReplaceAllString(m[1], "$1")), "")
		all[strings.ReplaceAll(text, " ", "-")] = true
	}
	for _, m := range namedAnchor.FindAllStringSubmatch(markdown, -1) {
		all[m[1]] = true
	}
	return all
}

// Deployed alarms and observers keep printing the links of their release.
func TestReleasedRunbookLinksResolve(t *testing.T) {
	const released = `
		alarm-blocked alarm-dead-letters alarm-failed alarm-history alarm-lost alarm-observer alarm-overdue alarm-undelivered
		alert-bypasses-the-lock alert-completed-despite-an-error alert-completed-with-work-left alert-disabled
		alert-disappeared alert-dropped-data alert-failing alert-missed-ticks alert-overdue alert-recovered
		alert-skipped-items alert-test lock-table-outage repair-a-lock`
	found := anchors(readAll(t, "docs/operations.md"))
	for anchor := range strings.FieldsSeq(released) {
		if !found[anchor] {
			t.Errorf("docs/operations.md lacks the anchor %s, which a release links to", anchor)
		}
	}
}

func TestLinksResolve(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	documents, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	top, err := filepath.Glob(filepath.Join(root, "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	err = filepath.WalkDir(filepath.Join(root, "examples"), func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".md") {
			documents = append(documents, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	links := 0
	documents = append(documents, filepath.Join(root, "infra", "template", "README.md"))
	for _, path := range append(documents, top...) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range link.FindAllStringSubmatch(fenced.ReplaceAllString(string(text), ""), -1) {
			to := m[1] + m[2]
			if strings.Contains(to, "://") {
				continue
			}
			links++
			file, anchor, _ := strings.Cut(to, "#")
			target := path
			if file != "" {
				target = filepath.Join(filepath.Dir(path), filepath.FromSlash(file))
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which does not exist", path, to)
				continue
			}
			if anchor == "" {
				continue
			}
			if exists, err := os.ReadFile(target); err != nil || !anchors(string(exists))[anchor] {
				t.Errorf("%s links to %s, which has no such heading", path, to)
			}
		}
	}
	if links == 0 {
		t.Error("found no links")
	}
}

// Comments, errors and alarm descriptions refer to documentation pages.
func TestPageReferencesInCodeResolve(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	named := 0
	for _, dir := range []string{"cmd", "events", "functions", "infra", "integration", "internal", "lockkit"} {
		err := filepath.WalkDir(filepath.Join(root, dir), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") {
				return err
			}
			code, err := os.ReadFile(path)
			for _, m := range page.FindAllStringSubmatch(string(code), -1) {
				named++
				text, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(m[1])))
				if err != nil || m[2] != "" && !anchors(string(text))[m[2]] {
					t.Errorf("%s refers to %s, which does not exist", path, m[0])
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if named == 0 {
		t.Error("found no page references")
	}
}
