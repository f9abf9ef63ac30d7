package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// TestMain stops jsii's Node.js process, which would otherwise outlive the tests.
func TestMain(m *testing.M) {
	code := m.Run()
	jsii.Close()
	os.Exit(code)
}

// Two different placeholder specs must produce the same template. A difference means that a
// construct computed a value from a placeholder. render cannot replace such a value with a
// parameter, so it would be wrong for the user's settings.
func TestTemplateIsIndependentOfPlaceholders(t *testing.T) {
	template, err := render(placeholder)
	if err != nil {
		t.Fatal(err)
	}
	other, err := render(job.Spec{
		Name: jobName, Schedule: "cron(17 3 * * ? *)", TimeZone: "Asia/Kathmandu", Policy: job.SkipAtOnce,
		Lease: 71 * time.Second, Timeout: 613 * time.Second, Retries: 1, MaxAge: 7013 * time.Second,
	})
	if err != nil {
		t.Fatal(err)
	}
	a, b := strings.Split(string(template), "\n"), strings.Split(string(other), "\n")
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			t.Fatalf("line %d depends on the placeholder:\n%s\n%s", i+1, a[i], b[i])
		}
	}
	if len(a) != len(b) {
		t.Errorf("got templates of %d and %d lines, want equal lengths", len(a), len(b))
	}
}

// CloudFormation accepts up to 51,200 bytes without a bucket. The template must also work in
// an account that is not bootstrapped for the CDK.
func TestTemplateDeploysFromFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "template.json")
	if err := run([]string{file}); err != nil {
		t.Fatal(err)
	}
	template, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if len(template) > 51200 || strings.Contains(string(template), "cdk-") {
		t.Errorf("the template is too large (%d bytes) or requires CDK bootstrap resources", len(template))
	}
	var parts struct {
		Resources  map[string]struct{ Type, Condition string }
		Parameters map[string]parameter
	}
	if err := json.Unmarshal(template, &parts); err != nil {
		t.Fatal(err)
	}
	// The observer, its alarms and the layer must be created only if the CodeBucket parameter is
	// set.
	for id, r := range parts.Resources {
		wantsCode := strings.HasPrefix(id, "Observer") || r.Type == "AWS::Lambda::LayerVersion" ||
			r.Type == "AWS::CloudWatch::Alarm" && (strings.Contains(id, "observer") || strings.Contains(id, "history") || strings.Contains(id, "overdue"))
		if (r.Condition == withCode) != wantsCode {
			t.Errorf("%s: got condition %q, want %s: %t", id, r.Condition, withCode, wantsCode)
		}
	}
	compareWithDocs(t, parts.Parameters)
	if err := run(nil); err == nil || !strings.Contains(err.Error(), "FILE") {
		t.Errorf("run(nil) = %v, want a usage error", err)
	}
}

type parameter struct{ Default any }

// compareWithDocs checks the parameter table and Terraform example in docs/template.md.
func compareWithDocs(t *testing.T, parameters map[string]parameter) {
	t.Helper()
	manual, err := os.ReadFile("../../docs/template.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(manual), "<!-- compared with the template by infra/template -->")
	_, rest, _ = strings.Cut(rest, "  parameters = {\n")
	example, _, found := strings.Cut(rest, "\n  }")
	if !found {
		t.Fatal("docs/template.md has no example for Terraform")
	}
	given := map[string]bool{}
	for line := range strings.Lines(example) {
		name, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		given[name] = true
		if _, ok := parameters[name]; !ok {
			t.Errorf("the Terraform example sets unknown parameter %s", name)
		}
	}
	for name, p := range parameters {
		row := fmt.Sprintf("| `%s` | required |", name)
		switch {
		case p.Default == "":
			row = fmt.Sprintf("| `%s` | |", name)
		case p.Default != nil:
			row = fmt.Sprintf("| `%s` | `%v` |", name, p.Default)
		case !given[name]:
			t.Errorf("the Terraform example omits required parameter %s", name)
		}
		if !strings.Contains(string(manual), row) {
			t.Errorf("docs/template.md has no row that begins with %s", row)
		}
	}
}
