//go:build integration

package integration

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The CLI works against any DynamoDB endpoint, without a stack or an AWS account.
func TestCommandsWithoutStack(t *testing.T) {
	url := endpoint(t)
	table, program := newTable(t, url), filepath.Join(t.TempDir(), "solotick")
	if out, err := exec.CommandContext(t.Context(), "go", "-C", "..", "build", "-o", program, "./cmd/solotick").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, c := range []struct{ args, message string }{
		{"status backup", "no lock has this name"},
		{"exec backup -- printenv SOLOTICK_TOKEN", "1"},
		{"pause backup --reason moving", "is paused"},
		{"exec backup -- echo no", "was not run because "},
		{"why backup", "is paused"},
		{"resume backup", "is resumed"},
		{"exec backup --tick 2026-12-01T02:00:00Z -- echo once", "once"},
		{"exec backup --tick 2026-12-01T02:00:00Z -- echo twice", "already completed"},
		{"why backup --at 2026-12-01T02:00:00Z", "was completed"},
		{"status backup", "idle"},
	} {
		cmd := exec.CommandContext(t.Context(), program, append([]string{"--table", table}, strings.Fields(c.args)...)...)
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "DYNAMODB_ENDPOINT=" + url, "AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null"}
		out, _ := cmd.CombinedOutput() // some commands fail on purpose; the output is checked below
		if !strings.Contains(string(out), c.message) {
			t.Errorf("solotick %s: output lacks %q:\n%s", c.args, c.message, out)
		}
	}
}
