package arch

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/solotick/solotick/internal/repo/slow"
)

const healthPackage = module + "/internal/monitor/health"

// compiled is a package as reported by `go list -export`.
type compiled struct {
	ImportPath, Dir, Export string
	GoFiles, Deps           []string
}

// A report's fields depend on each other, so a package that wrote one could make two reports disagree.
func TestOnlyHealthWritesReport(t *testing.T) {
	slow.SkipIfShort(t)
	packages := listCompiled(t, module+"/cmd/...")

	files := token.NewFileSet()
	imports := importer.ForCompiler(files, "gc", func(path string) (io.ReadCloser, error) { return os.Open(packages[path].Export) })
	health, err := imports.Import(healthPackage)
	if err != nil {
		t.Fatal(err)
	}
	fields := slices.Collect(health.Scope().Lookup("Report").Type().Underlying().(*types.Struct).Fields())

	for _, p := range packages {
		if !slices.Contains(p.Deps, healthPackage) {
			continue
		}

		sources, uses := typeCheck(t, files, imports, p)
		for _, name := range writtenNames(sources) {
			if field, _ := uses[name].(*types.Var); slices.Contains(fields, field) {
				t.Errorf("%s writes Report.%s: add an input or a method to package health instead", files.Position(name.Pos()), name.Name)
			}
		}
	}
}

func listCompiled(t *testing.T, pattern string) map[string]compiled {
	t.Helper()
	walk(t)
	cmd := exec.CommandContext(t.Context(), "go", "list", "-deps", "-export", "-json=ImportPath,Dir,Export,GoFiles,Deps", pattern)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}

	packages := map[string]compiled{}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p compiled
		if err := d.Decode(&p); err != nil {
			t.Fatal(err)
		}
		packages[p.ImportPath] = p
	}
	return packages
}

// typeCheck returns a package's files, and the object that each of their identifiers refers to.
func typeCheck(t *testing.T, files *token.FileSet, imports types.Importer, p compiled) (sources []*ast.File, _ map[*ast.Ident]types.Object) {
	t.Helper()
	for _, name := range p.GoFiles {
		source, err := parser.ParseFile(files, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		sources = append(sources, source)
	}

	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	if _, err := (&types.Config{Importer: imports}).Check(p.ImportPath, files, sources, info); err != nil {
		t.Fatal(err)
	}
	return sources, info.Uses
}

// writtenNames returns the keys of composite literals, and each selected name in the target of an assignment.
func writtenNames(sources []*ast.File) (names []*ast.Ident) {
	var addTarget func(ast.Expr)
	addTarget = func(target ast.Expr) {
		switch e := target.(type) {
		case *ast.SelectorExpr:
			names = append(names, e.Sel)
			addTarget(e.X)
		case *ast.IndexExpr:
			addTarget(e.X)
		}
	}

	for _, source := range sources {
		for node := range ast.Preorder(source) {
			switch n := node.(type) {
			case *ast.AssignStmt:
				for _, target := range n.Lhs {
					addTarget(target)
				}
			case *ast.IncDecStmt:
				addTarget(n.X)
			case *ast.KeyValueExpr:
				if key, is := n.Key.(*ast.Ident); is {
					names = append(names, key)
				}
			}
		}
	}
	return names
}
