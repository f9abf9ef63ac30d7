package cdk_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/assertions"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsec2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awskms"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslogs"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/repo/golden"
)

// newHostedWorld returns a stack and a Hosting with every option set.
func newHostedWorld(t *testing.T) (*world, cdk.Hosting) {
	t.Helper()
	w := newWorld(t)
	return w, w.fullHosting()
}

func (w *world) fullHosting() cdk.Hosting {
	vpc := awsec2.NewVpc(w.stack, jsii.String("Vpc"), &awsec2.VpcProps{MaxAzs: jsii.Number(2), NatGateways: jsii.Number(0)})
	return cdk.Hosting{
		Architecture: awslambda.Architecture_X86_64(), Tracing: true, LogRetention: awslogs.RetentionDays_ONE_YEAR,
		EncryptionKey: awskms.NewKey(w.stack, jsii.String("Key"), nil),
		Vpc:           vpc, VpcSubnets: &awsec2.SubnetSelection{SubnetType: awsec2.SubnetType_PRIVATE_ISOLATED},
		SecurityGroups:      []awsec2.ISecurityGroup{awsec2.NewSecurityGroup(w.stack, jsii.String("Group"), &awsec2.SecurityGroupProps{Vpc: vpc})},
		PermissionsBoundary: awsiam.ManagedPolicy_FromManagedPolicyName(w.stack, jsii.String("Boundary"), jsii.String("limit")),
		Tags:                map[string]string{"cost-center": "42", "team": "night"},
	}
}

// properties returns the properties of all resources of a type, except the test VPC's.
func (w *world) properties(kind string) map[string]map[string]any {
	w.Helper()
	all := map[string]map[string]any{}
	for id, r := range w.resources(kind) {
		if p, ok := r["Properties"].(map[string]any); ok && !strings.HasPrefix(id, "Vpc") && !strings.HasPrefix(id, "Custom") {
			all[id] = p
		}
	}
	if len(all) == 0 {
		w.Fatalf("there is no %s", kind)
	}
	return all
}

func TestHostingAppliesToAllResources(t *testing.T) {
	w, hosting := newHostedWorld(t)
	w.job(cdk.SingletonJobProps{Hosting: hosting})
	if _, err := cdk.NewFunction(w.stack, "Observer", &cdk.FunctionProps{Code: w.code, Timeout: spec.Timeout, Hosting: hosting}); err != nil {
		t.Fatal(err)
	}
	for id, p := range w.properties("AWS::IAM::Role") {
		if p["PermissionsBoundary"] == nil {
			t.Errorf("role %s has no boundary", id)
		}
	}
	for id, p := range w.properties("AWS::Lambda::Function") {
		vpc, _ := p["VpcConfig"].(map[string]any)
		if p["KmsKeyArn"] == nil || vpc["SubnetIds"] == nil || len(vpc["SecurityGroupIds"].([]any)) != 1 || p["TracingConfig"].(map[string]any)["Mode"] != "Active" || p["Architectures"].([]any)[0] != "x86_64" {
			t.Errorf("function %s: %v", id, p)
		}
	}
	for id, p := range w.properties("AWS::SQS::Queue") {
		if p["KmsMasterKeyId"] == nil {
			t.Errorf("queue %s has no key", id)
		}
	}
	for id, p := range w.properties("AWS::Logs::LogGroup") {
		if p["KmsKeyId"] == nil || p["RetentionInDays"] != 365.0 {
			t.Errorf("log group %s: %v", id, p)
		}
	}
	for _, kind := range []string{"AWS::IAM::Role", "AWS::Lambda::Function", "AWS::SQS::Queue", "AWS::Logs::LogGroup"} {
		for id, p := range w.properties(kind) {
			if tags, err := json.Marshal(p["Tags"]); err != nil || id != "Group" && !strings.Contains(string(tags), `{"Key":"cost-center","Value":"42"},{"Key":"team","Value":"night"}`) {
				t.Errorf("%s has the tags %s", id, tags)
			}
		}
	}
}

