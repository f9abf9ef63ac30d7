package project

import (
	"errors"
	"path"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/base/version"
	"github.com/solotick/solotick/internal/repo/golden"
)

func TestHintListsOnlyWantedFunction(t *testing.T) {
	nonGoProject(t, map[string]string{"serverless.yml": `provider: {runtime: python3.13}
functions:
  f1: {handler: f1.main, events: [{schedule: rate(1 hour)}]}
  f10: {handler: f10.main, events: [{schedule: rate(1 hour)}]}
`})
	for only, commands := range map[string]int{"": 2, "f1": 1, "f10": 1, "typo": 2} {
		_, err := load(t, Options{Only: only})
		if err == nil {
			t.Fatalf("%q: the project was loaded", only)
		}
		text := err.Error()
		if strings.Count(text, "--command") != commands || strings.Contains(text, ErrNoModule.Error()) {
			t.Errorf("%q: want %d commands and no advice about Go:\n%s", only, commands, text)
		}
		if commands == 1 && !strings.Contains(text, "solotick invoke "+only+" ") {
			t.Errorf("%q is missing:\n%s", only, text)
		}
	}
}

// The CDK writes a Stage's templates to a nested assembly, but keeps all assets in the outermost assembly.
func TestCDKHintFindsTemplatesOfStages(t *testing.T) {
	const scheduled = `{"Resources": {
		"F": {"Type": "AWS::Lambda::Function", "Properties": {"Runtime": "python3.13", "Handler": "app.handler", "Timeout": 30, "Code": {"S3Key": "0ab1.zip"}}},
		"R": {"Type": "AWS::Events::Rule", "Properties": {"ScheduleExpression": "rate(1 hour)", "Targets": [{"Arn": {"Fn::GetAtt": ["F", "Arn"]}}]}}}}`

	for _, assembly := range []string{".", "assembly-Prod", "assembly-Prod/assembly-Prod-Europe/assembly-Prod-Europe-Jobs"} {
		t.Run(assembly, func(t *testing.T) {
			installExecutables(t, map[string]string{"python3": "#!/bin/sh\n"})
			template := path.Join("build", assembly, "jobs.template.json")
			root := nonGoProject(t, map[string]string{
				"cdk.json": `{"output": "build"}`, template: scheduled,
				"build/asset.0ab1/app.py": "", "build/asset.0ab1/bundled.template.json": scheduled,
			})

			_, err := load(t, Options{})
			if want := "flag.\n\tF: solotick invoke F --schema " + template; err == nil || !strings.HasSuffix(err.Error(), want) {
				t.Errorf("got %v, want only the command for %s", err, template)
			}

			p, err := load(t, Options{Only: "F", Schemas: []string{template}})
			if err != nil {
				t.Fatalf("the suggested command fails: %v", err)
			}
			if got, want := p.Functions[0].Runtime.Dir, root+"/build/asset.0ab1"; got != want {
				t.Errorf("the function runs in %s, want %s", got, want)
			}
		})
	}
}

func TestCDKHintWithoutScheduledFunction(t *testing.T) {
	root := nonGoProject(t, map[string]string{"cdk.json": "{}"})
	_, err := load(t, Options{})
	golden.Error(t, err, "before synthesis")

	write(t, root, map[string]string{"cdk.out/assembly-Prod/web.template.json": `{"Resources": {"Site": {"Type": "AWS::S3::Bucket"}}}`})
	_, err = load(t, Options{})
	golden.Error(t, err, "after synthesis")
	if err == nil || strings.Contains(err.Error(), "Run `cdk synth`") {
		t.Errorf("got %v, want no advice to synthesize", err)
	}
}

func TestHintNamesNestedModulesThatUseSolotick(t *testing.T) {
	const function = "module count\n\nrequire " + version.Module + " v0.0.0\n"
	root := module(t, map[string]string{
		"cdk.json": "{}", "app.go": "package main\n\nfunc main() {}\n",
		"cdk.out/asset.0ab1/go.mod": function,
		"infra/go.mod":              "module infra\n\nrequire example.com/shop v0.0.0\nrequire " + version.Constructs + " v0.0.0\n",
	})
	for _, unrelated := range []string{"a", "b", "c", "d", "e"} {
		write(t, root, map[string]string{unrelated + "/go.mod": "module " + unrelated + "\n"})
	}
	if _, err := load(t, Options{}); err == nil || !strings.Contains(err.Error(), "solotick.Wrap") {
		t.Errorf("without a function: got %v, want the definition of a job", err)
	}

	write(t, root, map[string]string{"lambda/my count/go.mod": function, "lambda/report/go.mod": function})
	for _, test := range []struct{ dir, only, want string }{
		{".", "", "cd 'lambda/my count'"},
		{".", "count", "cd 'lambda/my count'"},
		{"lambda", "", "cd 'my count'"},
		{"start", "count", "cd '../lambda/my count'"},
	} {
		t.Chdir(path.Join(root, test.dir))
		_, err := load(t, Options{Only: test.only})
		if !errors.Is(err, ErrNoJob) {
			t.Fatalf("%+v: got %v", test, err)
		}
		for text, want := range map[string]bool{test.want: true, "report": true, "solotick.Wrap": false} {
			if strings.Contains(err.Error(), text) != want {
				t.Errorf("%+v: contains %q = %t: %v", test, text, !want, err)
			}
		}
	}
}

// A program that uses cobra starts its handler from a package of subcommands.
func TestHintForJobThatStartsOutsideMain(t *testing.T) {
	module(t, map[string]string{
		"cli/cli.go":     "package cli\n\nimport \"example.com/shop/start\"\n\nfunc Execute() { start.Wrap() }\n",
		"report/main.go": "package main\n\nimport \"example.com/shop/cli\"\n\nfunc main() { cli.Execute() }\n",
	})

	if _, err := load(t, Options{}); err == nil || !strings.Contains(err.Error(), "pass the main package") {
		t.Errorf("got %v, want the advice to pass the main package", err)
	}

	p, err := load(t, Options{Packages: []string{"./report"}})
	if err != nil {
		t.Fatalf("the advice fails: %v", err)
	}
	if got := p.Functions[0].Name(); got != "report" {
		t.Errorf("got the job %s, want report", got)
	}
}
