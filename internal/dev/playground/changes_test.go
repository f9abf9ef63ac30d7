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

// Jobs come, go and change while others are played, and a run that is at work ends.
func TestThePlaygroundFollowsItsRepository(t *testing.T) {
	o := acme(t)
	var told strings.Builder
	o.Out = &told
	p, ctx := opened(t, o)
	follow := func(c project.Change, want string) []string {
		t.Helper()
		told.Reset()
		p.applyChange(ctx, c)
		if !strings.Contains(told.String(), want) {
			t.Errorf("told was\n%sexpected %q", told.String(), want)
		}
		var names []string
		for _, j := range p.Board.Since(0).Jobs {
			names = append(names, j.Name)
		}
		return names
	}
	first := o.Functions[0]
	second := first
	second.Spec.Name, second.Env = "acme-stock", maps.Clone(first.Env) // which Lambda would call as the first
	second.Env["SOLOTICK_SPEC"] = `{"Name":"acme-stock"}`
	if names := follow(project.Change{Functions: []project.Function{first, second}}, "acme-stock is new\nacme-stock runs now, and then at "); !slices.Equal(names, []string{spec.Name, "acme-stock"}) {
		t.Errorf("the board shows %v", names)
	}
	if _, err := p.Board.Await(ctx, func(r board.Run) bool { return r.Job == "acme-stock" && r.Ended != 0 }); err != nil {
		t.Fatal(err)
	}
	changed := first
	changed.Spec.Schedule, changed.Spec.Timeout = "cron(0 2 1 1 ? 2099)", 2*time.Minute
	follow(project.Change{Functions: []project.Function{changed, second}, Renewed: []string{spec.Name}},
		"acme.stock built again: the next run has the new program, with Schedule cron(0 2 1 1 ? 2099), Timeout 2m0s\nacme.stock runs at 2099-01-01 02:00")
	if m := p.manifest(); m.Jobs[0].Spec.Timeout != 2*time.Minute || p.Board.Since(0).Jobs[0].Schedule != changed.Spec.Schedule {
		t.Errorf("the manifest has %+v", m.Jobs[0])
	}
	follow(project.Change{Functions: []project.Function{changed, second}}, "")
	if told.Len() > 0 {
		t.Errorf("nothing has changed: %s", told.String())
	}
	if names := follow(project.Change{Functions: []project.Function{second}}, "acme.stock is no longer there\n"); !slices.Equal(names, []string{"acme-stock"}) {
		t.Errorf("the board shows %v", names)
	}
	if _, err := p.Deliver(spec.Name, time.Now(), 1); err == nil {
		t.Error("a tick is delivered to a job that is not there")
	}
	follow(project.Change{Functions: []project.Function{first, second}}, "acme.stock is new\n")
}

// What could not be played at the start is on the page until it is mended, and no longer.
func TestWhatWasWrongAtTheStartGoes(t *testing.T) {
	o := acme(t)
	o.Problems = []string{"example.com/acme/invoices does not compile"}
	p, _ := opened(t, o)
	if v := p.Board.Since(0); v.Broken != o.Problems[0] || v.Notes != nil {
		t.Errorf("broken is %q, and the notes are %q", v.Broken, v.Notes)
	}
	if p.showBuildErrors(nil); p.Board.Since(0).Broken != "" {
		t.Errorf("it is still there: %q", p.Board.Since(0).Broken)
	}
}
