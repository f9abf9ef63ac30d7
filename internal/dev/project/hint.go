package project

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/dev/project/othertool"
	"github.com/solotick/solotick/internal/dev/project/schema"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/toolkit/textfile"
)

// commandHint returns instructions for starting a template's function with --command.
func (in *input) commandHint(o Options, name string, code schema.Wrapped, keepEvent bool) string {
	start, requires := startCommand(code.Runtime, code.Handler)
	missing := in.missingValues(name)
	if missing.withheld != nil {
		requires += ", after checking that the template's values of " + strings.Join(missing.withheld, ", ") + " are safe to use locally"
	}
	words := append(o.baseCommand(name), missing.flags...)
	if keepEvent {
		words = append(words, "--keep-event")
	}
	return fmt.Sprintf("in the directory with its code%s, run: %s", requires, shell.Line(append(words, "--command", name+"="+start)...))
}

// baseCommand returns the start of a suggested command line: a subcommand and the flags that
// select the user's templates. If the user selected jobs, the command runs only the named job.
func (o Options) baseCommand(name string) []string {
	if o.Only != "" || len(o.Packages) > 0 {
		return append([]string{"solotick", "invoke", name}, o.templateFlags()...)
	}
	return append([]string{"solotick", "up"}, o.templateFlags()...)
}

// templateFlags returns the flags that select the same templates in any directory.
func (o Options) templateFlags() (words []string) {
	for _, file := range o.Schemas {
		absolute, _ := filepath.Abs(file) // succeeded when the file was read
		words = append(words, "--schema", absolute)
	}
	for _, pair := range o.Parameters {
		words = append(words, "--parameter", pair)
	}
	if o.TemplateEnv {
		words = append(words, "--template-env")
	}
	return words
}

// startCommand returns the command that starts the Lambda runtime client for a handler. The
// second result is a phrase for the user that says what to install or build first, if
// anything.
func startCommand(runtime, handler string) (start, requires string) {
	handler = cmp.Or(handler, "HANDLER")
	switch language, client := languageOf(runtime); {
	case client != nil:
		return strings.Join(client, " ") + " " + handler, ""
	case language == "Java":
		return `java -cp ".:*:lib/*" com.amazonaws.services.lambda.runtime.api.client.AWSLambda ` + handler, ", with the JAR files of aws-lambda-java-runtime-interface-client in lib"
	case language == "Ruby":
		return "aws_lambda_ric " + handler, ", after `gem install aws_lambda_ric`"
	case strings.HasPrefix(runtime, "provided"), runtime == "go1.x":
		return "./bootstrap", ", after building bootstrap for the local platform"
	}
	return "CLIENT " + handler, ", with the command that starts its runtime client (Python: python3 -m awslambdaric; Node.js: aws-lambda-ric)"
}

// Deployment tools whose projects solotick cannot run directly.
const (
	cdk                 = "CDK"
	serverlessFramework = "Serverless Framework"
	terraform           = "Terraform"
)

// toolOf returns the deployment tool that a file such as cdk.json belongs to, or "".
func toolOf(file string) string {
	switch name := filepath.Base(file); {
	case name == "cdk.json":
		return cdk
	case slices.Contains([]string{"serverless.yml", "serverless.yaml", "serverless.json", "serverless.ts", "serverless.js"}, name):
		return serverlessFramework
	case name == "terraform", strings.HasSuffix(name, ".tf"), strings.HasSuffix(name, ".tf.json"):
		return terraform
	}
	return ""
}

// otherToolHint explains how to run the functions of the project that a file belongs to. It
// returns "" if [toolOf] does not recognize the file. If a function has the wanted name, the
// hint omits the others.
func otherToolHint(file, wanted string) string {
	var functions []othertool.Function
	tool, dir := toolOf(file), filepath.Dir(file)
	switch tool {
	case cdk:
		return cdkHint(file, wanted)
	case serverlessFramework:
		functions = othertool.Serverless(readAll(file))
	case terraform:
		if filepath.Base(file) == "terraform" {
			dir = file
		}
		functions = othertool.Terraform(readAll(filesIn(dir, ".tf")...))
	default:
		return ""
	}
	cause := fmt.Sprintf("%s belongs to a %s project, which solotick cannot run directly. ", file, tool)
	if functions == nil {
		return cause + `Run a function in the directory with its code, with your handler instead of app.handler:
	Python: solotick invoke job --keep-event --command 'job=python3 -m awslambdaric app.handler'
	Node.js: solotick invoke job --keep-event --command 'job=aws-lambda-ric app.handler'
	If its schedule has an input, add that JSON as the last argument.`
	}
	var lines []string
	for _, f := range functions {
		lines = append(lines, functionHint(f, filepath.Join(dir, f.Dir)))
	}
	return cause + "Run a function as follows, and add its variables with --env NAME=VALUE:" + listHints(lines, wanted)
}

