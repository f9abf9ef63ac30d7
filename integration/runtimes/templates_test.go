//go:build runtimes

package runtimes

import (
	"cmp"
	"maps"
	"regexp"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/base/shell"
)

const (
	upOnce      = "up --listen 127.0.0.1:0 -- true"
	invokeAtTwo = "invoke Job --from 2030-01-01T02:00:00Z --to 2030-01-01T02:00:00Z"
	twoRules    = `Events: {
      Remind: {Type: Schedule, Properties: {Schedule: "cron(0 9 * * ? *)", Input: '{"step": "remind"}'}},
      Purge: {Type: Schedule, Properties: {Schedule: "cron(0 9 * * ? *)", Input: '{"step": "purge"}'}}}`
)

// templateCase runs one command in a project and checks its output.
type templateCase struct {
	template string // default: one hourly rule
	returns  string // Python expression; default: the event
	files    map[string]string
	command  string // default: invoke Job
	fails    bool
	stdout   string   // compared without white space
	stderr   []string // regular expressions
}

func runTemplateCases(t *testing.T, cases map[string]templateCase) {
	t.Helper()
	t.Parallel()
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := map[string]string{"template.yaml": cmp.Or(c.template, samFunction(hourly(""))), "app.py": pythonReturning(cmp.Or(c.returns, "event"))}
			maps.Copy(files, c.files)
			stdout, stderr := newSAMProject(t, files).shell("solotick "+cmp.Or(c.command, "invoke Job"), !c.fails)
			if got := strings.Join(strings.Fields(stdout), ""); got != c.stdout {
				t.Errorf("stdout = %s, want %s\n%s", got, c.stdout, stderr)
			}
			for _, pattern := range c.stderr {
				if !regexp.MustCompile(pattern).MatchString(stderr) {
					t.Errorf("stderr does not match %s:\n%s", pattern, stderr)
				}
			}
		})
	}
}

func TestTemplateEvents(t *testing.T) {
	withAPI := samFunction(`Events: {Web: {Type: Api}, Hourly: {Type: Schedule, Properties: {Schedule: rate(1 hour)}}}`)
	input := func(text string) string { return samFunction(hourly("Input: " + text)) }
	shop := input(`!Sub '{"shop": "${Shop}"}'`)
	runTemplateCases(t, map[string]templateCase{
		"event source":        {returns: `[event["source"], "tick" in event]`, stdout: `["aws.events",false]`, stderr: []string{"completed"}},
		"no job":              {command: "invoke", fails: true, stderr: []string{"available: Job"}},
		"event time":          {returns: `event["time"]`, command: invokeAtTwo, stdout: `"2030-01-01T02:00:00Z"`},
		"second trigger":      {template: withAPI, returns: `{"body": event["path"]}`, command: `invoke Job '{"httpMethod": "GET", "path": "/state"}'`, stdout: `{"body":"/state"}`},
		"second trigger note": {template: withAPI, command: upOnce, stderr: []string{"note: Job: .*Web"}},
		"own payload":         {template: input(`'{"shelf": 1}'`), command: `invoke Job '{"shelf": 2}'`, stdout: `{"shelf":2}`, stderr: []string{"runs without the lock, because"}},
		"two rules":           {template: samFunction(twoRules), returns: `event["step"]`, stdout: `"purge""remind"`},
		"one of two rules":    {template: samFunction(twoRules), returns: `event["step"]`, command: "invoke Job/Remind", stdout: `"remind"`},
		"event for two rules": {template: samFunction(twoRules), returns: `event["step"]`, command: `invoke Job '{"step": "remind"}'`, stdout: `"remind"`, stderr: []string{"completed"}},
		"two schedule resources": {
			template: samFunction("") + schedulerResource("B", "rate(1 day)", `Arn: !GetAtt Job.Arn, Input: '"b"'`) + schedulerResource("A", "rate(1 day)", `Arn: !GetAtt Job.Arn, Input: '"a"'`),
			stdout:   `"a""b"`,
		},
		"input from Sub":       {template: "Parameters: {Shop: {Default: north}}" + shop, stdout: `{"shop":"north"}`},
		"unresolved input":     {template: "Parameters: {Shop: {}}" + shop, fails: true, stderr: []string{"Job.*--parameter Shop=VALUE", "invoke Job --schema .*template.yaml EVENT"}},
		"input from parameter": {template: "Parameters: {Shop: {}}" + shop, command: "invoke Job --parameter Shop=south", stdout: `{"shop":"south"}`},
		"list input":           {template: input(`'["north", "south"]'`), stdout: `["north","south"]`, stderr: []string{"SOLOTICK_INPUTS", "completed"}},
		"reserved field names": {template: input(`'{"since": "7d", "attempt": 3}'`), stdout: `{"since":"7d","attempt":3}`},
		"input as arguments":   {template: input(`'{"shop": "north"}'`), returns: "(lambda shop: shop)(**event)", stdout: `"north"`},
		"digits and keywords": {
			template: samFunction(`Events: {A: {Type: ScheduleV2, Properties: {ScheduleExpression: "cron(0 2 * * ? *)", Input: '{"channel": 1234567890123456789, "due": "<aws.scheduler.scheduled-time>"}'}}}`),
			command:  invokeAtTwo, stdout: `{"channel":1234567890123456789,"due":"2030-01-01T02:00:00Z"}`,
		},
	})
}

