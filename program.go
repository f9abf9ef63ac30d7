package solotick

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/aws/aws-lambda-go/lambda"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/deployed/clock"
	"github.com/solotick/solotick/internal/deployed/wiring"
	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// runtimeAPI is the variable that a process has in Lambda only.
const runtimeAPI = "AWS_LAMBDA_RUNTIME_API"

// program is that of a function, with the variables that it has read before it starts.
type program struct {
	dynamoDB  func() *dynamodb.Client
	variables []wiring.Variable
	described []describe.Variable
}

// read returns a variable's value, and keeps the variable for start to check. The placeholder is
// its value where it cannot be used: start then ends the process before anything uses it.
func (p *program) read(kind describe.Kind, variable func(name, what string, into *string) wiring.Variable, name, what, placeholder string) string {
	value := placeholder
	v := variable(name, what, &value)
	if set := os.Getenv(name); set != "" {
		_ = v.Set(set) // start says what is wrong with it
	}
	if d := (describe.Variable{Name: name, Kind: kind, Want: v.Want}); !slices.Contains(p.described, d) { // two parts of a job may need one table
		p.variables, p.described = append(p.variables, v), append(p.described, d)
	}
	return value
}

// start serves invocations for as long as the process lives. Outside Lambda, and where
// something is wrong, it returns the process's exit code.
func (p *program) start(spec job.Spec, work singleton.Work, stderr io.Writer) (code int) {
	changed, err := spec, error(nil)
	if numbers := os.Getenv(describe.Spec); numbers != "" {
		if changed, err = describe.ReadSpec(spec, numbers); err != nil {
			err = fmt.Errorf("%w; correct it, or remove it to run with the job's own numbers", err)
		}
	}
	err = errors.Join(err, changed.Validate())
	if work == nil {
		err = errors.Join(err, errors.New("the work is nil: pass the function that does the job"))
	}
	if os.Getenv(runtimeAPI) == "" {
		if err == nil || os.Getenv(describe.File) != "" && work != nil { // a tool checks the numbers itself
			return p.describe(changed, stderr)
		}
		return fail(stderr, spec, err)
	}
	app, missing := wiring.Load(p.dynamoDB(), p.variables)
	if err = errors.Join(err, missing); err != nil {
		return fail(stderr, spec, err)
	}
	clock.AllowDebugger()
	lambda.Start(singleton.Handler(app.Locks, changed, work, app.Options()...))
	return 0
}

func fail(stderr io.Writer, spec job.Spec, err error) int {
	_, _ = fmt.Fprintf(stderr, "solotick: the function of job %q cannot start: %v\n", spec.Name, err)
	return 1
}

// describe tells a tool, or a person who has started the program by hand, what it is, and
// returns its exit code.
func (p *program) describe(spec job.Spec, stderr io.Writer) int {
	if file := os.Getenv(describe.File); file != "" {
		text, err := json.Marshal(describe.Program{Version: describe.Version, Job: spec, Variables: p.described})
		if err == nil {
			err = os.WriteFile(file, append(text, '\n'), 0o600)
		}
		if err != nil {
			_, _ = fmt.Fprintf(stderr, "solotick: job %q cannot be described in the file of %s: %v\n", spec.Name, describe.File, err)
			return 1
		}
		return 0
	}
	due := "without a schedule"
	if spec.Schedule != "" {
		due = strings.TrimSpace(spec.Schedule + " " + spec.TimeZone)
	}
	_, _ = fmt.Fprintf(stderr, `This is the Lambda function of the job %s, %s, and it runs in Lambda only.
To play it on this machine, type in the folder of its module:
  solotick up               all jobs there, with their schedules
  solotick invoke %s        this one, once
`, spec.Name, due, spec.Name)
	return 1
}
