package job_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestVariablesAreSeparatedByCommasOrWhiteSpace(t *testing.T) {
	s := job.Spec{Name: "report", Variables: " SMTP_HOST,limit2, \n\tTZ,"}
	if got, want := s.VariableNames(), []string{"SMTP_HOST", "limit2", "TZ"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if err := s.Validate(); err != nil {
		t.Error(err)
	}
	if stored, err := json.Marshal(s); err != nil || strings.Contains(string(stored), "SMTP_HOST") {
		t.Errorf("got %s, %v, want JSON without the variables", stored, err)
	}
}

func TestValidateRejectsInvalidVariableWithoutQuotingIt(t *testing.T) {
	for _, variables := range []string{"API_KEY=madeup", "LIMIT;madeup", "2madeup", "_madeup", "X, madeup", "madeup-url", "madeupé"} {
		err := job.Spec{Name: "report", Variables: variables}.Validate()
		if err == nil || !strings.Contains(err.Error(), "Variables") || strings.Contains(err.Error(), "madeup") {
			t.Errorf("%q: got %v, want an error without that text", variables, err)
		}
	}
}

func TestValidateRejectsVariableThatLambdaSets(t *testing.T) {
	for name, valid := range map[string]bool{"AWS_REGION": false, "AWS_ACCESS_KEY_ID": false, "LAMBDA_TASK_ROOT": false, "AWS_BUCKET": true} {
		err := job.Spec{Name: "report", Variables: "SMTP_HOST, " + name}.Validate()
		if (err == nil) != valid || err != nil && !strings.Contains(err.Error(), name) {
			t.Errorf("%s: got %v, want valid = %t", name, err, valid)
		}
	}
}