func TestTemplateProperties(t *testing.T) {
	const hour, nightly = "Parameters: {Hour: {Type: Number, Default: 2}}", `!Sub "cron(0 ${Hour} * * ? *)"`
	with := func(properties string) string { return samFunction(properties + ", " + hourly("")) }
	noTimeout := strings.Replace(samFunction(hourly("")), ", Timeout: 60", "", 1)
	typescript := with("Runtime: nodejs22.x") + "    Metadata: {BuildMethod: esbuild}\n"
	layer := "  Common: {Type: AWS::Serverless::LayerVersion, Properties: {ContentUri: common}}\n"
	runTemplateCases(t, map[string]templateCase{
		"default timeout":   {template: noTimeout, returns: "1", stdout: "1", stderr: []string{"Job: warning.* 6 seconds"}},
		"no lease fits":     {template: noTimeout, command: "invoke Job --lease 1s", fails: true, stderr: []string{"Job.* 6 seconds"}},
		"smallest timeout":  {template: with("Timeout: 6"), returns: "1", stdout: "1"},
		"timeout flag":      {template: noTimeout, returns: "context.get_remaining_time_in_millis() // 60000", command: "invoke Job --timeout 2m", stdout: "1"},
		"rule from Sub":     {template: hour + samFunction("Events: {A: {Type: Schedule, Properties: {Schedule: "+nightly+"}}}"), command: upOnce, stderr: []string{"schedule: Job .*02:00"}},
		"schedule from Sub": {template: hour + samFunction("") + schedulerResource("A", nightly, "Arn: !GetAtt Job.Arn"), command: upOnce, stderr: []string{"schedule: Job .*02:00"}},
		"imported schedule": {template: samFunction("") + schedulerResource("A", "!ImportValue x", "Arn: !GetAtt Job.Arn"), command: upOnce, stderr: []string{"schedule: Job .*Fn::ImportValue"}},
		"disabled schedule": {template: samFunction(hourly("Enabled: false")), command: upOnce, stderr: []string{"schedule: Job .*disabled"}},
		"alias target":      {template: samFunction("AutoPublishAlias: live") + schedulerResource("A", "rate(1 day)", "Arn: !Ref Job.Alias"), returns: `event["source"]`, stdout: `"aws.scheduler"`},
		"TypeScript":        {template: typescript, files: map[string]string{"app.ts": ""}, fails: true, stderr: []string{"sam build"}},
		"built TypeScript": {
			files:   map[string]string{".aws-sam/build/template.yaml": typescript, ".aws-sam/build/app.js": "exports.handler = async () => 1"},
			command: "invoke Job --schema .aws-sam/build/template.yaml", stdout: "1",
		},
		"inline code": {template: with(`Runtime: nodejs22.x, Handler: index.handler, InlineCode: !Sub "exports.handler = async () => '${AWS::Region}'"`), stdout: `"us-east-1"`},
		"Python layers": {
			template: with(`Layers: [!Ref Common, "arn:aws:lambda:us-east-1:000000000000:layer:remote:1"]`) + layer, files: map[string]string{"common/python/prices.py": "TAX: int = 19"},
			returns: `__import__("prices").TAX`, stdout: "19", stderr: []string{"layer:remote:1"},
		},
		"Node.js layer": {
			template: with("Runtime: nodejs22.x, Layers: [!Ref Common]") + layer, stdout: "19",
			files: map[string]string{"common/nodejs/node_modules/prices/index.js": "exports.tax = 19", "app.js": "exports.handler = async () => require('prices').tax"},
		},
		"fence variable": {template: with("Environment: {Variables: {SOLOTICK_FENCE: dynamodb}}"), returns: `os.environ["AWS_ENDPOINT_URL_DYNAMODB"] == os.environ["SOLOTICK_RUN"]`, stdout: "true"},
		"values by reference": {
			template: hour + "\nMappings: {Limits: {job: {seconds: 120}}}" + with(`Timeout: !FindInMap [Limits, job, seconds], Environment: {Variables: {HOUR: !Ref Hour, DRY: "True"}}`),
			returns:  `[context.get_remaining_time_in_millis() // 60000, os.getenv("HOUR"), os.getenv("DRY")]`, stdout: `[1,"2","True"]`,
		},
		"logging and typed values": {
			template: "Parameters: {Stage: {}}" + with(`LoggingConfig: {LogFormat: JSON, ApplicationLogLevel: DEBUG}, Environment: {Variables: {STAGE: !Ref Stage, SHARE: 0.16666666666666666}}`),
			returns:  `[__import__("logging").root.level, os.getenv("STAGE"), os.getenv("SHARE")]`, command: "invoke Job --parameter Stage=dev", stdout: `[10,"dev","0.16666666666666666"]`,
		},
		"text log format":       {template: with("LoggingConfig: {LogFormat: Text}"), returns: `os.getenv("AWS_LAMBDA_LOG_FORMAT")`, stdout: `"Text"`, stderr: []string{"completed"}},
		"misspelled event type": {template: strings.Replace(samFunction(hourly("")), "Type: Schedule", "Type: schedule", 1), fails: true, stderr: []string{`Hourly.*"schedule"`}},
		"non-breaking space":    {template: strings.Replace(samFunction(hourly("")), "(0 ", "(0\u00a0", 1), fails: true, stderr: []string{`U\+00A0`}},
		"deployment conflicts": {
			template: with("SnapStart: {ApplyOn: PublishedVersions}, Environment: {Variables: {AWS_LAMBDA_EXEC_WRAPPER: /opt/tracer}}"),
			command:  upOnce, stderr: []string{"note: Job: .*SnapStart", "note: Job: .*/opt/tracer.*SOLOTICK_WRAPPER"},
		},
		"unrelated ForEach": {template: samFunction(hourly("")) + `  Fn::ForEach::Topics: [Shop, [North], {"Topic${Shop}": {Type: AWS::SNS::Topic}}]`, returns: "1", stdout: "1"},
		"secret name":       {template: hour + with(`Environment: {Variables: {KEY: !Sub "{{resolve:secretsmanager:${Hour}/mail}}"}}`), fails: true, stderr: []string{"Secrets Manager 2/mail"}},
	})
}

