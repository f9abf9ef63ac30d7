package project

import (
	"fmt"
	"os"
	"strings"

	"github.com/solotick/solotick/internal/base/shell"
)

// goRemedy explains how to run Go jobs, to a user who is outside their module.
const goRemedy = "For Go jobs, cd to the directory of their go.mod, and name any template with --schema FILE. In a workspace, run: solotick up work"

// commandRemedy explains how to run a function that no template schedules.
const commandRemedy = `For any other function, as in a Terraform or Serverless Framework project, cd to its code, and replace app.handler with its handler:
	Python: solotick invoke job --keep-event --command 'job=python3 -m awslambdaric app.handler'
	Node.js: solotick invoke job --keep-event --command 'job=aws-lambda-ric app.handler'
	Add its variables with --env NAME=VALUE. If its schedule has an input, add --env 'SOLOTICK_INPUTS=[INPUT]' 'INPUT'.`

// checkInModule returns an error with a remedy for each kind of project if the current directory is outside a module.
func checkInModule() error {
	dir, err := os.Getwd()
	if err != nil || moduleRoot(dir) != "" {
		return err
	}

	return fmt.Errorf(`%w: no go.mod in %s or its parent directories
To create a Go project, run: solotick new letters
%s
For a SAM or CloudFormation template, run: solotick up --schema FILE
%s`, ErrNoModule, dir, goRemedy, commandRemedy)
}

// noScheduledFunction returns the error for schemas without a job, outside a module.
func (l *loader) noScheduledFunction() error {
	return noJobError(fmt.Sprintf("no scheduled function found in %s, and this directory is %v\n%s\n%s",
		strings.Join(l.Schemas, " and "), ErrNoModule, goRemedy, commandRemedy))
}

// noJob returns the error for a module without a job. It explains how to define a job, except in a CDK app's module.
func (l *loader) noJob() error {
	where := strings.Join(l.patterns(), " ")
	if here, err := os.Getwd(); err == nil {
		root := moduleRoot(here)
		if jobs := JobsOf(root); jobs != "" {
			return noJobError(fmt.Sprintf("no job found in %s, which is a CDK app module: its jobs are in %s; run %s first", root, jobs, shell.Line("cd", jobs)))
		}
		if root != here {
			where += " under " + here + " (module root: " + root + ")"
		}
	}
	return noJobError(fmt.Sprintf("no job found in %s: a job is a main package that imports %s and calls solotick.Start(job.Spec{Name: \"report\", Schedule: \"rate(5 minutes)\"}, handler); a function that uses `solotick install` can instead call lambda.Start(solotick.Wrap(handler)); if another package makes that call, pass the main package, such as ./cmd/report; if your function has its own go.mod, run solotick in that directory",
		where, l.startPackage))
}
