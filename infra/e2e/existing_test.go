//go:build e2e

package e2e

import (
	"archive/zip"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	cftypes "github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"

	"github.com/solotick/solotick/lockkit/singleton"
)

// An existing function that does not use solotick.
const (
	digest        = "mail-digest"
	digestHandler = `
def handler(event: dict, context: object) -> dict:
    print("the digest of", event.get("tick"))
    return {"mails": 3}
`
	// The emulator has no managed runtimes and no /opt, so this bootstrap script starts the
	// wrapper the way a managed runtime does.
	digestBootstrap = `#!/bin/sh
unset PYTHONPATH # inherited from the emulator
cd "$LAMBDA_TASK_ROOT"
exec ${AWS_LAMBDA_EXEC_WRAPPER:+"$LAMBDA_TASK_ROOT$AWS_LAMBDA_EXEC_WRAPPER"} %s "$_HANDLER"
`
	codeBucket = "company-programs"
)

// The test follows the SAM steps in infra/template/README.md: deploy solotick's template, paste its
// outputs into the function's template, and enable the schedule.
func TestTemplateConvertsExistingFunction(t *testing.T) {
	cfg, err := emulator()
	if err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "make", "-C", root, "template").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	observer, err := zipped(root + "/dist/lambda/observer") // built for the local architecture
	if err != nil {
		t.Fatal(err)
	}
	for key, content := range map[string][]byte{
		"solotick/observer.zip":    observer,
		"solotick/layer-amd64.zip": read(t, "dist/template/layer-"+runtime.GOARCH+".zip"),
		"mail-digest.zip":          digestCode(t),
	} {
		if err := put(t.Context(), cfg, codeBucket, key, content); err != nil {
			t.Fatal(err)
		}
	}

	d := deployed
	_, err = createStack(t.Context(), cfg, &cloudformation.CreateStackInput{StackName: aws.String("digest"), TemplateBody: samTemplate(t, "[]", "{}")})
	if err != nil {
		t.Fatal(err)
	}
	before, err := d.functions.Invoke(t.Context(), &lambda.InvokeInput{FunctionName: aws.String(digest), Payload: []byte("{}")})
	if err != nil || string(before.Payload) != `{"mails": 3}` {
		t.Fatalf("response before conversion = %s (%v)", before.Payload, err)
	}
	function, err := d.functions.GetFunctionConfiguration(t.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: aws.String(digest)})
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]string{
		"FunctionName": digest, "RoleName": (*function.Role)[strings.LastIndex(*function.Role, "/")+1:],
		"JobName": digest, "Schedule": "rate(1 hour)", "Timeout": "300", "CodeBucket": codeBucket,
	}
	const stack = "mail-digest-job"
	outputs, err := createStack(t.Context(), cfg, &cloudformation.CreateStackInput{
		StackName: aws.String(stack), TemplateBody: aws.String(string(read(t, "dist/template/solotick.template.json"))), Parameters: parameters(values),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("outputs: %v", outputs)
	update(t, cfg, &cloudformation.UpdateStackInput{StackName: aws.String("digest"), TemplateBody: samTemplate(t, `["`+outputs["Layer"]+`"]`, outputs["Variables"])})

	tick := newTick()
	for _, want := range []singleton.Outcome{singleton.Completed, singleton.Duplicate} {
		if r, failure := d.invoke(t, digest, delivery(tick)); r.Outcome != want {
			t.Errorf("%+v %s: want %s", r, failure, want)
		}
	}
	for args, want := range map[string][]string{"status": {digest}, "history " + digest + " --from " + tick.Format(time.RFC3339): {"completed ", "duplicate "}} {
		eventually(t, func() string {
			output, code := solotick(t, "--stack "+stack+" "+args)
			for _, w := range want {
				if code != 0 || !strings.Contains(output, w) {
					return fmt.Sprintf("solotick %s: exit code %d, want 0 and output with %q:\n%s", args, code, w, output)
				}
			}
			t.Logf("$ solotick %s\n%s", args, output)
			return ""
		})
	}

	// `solotick check` confirms that the variables copied from the stack outputs match the
	// manifest. It does not invoke the function, because the function uses a custom runtime.
	if out, code := solotick(t, "--stack "+stack+" check"); code != 0 || !regexp.MustCompile(`not tried +function .*provided`).MatchString(out) {
		t.Errorf("check exited with %d:\n%s", code, out)
	}

	values["Disabled"] = "false"
	update(t, cfg, &cloudformation.UpdateStackInput{StackName: aws.String(stack), UsePreviousTemplate: aws.Bool(true), Parameters: parameters(values)})
	eventually(t, func() string {
		all, err := d.schedules.ListSchedules(t.Context(), &scheduler.ListSchedulesInput{})
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range all.Schedules {
			if strings.HasSuffix(*s.Target.Arn, ":function:"+digest) && s.State == "ENABLED" {
				return ""
			}
		}
		return "the job's schedule is not enabled"
	})

	// The template is frozen, so the current observer must work with its input and permissions.
	look, err := cloudformation.NewFromConfig(cfg).DescribeStackResource(t.Context(), &cloudformation.DescribeStackResourceInput{
		StackName: aws.String(stack), LogicalResourceId: aws.String("ObserverLook5585A930"),
	})
	noError(t, err)
	check, err := d.schedules.GetSchedule(t.Context(), &scheduler.GetScheduleInput{Name: look.StackResourceDetail.PhysicalResourceId})
	noError(t, err)
	if _, failure := d.invoke(t, *check.Target.Arn, []byte(*check.Target.Input)); failure != "" {
		t.Errorf("the observer's scheduled check failed: %s", failure)
	}
}

// samTemplate returns the template from infra/template/README.md, with the runtime and code location
// adapted to the emulator.
func samTemplate(t *testing.T, layers, variables string) *string {
	t.Helper()
	_, rest, _ := strings.Cut(string(read(t, "infra/template/README.md")), "<!-- deployed by infra/e2e -->\n```yaml\n")
	template, _, found := strings.Cut(rest, "```")
	if !found {
		t.Fatal("infra/template/README.md has no SAM template")
	}
	for name, value := range map[string]string{
		"Runtime": "provided.al2023", "CodeUri": "s3://" + codeBucket + "/mail-digest.zip", "Layers": layers, "Variables": variables,
	} {
		line := regexp.MustCompile(`(?m)^( +` + name + `: ).*$`)
		if !line.MatchString(template) {
			t.Fatalf("the template in infra/template/README.md has no %s", name)
		}
		template = line.ReplaceAllStringFunc(template, func(old string) string { return old[:strings.Index(old, ": ")+2] + value })
	}
	return &template
}

func parameters(values map[string]string) (all []cftypes.Parameter) {
	for name, value := range values {
		all = append(all, cftypes.Parameter{ParameterKey: &name, ParameterValue: &value})
	}
	return all
}

// update updates a stack and waits for the update to complete.
func update(t *testing.T, cfg aws.Config, in *cloudformation.UpdateStackInput) {
	t.Helper()
	client := cloudformation.NewFromConfig(cfg)
	in.Capabilities = []cftypes.Capability{cftypes.CapabilityCapabilityIam, cftypes.CapabilityCapabilityAutoExpand}
	if _, err := client.UpdateStack(t.Context(), in); err != nil {
		t.Fatal(err)
	}
	wait := cloudformation.NewStackUpdateCompleteWaiter(client, func(o *cloudformation.StackUpdateCompleteWaiterOptions) {
		o.MinDelay, o.MaxDelay = 100*time.Millisecond, time.Second
	})
	if err := wait.Wait(t.Context(), &cloudformation.DescribeStacksInput{StackName: in.StackName}, stepTimeout); err != nil {
		t.Fatal(err)
	}
}

// digestCode returns the function's deployment package.
func digestCode(t *testing.T) []byte {
	t.Helper()
	python := os.Getenv("RUNTIME_PYTHON")
	if python == "" {
		t.Fatal("RUNTIME_PYTHON must be the command that starts the Python runtime client: run `make e2e`, which sets it")
	}
	var code bytes.Buffer
	w := zip.NewWriter(&code)
	for name, content := range map[string]string{
		"app.py": digestHandler, "bootstrap": fmt.Sprintf(digestBootstrap, python), "opt/solotick": string(read(t, "dist/layer/"+runtime.GOARCH+"/solotick")),
	} {
		header := &zip.FileHeader{Name: name, Method: zip.Deflate}
		header.SetMode(0o755)
		file, err := w.CreateHeader(header)
		if err == nil {
			_, err = file.Write([]byte(content))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return code.Bytes()
}

// read returns a file of the repository.
func read(t *testing.T, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(root + "/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return content
}
