package cdk_test

import (
	"debug/elf"
	"encoding/binary"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsdynamodb"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsecr"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// wrapper returns a Wrapper with a stub executable.
func (w *world) wrapper() cdk.Wrapper {
	w.Helper()
	dir := w.TempDir()
	if err := writeExecutable(filepath.Join(dir, "solotick"), []byte("#!/bin/sh\nexec \"$@\"\n")); err != nil {
		w.Fatal(err)
	}
	return cdk.Wrapper{Code: dir}
}

// python creates a typical Python function.
func (w *world) python(id string, change func(*awslambda.FunctionProps)) awslambda.Function {
	w.Helper()
	props := &awslambda.FunctionProps{
		Runtime: awslambda.Runtime_PYTHON_3_13(), Handler: jsii.String("app.handler"),
		Code:    awslambda.Code_FromInline(jsii.String("def handler(event, context): pass")),
		Timeout: awscdk.Duration_Minutes(jsii.Number(5)), Architecture: awslambda.Architecture_ARM_64(),
	}
	if change != nil {
		change(props)
	}
	return awslambda.NewFunction(w.stack, jsii.String(id), props)
}

func TestWrapperAddsLayerAndVariables(t *testing.T) {
	w := newWorld(t)
	wrapper := w.wrapper()
	fenced := wrapper
	fenced.FenceDynamoDB = true
	second := spec
	second.Name = "export"
	w.job(cdk.SingletonJobProps{Function: w.python("Mine", nil), Wrapper: &wrapper, Environment: map[string]string{"MINE": "1"}})
	w.job(cdk.SingletonJobProps{Spec: second, Function: w.python("Export", nil), Wrapper: &fenced})

	layers := w.resources("AWS::Lambda::LayerVersion")
	if len(layers) != 1 {
		t.Fatalf("two functions have %d layers, want one that they share", len(layers))
	}
	for id, p := range w.resources("AWS::Lambda::Function") {
		p := p["Properties"].(map[string]any)
		env := p["Environment"].(map[string]any)["Variables"].(map[string]any)
		want, fence := spec, any(nil)
		if strings.HasPrefix(id, "Export") {
			want, fence = second, "dynamodb"
		}
		if env["AWS_LAMBDA_EXEC_WRAPPER"] != "/opt/solotick" || env["SOLOTICK_FENCE"] != fence || env["SOLOTICK_LOCK_TABLE"] == nil {
			t.Errorf("%s has the variables %v", id, env)
		}
		if got, err := describe.ReadSpec(job.Spec{}, env["SOLOTICK_SPEC"].(string)); err != nil || got != want {
			t.Errorf("%s: spec = %v (%v), want %+v", id, env["SOLOTICK_SPEC"], err, want)
		}
		refs, _ := p["Layers"].([]any)
		if len(refs) != 1 || layers[refs[0].(map[string]any)["Ref"].(string)] == nil {
			t.Errorf("%s has the layers %v", id, refs)
		}
	}
}

func TestWrapperEventIsAddedToScheduleInput(t *testing.T) {
	w := newWorld(t)
	wrapper := w.wrapper()
	wrapper.Event = map[string]any{"report": "daily"}
	j := w.job(cdk.SingletonJobProps{Function: w.python("Mine", nil), Wrapper: &wrapper})
	if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Jobs: []*cdk.SingletonJob{j}}); err != nil {
		t.Fatal(err)
	}
	wrapper.Event = map[string]any{"tick": "mine"}
	if _, err := cdk.NewSingletonJob(w.stack, "invalid", &cdk.SingletonJobProps{Spec: spec, Locks: w.locks, Function: w.python("Other", nil), Wrapper: &wrapper}); err == nil || !strings.Contains(err.Error(), `field "tick"`) {
		t.Errorf("got %v, want an error about the reserved field tick", err)
	}
	for _, s := range w.resources("AWS::Scheduler::Schedule") {
		input := s["Properties"].(map[string]any)["Target"].(map[string]any)["Input"].(string)
		if !strings.Contains(input, `"report":"daily"`) || !strings.Contains(input, `"tick":"<aws.scheduler.scheduled-time>"`) {
			t.Errorf("the schedule's input is %s", input)
		}
	}
	if !strings.Contains(string(w.json()), `\"event\":{\"report\":\"daily\"}`) {
		t.Error("the manifest lacks the event")
	}
}

