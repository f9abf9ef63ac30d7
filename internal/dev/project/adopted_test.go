package project

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/function/trigger"
)

const sampleEvent = `{"tick":"2025-01-01T02:00:00Z"}`

// scheduledProject creates a project whose function Job has one schedule.
func scheduledProject(t *testing.T, input, variables string) Options {
	t.Helper()
	installExecutables(t, map[string]string{"python3": "#!/bin/sh\n"})
	nonGoProject(t, map[string]string{"template.yaml": `
Resources:
  Job:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: python3.13
      Handler: app.handler
      Timeout: 30
      Environment: {Variables: {` + variables + `}}
      Events: {A: {Type: ScheduleV2, Properties: {ScheduleExpression: rate(1 hour), Input: '` + input + `'}}}`})
	return Options{Schemas: []string{"template.yaml"}}
}

func TestAdoptedGuarantee(t *testing.T) {
	const wrapped = "AWS_LAMBDA_EXEC_WRAPPER: /opt/solotick"
	for name, c := range map[string]struct {
		input, variables string
		want             trigger.Guarantee
		declare          string // suggested value of SOLOTICK_INPUTS
	}{
		"no input":      {"", wrapped, trigger.OncePerTick, ""},
		"tick":          {`{"a": 1, "tick": "<aws.scheduler.scheduled-time>"}`, "", trigger.OncePerTick, ""},
		"preview":       {`{"a": 1}`, "", trigger.OneAtATime, `[{"a":1}]`},
		"constant tick": {sampleEvent, "", trigger.OneAtATime, "[" + sampleEvent + "]"},
		"undeclared":    {`{"a": 1}`, wrapped, trigger.Unlocked, `[{"a":1}]`},
		"misdeclared":   {`{"a": 1}`, `SOLOTICK_INPUTS: '[{"a":2}]'`, trigger.Unlocked, `[{"a":1}]`},
		"declared":      {`{"a": 1}`, wrapped + `, SOLOTICK_INPUTS: '[{"a":1}]', SOLOTICK_SPEC: '{"lease": "10s"}'`, trigger.OneAtATime, ""},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := load(t, scheduledProject(t, c.input, c.variables))
			if err != nil {
				t.Fatal(err)
			}
			f := p.Functions[0]
			payload, inputErr := f.Input([]byte(sampleEvent))
			config, err := trigger.Load(func(name string) string { return f.Adopted().Env[name] })
			if err := errors.Join(inputErr, err); err != nil {
				t.Fatal(err)
			}
			event := config.Classify(payload)
			if lock := config.LockName("", event.Trigger); event.Guarantee != c.want || lock != "Job" || f.Spec.Lease != 10*time.Second {
				t.Errorf("got %s on lock %s with lease %s, want %s", event.Guarantee, lock, f.Spec.Lease, c.want)
			}
			_, suggested, _ := strings.Cut(strings.Join(p.Notes, "\n"), trigger.InputsVariable+": '")
			if suggested, _, _ = strings.Cut(suggested, "'"); suggested != c.declare || (len(p.Notes) == 0) != (c.want == trigger.OncePerTick) {
				t.Errorf("notes = %q, want the declaration %q", p.Notes, c.declare)
			}
		})
	}
}

func TestCommandKeepsEventOnlyOnRequest(t *testing.T) {
	o := scheduledProject(t, `{"n": 1234567890123456789}`, "")
	o.Commands = []string{"Job=python3 app.handler"}
	for keep, want := range map[bool]string{false: `{"n":1234567890123456789,"tick":"2025-01-01T02:00:00Z"}`, true: `{"n": 1234567890123456789}`} {
		o.KeepEvent = keep
		p, err := load(t, o)
		if err != nil {
			t.Fatal(err)
		}
		f := p.Functions[0]
		if got, err := f.Input([]byte(sampleEvent)); err != nil || string(got) != want || f.Spec.Schedule != "rate(1 hour)" || f.Spec.Timeout != 30*time.Second {
			t.Errorf("KeepEvent %t: got %s, %v, %+v", keep, got, err, f.Spec)
		}
	}
}

