package cdk_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/check/permission"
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
