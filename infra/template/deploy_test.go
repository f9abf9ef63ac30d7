package main

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestTemplateMeetsDeploymentRules(t *testing.T) {
	raw, err := render(placeholder)
	if err != nil {
		t.Fatal(err)
	}
	var template struct {
		Parameters map[string]struct{ AllowedPattern string }
		Resources  map[string]struct {
			DependsOn  []string
			Properties map[string]any
		}
	}
	if err := json.Unmarshal(raw, &template); err != nil {
		t.Fatal(err)
	}
	id := func(prefix string) string {
		for id := range template.Resources {
			if strings.HasPrefix(id, prefix) && len(id) <= len(prefix)+8 { // the CDK appends a hash
				return id
			}
		}
		t.Fatalf("no resource %s", prefix)
		return ""
	}
	rolePolicy, invokeConfig := id("FunctionRoleDefaultPolicy"), id("FunctionEventInvokeConfig")

	// Creation order matters in three places. The role's policy precedes the failure destination,
	// because Lambda checks that the role can write there. The schedule follows both, because it
	// can fire immediately. The table follows a metric filter whose creation can fail, because a
	// rollback would not delete the table.
	for resource, dependency := range map[string]string{invokeConfig: rolePolicy, id("JobSchedule"): invokeConfig, id("LocksTable"): id("JobRuns")} {
		if !slices.Contains(template.Resources[resource].DependsOn, dependency) {
			t.Errorf("%s does not depend on %s", resource, dependency)
		}
	}

	// Two stacks cannot own the same inline policy name on a shared role.
	name := fmt.Sprint(template.Resources[rolePolicy].Properties["PolicyName"])
	if !strings.Contains(name, "${AWS::StackName}") || !strings.Contains(name, "${AWS::Region}") {
		t.Errorf("policy name %s is not unique per stack and Region", name)
	}

	// The Event pattern must exclude double braces, which Parameter Store rejects. Node.js
	// evaluates the pattern because Go's regexp has no lookahead.
	const script = `process.argv.slice(2).map(s => RegExp("^" + process.argv[1] + "$").test(s)).join()`
	out, err := exec.CommandContext(t.Context(), "node", "-p", script, template.Parameters[event].AllowedPattern, "", `"a": {"b": {"c": 1}}`, `"a": "{{date}}"`).Output()
	if err != nil || string(out) != "true,true,false\n" {
		t.Errorf("Event pattern: got matches %q, %v; want true,true,false", out, err)
	}
}
