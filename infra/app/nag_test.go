package app_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/assertions"
	"github.com/aws/jsii-runtime-go"
	"github.com/cdklabs/cdk-nag-go/cdknag/v2"

	"github.com/solotick/solotick/infra/app"
)

// accepted lists the cdk-nag findings that are suppressed, with reasons.
var accepted = []struct{ rule, on, reason string }{
	{"AwsSolutions-SQS3", "/Undelivered/Resource", deadLetters},
	{"AwsSolutions-SQS3", "/Failed/Resource", deadLetters},
	{"Serverless-SQSRedrivePolicy", "/Undelivered/Resource", deadLetters},
	{"Serverless-SQSRedrivePolicy", "/Failed/Resource", deadLetters},
	{"AwsSolutions-IAM5[Resource::arn:<AWS::Partition>:lambda:<AWS::Region>:<AWS::AccountId>:function:*]", "/Observer/Role/DefaultPolicy/Resource", "lambda:ListTags reads the tag for alert routing"},
	{"Serverless-SNSRedrivePolicy", "/Alarms/Email/Resource", "no alert would report a queue of undelivered emails; solotick check finds a lost subscription"},
	{"Serverless-LambdaDLQ", "/Function/Resource", "failed events go to an on-failure destination, which also records the error"},
	{"Serverless-LambdaTracing", "/Function/Resource", "tracing costs extra and is optional: enable it with -c tracing=true"},
}

const deadLetters = "the queue is itself a dead-letter queue; the rule does not recognize queues of schedules or Lambda destinations"

// Every cdk-nag finding must be listed in accepted, and every entry in accepted must still match a
// finding.
func TestCdkNagFindsNothingUnexplained(t *testing.T) {
	context := *context(t)
	context["@aws-cdk/core:annotationsInValidationReport"] = false // keeps annotations visible to assertions
	a := awscdk.NewApp(&awscdk.AppProps{Outdir: jsii.String(t.TempDir()), Context: &context, BuiltinCloudFormationValidation: jsii.Bool(false)})
	s := stackIn(t, a, "solotick-test", app.Props{Stage: app.Prod, AlertEmail: "you@example.com"})
	awscdk.Aspects_Of(a).Add(cdknag.NewAwsSolutionsChecks(nil), nil)
	awscdk.Aspects_Of(a).Add(cdknag.NewServerlessChecks(nil), nil)
	annotations := assertions.Annotations_FromStack(s)
	used := map[int]bool{}
	found := slices.Concat(*annotations.FindError(jsii.String("*"), assertions.Match_AnyValue()), *annotations.FindWarning(jsii.String("*"), assertions.Match_AnyValue()))
	for _, f := range found {
		place, data := *f.Id, f.Entry.Data //nolint:staticcheck // the assertions package returns this deprecated type
		text, _ := data.(string)
		rule, _, _ := strings.Cut(text, ": ")
		i := slices.IndexFunc(accepted, func(a struct{ rule, on, reason string }) bool {
			return a.rule == rule && strings.HasSuffix(place, a.on)
		})
		if i < 0 {
			t.Errorf("%s: %s", place, text)
		}
		used[i] = true
	}
	for i, a := range accepted {
		if !used[i] {
			t.Errorf("the suppression of %s on %s is unused: remove it", a.rule, a.on)
		}
	}
}