func TestTemplateHandlers(t *testing.T) {
	node := func(body, stdout string, stderr ...string) templateCase {
		return templateCase{
			template: samFunction("Runtime: nodejs22.x, " + hourly("")), stdout: stdout, stderr: stderr,
			files: map[string]string{"app.cjs": "exports.handler = " + body},
		}
	}
	runTemplateCases(t, map[string]templateCase{
		"pending timer":     node(`(event) => { setTimeout(() => console.log("timer fired"), 200) }`, "null", "(?s)timer fired.*completed"),
		"unused callback":   node(`(event, context, callback) => {}`, "null", "completed"),
		"returned callback": node(`(event, context, callback) => callback(null, "worked")`, `"worked"`),
		"context.succeed":   node(`(event, context) => { context.succeed("worked") }`, `"worked"`),
		"unfinished line":   {returns: `print("working...", end="")`, stdout: "null", stderr: []string{`(?m)^working\.\.\.$`, "completed"}},
		// The module's first import exceeds Lambda's init time limit. Later imports are fast, to
		// keep the test short.
		"slow import": {
			files:  map[string]string{"app.py": pythonReturning(`"worked"`) + "if not os.path.exists('imported'):\n    os.mkdir('imported')\n    __import__('time').sleep(11)\n"},
			stdout: `"worked"`,
		},
	})
}

