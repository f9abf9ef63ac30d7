package arch

import (
	"go/ast"
	"go/token"
	"path"
	"strconv"
	"strings"
	"testing"
)

const sdk = "github.com/aws/aws-sdk-go-v2/"

// withoutPlainBodies lists the functions that configure the SDK and need no PlainBodies, with the reason.
var withoutPlainBodies = map[string]string{
	"functions/shop.run":                      "samples cannot import internal packages",
	"internal/function/wiring.client":         "its own client sends no requests",
	"internal/function/wiring.fallbackConfig": "awsConfig adds the option",
	"lockkit/dynamotest.Client":               "the client does not use net/http",
}

// importedName returns "path.Name" if the expression is an exported name of an imported package.
func importedName(file *ast.File, e ast.Expr) string {
	selector, ok := e.(*ast.SelectorExpr)
	if !ok {
		return ""
	}
	of, ok := selector.X.(*ast.Ident)
	if !ok {
		return ""
	}
	for _, spec := range file.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value)
		name := path.Base(imported)
		if spec.Name != nil {
			name = spec.Name.Name
		}
		if name == of.Name {
			return imported + "." + selector.Sel.Name
		}
	}
	return ""
}

// configuresSDK reports whether a node builds an SDK configuration or client options from scratch.
func configuresSDK(file *ast.File, n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		name := importedName(file, n.Fun)
		return name == sdk+"config.LoadDefaultConfig" || name == sdk+"aws.NewConfig"
	case *ast.CompositeLit:
		name := importedName(file, n.Type)
		options := strings.HasPrefix(name, sdk+"service/") && strings.HasSuffix(name, ".Options")
		return len(n.Elts) > 0 && (options || name == sdk+"aws.Config")
	default:
		return false
	}
}

// lacksPlainBodies reports whether a declaration configures the SDK without httpclient.PlainBodies.
func lacksPlainBodies(file *ast.File, decl ast.Decl) bool {
	configures := false
	for n := range ast.Preorder(decl) {
		if e, ok := n.(ast.Expr); ok && importedName(file, e) == ours("internal/base/httpclient.PlainBodies") {
			return false
		}
		configures = configures || configuresSDK(file, n)
	}
	return configures
}

// A client inherits PlainBodies from its configuration, so only the code that builds one needs it.
func TestEverySDKClientHasPlainBodies(t *testing.T) {
	lacking := map[string]token.Position{}
	eachFile(t, func(name string, file *ast.File, files *token.FileSet) {
		if strings.HasSuffix(name, "_test.go") || under(name, "infra", "integration", "examples", "internal/repo") {
			return
		}
		for _, decl := range file.Decls {
			if !lacksPlainBodies(file, decl) {
				continue
			}
			key := name
			if f, ok := decl.(*ast.FuncDecl); ok {
				key = path.Dir(name) + "." + f.Name.Name
			}
			lacking[key] = files.Position(decl.Pos())
		}
	})
	for key, at := range lacking {
		if withoutPlainBodies[key] == "" {
			t.Errorf("%s: the SDK client can lose responses: add httpclient.PlainBodies to its APIOptions", at)
		}
	}
	for key := range withoutPlainBodies {
		if _, found := lacking[key]; !found {
			t.Errorf("%s needs no exception: remove it from withoutPlainBodies", key)
		}
	}
}
