package playground

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/dev/project"
)

// Jobs can be added, changed and removed while the playground runs.
func TestApplyChange(t *testing.T) {
	o := stockOptions(t)
	var output strings.Builder
	o.Out = &output
	p, ctx := mustOpen(t, o)
	follow := func(c project.Change, want string) []string {
		t.Helper()
		output.Reset()
		p.applyChange(ctx, c)
		if !strings.Contains(output.String(), want) {
			t.Errorf("output:\n%swant %q", output.String(), want)
		}
		var names []string
		for _, j := range p.Board.Since(0).Jobs {
			names = append(names, j.Name)
		}
		return names
	}
	first := o.Functions[0]
	second := first
	second.Spec.Name, second.Env = "acme-stock", maps.Clone(first.Env) // maps to the same function name as the first job
	second.Env["SOLOTICK_SPEC"] = `{"Name":"acme-stock"}`
	if names := follow(project.Change{Functions: []project.Function{first, second}}, "acme-stock is new\nacme-stock runs now, and then at "); !slices.Equal(names, []string{spec.Name, "acme-stock"}) {
		t.Errorf("jobs on the board = %v", names)
	}
	if _, err := p.Board.Await(ctx, func(r board.Run) bool { return r.Job == "acme-stock" && r.Ended != 0 }); err != nil {
		t.Fatal(err)
	}
	changed := first
	changed.Spec.Schedule, changed.Spec.Timeout = "cron(0 2 1 1 ? 2099)", 2*time.Minute
	follow(project.Change{Functions: []project.Function{changed, second}, Renewed: []string{spec.Name}},
		"acme.stock rebuilt: the next run uses the new binary, with Schedule cron(0 2 1 1 ? 2099), Timeout 2m0s\nacme.stock runs at 2099-01-01 02:00")
	if m := p.manifest(); m.Jobs[0].Spec.Timeout != 2*time.Minute || p.Board.Since(0).Jobs[0].Schedule != changed.Spec.Schedule {
		t.Errorf("the manifest has %+v", m.Jobs[0])
	}
	follow(project.Change{Functions: []project.Function{changed, second}}, "")
	if output.Len() > 0 {
		t.Errorf("unexpected output without a change: %s", output.String())
	}
	if names := follow(project.Change{Functions: []project.Function{second}}, "acme.stock removed\n"); !slices.Equal(names, []string{"acme-stock"}) {
		t.Errorf("jobs on the board = %v", names)
	}
	if _, err := p.Deliver(spec.Name, time.Now(), 1); err == nil {
		t.Error("delivered a tick to a removed job")
	}
	follow(project.Change{Functions: []project.Function{first, second}}, "acme.stock is new\n")
}

func TestStartupBuildErrorsCanBeCleared(t *testing.T) {
	o := stockOptions(t)
	o.Problems = []string{"example.com/acme/invoices does not compile", "digest is skipped: pip install awslambdaric"}
	o.Setup = o.Problems[1:]
	p, _ := mustOpen(t, o)
	if v := p.Board.Since(0); v.BuildErrors != o.Problems[0] || v.Notes != nil || !slices.Equal(v.Setup, o.Setup) {
		t.Errorf("BuildErrors = %q, Notes = %q, Setup = %q, want the build error and the setup apart", v.BuildErrors, v.Notes, v.Setup)
	}
	if p.showBuildErrors(nil, nil); p.Board.Since(0).BuildErrors != "" {
		t.Errorf("build error was not cleared: %q", p.Board.Since(0).BuildErrors)
	}
}

func TestStoppedJobIsNotReportedAsRunning(t *testing.T) {
	o := stockOptions(t)
	var output strings.Builder
	o.Out = &output
	p, _ := mustOpen(t, o)

	problems := []string{"invoices does not compile", "digest: .env has variables"}
	p.showBuildErrors(problems, problems[1:])
	if want := "previous version: " + problems[0] + "\nskipped: " + problems[1]; !strings.Contains(output.String(), want) {
		t.Errorf("output:\n%swant %q", output.String(), want)
	}
}
