package app_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/assertions"
	"github.com/aws/jsii-runtime-go"
	"github.com/cdklabs/cdk-nag-go/cdknag/v2"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/infra/app"
)

// accepted lists the cdk-nag findings that are suppressed, with reasons.
var accepted = []struct{ rule, on, reason string }{
	{"AwsSolutions-SQS3", "/Undelivered/Resource", deadLetters},
	{"AwsSolutions-SQS3", "/Failed/Resource", deadLetters},
	{"Serverless-SQSRedrivePolicy", "/Undelivered/Resource", deadLetters},
	{"Serverless-SQSRedrivePolicy", "/Failed/Resource", deadLetters},
	{"Serverless-LambdaDLQ", "/Function/Resource", "failed events go to a destination instead, whose messages say with which error"},
	{"Serverless-LambdaTracing", "/Function/Resource", "every trace costs money, and the log line of a run says more: -c tracing=true turns it on"},
}

const deadLetters = "it is a dead-letter queue itself, of a schedule or of a function's asynchronous events, which the rule does not look at"

// Every finding needs a suppression, and every suppression needs a finding.
func TestCdkNagFindsNothingUnexplained(t *testing.T) {
	context := *context(t)
	context["@aws-cdk/core:annotationsInValidationReport"] = false // keeps annotations visible to assertions
	a := awscdk.NewApp(&awscdk.AppProps{Outdir: jsii.String(t.TempDir()), Context: &context, BuiltinCloudFormationValidation: jsii.Bool(false)})
	s, err := app.NewStack(a, "solotick-test", app.Props{Stage: app.Prod, Functions: built(t, functions.Jobs())})
	if err != nil {
		t.Fatal(err)
	}
	awscdk.Aspects_Of(a).Add(cdknag.NewAwsSolutionsChecks(nil), nil)
	awscdk.Aspects_Of(a).Add(cdknag.NewServerlessChecks(nil), nil)
	annotations := assertions.Annotations_FromStack(s)
	used := map[int]bool{}
	found := slices.Concat(*annotations.FindError(jsii.String("*"), assertions.Match_AnyValue()), *annotations.FindWarning(jsii.String("*"), assertions.Match_AnyValue()))
	for _, f := range found {
		place, data := *f.Id, f.Entry.Data //nolint:staticcheck // deprecated, and what the assertions return
		text, _ := data.(string)
		rule, _, _ := strings.Cut(text, ":")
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
			t.Errorf("%s on %s is accepted and not found any more: take it out", a.rule, a.on)
		}
	}
}
