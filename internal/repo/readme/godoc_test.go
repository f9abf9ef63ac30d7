package readme

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

// maxOverviewColumns is about what pkg.go.dev shows of a code block in a window of 1,280 pixels.
const maxOverviewColumns = 108

// libraryFiles parses the files of the library's public packages, without their tests.
func libraryFiles(t *testing.T) map[string]*ast.File {
	t.Helper()
	files := map[string]*ast.File{}
	for _, dir := range []string{".", "events", "events/*", "infra/cdk", "lockkit", "lockkit/*", "lockkit/*/*"} {
		names, err := filepath.Glob(filepath.Join("..", "..", "..", dir, "*.go"))
		if err != nil || len(names) == 0 {
			t.Fatalf("%s has no Go file (%v)", dir, err)
		}

		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			files[name], err = parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments|parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	return files
}

// publicComments returns the text of the comments that the reference shows: the overview, and the comments
// on and inside exported declarations. It removes the unexported declarations from file.
func publicComments(file *ast.File) []string {
	ast.FileExports(file)

	var texts []string
	ast.Inspect(file, func(node ast.Node) bool {
		if comment, ok := node.(*ast.CommentGroup); ok {
			texts = append(texts, comment.Text())
		}
		return true
	})
	return texts
}

// A reader on pkg.go.dev has no checkout. TestPageReferencesInCodeResolve checks the targets of the links.
func TestReferenceLinksToPages(t *testing.T) {
	barePage := regexp.MustCompile(`(^|[\s("])[\w/-]+\.md\b`)
	for name, file := range libraryFiles(t) {
		for _, text := range publicComments(file) {
			if found := barePage.FindString(text); found != "" {
				t.Errorf("%s names the page %s without a link", name, strings.TrimSpace(found))
			}
		}
	}
}

// A reader on pkg.go.dev sees only the start of a long line.
func TestOverviewCodeFitsWindow(t *testing.T) {
	for name, file := range libraryFiles(t) {
		for line := range strings.SplitSeq(file.Doc.Text(), "\n") {
			code, isCode := strings.CutPrefix(line, "\t")
			columns := utf8.RuneCountInString(strings.ReplaceAll(code, "\t", "    "))
			if isCode && columns > maxOverviewColumns {
				t.Errorf("%s has code of %d columns, want at most %d: %s", name, columns, maxOverviewColumns, code)
			}
		}
	}
}
