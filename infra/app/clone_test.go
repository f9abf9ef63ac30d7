package app_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/app"
	"github.com/solotick/solotick/internal/repo/samples"
)

// usersFunctions returns the names of the functions that a user added to this clone.
func usersFunctions() (names []string) {
	programs, _ := filepath.Glob("functions/*/main.go") // the pattern is valid
	for _, path := range programs {
		if samples.AddedByUser(filepath.ToSlash(path)) {
			names = append(names, filepath.Base(filepath.Dir(path)))
		}
	}
	return names
}

// sampleConstruct matches the IDs of the stack's own top-level constructs, and of the jobs from [manyJobs].
var sampleConstruct = regexp.MustCompile(`^(` +
	`Locks|Bus|Observer|Monitoring|Alarms|AlarmTopic|Manifest|CheckRole|CheckRoleArn|` +
	`Orders|Reports|order-sweeper|nightly-report|cache-refresh|job\d+|` +
	`Exports|(mail-digest|orders-export)(-logs|-function)?|SolotickWrapper-\w+|SolotickTriggerSearch` +
	`)$`)

// removeUsersConstructs removes the constructs that are not samples, and returns their IDs.
func removeUsersConstructs(s awscdk.Stack) (removed []string) {
	for _, child := range *s.Node().Children() {
		if id := child.Node().Id(); !sampleConstruct.MatchString(*id) {
			s.Node().TryRemoveChild(id)
			removed = append(removed, *id)
		}
	}
	return removed
}

func TestOnlyUsersConstructsAreIgnored(t *testing.T) {
	s := stack(t, app.Props{
		Languages: &app.Languages{Wrapper: stubWrapper(t), Sources: "functions"},
		Verifier:  &app.Verifier{Account: "123456789012", Region: "eu-west-1", UserID: "AIDAEXAMPLE"},
	})
	awssqs.NewQueue(s, jsii.String("OrdersInbox"), nil)

	if got := removeUsersConstructs(s); !slices.Equal(got, []string{"OrdersInbox"}) {
		t.Errorf("removed %v, want only OrdersInbox: add the ID of a new sample construct to sampleConstruct", got)
	}
}