func TestTemplateErrorsNameWorkingCommand(t *testing.T) {
	t.Parallel()
	const inBucket = `
Resources:
  Job: {Type: AWS::Lambda::Function, Properties: {Runtime: python3.12, Handler: app.handler, Timeout: 60, Code: {S3Bucket: builds, S3Key: job.zip}}}
  Rule: {Type: AWS::Events::Rule, Properties: {ScheduleExpression: rate(1 hour), Targets: [{Arn: !GetAtt Job.Arn, Input: '{"source": "north"}'}]}}`
	const synthesized = `{"Resources": {
  "Digest": {"Type": "AWS::Lambda::Function", "Properties": {"Runtime": "python3.12", "Handler": "mail.handler", "Timeout": 60}, "Metadata": {"aws:asset:path": "../src"}},
  "Rule": {"Type": "AWS::Events::Rule", "Properties": {"ScheduleExpression": "rate(1 hour)", "Targets": [{"Arn": {"Fn::GetAtt": ["Digest", "Arn"]}}]}}}}`
	for name, c := range map[string]struct{ file, text, command, want string }{
		"code in a bucket":  {"template.yaml", inBucket, "invoke Job", `"north"`},
		"Serverless":        {"serverless.yml", "service: shop", "up", `"aws.events"`},
		"Serverless schema": {"serverless.yml", "service: shop", "up --schema serverless.yml", `"aws.events"`},
		"CDK function":      {"cdk.out/Shop.template.json", synthesized, "up", `"AWS.EVENTS"`},
		"Terraform":         {"main.tf", "", "up", `"aws.events"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := map[string]string{
				c.file: c.text, "app.py": pythonReturning(`event["source"]`),
				"src/mail.py": pythonReturning(`event["source"].upper()`),
			}
			if c.text == synthesized {
				files["cdk.json"] = "{}"
			}
			p := newSAMProject(t, files)
			_, message := p.shell("solotick "+c.command, false)
			advice := regexp.MustCompile(`solotick invoke \w+ --.*`).FindString(message)
			if got, log := p.shell(shell.Line("sh", "-c", advice), true); got != c.want || !strings.Contains(log, "completed") {
				t.Errorf("response = %s, want %s, after:\n%s%s", got, c.want, message, log)
			}
		})
	}
}

func TestTerraformAdviceRunsFunctionWithInput(t *testing.T) {
	t.Parallel()
	p := newSAMProject(t, map[string]string{"main.tf": "", "app.js": "exports.handler = async (event) => [event.source]"})
	_, message := p.shell("solotick up", false)

	command := regexp.MustCompile(`Node.js: (.*)`).FindStringSubmatch(message)
	input := regexp.MustCompile(`has an input, add (.*)\.`).FindStringSubmatch(message)
	if command == nil || input == nil {
		t.Fatalf("the error lacks a command with an input:\n%s", message)
	}

	advice := command[1] + " " + regexp.MustCompile(`\bINPUT\b`).ReplaceAllString(input[1], `{"source": "south"}`)
	if got, log := p.shell(shell.Line("sh", "-c", advice), true); got != `["south"]` || !strings.Contains(log, "completed") {
		t.Errorf("response = %s, after %s:\n%s", got, advice, log)
	}
}

func TestTemplateCrashFindsRepeatedWrite(t *testing.T) {
	t.Parallel()
	for update, idempotent := range map[string]bool{"SET n = :n": true, "ADD n :n": false} {
		t.Run(update[:3], func(t *testing.T) {
			t.Parallel()
			p := newSAMProject(t, map[string]string{
				"template.yaml": samFunction(hourly(`Input: !Sub '{"table": "${Stock}"}'`)) + "  Stock: {Type: AWS::Serverless::SimpleTable}",
				"app.py": pythonReturning(`__import__("boto3").resource("dynamodb").Table(event["table"]).update_item(Key={"id": "a"}, UpdateExpression="` +
					update + `", ExpressionAttributeValues={":n": 1}) and {"outcome": "own"}`),
			})
			if report, log := p.shell("solotick invoke Job --crash", idempotent); !strings.Contains(report, "UpdateItem in Stock") {
				t.Errorf("no crash was tried:\n%s%s", report, log)
			}
		})
	}
}

