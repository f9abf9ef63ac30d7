package alert

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/contract/overdue"
)

// declaredStates returns the value of every State constant in the package.
func declaredStates(t *testing.T) (states []State) {
	t.Helper()
	files, _ := filepath.Glob("*.go") // the pattern is valid
	for _, name := range files {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, 0)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if spec, is := node.(*ast.ValueSpec); is && fmt.Sprint(spec.Type) == "State" && len(spec.Values) == 1 {
				value, _ := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
				states = append(states, State(value))
			}
		}
	}
	return states
}

func summaryOrder() (states []State) {
	for _, k := range kinds() {
		states = append(states, k.subject)
	}
	return states
}

func TestEveryStateHasPlaceInSummary(t *testing.T) {
	declared, ordered := slices.Sorted(slices.Values(declaredStates(t))), slices.Sorted(slices.Values(summaryOrder()))
	if !slices.Equal(declared, ordered) {
		t.Errorf("kinds lists %q, want %q", ordered, declared)
	}
}

func TestSummaryNamesJobsInAnyState(t *testing.T) {
	var batch []Record
	for i, state := range append(declaredStates(t), "of a later release") {
		batch = append(batch, Record{Job: overdue.JobEntry{Name: fmt.Sprintf("job-%02d", i)}, State: state})
	}
	text, _, _ := publish(t, batch...)
	for _, r := range batch {
		if !strings.Contains(text, "\n"+r.Name()+" ") || !strings.Contains(text, "1 "+r.State.String()) {
			t.Errorf("the summary omits the job in state %q:\n%s", r.State, text)
		}
	}
}
