package cdk_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/contract/permission"
)

func TestCheckRoleMatchesCommandPolicy(t *testing.T) {
	w := newWorld(t)
	j := w.job(cdk.SingletonJobProps{})
	if _, err := cdk.NewCheckRole(w.stack, "Check", &cdk.CheckRoleProps{Locks: w.locks, Jobs: []*cdk.SingletonJob{j}}); err != nil {
		t.Fatal(err)
	}
	got := w.permissions("Check")
	id := func(kind, of string) string {
		for id := range w.resources(kind) {
			if strings.HasPrefix(id, of) {
				return id
			}
		}
		t.Fatalf("there is no %s %s", kind, of)
		return ""
	}
	arn := func(service, resource string) string {
		return permission.ARN("${AWS::Partition}", service, "${AWS::Region}", "${AWS::AccountId}", resource)
	}
	var want []string
	for _, s := range permission.For(permission.Parts{
		Parameters: arn("ssm", "parameter/solotick/stack/jobs"), Table: "${" + id("AWS::DynamoDB::GlobalTable", "Locks") + ".Arn}",
		Scratch: arn("dynamodb", "table/solotick-check-stack"), Schedules: arn("scheduler", "schedule/default/solotick-check-*"),
		Jobs: []permission.Job{{
			Name: spec.Name, Function: arn("lambda", "function:${"+id("AWS::Lambda::Function", "report")+"}"),
			Role: "${" + id("AWS::IAM::Role", "reportRole") + ".Arn}", Deliverer: "${" + id("AWS::IAM::Role", "reportScheduleRole") + ".Arn}",
			Schedule: arn("scheduler", "schedule/default/${"+id("AWS::Scheduler::Schedule", "report")+"}"),
			Logs:     arn("logs", "log-group:${"+id("AWS::Logs::LogGroup", "report")+"}"),
			Failed:   "${" + id("AWS::SQS::Queue", "reportFailed") + ".Arn}", Undelivered: "${" + id("AWS::SQS::Queue", "reportUndelivered") + ".Arn}",
		}},
	}).Statement {
		for _, action := range s.Action {
			for _, resource := range s.Resource {
				want = append(want, w.permission(action, resource, s.Condition))
			}
		}
	}
	slices.Sort(got)
	slices.Sort(want)
	if got, want := slices.Compact(got), slices.Compact(want); !reflect.DeepEqual(got, want) {
		t.Errorf("the role has\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestCheckRoleFits37PartitionedJobs(t *testing.T) {
	for _, minimize := range []bool{false, true} { // with this flag, the CDK merges statements
		t.Run(fmt.Sprint("minimizePolicies=", minimize), func(t *testing.T) {
			w := newWorldWith(t, awscdk.AppProps{
				Context:                         &map[string]any{"@aws-cdk/aws-iam:minimizePolicies": minimize},
				BuiltinCloudFormationValidation: jsii.Bool(false),
			})
			p := w.monitored(37)
			if _, err := cdk.NewMonitoring(w.stack, "Monitoring", &p); err != nil {
				t.Fatal(err)
			}
			if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Jobs: p.Jobs}); err != nil {
				t.Fatal(err)
			}
			if _, err := cdk.NewCheckRole(w.stack, "Check", &cdk.CheckRoleProps{Locks: w.locks, Jobs: p.Jobs}); err != nil {
				t.Fatal(err)
			}

			template := w.template()
			checkPolicySizes(t, template)

			policies := 0
			for id := range *template.FindResources(jsii.String("AWS::IAM::ManagedPolicy"), nil) {
				if strings.HasPrefix(id, "Check") {
					policies++
				}
			}
			if policies == 0 || policies > 11 {
				t.Errorf("the role has %d managed policies, want 1 to 11", policies)
			}
		})
	}
}
