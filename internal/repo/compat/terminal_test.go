//go:build compat

package compat

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
)

// terminal records the CLI's commands and their output.
type terminal struct {
	Commands map[string]command `json:"commands"`
	Outputs  map[string]outputs `json:"answers"` // keyed by scenario
}

// outputs holds the commands' --json output for one table snapshot.
type outputs struct {
	Items   []json.RawMessage `json:"items"`
	Results map[string]any    `json:"told"` // per command line: the output's value types, or the variables that it sets
}

// lines are the command lines to run, in order.
var lines = []string{
	"pause report --reason moving", "status report", "why report", "resume report", "stop report --yes", "release report --reason gone --yes",
	"exec report --tick 2026-12-01T02:00:00Z -- env",
}

func writeTerminal(t *testing.T) terminal {
	t.Helper()
	program := build(t)
	all := terminal{Commands: writeCommands(t, program), Outputs: map[string]outputs{}}
	for _, scenario := range []string{"completed", "died while a tick waits"} {
		var a outputs
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			scenarios[scenario](w)
			if w.left == nil {
				w.takeSnapshot()
			}
			a.Items = w.left.Items
		})
		a.Results = a.runCommands(t, program)
		all.Outputs[scenario] = a
	}
	open := outputs{Items: interruptions[openPartitions].record(t).Items}
	open.Results = open.runCommands(t, program)
	all.Outputs[openPartitions] = open
	return all
}

func readTerminal(t *testing.T, recorded terminal) {
	t.Helper()
	program := build(t)
	readCommands(t, program, recorded.Commands)
	for scenario, a := range recorded.Outputs {
		for _, problem := range regressions(scenario, plain(t, a.Results), plain(t, a.runCommands(t, program))) {
			t.Error(problem)
		}
	}
}

var solotickVariable = regexp.MustCompile(`(?m)^(SOLOTICK_\w+)=`)

// runCommands runs all command lines against the snapshot.
func (a outputs) runCommands(t *testing.T, program string) map[string]any {
	t.Helper()
	w := newWorld(t)
	w.restore(a.Items)
	server := httptest.NewServer(w.db)
	defer server.Close()
	results := map[string]any{}
	for _, line := range lines {
		out, code := solotick(t, program, []string{"DYNAMODB_ENDPOINT=" + server.URL}, append([]string{"--table", locks, "--json"}, strings.Fields(line)...)...)
		output := map[string]any{"code": code}
		var value any
		if err := json.Unmarshal([]byte(out), &value); err == nil {
			output["json"] = kinds(value)
		}
		for _, variable := range solotickVariable.FindAllStringSubmatch(out, -1) {
			output[variable[1]] = "set"
		}
		results[line] = output
	}
	return results
}

// kinds replaces each scalar in the decoded JSON v with its type. It deletes the optional fields
// that hold advice for the operator, such as "next" and "notes".
func kinds(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for _, advice := range []string{"next", "command", "notes", "also"} {
			delete(v, advice)
		}
		for key := range v {
			v[key] = kinds(v[key])
		}
		return v
	case []any:
		for i := range v {
			v[i] = kinds(v[i])
		}
		return v
	default:
		return "a " + reflect.TypeOf(v).String()
	}
}

// build compiles the current CLI and returns its path.
func build(t *testing.T) string {
	t.Helper()
	program, err := buildOnce()
	if err != nil {
		t.Fatal(err)
	}
	return program
}

var buildOnce = sync.OnceValues(func() (string, error) {
	// With a constant path, Go does not link an unchanged CLI again.
	program, err := filepath.Abs(filepath.Join(repository, "build", "compat", "solotick"))
	if err != nil {
		return "", err
	}

	if out, err := exec.CommandContext(context.Background(), "go", "build", "-o", program, root+"/cmd/solotick").CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the CLI: %w\n%s", err, out)
	}
	return program, nil
})

// solotick runs the CLI, isolated from the user's configuration.
func solotick(t *testing.T, program string, env []string, args ...string) (out string, code int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Env = append([]string{
		"PATH=" + os.Getenv("PATH"), "USER=jane", "AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null",
		"AWS_EC2_METADATA_DISABLED=true", "AWS_REGION=eu-central-1", "AWS_ACCESS_KEY_ID=local", "AWS_SECRET_ACCESS_KEY=local",
	}, env...)
	response, err := cmd.Output()
	if _, ended := errors.AsType[*exec.ExitError](err); err != nil && !ended {
		t.Fatal(err)
	}
	return string(response), cmd.ProcessState.ExitCode()
}
