package readme

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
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

// markdownPages returns the paths of the Markdown pages, from the repository's root.
func markdownPages(t *testing.T) (all []string) {
	t.Helper()
	for _, pattern := range []string{"*.md", "docs/*.md", "clients/*.md", "examples/*.md", "functions/README.md"} {
		names, err := fs.Glob(os.DirFS("../../.."), pattern)
		if err != nil || len(names) == 0 {
			t.Fatalf("%s matches no file (%v)", pattern, err)
		}
		all = append(all, names...)
	}
	return all
}

// linksOfPages returns the relative links of each page.
func linksOfPages(t *testing.T) map[string][]string {
	t.Helper()
	all := map[string][]string{}
	for _, name := range markdownPages(t) {
		for _, m := range link.FindAllStringSubmatch(fenced.ReplaceAllString(readAll(t, name), ""), -1) {
			if to := m[1] + m[2]; !strings.Contains(to, "://") {
				all[name] = append(all[name], to)
			}
		}
	}
	if len(all) == 0 {
		t.Fatal("found no links")
	}
	return all
}

// resolve returns the file that a link of a page leads to, as a path from the repository's root, and the link's anchor.
func resolve(from, to string) (file, anchor string) {
	file, anchor, _ = strings.Cut(to, "#")
	if file == "" {
		return from, anchor
	}
	return path.Join(path.Dir(from), file), anchor
}

func TestLinksResolve(t *testing.T) {
	repository := os.DirFS("../../..")
	for from, links := range linksOfPages(t) {
		for _, to := range links {
			file, anchor := resolve(from, to)
			if _, err := fs.Stat(repository, file); err != nil {
				t.Errorf("%s links to %s, which does not exist", from, to)
			} else if anchor != "" && !anchors(readAll(t, file))[anchor] {
				t.Errorf("%s links to %s, which has no such heading", from, to)
			}
		}
	}
}

func TestIndexListsEveryPage(t *testing.T) {
	links := linksOfPages(t)
	for name := range links {
		dir, file := path.Split(name)
		if dir == "docs/" && file != "README.md" && !slices.Contains(links["docs/README.md"], file) {
			t.Errorf("docs/README.md does not list %s", file)
		}
	}
}

func forMaintainers(page string) bool {
	return page == "CONTRIBUTING.md" || page == "docs/architecture.md" || page == "docs/maintaining.md"
}

// Users' documentation belongs in docs or in a public package. Only the benchmarks' methods stay with their code.
func TestUserPagesDoNotLinkToInternalPackages(t *testing.T) {
	for from, links := range linksOfPages(t) {
		if forMaintainers(from) {
			continue
		}
		for _, to := range links {
			file, _ := resolve(from, to)
			if slices.Contains(strings.Split(file, "/"), "internal") && file != "internal/repo/bench/doc.go" {
				t.Errorf("%s links to %s: move the text that users need to a page in docs", from, to)
			}
		}
	}
}

// Comments, errors and alarm descriptions refer to documentation pages.
func TestPageReferencesInCodeResolve(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	named := 0
	trees, err := filepath.Glob(filepath.Join(root, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"cmd", "events", "functions", "infra", "integration", "internal", "lockkit"} {
		trees = append(trees, filepath.Join(root, dir))
	}

	for _, tree := range trees {
		err := filepath.WalkDir(tree, func(file string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(file, ".go") || addedByUser(file) {
				return err
			}
			code, err := os.ReadFile(file)
			for _, m := range page.FindAllStringSubmatch(string(code), -1) {
				named++
				text, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(m[1])))
				if err != nil || m[2] != "" && !anchors(string(text))[m[2]] {
					t.Errorf("%s refers to %s, which does not exist", file, m[0])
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
