package discovery_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

func TestFindRecognizesGoFunctions(t *testing.T) {
	const named, wrapper = `{"name": "report"}`, "AWS_LAMBDA_EXEC_WRAPPER=/opt/solotick"
	for name, test := range map[string]struct {
		spec, variable       string
		layer, adopted, isGo bool
	}{
		"Wrap":                                {"{}", "A=b", false, true, true},
		"Wrap with the layer":                 {"{}", "A=b", true, true, true},
		"Wrap with the installation's table":  {"{}", "SOLOTICK_LOCK_TABLE=solotick", false, true, true},
		"Wrap with another table":             {"{}", "SOLOTICK_LOCK_TABLE=locks", false, false, false},
		"wrapper":                             {"{}", wrapper, true, true, false},
		"Start":                               {named, "A=b", false, true, true},
		"Start with the layer":                {named, "A=b", true, true, true},
		"Start with layer and wrapper":        {named, wrapper, true, true, true},
		"Start with the installation's table": {named, "SOLOTICK_LOCK_TABLE=solotick", false, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			a := accounttest.New()
			if f := a.Go("report", test.spec, test.variable); test.layer {
				f["Layers"] = []accounttest.Object{{"Arn": "arn:aws:lambda:us-east-1:000000000000:layer:solotick:1"}}
			}
			found, err := discovery.Find(t.Context(), a.Config(), discovery.Query{Names: []string{"report"}, Candidates: true})
			if err != nil || len(found) != 1 {
				t.Fatalf("found %v, error %v", found, err)
			}
			if f := found[0]; f.Adopted != test.adopted || f.Managed == test.adopted || f.Go != test.isGo {
				t.Errorf("got %+v", f)
			}
		})
	}
}

func TestOwnLockTableWarnsWithoutEventBus(t *testing.T) {
	const named, own, shared = `{"name": "report"}`, "SOLOTICK_LOCK_TABLE=locks", "SOLOTICK_LOCK_TABLE=solotick"
	for name, test := range map[string]struct {
		spec      string
		variables []string
		warns     bool
	}{
		"Wrap":                                {"{}", []string{own}, true},
		"Start":                               {named, []string{own}, true},
		"wrapper":                             {"", []string{own, "AWS_LAMBDA_EXEC_WRAPPER=/opt/solotick"}, true},
		"Start with the installation's table": {named, []string{shared}, true},
		"Wrap with the installation's table":  {"{}", []string{shared}, true},
		"stack's job with overrides":          {`{"lease": "5s"}`, []string{own, "SOLOTICK_EVENT_BUS=jobs"}, false},
		"plain lock":                          {"", []string{own}, false},
	} {
		t.Run(name, func(t *testing.T) {
			a := accounttest.New()
			a.Go("report", test.spec, test.variables...)

			problems := find(t, a, discovery.Query{Names: []string{"report"}, Candidates: true})[0].Problems()
			warns := slices.ContainsFunc(problems, func(p discovery.Problem) bool {
				return p.Warning && strings.Contains(p.Text, "SOLOTICK_LOCK_TABLE")
			})
			if warns != test.warns {
				t.Errorf("got %+v, want a warning: %t", problems, test.warns)
			}
		})
	}
}

func TestCandidatesIncludeUnmonitoredJobWithAfter(t *testing.T) {
	a := accounttest.New()
	a.Go("moved", `{"after": "export"}`, "SOLOTICK_LOCK_TABLE=locks")
	a.Go("in-stack", `{"after": "export"}`, "SOLOTICK_LOCK_TABLE=locks", "SOLOTICK_EVENT_BUS=jobs")

	if found := find(t, a, discovery.Query{Candidates: true}); len(found) != 1 || found[0].Name != "moved" {
		t.Errorf("got the candidates %v, want only moved", found)
	}
	if found := find(t, a, discovery.Query{}); len(found) != 0 {
		t.Errorf("got the jobs %v, want none", found)
	}
}

// A customer-managed runtime has the name "custom", and can run any language.
func TestFindRecognizesGoOnEachRuntime(t *testing.T) {
	for runtime, isGo := range map[string]bool{"provided.al2": true, "provided.al2023": true, "go1.x": true, "": true, "custom": true, "python3.13": false} {
		for _, spec := range []string{"{}", `{"name": "report"}`} {
			a := accounttest.New()
			a.Go("report", spec)["Runtime"] = runtime
			found, err := discovery.Find(t.Context(), a.Config(), discovery.Query{})
			if err != nil {
				t.Fatal(err)
			}
			if got := len(found) == 1 && found[0].Go && found[0].Adopted; got != isGo {
				t.Errorf("runtime %q with %s: found a Go function: %t, want %t", runtime, spec, got, isGo)
			}
		}
	}
}

func TestCustomRuntimeMayStartWrapper(t *testing.T) {
	a := accounttest.New()
	a.Adopted("report")["Runtime"] = "custom"
	found, err := discovery.Find(t.Context(), a.Config(), discovery.Query{})
	if err != nil || len(found) != 1 {
		t.Fatalf("found %v, error %v", found, err)
	}

	if f := found[0]; f.Go || !f.Adopted || !strings.Contains(fmt.Sprint(f.Problems()), "runtime custom may ignore") {
		t.Errorf("got %+v", f)
	}
}
