package project

import (
	"maps"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/function/trigger"
)

// loadFirst returns a project's first function and all notes.
func loadFirst(t *testing.T, o Options) (f Function, notes string) {
	t.Helper()
	p, err := load(t, o)
	if err != nil {
		t.Fatal(err)
	}
	return p.Functions[0], strings.Join(p.Notes, "\n")
}

// editTemplate replaces pairs of strings in template.yaml.
func editTemplate(t *testing.T, pairs ...string) {
	t.Helper()
	write(t, ".", map[string]string{"template.yaml": strings.NewReplacer(pairs...).Replace(readAll("template.yaml"))})
}

func TestLastDuplicateKeyWins(t *testing.T) {
	o := scheduledProject(t, "", "")
	const function = `{"Type": "AWS::Serverless::Function", "Properties": {"Runtime": "python3.13", "Handler": "app.handler",
 "Environment": {"Variables": {"FIRST": 1}}, "Environment": {"Variables": {"LAST": 2}},
 "Events": {"A": {"Type": "Schedule", "Properties": {"Schedule": "rate(1 hour)"}}}}}`
	const text = `{"Resources": {"Dropped": ` + function + `}, "Resources": {"Job": ` + function + `}}`
	for _, text := range []string{text, "# YAML\n" + text} {
		write(t, ".", map[string]string{"template.yaml": text})
		if f, notes := loadFirst(t, o); f.Name() != "Job" || !maps.Equal(f.Env, map[string]string{"LAST": "2"}) || !strings.Contains(notes, `"Environment"`) {
			t.Errorf("%.6s: got %s with %v and notes %q", text, f.Name(), f.Env, notes)
		}
	}
}

func TestTemplateVariables(t *testing.T) {
	o := scheduledProject(t, "", `TZ: Asia/Tokyo, EMPTY: "", LEVEL: Warn, AGE: 1h30m, BUCKET: 5m-prod, KEY: "{{resolve:ssm:key}}",`+
		`DYNAMODB_ENDPOINT: "", AWS_ENDPOINT_URL: "http://127.0.0.1:1", AWS_EC2_METADATA_DISABLED: false`)
	o.Env = []string{"KEY="}
	want := map[string]string{"TZ": "Asia/Tokyo", "EMPTY": "", "LEVEL": "Warn", "AGE": "1h30m", "KEY": ""}
	if f, notes := loadFirst(t, o); !maps.Equal(f.Env, want) || !strings.Contains(notes, ": BUCKET;") || !strings.Contains(notes, "--template-env") {
		t.Errorf("default: got %v and notes %q", f.Env, notes)
	}
	o.TemplateEnv, want["BUCKET"] = true, "5m-prod"
	if f, notes := loadFirst(t, o); !maps.Equal(f.Env, want) || notes != "" {
		t.Errorf("--template-env: got %v and notes %q", f.Env, notes)
	}
	o.Env, want["BUCKET"] = append(o.Env, "BUCKET="), ""
	for _, o.TemplateEnv = range []bool{false, true} {
		if f, notes := loadFirst(t, o); !maps.Equal(f.Env, want) || notes != "" {
			t.Errorf("empty --env: got %v and notes %q", f.Env, notes)
		}
	}
}

func TestFirstMessageNamesEveryMissingValue(t *testing.T) {
	const flags = "--env TOPIC=VALUE --parameter Rate=VALUE --parameter Shop=VALUE --template-env"
	for name, edit := range map[string][]string{
		"runs":               nil,
		"remote code":        {"Timeout: 30", "CodeUri: s3://builds/job.zip"},
		"unresolved handler": {"app.handler", "!Ref Shop"},
		"not built":          {" Properties:\n", " Metadata: {BuildMethod: makefile}\n    Properties:\n"},
		"secret":             {"!GetAtt Topic.Arn", `"{{resolve:ssm:topic}}"`},
	} {
		t.Run(name, func(t *testing.T) {
			o := scheduledProject(t, "", "SHOP: !Ref Shop, TOPIC: !GetAtt Topic.Arn, MODE: stop")
			editTemplate(t, append(edit, "Resources:", "Parameters: {Rate: {}, Shop: {}}\nResources:", "rate(1 hour)", "!Ref Rate")...)
			if edit != nil {
				if _, err := load(t, o); err == nil || !strings.Contains(err.Error(), flags) {
					t.Errorf("got %v", err)
				}
				return
			}
			if _, notes := loadFirst(t, o); !strings.Contains(notes, flags) || !strings.Contains(notes, ": SHOP, TOPIC\n") {
				t.Errorf("got %q", notes)
			}
			o.Env, o.Parameters, o.TemplateEnv = []string{"TOPIC=x"}, []string{"Rate=rate(1 day)", "Shop=north"}, true
			if f, notes := loadFirst(t, o); len(f.Env) != 3 || f.Adopted().Off() != nil || notes != "" {
				t.Errorf("with the flags: got %v and notes %q", f.Env, notes)
			}
		})
	}
}

func TestBuildOutputIsUsedOnlyWithoutSource(t *testing.T) {
	o := scheduledProject(t, "", "")
	built := strings.NewReplacer("Timeout: 30", "CodeUri: Out", "app.handler", "bundle.handler").Replace(readAll("template.yaml"))
	write(t, ".", map[string]string{builtTemplate: built, ".aws-sam/build/Out/bundle.py": ""})
	if f, notes := loadFirst(t, o); !strings.HasSuffix(f.Runtime.Dir, "/build/Out") || f.Runtime.Handler != "bundle.handler" || !strings.Contains(notes, "sam build") {
		t.Errorf("got %+v", f.Runtime)
	}
	write(t, ".", map[string]string{"app.py": ""})
	if f, notes := loadFirst(t, o); f.Runtime.Handler != "app.handler" || notes != "" {
		t.Errorf("with source: got %+v", f.Runtime)
	}
}

func TestComputedFunctionNameHasNote(t *testing.T) {
	o := scheduledProject(t, "", "")
	editTemplate(t, "Timeout: 30", `FunctionName: !Sub "${AWS::StackName}-job"`)
	if f, notes := loadFirst(t, o); f.Name() != "Job" || !strings.Contains(notes, "FunctionName") {
		t.Errorf("got %s and notes %q", f.Name(), notes)
	}
}

func TestInputAdviceAppearsOnceAndFitsTheTrigger(t *testing.T) {
	o := scheduledProject(t, "", "")
	editTemplate(t, "      Events:", `  Rule: {Type: AWS::Events::Rule, Properties: {ScheduleExpression: rate(1 day), Targets: [{Arn: !Ref Job, Input: "1"}, {Arn: !Ref Job, Input: "2"}]}} #`)
	_, notes := loadFirst(t, o)
	for word, want := range map[string]int{trigger.InputsVariable: 1, "InputTransformer": 1, "ScheduleV2": 0} {
		if strings.Count(notes, word) != want {
			t.Errorf("want %s %d times in %q", word, want, notes)
		}
	}
}

func TestScheduledEventsHaveWholeSeconds(t *testing.T) {
	for _, input := range []string{"", `{"tick": "<aws.scheduler.scheduled-time>"}`} {
		f, _ := loadFirst(t, scheduledProject(t, input, ""))
		if event, err := f.Input([]byte(`{"tick":"2025-01-01T02:00:00.75Z"}`)); err != nil || !strings.Contains(string(event), `"2025-01-01T02:00:00Z"`) {
			t.Errorf("got %s, %v", event, err)
		}
	}
}
