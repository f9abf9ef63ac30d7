//go:build runtimes

package runtimes

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// wrapMain logs each call to the file $CALLS. With FinishWithin, each partition takes two runs.
const wrapMain = `package main

import (
	"context"
	"fmt"
	"os"

	"github.com/aws/aws-lambda-go/lambda"

	"github.com/solotick/solotick"
)

func main() {
	if os.Getenv("BATCH") == "" {
		panic("BATCH is not set")
	}
	lambda.Start(solotick.Wrap(func(ctx context.Context, event map[string]any) (string, error) {
		run, locked := solotick.RunFromContext(ctx)
		if !locked || run.Partitions < 2 {
			return fmt.Sprint("v1 ", locked, " ", event["source"], " ", event["step"]), nil
		}
		calls, _ := os.OpenFile(os.Getenv("CALLS"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		defer calls.Close()
		if run.Final {
			fmt.Fprintf(calls, "final@%s\n", event["time"])
			return "merged", nil
		}
		fmt.Fprintf(calls, "%d/%s@%s\n", run.Partition, run.Cursor, event["time"])
		if run.Cursor != "" {
			return "done", nil
		}
		if err := run.Checkpoint(ctx, "a"); err != nil {
			return "", err
		}
		return "", run.Yield()
	}))
}
`

const startMain = `package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func main() {
	solotick.Start(job.Spec{Name: "export", FinishWithin: time.Hour}, func(ctx context.Context, run *solotick.Run) error {
		fmt.Println("batch", os.Getenv("BATCH"), "at", run.Tick.UTC().Format("15:04"))
		return nil
	})
}
`

const partitionedSettings = `SOLOTICK_SPEC: '{"finishWithin": "1h", "partitions": 2}', SOLOTICK_PARTITIONED: "true", SOLOTICK_FINAL: "true"`

// newGoProject is like newSAMProject, and adds a module that requires this repository.
func newGoProject(t *testing.T, module string, files map[string]string) samProject {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		files[filepath.Join(module, name)] = strings.Replace(string(text), "module github.com/solotick/solotick",
			"module shop\nrequire github.com/solotick/solotick v0.0.0\nreplace github.com/solotick/solotick => "+root, 1)
	}
	p := newSAMProject(t, files)
	out, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT", "GOCACHE", "GOMODCACHE", "GOFLAGS", "CGO_ENABLED").Output()
	if err != nil {
		t.Fatal(err)
	}
	v := strings.Split(string(out), "\n")
	p.env = append(p.env, p.env[0]+":"+v[0]+"/bin", "GOCACHE="+v[1], "GOMODCACHE="+v[2], "GOFLAGS="+v[3], "CGO_ENABLED="+v[4], "GOPROXY=off", "GOWORK=off")
	return p
}

// expect runs a command and matches its output and log against regular expressions.
func (p samProject) expect(line string, succeeds bool, patterns ...string) (output string) {
	p.t.Helper()
	stdout, stderr := p.shell(line, succeeds)
	output = stdout + "\n" + stderr
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(output) {
			p.t.Errorf("%s: output does not match %s:\n%s", line, pattern, output)
		}
	}
	return output
}

// expectPartitionCalls checks and removes the file "calls": each partition ran twice and the final
// step ran last, all with the event of the same tick.
func (p samProject) expectPartitionCalls(tick string) {
	p.t.Helper()
	text, _ := p.shell("cat calls", true)
	p.shell("rm calls", true)
	calls := strings.Fields(strings.ReplaceAll(text, "@"+tick, ""))
	slices.Sort(calls[:len(calls)-1])
	if got := strings.Join(calls, " "); got != "0/ 0/a 1/ 1/a final" {
		p.t.Errorf("calls = %s", got)
	}
}

