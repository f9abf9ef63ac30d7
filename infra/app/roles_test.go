package app_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "regenerate testdata/permissions.txt")

// The golden file has one line per statement. Review any change as a permissions change.
func TestRolePermissions(t *testing.T) {
	const table = "infra/app/testdata/permissions.txt"
	var lines []string
	for _, r := range resources(t, devTemplate(t)) {
		switch r.Type {
		case "AWS::IAM::Role":
			if r.Properties["ManagedPolicyArns"] != nil || r.Properties["Policies"] != nil {
				t.Errorf("a role has managed or inline policies, which the golden file does not cover: %v", r.Properties)
			}
		case "AWS::IAM::Policy", "AWS::IAM::ManagedPolicy":
			statements, _ := r.Properties["PolicyDocument"].(map[string]any)["Statement"].([]any)
			for _, s := range statements {
				lines = append(lines, fmt.Sprintf("%s %s", compact(t, r.Properties["Roles"]), compact(t, s)))
				checkLockStatement(t, lines[len(lines)-1])
			}
		}
	}
	slices.Sort(lines)
	got := strings.Join(lines, "\n") + "\n"
	if *update {
		if err := os.WriteFile(table, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(table)
	if err != nil || got != string(want) {
		t.Errorf("role permissions:\n%s\ndiffer from the golden file (%v); to update it, run\n\tgo -C infra test ./app -run TestRolePermissions -update", got, err)
	}
}

// checkLockStatement requires lock table permissions to be limited by key. The Null condition
// excludes requests without keys, such as Scan.
func checkLockStatement(t *testing.T, statement string) {
	t.Helper()
	if strings.Contains(statement, `["LocksTable`) && (!strings.Contains(statement, `"dynamodb:LeadingKeys":["`) && !strings.Contains(statement, `"dynamodb:LeadingKeys":"`) ||
		!strings.Contains(statement, `"Null":{"dynamodb:LeadingKeys":"false"}`)) {
		t.Errorf("a role can access every lock: %s", statement)
	}
}

func compact(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
