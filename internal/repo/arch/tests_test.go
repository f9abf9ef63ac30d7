package arch

import (
	"go/ast"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var racePattern = regexp.MustCompile(`(?m)^RACE_[A-Z]+ := ((?:.*\\\n)*.*)`)

// raceDirectories returns the packages in the Makefile's RACE_ lists.
func raceDirectories(t *testing.T) (listed []string) {
	t.Helper()
	root := filepath.Join("..", "..", "..")
	makefile, err := os.ReadFile(filepath.Join(root, "Makefile"))
	if err != nil {
		t.Fatal(err)
	}
	for _, list := range racePattern.FindAllStringSubmatch(string(makefile), -1) {
		for dir := range strings.FieldsSeq(strings.ReplaceAll(list[1], `\`, "")) {
			if _, err := os.Stat(filepath.Join(root, dir)); err != nil {
				t.Errorf("the Makefile lists a missing package: %v", err)
			}
			listed = append(listed, path.Clean(dir))
		}
	}
	return listed
}

func startsGoroutine(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.GoStmt:
		return true
	case *ast.CallExpr:
		f, ok := n.Fun.(*ast.SelectorExpr)
		return ok && (f.Sel.Name == "Go" || f.Sel.Name == "AfterFunc")
	default:
		return false
	}
}

func TestRaceDetectorCoversEveryConcurrentPackage(t *testing.T) {
	listed, concurrent := raceDirectories(t), map[string]token.Position{}
	eachFile(t, func(name string, file *ast.File, files *token.FileSet) {
		if strings.HasSuffix(name, "_test.go") || under(name, "infra", "integration", "examples", "internal/repo") {
			return
		}
		for n := range ast.Preorder(file) {
			if startsGoroutine(n) {
				concurrent[path.Dir(name)] = files.Position(n.Pos())
			}
		}
	})
	if _, found := concurrent["lockkit"]; !found {
		t.Error("found no goroutine in lockkit: update startsGoroutine")
	}
	for dir, at := range concurrent {
		if !slices.Contains(listed, dir) {
			t.Errorf("%s starts a goroutine: add ./%s to a RACE_ list in the Makefile", at, dir)
		}
	}
}

// drawsSeed matches the calls whose random results differ from run to run. Package crypto/rand has
// none of these names, and tests use it only for unique IDs.
var drawsSeed = regexp.MustCompile(`^(rapid\.(Check|MakeCheck)|rand\.(N|U?[Ii]nt(32|64)?N|Uint(32|64)?|Int(32|64)|Float(32|64)|Perm|Shuffle))$`)

func TestNoTestDrawsNewSeed(t *testing.T) {
	eachFile(t, func(name string, file *ast.File, files *token.FileSet) {
		if !strings.HasSuffix(name, "_test.go") {
			return
		}
		for n := range ast.Preorder(file) {
			f, ok := n.(*ast.SelectorExpr)
			if !ok {
				continue
			}
			if of, ok := f.X.(*ast.Ident); ok && drawsSeed.MatchString(of.Name+"."+f.Sel.Name) {
				t.Errorf("%s: %s.%s draws a new seed in every run: use internal/repo/seed", files.Position(f.Pos()), of.Name, f.Sel.Name)
			}
		}
	})
}