// The constructs must grant AWS services access to a customer managed KMS key. Without these
// grants, the deployment fails or events cannot reach the dead-letter queue.
func TestEncryptionKeyGrants(t *testing.T) {
	w, hosting := newHostedWorld(t)
	w.job(cdk.SingletonJobProps{Hosting: hosting})
	f, err := cdk.NewFunction(w.stack, "Observer", &cdk.FunctionProps{Code: w.code, Timeout: spec.Timeout, Hosting: hosting})
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.Consume("History", nil)
	golden.Error(t, err, "no bus")
	if _, err := f.Consume("History", awsevents.NewEventBus(w.stack, jsii.String("Bus"), nil)); err != nil {
		t.Fatal(err)
	}
	w.has("AWS::KMS::Key", map[string]any{"KeyPolicy": assertions.Match_ObjectLike(&map[string]any{"Statement": assertions.Match_ArrayWith(&[]any{
		assertions.Match_ObjectLike(&map[string]any{"Principal": map[string]any{"Service": "events.amazonaws.com"}}), // EventBridge encrypts dead letters
	})})})
	w.has("AWS::KMS::Key", map[string]any{"KeyPolicy": assertions.Match_ObjectLike(&map[string]any{"Statement": assertions.Match_ArrayWith(&[]any{
		assertions.Match_ObjectLike(&map[string]any{
			"Principal": map[string]any{"Service": map[string]any{"Fn::Join": []any{"", []any{"logs.", map[string]any{"Ref": "AWS::Region"}, ".amazonaws.com"}}}},
			"Condition": map[string]any{"ArnLike": assertions.Match_AnyValue()},
		}),
	})})})
	key := ""
	for id := range w.properties("AWS::KMS::Key") {
		key = "${" + id + ".Arn}"
	}
	for id := range w.properties("AWS::IAM::Role") {
		for _, want := range []string{"kms:Decrypt " + key, "kms:GenerateDataKey* " + key} {
			if granted := w.permissions(id); !slices.Contains(granted, want) {
				t.Errorf("role %s lacks %s: it has %v", id, want, granted)
			}
		}
	}
}

func TestNewFunctionRejectsInvalidProps(t *testing.T) {
	w := newWorld(t)
	for want, p := range map[string]*cdk.FunctionProps{
		"props":                 nil,
		"Timeout 0s":            {Code: w.code},
		"has no file bootstrap": {Code: t.TempDir(), Timeout: spec.Timeout},
		"one of Entry and Code": {Timeout: spec.Timeout},
		"MemoryMB 1: must be between 128 and 10240": {Code: w.code, Timeout: spec.Timeout, MemoryMB: 1},
		"etryAttempts": {Code: w.code, Timeout: spec.Timeout, Retries: 3},
	} {
		if f, err := cdk.NewFunction(w.stack, "invalid"+want[:3], p); err == nil || f != nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestCDKPanicBecomesError(t *testing.T) {
	w := newWorld(t)
	w.job(cdk.SingletonJobProps{})
	other := spec
	other.Name = "other"
	for name, err := range map[string]error{
		"NewSingletonJob": second(cdk.NewSingletonJob(w.stack, "report", &cdk.SingletonJobProps{Spec: other, Locks: w.locks, Code: w.code})),
		"NewLockTable":    second(cdk.NewLockTable(w.stack, "Locks", nil)),
		"NewFunction":     second(cdk.NewFunction(w.stack, "Locks", &cdk.FunctionProps{Code: w.code, Timeout: spec.Timeout})),
	} {
		if err == nil || !strings.Contains(err.Error(), "There is already a Construct with name") || strings.Contains(err.Error(), "\n") || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := cdk.NewLockTable(awscdk.NewApp(nil), "Locks", nil); err == nil || !strings.Contains(err.Error(), "Stack") {
		t.Errorf("a table outside of a stack: %v", err)
	}
}

func second[T any](_ T, err error) error { return err }