// A fenced write is a transaction, and IAM authorizes each of its items separately.
func TestFencedFunctionCanWriteTransactions(t *testing.T) {
	w := newWorld(t)
	wrapper := w.wrapper()
	wrapper.FenceDynamoDB = true
	mails := awsdynamodb.NewTableV2(w.stack, jsii.String("Mails"), &awsdynamodb.TablePropsV2{
		PartitionKey: &awsdynamodb.Attribute{Name: jsii.String("id"), Type: awsdynamodb.AttributeType_STRING},
	})
	mine := w.python("Mine", func(p *awslambda.FunctionProps) {
		p.Role = awsiam.NewRole(w.stack, jsii.String("MineRole"), &awsiam.RoleProps{AssumedBy: awsiam.NewServicePrincipal(jsii.String("lambda.amazonaws.com"), nil)})
	})
	mails.GrantWriteData(mine)
	w.job(cdk.SingletonJobProps{Function: mine, Wrapper: &wrapper})
	arn := func(prefix string) string {
		for id := range w.resources("AWS::DynamoDB::GlobalTable") {
			if strings.HasPrefix(id, prefix) {
				return "${" + id + ".Arn}"
			}
		}
		t.Fatalf("there is no table %s", prefix)
		return ""
	}
	granted := w.permissions("MineRole")
	for _, want := range []string{"dynamodb:PutItem " + arn("Mails"), "dynamodb:ConditionCheckItem " + arn("Locks")} {
		if !slices.ContainsFunc(granted, func(line string) bool { return strings.HasPrefix(line, want) }) {
			t.Errorf("the function's role lacks %s: it has %v", want, granted)
		}
	}
}

func TestWrapperRejectsUnsupportedFunctions(t *testing.T) {
	w := newWorld(t)
	wrapper := w.wrapper()
	intel := t.TempDir()
	header, err := binary.Append(nil, binary.LittleEndian, elf.Header64{
		Ident:   [16]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
		Machine: uint16(elf.EM_X86_64), Version: uint32(elf.EV_CURRENT),
	})
	if err == nil {
		err = writeExecutable(filepath.Join(intel, "solotick"), header)
	}
	if err != nil {
		t.Fatal(err)
	}
	other := awslambda.Architecture_ARM_64()
	for i, test := range []struct {
		change func(*awslambda.FunctionProps)
		spec   func(*job.Spec)
		with   func(*cdk.SingletonJobProps)
		want   string
	}{
		{change: func(p *awslambda.FunctionProps) {
			p.Runtime, p.Code = awslambda.Runtime_PROVIDED_AL2023(), awslambda.Code_FromAsset(jsii.String(w.code), nil)
		}, want: "runtime provided.al2023"},
		{change: func(p *awslambda.FunctionProps) { p.SnapStart = awslambda.SnapStartConf_ON_PUBLISHED_VERSIONS() }, want: "SnapStart"},
		{change: func(p *awslambda.FunctionProps) {
			p.Environment = &map[string]*string{"AWS_LAMBDA_EXEC_WRAPPER": jsii.String("/opt/otel-handler")}
		}, want: "AWS_LAMBDA_EXEC_WRAPPER is already set to /opt/otel-handler"},
		{change: func(p *awslambda.FunctionProps) {
			p.Environment = &map[string]*string{"SOLOTICK_WRAPPER": jsii.String("/opt/bootstrap")}
		}, want: "Lambda Web Adapter"},
		{with: func(p *cdk.SingletonJobProps) {
			settings(p.Function).SetDurableConfig(&awslambda.CfnFunction_DurableConfigProperty{ExecutionTimeout: jsii.Number(600)})
		}, want: "DurableConfig"},
		{with: func(p *cdk.SingletonJobProps) {
			settings(p.Function).SetCapacityProviderConfig(&awslambda.CfnFunction_CapacityProviderConfigProperty{
				LambdaManagedInstancesCapacityProviderConfig: &awslambda.CfnFunction_LambdaManagedInstancesCapacityProviderConfigProperty{CapacityProviderArn: jsii.String("arn")},
			})
		}, want: "set PerExecutionEnvironmentMaxConcurrency to 1"},
		{change: func(p *awslambda.FunctionProps) { p.Timeout = nil }, want: "3s must equal Spec.Timeout 5m0s"},
		{change: func(p *awslambda.FunctionProps) { p.Architecture = other }, with: func(p *cdk.SingletonJobProps) { p.Wrapper = &cdk.Wrapper{Code: intel} }, want: "Wrapper: " + filepath.Join(intel, "solotick") + " is built for"},
		{spec: func(s *job.Spec) { s.Policy = job.Queue }, want: "Policy queue"},
		{spec: func(s *job.Spec) { s.Lease = 4 * time.Minute }, want: "5m23s"},
		{with: func(p *cdk.SingletonJobProps) { p.Function, p.Code = nil, w.code }, want: "Wrapper requires Function"},
		{with: func(p *cdk.SingletonJobProps) { p.Wrapper = &cdk.Wrapper{Code: w.code} }, want: "has no file solotick"},
	} {
		id := string(rune('a' + i))
		props := cdk.SingletonJobProps{Spec: spec, Locks: w.locks, Function: w.python("Mine"+id, test.change), Wrapper: &wrapper}
		if test.spec != nil {
			test.spec(&props.Spec)
		}
		if test.with != nil {
			test.with(&props)
		}
		if j, err := cdk.NewSingletonJob(w.stack, id, &props); err == nil || !strings.Contains(err.Error(), test.want) || j != nil {
			t.Errorf("got %v, want %s", err, test.want)
		}
	}
}