func TestTemplateUpRunsEverySchedule(t *testing.T) {
	t.Parallel()
	p := newSAMProject(t, map[string]string{"template.yaml": samFunction(twoRules), "app.py": pythonReturning(`os.mkdir(event["step"])`)})
	got, _ := p.shell(`solotick up --listen 127.0.0.1:0 -- sh -c 'until [ -d purge -a -d remind ]; do sleep 0.1; done; solotick status'`, true)
	if !containsAll(got, []string{"Job/Purge", "Job/Remind"}) {
		t.Errorf("status lacks a schedule:\n%s", got)
	}
}

func TestTemplateUpSupportsOperatorCommands(t *testing.T) {
	t.Parallel()
	p := newSAMProject(t, map[string]string{
		"template.yaml": samFunction(hourly("")),
		"app.py":        pythonReturning(`print(event["source"], event["time"], file=open("runs", "a"), flush=True)`),
		"script": `set -e
solotick run Job --tick 2025-01-01T02:00:00Z
solotick run Job --tick 2025-01-01T02:00:00Z || true
solotick run Job --tick 2025-01-01T02:00:00Z --force --yes
solotick pause Job --reason test
! solotick run Job --tick 2025-01-01T03:00:00Z`,
	})
	p.shell("solotick up --listen 127.0.0.1:0 --off Job -- sh script", true)
	const run = "aws.events 2025-01-01T02:00:00Z"
	if got, _ := p.shell("cat runs", true); got != run+"\n"+run {
		t.Errorf("runs = %q, want the first run and the forced run", got)
	}
}

func TestTemplateManualRunsCompleteDistinctTicks(t *testing.T) {
	t.Parallel()
	p := newSAMProject(t, map[string]string{"template.yaml": samFunction(hourly("")), "app.py": pythonReturning(`event["time"]`)})
	got, _ := p.shell("solotick up --listen 127.0.0.1:0 --off Job -- sh -c 'solotick run Job && solotick run Job'", true)
	if times := regexp.MustCompile(`T\d\d:\d\d:\d\dZ`).FindAllString(got, -1); len(times) != 2 || times[0] == times[1] || strings.Contains(got, "--tick") {
		t.Errorf("want two ticks in whole seconds and no advice: %s", got)
	}
}

func TestTemplateManualRunOfConstantInputHasNoTick(t *testing.T) {
	t.Parallel()
	p := newSAMProject(t, map[string]string{"template.yaml": samFunction(twoRules), "app.py": pythonReturning("1")})
	if got, _ := p.shell("solotick up --listen 127.0.0.1:0 --off Job -- solotick run Job/Purge --json", true); strings.Contains(got, `"tick":`) || !strings.Contains(got, `"completed"`) {
		t.Errorf("want a completed run without a tick: %s", got)
	}
}

func TestTemplateUpAcceptsFunctionName(t *testing.T) {
	t.Parallel()
	p := newSAMProject(t, map[string]string{
		"template.yaml": samFunction(twoRules), "app.py": pythonReturning(`os.mkdir(event["step"])`),
		"script": `set -e
python3 -c 'import boto3, json, os
client = boto3.client("lambda", "us-east-1", endpoint_url=os.environ["AWS_ENDPOINT_URL"], aws_access_key_id="dummy", aws_secret_access_key="dummy")
for step in "remind", "direct": client.invoke(FunctionName="Job", Payload=json.dumps({"step": step}))'
test -d remind -a -d direct
solotick pause Job --reason test >&2
solotick status Job --json`,
	})
	got, _ := p.shell("solotick up --listen 127.0.0.1:0 --off Job -- sh script", true)
	if got = strings.Join(strings.Fields(got), ""); strings.Count(got, `"state":"paused"`) != 2 || strings.Count(got, `"done_tick"`) != 1 {
		t.Errorf("want two paused jobs, of which one has run: %s", got)
	}
}