// The layout is that of `sam init`: the template is outside the function's module.
func TestWrapRunsFromSAMTemplate(t *testing.T) {
	t.Parallel()
	p := newGoProject(t, "report", map[string]string{
		"report/main.go": wrapMain,
		"template.yaml": `
Globals:
  Function: {Runtime: provided.al2023, Handler: bootstrap, CodeUri: report/, Timeout: 60, Environment: {Variables: {BATCH: 5}}}
Resources:
  Job:
    Type: AWS::Serverless::Function
    Metadata: {BuildMethod: go1.x}
    Properties:
      Environment: {Variables: {SOLOTICK_SPEC: "{}", SOLOTICK_INPUTS: '[{"step": "purge"}]'}}
      ` + twoRules + `
  Long:
    Type: AWS::Serverless::Function
    Properties:
      Tags: {"solotick:continue": "true"}
      Environment: {Variables: {` + partitionedSettings + `}}
      ` + hourly("") + "\n",
		"script": `set -e
solotick run Long --tick 2025-01-01T02:00:00Z
sed -i s/v1/v2/ report/main.go
for job in Job/Purge Job/Remind; do until solotick run $job | grep v2; do sleep 1; done; done`,
	})
	calls := " --env CALLS=" + p.dir + "/calls"
	p.expect("solotick invoke Job", true, `"v1 true <nil> purge"\s+"v1 false <nil> remind"`, "Job/Remind: warning: .*without the lock")
	p.expect(`solotick invoke Job '{"httpMethod": "GET"}'`, true, `"v1 false`)
	if out := p.expect("solotick invoke Long --from 2030-01-01T02:00:00Z --to 2030-01-01T02:00:00Z"+calls, true, `"merged"`); strings.Contains(out, "warning") {
		t.Errorf("unexpected warning:\n%s", out)
	}
	p.expectPartitionCalls("2030-01-01T02:00:00Z")
	p.expect("solotick up --listen 127.0.0.1:0 --off all"+calls+" -- sh script", true)
	p.expectPartitionCalls("2025-01-01T02:00:00Z")
}

func TestGoFunctionsRunInTheirModule(t *testing.T) {
	t.Parallel()
	p := newGoProject(t, ".", map[string]string{
		"cmd/report/main.go": wrapMain,
		"cmd/export/main.go": startMain,
		"Makefile":           "build-Job:\n\tgo build -o $(ARTIFACTS_DIR)/bootstrap ./cmd/export\n",
		"template.yaml": `
Resources:
  Job:
    Type: AWS::Serverless::Function
    Metadata: {BuildMethod: makefile}
    Properties:
      Runtime: provided.al2023
      Timeout: 60
      Environment: {Variables: {BATCH: 7, SOLOTICK_SPEC: '{"name": "export"}'}}
      Events: {Nightly: {Type: Schedule, Properties: {Schedule: "cron(17 2 * * ? *)", Input: '{"step": 1}'}}}
  ReportFunction:
    Type: AWS::Lambda::Function
    Properties: {Runtime: provided.al2023, Timeout: 60, Code: {S3Bucket: code, S3Key: a.zip}, Environment: {Variables: {BATCH: 1}}}
` + schedulerResource("Daily", "rate(1 day)", "Arn: !GetAtt ReportFunction.Arn"),
	})
	p.expect("solotick invoke ./cmd/report --env BATCH=1", true, `"v1 true aws.events`, "add --schema template.yaml")
	p.expect(`solotick invoke report --env BATCH=1 --env SOLOTICK_SPEC='{"partitions": 2, "finishWithin": "1h"}'`, false, "SOLOTICK_PARTITIONED=true")
	p.expect("solotick invoke ReportFunction --schema template.yaml", true, `"v1 true aws.scheduler`, "observer cannot find this function")
	p.expect("solotick invoke Job --schema template.yaml", true, "batch 7 at 02:17", `"outcome":"completed"`,
		`runs fail: .*set SOLOTICK_SPEC to .*"finishWithin": "1h"`, "runs fail: the event has no tick", "solotick:continue")
	p.shell(`sed 's/"export"}/"export", "finishWithin": "2h"}/' template.yaml >other.yaml`, true)
	p.expect("solotick invoke Job --schema other.yaml", true, "batch 7", "runs fail: conflicting settings")
}

