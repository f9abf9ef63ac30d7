package functions_test

import (
	"os"
	"strings"
	"testing"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/repo/samples"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestEveryJobIsValidAndHasAFunction(t *testing.T) {
	seen := map[string]bool{}
	for _, spec := range functions.Jobs() {
		if err := spec.Validate(); err != nil {
			t.Errorf("%s: %v", spec.Name, err)
		}
		if _, err := os.Stat(spec.Name + "/main.go"); err != nil {
			t.Errorf("%s: no directory named after the job: %v", spec.Name, err)
		}
		if seen[spec.Name] {
			t.Errorf("%s is declared twice: two jobs with one name share a lock", spec.Name)
		}
		seen[spec.Name] = true
	}
}

func TestSamplesStateTheirSettings(t *testing.T) {
	for _, spec := range samples.Jobs() {
		if err := spec.Validate(); err != nil {
			t.Errorf("%s: %v", spec.Name, err)
		}
		if spec.Schedule == "" || spec.Timeout == 0 || spec.ExpectedInterval == 0 {
			t.Errorf("got %+v, want a sample that shows Schedule, Timeout and ExpectedInterval", spec)
		}
	}
}

func TestJobFilesMatchStackSettings(t *testing.T) {
	for _, spec := range []job.Spec{functions.MailDigest, functions.OrdersExport} {
		if text, err := os.ReadFile(spec.Name + "/job.json"); err != nil || strings.TrimSpace(string(text)) != describe.WriteSpec(spec) {
			t.Errorf("%s/job.json is %s, %v, want %s", spec.Name, text, err, describe.WriteSpec(spec))
		}
	}
}

func TestJobsReturnsACopy(t *testing.T) {
	functions.Jobs()[0].Name = "changed"
	if got := functions.Jobs()[0].Name; got == "changed" {
		t.Errorf("Jobs returned the slice that the caller modified: %q", got)
	}
}
