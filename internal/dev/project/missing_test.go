package project

import (
	"strings"
	"testing"
)

// In this template, Report and Purge lack variables, Rates needs --command, and Remote has no local code.
const incompleteTemplate = `
Globals:
  Function:
    Timeout: 60
    Handler: app.handler
    Environment: {Variables: {DATABASE: production, KEY: {Ref: Secret}}}
Resources:
  Secret: {Type: "AWS::SecretsManager::Secret"}
  Report:
    Type: AWS::Serverless::Function
    Properties: {Runtime: provided.al2023, CodeUri: report, Events: &daily {Daily: {Type: Schedule, Properties: {Schedule: rate(1 day)}}}}
  Purge:
    Type: AWS::Serverless::Function
    Properties: {Runtime: python3.13, CodeUri: purge, Events: *daily}
  Rates:
    Type: AWS::Serverless::Function
    Properties: {Runtime: ruby3.4, CodeUri: rates, Events: *daily}
  Remote:
    Type: AWS::Serverless::Function
    Properties: {Runtime: python3.13, CodeUri: "s3://bucket/key", Events: *daily}
`

func TestAdviceForPackageRunsNoOtherJob(t *testing.T) {
	installExecutables(t, map[string]string{"python3": "#!/bin/sh\n"})
	module(t, map[string]string{
		"template.yaml":  incompleteTemplate,
		"report/main.go": mainSource("", `{"version": 1, "adopted": true}`),
		"purge/app.py":   "",
		"rates/app.rb":   "",
	})

	const flags = "add: --env KEY=VALUE --template-env"
	for dir, want := range map[string]string{"./report": flags, "./purge": flags, "./rates": "run: solotick invoke Rates "} {
		var advice string
		if p, err := load(t, Options{Packages: []string{dir}, Schemas: []string{"template.yaml"}}); err != nil {
			advice = err.Error()
		} else {
			advice = strings.Join(p.Notes, "\n")
		}

		if !strings.Contains(advice, want) {
			t.Errorf("%s: the advice lacks %q:\n%s", dir, want, advice)
		}
		if strings.Contains(strings.ReplaceAll(advice, want, ""), "run: solotick") {
			t.Errorf("%s: the advice runs another job:\n%s", dir, advice)
		}
	}
}
