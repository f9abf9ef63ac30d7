package cdk_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsec2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslogs"
	"github.com/aws/constructs-go/constructs/v10"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// annotations returns the messages of one level, such as "info", in a construct and its children.
func annotations(scope constructs.IConstruct, level string) (messages []string) {
	for _, c := range *scope.Node().FindAll(constructs.ConstructOrder_PREORDER) {
		for _, m := range *c.Node().Metadata() {
			if *m.Type == "aws:cdk:"+level {
				messages = append(messages, fmt.Sprint(m.Data))
			}
		}
	}
	return messages
}

// inRegion gives a stack the explicit Region that an encrypted lock table requires.
var inRegion = &awscdk.StackProps{Env: &awscdk.Environment{Region: new("eu-central-1")}}

// emptyHostedWorld is like newHostedWorld, but its stack has no lock table.
func emptyHostedWorld(t *testing.T) (*world, cdk.Hosting) {
	t.Helper()
	w := newWorld(t)
	w.stack = awscdk.NewStack(awscdk.Stage_Of(w.stack), new("shop"), inRegion)
	return w, w.fullHosting()
}

// hostedDeployment deploys one job for each named Hosting.
func (w *world) hostedDeployment(shared cdk.Hosting, own map[string]cdk.Hosting) *cdk.Deployment {
	w.Helper()
	p := cdk.DeploymentProps{Hosting: shared}
	for name, hosting := range own {
		p.Jobs = append(p.Jobs, cdk.SingletonJobProps{Spec: job.Spec{Name: name, Schedule: "rate(1 hour)"}, Code: w.code, Hosting: hosting})
	}
	return w.deployment(p)
}

func TestDeploymentNamesEachDroppedSetting(t *testing.T) {
	w, shared := emptyHostedWorld(t)
	shared.Removable = true

	own := map[string]cdk.Hosting{}
	want := map[string]string{}
	for field, value := range reflect.ValueOf(shared).Fields() {
		if value.IsZero() {
			t.Fatalf("set Hosting.%s in fullHosting", field.Name)
		}
		hosting := shared
		reflect.ValueOf(&hosting).Elem().FieldByIndex(field.Index).SetZero()
		own["no"+field.Name] = hosting
		want["no"+field.Name] = field.Name
	}
	for _, inherited := range []string{"noEncryptionKey", "noPermissionsBoundary", "noTags"} {
		delete(own, inherited)
	}

	// The CDK rejects subnets and security groups without a VPC.
	public := own["noVpc"]
	public.VpcSubnets = nil
	public.SecurityGroups = nil
	own["noVpc"] = public
	want["noVpc"] = "Vpc, VpcSubnets, SecurityGroups"

	emptied := shared
	emptied.SecurityGroups = []awsec2.ISecurityGroup{}
	own["emptied"] = emptied
	want["emptied"] = "SecurityGroups"

	for name, j := range w.hostedDeployment(shared, own).Jobs {
		if got := annotations(j.Construct, "info"); len(got) != 1 || !strings.Contains(got[0], ": "+want[name]+". ") {
			t.Errorf("job %s: got %q, want one message that lists %s", name, got, want[name])
		}
	}
	if warnings := annotations(w.stack, "warning"); warnings != nil {
		t.Errorf("cdk deploy --strict would fail: %q", warnings)
	}
}

func TestDeploymentIsSilentIfNoSettingIsDropped(t *testing.T) {
	w, shared := emptyHostedWorld(t)
	changed := shared
	changed.Architecture = awslambda.Architecture_ARM_64()
	changed.LogRetention = awslogs.RetentionDays_ONE_WEEK
	changed.Removable = true
	changed.EncryptionKey = nil
	changed.PermissionsBoundary = nil
	changed.Tags = map[string]string{"team": ""}

	for name, j := range w.hostedDeployment(shared, map[string]cdk.Hosting{"inherited": {}, "copied": shared, "changed": changed}).Jobs {
		if got := annotations(j.Construct, "info"); got != nil {
			t.Errorf("job %s: got %q", name, got)
		}
	}
}

func TestTaggedJobInheritsKeyBoundaryAndTagsButNoVPC(t *testing.T) {
	w, shared := emptyHostedWorld(t)
	tagged := w.hostedDeployment(shared, map[string]cdk.Hosting{"invoices": {Tags: map[string]string{"team": "billing"}}}).Jobs["invoices"]
	if *tagged.Function.IsBoundToVpc() {
		t.Error("the job is in the deployment's VPC")
	}
	for kind, property := range map[string]string{
		"AWS::Lambda::Function": "KmsKeyArn", "AWS::SQS::Queue": "KmsMasterKeyId", "AWS::Logs::LogGroup": "KmsKeyId", "AWS::IAM::Role": "PermissionsBoundary",
	} {
		for id, p := range w.properties(kind) {
			if p[property] == nil {
				t.Errorf("%s has no %s", id, property)
			}

			want := "[map[Key:cost-center Value:42] map[Key:team Value:night]]"
			if strings.HasPrefix(id, "invoices") {
				want = strings.Replace(want, "night", "billing", 1)
			}
			if got := fmt.Sprint(p["Tags"]); got != want {
				t.Errorf("%s has the tags %s, want %s", id, got, want)
			}
		}
	}
	golden.Text(t, strings.Join(annotations(tagged.Construct, "info"), "\n"))

	awscdk.Annotations_Of(tagged.Construct).AcknowledgeInfo(new("solotick:invoices:hosting"), nil)
	if got := annotations(tagged.Construct, "info"); got != nil {
		t.Errorf("after the acknowledgement: got %q", got)
	}
}
