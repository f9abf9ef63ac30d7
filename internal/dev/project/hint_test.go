package project

import (
	"path"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/golden"
)

const scheduledTemplate = `{"Resources": {
	"F": {"Type": "AWS::Lambda::Function", "Properties": {"Runtime": "python3.13", "Handler": "app.handler", "Timeout": 30, "Code": {"S3Key": "0ab1.zip"}}},
	"R": {"Type": "AWS::Events::Rule", "Properties": {"ScheduleExpression": "rate(1 hour)", "Targets": [{"Arn": {"Fn::GetAtt": ["F", "Arn"]}}]}}}}`

// A template in such a project may be unrelated, so it must not run by default.
func TestOtherToolsProjectGetsCommandFlag(t *testing.T) {
	for _, file := range []string{"serverless.yml", "main.tf"} {
		t.Run(file, func(t *testing.T) {
			nonGoProject(t, map[string]string{file: "service: shop", "app.py": "", "template.json": scheduledTemplate})

			for _, schemas := range [][]string{nil, {file}} {
				if _, err := load(t, Options{Schemas: schemas}); err == nil || !strings.Contains(err.Error(), commandRemedy) {
					t.Errorf("--schema %q: got %v, want the advice to pass --command", schemas, err)
				}
			}
		})
	}
}

func TestCDKHintListsOnlyWantedFunction(t *testing.T) {
	nonGoProject(t, map[string]string{
		"cdk.json":                "{}",
		"cdk.out/a.template.json": scheduledTemplate,
		"cdk.out/b.template.json": strings.ReplaceAll(scheduledTemplate, `"F"`, `"F1"`),
	})

	for only, commands := range map[string]int{"": 2, "F": 1, "F1": 1, "typo": 2} {
		_, err := load(t, Options{Only: only})
		if err == nil || strings.Count(err.Error(), "solotick invoke ") != commands {
			t.Fatalf("%q: got %v, want %d commands", only, err, commands)
		}
		if commands == 1 && !strings.Contains(err.Error(), "solotick invoke "+only+" ") {
			t.Errorf("%q is missing: %v", only, err)
		}
	}
}

// The CDK writes a Stage's templates to a nested assembly, but keeps all assets in the outermost assembly.
func TestCDKHintFindsTemplatesOfStages(t *testing.T) {
	for _, assembly := range []string{".", "assembly-Prod", "assembly-Prod/assembly-Prod-Europe/assembly-Prod-Europe-Jobs"} {
		t.Run(assembly, func(t *testing.T) {
			installExecutables(t, map[string]string{"python3": "#!/bin/sh\n"})
			template := path.Join("build", assembly, "jobs.template.json")
			root := nonGoProject(t, map[string]string{
				"cdk.json": `{"output": "build"}`, template: scheduledTemplate,
				"build/asset.0ab1/app.py": "", "build/asset.0ab1/bundled.template.json": scheduledTemplate,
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