func TestReplacingWrapperFailsSynthesis(t *testing.T) {
	w := newWorld(t)
	wrapper, mine := w.wrapper(), w.python("Mine", nil)
	w.job(cdk.SingletonJobProps{Function: mine, Wrapper: &wrapper})
	mine.AddEnvironment(jsii.String("AWS_LAMBDA_EXEC_WRAPPER"), jsii.String("/opt/datadog_wrapper"), nil)
	defer func() {
		if recovered, _ := recover().(error); recovered == nil || !strings.Contains(recovered.Error(), "AWS_LAMBDA_EXEC_WRAPPER is already set to /opt/datadog_wrapper") {
			t.Errorf("the synthesis ended with %v", recovered)
		}
	}()
	awscdk.App_Of(w.stack).Synth(nil)
}

func TestConstructBuildsWrapper(t *testing.T) {
	w := newWorld(t)
	w.job(cdk.SingletonJobProps{Function: w.python("Mine", nil), Wrapper: &cdk.Wrapper{}})
	awscdk.App_Of(w.stack).Synth(nil)
	found, err := filepath.Glob(filepath.Join(*awscdk.App_Of(w.stack).Outdir(), "asset.*", "solotick"))
	if err != nil || len(found) != 1 {
		t.Fatalf("the assembly has the wrappers %v (%v), want one", found, err)
	}
	for _, client := range []string{"python/solotick/__init__.py", "nodejs/node_modules/solotick/index.js"} {
		if _, err := os.Stat(filepath.Join(filepath.Dir(found[0]), client)); err != nil {
			t.Errorf("the layer lacks a client: %v", err)
		}
	}
	program, err := elf.Open(found[0])
	if err != nil {
		t.Fatal(err)
	}
	defer program.Close()
	if program.Machine != elf.EM_AARCH64 {
		t.Errorf("wrapper architecture = %s, want arm64", program.Machine)
	}
}

func TestDocumentedExampleMatchesSource(t *testing.T) {
	manual, err := os.ReadFile("../../docs/languages.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(manual), "<!-- compared with the example in infra/cdk -->\n```go\n")
	code, _, found := strings.Cut(rest, "```")
	example, err := os.ReadFile("example_test.go")
	if err != nil {
		t.Fatal(err)
	}
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	if !found || !strings.Contains(words(string(example)), words(code)) {
		t.Errorf("docs/languages.md has an example that is not in example_test.go:\n%s", code)
	}
}

func TestImageFunctionGetsNoLayer(t *testing.T) {
	w := newWorld(t)
	images := awsecr.Repository_FromRepositoryName(w.stack, jsii.String("Images"), jsii.String("digest"))
	image := awslambda.NewDockerImageFunction(w.stack, jsii.String("Image"), &awslambda.DockerImageFunctionProps{
		Code: awslambda.DockerImageCode_FromEcr(images, nil), Timeout: awscdk.Duration_Minutes(jsii.Number(5)),
	})
	w.job(cdk.SingletonJobProps{Function: image, Wrapper: &cdk.Wrapper{}})
	w.template().ResourceCountIs(jsii.String("AWS::Lambda::LayerVersion"), jsii.Number(0))
	for _, p := range w.resources("AWS::Lambda::Function") {
		env := p["Properties"].(map[string]any)["Environment"].(map[string]any)["Variables"].(map[string]any)
		if !reflect.DeepEqual(env["AWS_LAMBDA_EXEC_WRAPPER"], "/opt/solotick") || env["SOLOTICK_SPEC"] == nil {
			t.Errorf("variables = %v, want the wrapper and the spec", env)
		}
	}
}

func settings(f awslambda.Function) awslambda.CfnFunction {
	return f.Node().DefaultChild().(awslambda.CfnFunction)
}

func (w *world) json() []byte {
	w.Helper()
	raw, err := json.Marshal(*w.template().ToJSON())
	if err != nil {
		w.Fatal(err)
	}
	return raw
}