func TestLoadRejectsInvalidParameter(t *testing.T) {
	o := scheduledProject(t, "", "")
	for _, pair := range []string{"Stage", "Stage=dev"} {
		o.Parameters = []string{pair}
		if _, err := load(t, o); err == nil || !strings.Contains(err.Error(), `--parameter "Stage"`) {
			t.Errorf("%s: got %v", pair, err)
		}
	}
}

func TestLoadRunsCDKAsset(t *testing.T) {
	installExecutables(t, map[string]string{"python3": "#!/bin/sh\n"})
	root := nonGoProject(t, map[string]string{"cdk.json": "{}", "cdk.out/asset.0ab1/app.py": "", "cdk.out/a.template.json": `{"Resources": {
		"F": {"Type": "AWS::Lambda::Function", "Properties": {"Runtime": "python3.13", "Handler": "app.handler", "Timeout": 30, "Code": {"S3Key": "0ab1.zip"}}},
		"R": {"Type": "AWS::Events::Rule", "Properties": {"ScheduleExpression": "rate(1 hour)", "Targets": [{"Arn": {"Fn::GetAtt": ["F", "Arn"]}}]}}}}`})
	if _, err := load(t, Options{}); err == nil || !strings.Contains(err.Error(), "--schema cdk.out/") {
		t.Errorf("without --schema: got %v", err)
	}
	p, err := load(t, Options{Schemas: []string{"cdk.out/a.template.json"}})
	if err != nil || p.Functions[0].Runtime.Dir != root+"/cdk.out/asset.0ab1" {
		t.Errorf("got %+v, %v", p, err)
	}
}

func TestLoadWarnsAboutSchedulesThatShareALock(t *testing.T) {
	const tick = `{"tick": "<aws.scheduler.scheduled-time>"`
	for fields, notes := range map[string]int{"": 1, `, "step": 2`: 0} {
		second := `B: {Type: ScheduleV2, Properties: {ScheduleExpression: rate(1 day), Input: '` + tick + fields + "}"
		p, err := load(t, scheduledProject(t, tick+"}'}}, "+second, ""))
		if err != nil || len(p.Functions) != 2 || len(p.Notes) != notes {
			t.Errorf("fields %q: got %+v, %v", fields, p, err)
		}
	}
}

func TestLoadFindsSoleTemplate(t *testing.T) {
	scheduledProject(t, "", "")
	text := readAll("template.yaml")
	nonGoProject(t, map[string]string{"cloudformation/stack.yml": text, "other-project/stack.yml": text, "package.json": "{}"})
	if p, err := load(t, Options{}); err != nil || p.Functions[0].Name() != "Job" {
		t.Errorf("one template: got %+v, %v", p, err)
	}
	nonGoProject(t, map[string]string{"a.yaml": text, "b.template": text})
	if _, err := load(t, Options{}); err == nil || !strings.Contains(err.Error(), "--schema a.yaml or --schema b.template") {
		t.Errorf("two templates: got %v", err)
	}
}

func TestCommandRunsTemplateFunctionAsNamedJob(t *testing.T) {
	const second = `{"n": 1}'}}, B: {Type: Schedule, Properties: {Schedule: rate(1 day), Input: '{"n": 2}`
	for input, want := range map[string]struct{ event, schedule string }{
		"":         {sampleEvent, "rate(1 hour)"},
		`{"n": 1}`: {`{"n":1,"tick":"2025-01-01T02:00:00Z"}`, "rate(1 hour)"},
		second:     {sampleEvent, ""},
	} {
		o := scheduledProject(t, input, "")
		o.Commands = []string{"Job=python3 app.handler"}
		p, err := load(t, o)
		if err != nil {
			t.Fatal(err)
		}
		f := p.Functions[0]
		got, err := f.Input([]byte(sampleEvent))
		if err != nil || string(got) != want.event || f.Adopted() != nil || f.Spec.Name != "Job" || f.Spec.Schedule != want.schedule || len(p.Notes) != 1 {
			t.Errorf("input %s: got %s, %v, %+v, notes %q", input, got, err, f.Spec, p.Notes)
		}
	}
}