// listHints indents the lines of the wanted function, or all lines if it has none. Each line starts with
// the quoted name of its function.
func listHints(lines []string, wanted string) string {
	isOther := func(line string) bool {
		rest, found := strings.CutPrefix(line, shell.Quote(wanted))
		return !found || strings.IndexAny(rest, ":, ") != 0
	}
	if own := slices.DeleteFunc(slices.Clone(lines), isOther); len(own) > 0 {
		lines = own
	}
	return "\n\t" + strings.Join(slices.Compact(lines), "\n\t")
}

// functionHint returns the command that runs a function whose code is expected in dir.
func functionHint(f othertool.Function, dir string) string {
	for _, runtime := range []string{"python", "nodejs"} {
		if f.Runtime == "" && hasModule(dir, runtime, f.Handler) {
			f.Runtime = runtime
		}
	}
	start, requires := startCommand(f.Runtime, f.Handler)
	words := []string{"solotick", "invoke", f.Name, "--keep-event", "--command", f.Name + "=" + start}
	if least := (trigger.Config{}).MinTimeout(); f.Timeout >= least {
		words = append(words, "--timeout", describe.FormatDuration(f.Timeout))
	} else if f.Timeout != 0 {
		requires += fmt.Sprintf(" (raise its timeout to %s or more before you deploy the wrapper)", least)
	}
	if f.UnknownInput {
		requires += ", with its schedule's input, if any, added as a JSON argument"
	} else if f.Input != "" {
		words = append(words, "--env", trigger.InputsVariable+"="+localInputs("["+f.Input+"]"), f.Input)
	}
	line := shell.Line(words...)
	if !hasModule(dir, f.Runtime, f.Handler) {
		requires += ", in the directory with its built code"
	} else if dir != "." {
		line = "(cd " + shell.Quote(dir) + " && " + line + ")"
	}
	return shell.Quote(f.Name) + requires + ": " + line
}

// cdkHint returns a command for each scheduled function in a CDK app's synthesized templates.
func cdkHint(file, wanted string) string {
	settings := struct{ Output string }{"cdk.out"}
	_ = json.Unmarshal([]byte(readAll(file)), &settings) // the CDK reports an invalid file
	output := filepath.Join(filepath.Dir(file), settings.Output)
	templates := assemblyTemplates(output)

	var lines []string
	for _, template := range templates {
		s, _ := schema.Read([]byte(readAll(template))) // --schema reports the error
		for _, name := range slices.Sorted(maps.Keys(s.Jobs)) {
			lines = append(lines, shell.Quote(name)+": "+shell.Line("solotick", "invoke", name, "--schema", template))
		}
	}

	cause := file + " belongs to a CDK project, and solotick reads only its synthesized templates. "
	switch {
	case templates == nil:
		return cause + "Run `cdk synth`, then repeat this command to list the scheduled functions, or add --schema " + settings.Output + "/STACK.template.json"
	case lines == nil:
		return cause + "It found no scheduled function in " + output + ". For details, add --schema with a stack's template, such as " + shell.Quote(templates[0])
	}
	return cause + "These commands use the output of the last `cdk synth`. `solotick up` accepts the same --schema flag." + listHints(lines, wanted)
}

// stagePrefix starts the name of the directory to which the CDK writes the templates of a Stage.
const stagePrefix = "assembly-"

// assemblyTemplates returns the templates in a CDK output directory and in its stages, at any depth.
func assemblyTemplates(dir string) []string {
	templates := filesIn(dir, ".template.json")
	entries, _ := os.ReadDir(dir) // the directory is optional
	for _, entry := range entries {
		if entry.IsDir() && strings.HasPrefix(entry.Name(), stagePrefix) {
			templates = append(templates, assemblyTemplates(filepath.Join(dir, entry.Name()))...)
		}
	}
	return templates
}

// filesIn returns the paths in dir that end with suffix.
func filesIn(dir, suffix string) (paths []string) {
	entries, _ := os.ReadDir(dir) // the directory is optional
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), suffix) {
			paths = append(paths, filepath.Join(dir, entry.Name()))
		}
	}
	return paths
}

// readAll concatenates the files that are readable.
func readAll(paths ...string) string {
	texts := make([]string, len(paths))
	for i, path := range paths {
		texts[i], _ = textfile.Read(path)
	}
	return strings.Join(texts, "\n")
}