func TestAdoptedFunctionsFinishPartitions(t *testing.T) {
	t.Parallel()
	for runtime, files := range map[string]map[string]string{
		"python3.12": {"app.py": `import json, os, urllib.request
def call(path, body=None):
    return json.load(urllib.request.urlopen(os.environ["SOLOTICK_RUN"] + path, body))
def handler(event, context):
    run = call("/run")
    with open("calls", "a") as calls:
        calls.write(("final" if run.get("final") else f"{run.get('partition') or 0}/{run.get('cursor') or ''}") + f"@{event['time']}\n")
    if not run.get("final") and not run.get("cursor"):
        call("/checkpoint/a", b"{}")
        call("/yield", b"")
    return {"outcome": "continued"}
`},
		"nodejs22.x": {"app.mjs": `import { appendFileSync } from "node:fs";
const api = process.env.SOLOTICK_RUN;
export async function handler(event) {
  const run = await (await fetch(api + "/run")).json();
  appendFileSync("calls", (run.final ? "final" : (run.partition ?? 0) + "/" + (run.cursor ?? "")) + "@" + event.time + "\n");
  if (!run.final && !run.cursor) for (const path of ["/checkpoint/a", "/yield"]) await fetch(api + path, { method: "POST", body: "{}" });
}`},
	} {
		t.Run(runtime, func(t *testing.T) {
			t.Parallel()
			files["template.yaml"] = samFunction("Runtime: " + runtime + ", Environment: {Variables: {" + partitionedSettings + "}}, " +
				`Events: {Once: {Type: ScheduleV2, Properties: {ScheduleExpression: "cron(0 2 1 1 ? 2025)"}}}`)
			files["script"] = "solotick run Job --tick 2025-01-02T02:00:00Z"
			p := newSAMProject(t, files)
			p.expect("solotick invoke Job", true, `warning: .*"solotick:continue": "true"`)
			p.expectPartitionCalls("2025-01-01T02:00:00Z")
			p.shell(upScript, true)
			p.expectPartitionCalls("2025-01-02T02:00:00Z")
		})
	}
}

func TestAdoptedFunctionRunsAfterAnother(t *testing.T) {
	t.Parallel()
	p := newSAMProject(t, map[string]string{
		"template.yaml": samFunction(`Environment: {Variables: {SOLOTICK_SPEC: '{"finishWithin": "1h"}'}}, `+hourly("")) + `  Next:
    Type: AWS::Serverless::Function
    Properties: {Environment: {Variables: {SOLOTICK_SPEC: '{"after": "Job", "finishWithin": "1h"}'}}}
`,
		"app.py": pythonReturning(`"tick" in event and open("next", "w").write(event["tick"])`),
		"script": "until test -s next; do sleep 0.1; done",
	})
	p.shell("solotick up --listen 127.0.0.1:0 -- sh script", true)
	p.expect("solotick invoke Next", true, `^20\n`)
}

func TestSettingsThatCannotBeDeployed(t *testing.T) {
	settings := func(spec, events string) string {
		return samFunction(`Environment: {Variables: {AWS_LAMBDA_EXEC_WRAPPER: /opt/solotick, SOLOTICK_SPEC: '` + spec + `'}}, ` + hourly(events))
	}
	runTemplateCases(t, map[string]templateCase{
		"named": {template: settings(`{"name": "Job", "finishWithin": "6h"}`, ""), command: upOnce, stderr: []string{"cannot start on AWS: .*remove the name"}},
		"upstream without finishWithin": {
			template: samFunction(hourly("")) + `  Next:
    Type: AWS::Serverless::Function
    Properties: {Environment: {Variables: {SOLOTICK_SPEC: '{"after": "Job", "finishWithin": "1h"}'}}}
`,
			command: upOnce, stderr: []string{"does not catch up"},
		},
		"constant input": {template: settings(`{"finishWithin": "6h"}`, `Input: '{"a": 1}'`), fails: true, stderr: []string{"requires a tick"}},
		"unconfirmed":    {template: settings(`{"finishWithin": "6h", "partitions": 2}`, ""), fails: true, stderr: []string{"SOLOTICK_PARTITIONED=true"}},
	})
}