func TestSuggestedInputsFitLambdasLimit(t *testing.T) {
	input := func(bytes int, more string) string {
		return `{"ids": "` + strings.Repeat("x", bytes) + `"` + more + "}"
	}
	tenants := input(100, "")
	for i := range 40 {
		tenants += fmt.Sprintf(`'}}, T%d: {Type: Schedule, Properties: {Schedule: rate(1 day), Input: '%s`, i, input(100, fmt.Sprint(`, "n": `, i)))
	}
	for name, c := range map[string]struct {
		input, variables string
		hashed, fits     bool
	}{
		"short input":     {input(2000, ""), "", false, true},
		"long input":      {input(5000, ""), "", true, true},
		"many inputs":     {tenants, "", true, true},
		"other variables": {input(2000, ""), "OTHER: " + strings.Repeat("x", 3000), true, true},
		"placeholder":     {input(5000, `, "id": "<aws.scheduler.execution-id>"`), "", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			o := scheduledProject(t, c.input, c.variables)
			o.TemplateEnv = true
			p, err := load(t, o)
			if err != nil || p.Problems != nil {
				t.Fatalf("got %+v, %v", p, err)
			}
			notes := strings.Join(p.Notes, "\n")
			_, suggested, fits := strings.Cut(notes, trigger.InputsVariable+": '")
			suggested, _, _ = strings.Cut(suggested, "'")
			if fits != c.fits || strings.Contains(suggested, "input/") != c.hashed || len(suggested)+len(c.variables) > 4096 || !fits && !strings.Contains(notes, "4096") {
				t.Errorf("notes: %s", notes)
			}
			deployed, err := trigger.Load(func(name string) string { return map[string]string{trigger.InputsVariable: suggested}[name] })
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range p.Functions {
				event, err := f.Input([]byte(sampleEvent))
				if err != nil || f.Adopted().Config.Classify(event).Guarantee != trigger.OneAtATime || fits && deployed.Classify(event).Guarantee != trigger.OneAtATime {
					t.Errorf("%s does not run under the lock: %v", f.Spec.Name, err)
				}
			}
		})
	}
}

func TestLoadLimitsOnlyTheUsersVariables(t *testing.T) {
	for _, bytes := range []int{4096, 4097} {
		for _, variables := range []string{"AB: " + strings.Repeat("x", bytes-2), `SOLOTICK_INPUTS: '["` + strings.Repeat("x", bytes-19) + `"]'`} {
			o := scheduledProject(t, `{"a": 1}`, variables)
			o.TemplateEnv = true
			if _, err := load(t, o); (err != nil) != (bytes > 4096) || err != nil && !strings.Contains(err.Error(), "4097 bytes") {
				t.Errorf("%d bytes in %.15s: got %v", bytes, variables, err)
			}
		}
	}
}

func TestLoadWarnsIfSpecOverridesTimeout(t *testing.T) {
	for timeout, want := range map[string]bool{"15m": true, "30s": false} {
		p, err := load(t, scheduledProject(t, "", `AWS_LAMBDA_EXEC_WRAPPER: /opt/solotick, SOLOTICK_SPEC: '{"timeout": "`+timeout+`"}'`))
		if err != nil {
			t.Fatal(err)
		}
		if notes := strings.Join(p.Notes, "\n"); (strings.Contains(notes, timeout) && strings.Contains(notes, "Timeout, 30s")) != want {
			t.Errorf("timeout %s: notes = %q, want a warning: %t", timeout, notes, want)
		}
	}
}
