package app_test

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/infra/app"
)

func TestVerifierStackIsBoundAndRemovable(t *testing.T) {
	s := stack(t, app.Props{Verifier: &app.Verifier{Account: "123456789012", Region: "eu-west-1", UserID: "AIDAEXAMPLE"}})
	if got := *s.Environment(); got != "aws://123456789012/eu-west-1" {
		t.Errorf("the environment is %s, want the verifier's account and Region", got)
	}

	raw := template(t, s)
	if !strings.Contains(string(raw), `"aws:userid":"AIDAEXAMPLE"`) {
		t.Error("the check role is not limited to the verifier")
	}
	for _, grant := range []string{"logs:CreateLogGroup", "AWSLambdaBasicExecutionRole"} {
		if strings.Contains(string(raw), grant) {
			t.Errorf("with %s, a late log line can recreate a deleted log group", grant)
		}
	}
	for id, r := range resources(t, raw) {
		if r.DeletionPolicy != "" && r.DeletionPolicy != "Delete" {
			t.Errorf("%s has the deletion policy %s", id, r.DeletionPolicy)
		}
	}
}
