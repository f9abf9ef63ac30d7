package project

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/function/trigger"
)

func TestAdoptedFunctionWithAfterNeedsNoTrigger(t *testing.T) {
	installExecutables(t, map[string]string{"python3": "#!/bin/sh\n"})
	nonGoProject(t, map[string]string{"template.yaml": `
Globals: {Function: {Runtime: python3.13, Handler: app.handler, Timeout: 60}}
Resources:
  Import:
    Type: AWS::Serverless::Function
    Properties:
      Events: {A: {Type: Schedule, Properties: {Schedule: rate(1 hour)}}}
  Report:
    Type: AWS::Serverless::Function
    Properties:
      Environment: {Variables: {SOLOTICK_SPEC: !Sub '{"finishWithin": "1h", "after": "${Import}"}'}}`})
	p, err := load(t, Options{Schemas: []string{"template.yaml"}})
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(p.Functions, func(f Function) bool { return f.Spec.Name == "Report" })
	if i < 0 || p.Functions[i].Spec.After != "Import" {
		t.Fatalf("functions: %+v; problems: %q", p.Functions, p.Problems)
	}
	tick := events.Tick{Time: time.Now().Truncate(time.Second), Source: events.KindContinuation}
	encoded, _ := events.Encode(tick, tick.Time)
	input, err := p.Functions[i].Input(encoded)
	if got := p.Functions[i].Adopted().Config.Classify(input); err != nil || got.Guarantee != trigger.OncePerTick || got.Tick.Source != tick.Source {
		t.Errorf("the continuation %s is classified as %+v, error %v", input, got, err)
	}
}

func TestAfterAcceptsDeployedNames(t *testing.T) {
	installExecutables(t, map[string]string{"python3": "#!/bin/sh\n"})
	for after, want := range map[string]string{
		"import-${Stage}": "Import", "${Import}": "Import", "${Import.Arn}": "Import", "${Import}:live": "Import", "Import": "Import",
		"arn:aws:lambda:${AWS::Region}:${AWS::AccountId}:function:import-dev": "Import",
		"${Rates}#rule/nightly, import-dev":                                   "Rates/B, Import",
		"missing":                                                             "missing",
	} {
		t.Run(after, func(t *testing.T) {
			nonGoProject(t, map[string]string{"template.yaml": `
Parameters: {Stage: {Type: String, Default: dev}}
Globals: {Function: {Runtime: python3.13, Handler: app.handler, Timeout: 60}}
Resources:
  Import:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: !Sub "import-${Stage}"
      Events: {A: {Type: Schedule, Properties: {Schedule: rate(1 hour)}}}
  Rates:
    Type: AWS::Serverless::Function
    Properties:
      Events:
        A: {Type: Schedule, Properties: {Schedule: rate(1 hour)}}
        B: {Type: Schedule, Properties: {Schedule: rate(1 day), Name: nightly}}
  Report:
    Type: AWS::Serverless::Function
    Properties:
      Environment: {Variables: {SOLOTICK_SPEC: !Sub '{"finishWithin": "1h", "after": "` + after + `"}'}}`})
			p, err := load(t, Options{Schemas: []string{"template.yaml"}})
			if err != nil {
				t.Fatal(err)
			}
			i := slices.IndexFunc(p.Functions, func(f Function) bool { return f.Spec.Name == "Report" })
			if i < 0 || p.Functions[i].Spec.After != want {
				t.Fatalf("functions: %+v; problems: %q", p.Functions, p.Problems)
			}
			var references []string
			for _, f := range p.Functions {
				references = append(references, f.Adopted().Reference)
			}
			if !slices.Contains(references, "${Import}") || !slices.Contains(references, "${Rates}#rule/nightly") {
				t.Errorf("the hint for an unknown job would suggest %q", references)
			}
			if notes := fmt.Sprint(p.Notes); strings.Contains(notes, "${Import}") != (after == "Import") {
				t.Errorf("notes: %s", notes)
			}
		})
	}
}
