package playground

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestDebugHintRequiresGoJob(t *testing.T) {
	digest := project.Function{Runtime: new(project.Runtime)}
	o := Options{Project: project.Project{Functions: []project.Function{digest}}}
	if hint := o.debugHint(); hint != "" {
		t.Errorf("hint without Go jobs: %s", hint)
	}
	o.Functions = append(o.Functions, project.Function{})
	if hint := o.debugHint(); !strings.Contains(hint, "start with --debug") {
		t.Errorf("hint with a Go job: %s", hint)
	}
}

// As in a deployment, the wrapper gets the job spec in a variable and the runtime command as
// its arguments.
func TestNonGoFunctionIsWrapped(t *testing.T) {
	f := lambda.Function{Env: map[string]string{"TABLE": "orders", logLevel: "DEBUG"}}
	wrap(&f, project.Function{
		Spec:    job.Spec{Name: "digest", Schedule: "rate(1 hour)", Lease: 5 * time.Second},
		Runtime: &project.Runtime{Command: []string{"/venv/bin/python3", "-m", "awslambdaric", "app.handler"}, Handler: "app.handler", Dir: "/src", Fence: "dynamodb"},
	})
	if want := []string{project.WrapperCommand, "/venv/bin/python3", "-m", "awslambdaric", "app.handler"}; !slices.Equal(f.Args, want) || f.Root != "/src" || f.Handler != "app.handler" {
		t.Errorf("started with %q in %q for %q", f.Args, f.Root, f.Handler)
	}
	spec, err := describe.ReadSpec(job.Spec{}, f.Env[describe.Spec])
	if err != nil || spec.Name != "digest" || spec.Lease != 5*time.Second || spec.ExpectedInterval != time.Hour {
		t.Errorf("spec = %+v, %v", spec, err)
	}
	if f.Env["SOLOTICK_FENCE"] != "dynamodb" || f.Env["TABLE"] != "orders" || !strings.HasPrefix(f.Env["PATH"], "/venv/bin:/usr/") {
		t.Errorf("environment = %v", f.Env)
	}
	if level := f.Env[logLevel]; level != "INFO" {
		t.Errorf("default log level = %s", level)
	}
	own := map[string]string{logLevel: "DEBUG"}
	f.Env = own
	wrap(&f, project.Function{Env: own, Runtime: &project.Runtime{Command: []string{"python3"}}})
	if level := f.Env[logLevel]; level != "DEBUG" {
		t.Errorf("log level = %s, want the user's DEBUG", level)
	}
}
