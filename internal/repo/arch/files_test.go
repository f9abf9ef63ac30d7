package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// eachFile parses every Go file of the repository. That includes tests, files behind a build
// tag and the nested modules, none of which `go list` reports to [TestImports].
func eachFile(t *testing.T, mode parser.Mode, visit func(path string, file *ast.File, files *token.FileSet)) {
	t.Helper()
	root := filepath.Join("..", "..", "..")
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && path != root && (strings.HasPrefix(d.Name(), ".") || d.Name() == "node_modules" || d.Name() == "testdata") {
			return fs.SkipDir
		}
		if filepath.Ext(path) != ".go" {
			return nil
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, mode)
		if err != nil {
			return err
		}
		name, err := filepath.Rel(root, path)
		if err == nil {
			visit(filepath.ToSlash(name), file, files)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// banned are imports that no file in a folder may have.
var banned = []struct {
	in, except string // folders; "": all, and none
	imports    func(path string) bool
	why        string
}{
	{imports: exactly("github.com/pkg/errors"), why: "use errors and fmt.Errorf"},
	{imports: exactly("math/rand"), why: "use math/rand/v2 or crypto/rand"},
	{imports: exactly("log"), why: "use log/slog"},
	{except: "infra", imports: below("github.com/aws/aws-cdk-go", "github.com/aws/jsii-runtime-go"), why: "the CDK belongs to infra"},
	{in: "infra/cdk", imports: below(ours("functions"), ours("infra/app")), why: "other repositories deploy by the constructs, and have no sample"},
	{in: "lockkit", imports: below(ours("functions"), ours("infra"), ours("cmd")), why: "the library knows nothing of the application"},
	{in: "lockkit", imports: below(ours("internal/toolkit"), ours("internal/ops"), ours("internal/dev")), why: "the library knows none of the tools"},
	{in: "lockkit", except: "lockkit/singleton", imports: below(ours("events"), "github.com/aws/aws-lambda-go"), why: "a lock works outside of Lambda"},
}

// bannedIn returns why a file may not import a package; "": it may.
func bannedIn(file, path string) string {
	for _, b := range banned {
		if (b.in == "" || under(file, b.in)) && (b.except == "" || !under(file, b.except)) && b.imports(path) {
			return b.why
		}
	}
	return ""
}

func TestNoFileHasABannedImport(t *testing.T) {
	eachFile(t, parser.ImportsOnly, func(name string, file *ast.File, _ *token.FileSet) {
		for _, i := range file.Imports {
			path, err := strconv.Unquote(i.Path.Value)
			if err != nil {
				t.Fatal(err)
			}
			if why := bannedIn(name, path); why != "" {
				t.Errorf("%s imports %s: %s", name, path, why)
			}
		}
	})
	for file, path := range map[string]string{
		"infra/main.go": "log", "cmd/solotick/a_test.go": "math/rand", "events/a.go": "github.com/pkg/errors",
		"integration/a_test.go": "github.com/aws/aws-cdk-go/awscdk/v2", "infra/cdk/a_test.go": ours("functions/orders"),
		"lockkit/singleton/a_test.go": ours("functions"), "lockkit/fence/a_test.go": ours("internal/dev/lambda"), "lockkit/a_test.go": ours("events"),
	} {
		if bannedIn(file, path) == "" {
			t.Errorf("no rule keeps %s from importing %s", file, path)
		}
	}
}

// guarded listens on an address from a flag, and refuses any but loopback itself.
const guarded = "internal/dev/endpoint/server.go"

// Nothing of this project has access control, so nobody else may reach it: whatever listens
// names a loopback address on the spot.
func TestEveryListenerIsOnLoopback(t *testing.T) {
	listeners := 0
	eachFile(t, parser.SkipObjectResolution, func(name string, file *ast.File, files *token.FileSet) {
		ast.Inspect(file, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok || !listens(call) {
				return true
			}
			listeners++
			if name != guarded && !onLoopback(call.Args) {
				t.Errorf("%s: it listens without a loopback address in place, such as \"127.0.0.1:0\"", files.Position(call.Pos()))
			}
			return true
		})
	})
	if listeners < 3 {
		t.Errorf("%d listeners were found: the test does not know them any more", listeners)
	}
}

// listens reports whether a call is one of packages net and net/http that opens a port.
func listens(call *ast.CallExpr) bool {
	f, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	// The first listens to a browser's events. The second takes no address, and its own
	// listener is looked at where it stands.
	if of, ok := f.X.(*ast.Ident); ok && (of.Name == "chromedp" || of.Name == "runapi") {
		return false
	}
	switch f.Sel.Name {
	case "Listen", "ListenPacket", "ListenTCP", "ListenUDP", "ListenIP", "ListenMulticastUDP", "ListenAndServe", "ListenAndServeTLS":
		return true
	default:
		return false
	}
}

func onLoopback(args []ast.Expr) bool {
	for _, arg := range args {
		if text, ok := arg.(*ast.BasicLit); ok && text.Kind == token.STRING {
			if address, err := strconv.Unquote(text.Value); err == nil && strings.HasPrefix(address, "127.0.0.1:") {
				return true
			}
		}
	}
	return false
}
