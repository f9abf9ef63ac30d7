//go:build compat

package compat

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// recordRelease records all contracts in a new subdirectory of dir, and deletes the recordings that
// they supersede. It changes nothing unless every existing recording passes, because the new
// recordings would otherwise hide a breaking change.
func recordRelease(t *testing.T, dir, release string, contracts []contract, passes func(*testing.T, recording) bool) error {
	t.Helper()
	target := filepath.Join(dir, release)
	if _, err := os.Stat(target); err == nil {
		return fmt.Errorf("%s already exists: pass the name of a new release to -record", target)
	}

	older := recordingsIn(t, dir, contracts)
	for _, r := range older {
		if !passes(t, r) {
			return fmt.Errorf("nothing was recorded, because the check of %s failed or did not run", r.path)
		}
	}

	files := map[string][]byte{}
	for _, c := range contracts {
		files[c.file] = c.write(t)
	}
	if t.Failed() {
		return errors.New("nothing was recorded, because a scenario failed")
	}

	if err := os.Mkdir(target, 0o755); err != nil {
		return err
	}
	for file, text := range files {
		if err := os.WriteFile(filepath.Join(target, file), text, 0o644); err != nil {
			return err
		}
	}

	return deleteSuperseded(t, older, files)
}

// deleteSuperseded deletes the recordings that the newer files supersede. The keys of newer are file names.
func deleteSuperseded(t *testing.T, older []recording, newer map[string][]byte) error {
	t.Helper()
	for _, r := range older {
		text, err := os.ReadFile(r.path)
		if err != nil {
			return err
		}
		if !r.supersedes(t, newer[r.file], text) {
			continue
		}

		if err := os.Remove(r.path); err != nil {
			return err
		}
	}
	return nil
}

// randomID matches the result of rand.Text, and the part of it that a lock's owner ID contains.
var randomID = regexp.MustCompile(`\b([A-Z2-7]{26}|[A-Z2-7]{16})\b`)

// equalExceptChance reports whether two JSON recordings differ only in random IDs and the order of events.
func equalExceptChance(t *testing.T, newer, older []byte) bool {
	t.Helper()
	normalize := func(text []byte) string {
		text = randomID.ReplaceAll(text, []byte("ID"))
		text = eventID.ReplaceAll(text, []byte(`$1"ID"`))
		value := plain(t, json.RawMessage(text))
		sortEvents(value)
		return show(value)
	}
	return normalize(newer) == normalize(older)
}

// eventID matches the ID of a recorded event, which is a letter that shows its place in the order.
var eventID = regexp.MustCompile(`("(?:id|ID|EventID)": (?:\{"S": )?)"[a-z]"`)

// sortEvents sorts the lists of events in decoded JSON. Events with the same time have no fixed order.
func sortEvents(value any) {
	object, _ := value.(map[string]any)
	for key, member := range object {
		sortEvents(member)
		if list, ok := member.([]any); ok && slices.Contains([]string{"events", "history", "entries"}, key) {
			slices.SortFunc(list, func(a, b any) int { return strings.Compare(show(a), show(b)) })
		}
	}
}

// usesAllNames reports whether the newer program uses every name that the older program uses. If both
// compile, they then require the same types. A new program can lack a name that is still exported,
// because it cannot spell a type that has moved to an internal package.
func usesAllNames(t *testing.T, newer, older []byte) bool {
	t.Helper()
	used := namesIn(t, newer)
	for name := range namesIn(t, older) {
		if !used[name] {
			return false
		}
	}
	return true
}

// namesIn returns solotick's names in a generated program, as PATH.NAME or PATH.TYPE.MEMBER. A check of a
// type's definition counts as another name, because the type can also appear without that check.
func namesIn(t *testing.T, source []byte) map[string]bool {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	scope := map[string]string{}
	for _, spec := range file.Imports {
		scope[spec.Name.Name] = strings.Trim(spec.Path.Value, `"`)
	}

	names := map[string]bool{}
	add := func(e ast.Expr, suffix string) {
		if name := fullName(scope, e); strings.HasPrefix(name, root) {
			names[name+suffix] = true
		}
	}

	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.Field: // a parameter whose fields the next lines use
			for _, parameter := range node.Names {
				if parameter.Name == "v" {
					scope["v"] = fullName(scope, node.Type)
				}
			}
		case *ast.KeyValueExpr: // a struct literal does not check a field's type
			_, isField := node.Key.(*ast.Ident)
			return !isField
		case *ast.CallExpr: // checks an underlying type
			add(node.Fun, " in a conversion")
		case *ast.ValueSpec: // checks an interface's methods
			add(node.Type, " in a declaration")
		case *ast.SelectorExpr:
			add(node, "")
		}
		return true
	})
	return names
}

// fullName returns the name in an expression, with its first identifier replaced from scope.
func fullName(scope map[string]string, e ast.Expr) string {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		return scope[e.Name]
	case *ast.SelectorExpr:
		return fullName(scope, e.X) + "." + e.Sel.Name
	case *ast.StarExpr:
		return fullName(scope, e.X)
	case *ast.IndexExpr:
		return fullName(scope, e.X)
	case *ast.IndexListExpr:
		return fullName(scope, e.X)
	default:
		return ""
	}
}
