//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/functions"
)

// The test pauses, resumes and runs a job, then reads its history.
func TestOperatorCommands(t *testing.T) {
	job, tick := functions.OrderSweeper.Name, newTick().Format(time.RFC3339)
	for _, step := range []struct {
		args string
		code int
		want string
	}{
		{"status", 0, functions.NightlyReport.Name},
		{"pause " + job + " --reason moving --yes", 0, job + " is paused"},
		{"run " + job + " --tick " + tick + " --yes", 1, "(moving). Resume"},
		{"status " + job, 0, "moving"},
		{"resume " + job + " --yes", 0, job + " is resumed"},
		{"run " + job + " --tick " + tick + " --yes", 0, "was completed"},
		{"run " + job + " --tick " + tick + " --yes", 1, "already completed"},
		{"why " + job, 0, "Nothing to do"},
		{"run nothing --yes", 2, `has no job "nothing"`},
	} {
		output, code := solotick(t, step.args)
		t.Logf("$ solotick %s\n%s", step.args, output)
		if code != step.code || !strings.Contains(output, step.want) {
			t.Errorf("exit code %d, want %d and %q", code, step.code, step.want)
		}
	}
	eventually(t, func() string {
		output, _ := solotick(t, "history "+job+" --from "+tick)
		for _, entry := range []string{"pause ", "paused ", "resume ", "completed ", "duplicate ", "operator: run "} {
			if !strings.Contains(output, entry) {
				return fmt.Sprintf("%sis not in the history:\n%s", entry, output)
			}
		}
		t.Logf("$ solotick history\n%s", output)
		if output, _ = solotick(t, "why "+job+" --at "+tick); !strings.Contains(output, " ran it manually at ") {
			t.Errorf("why does not name who ran it:\n%s", output)
		}
		return ""
	})
}

// solotick runs the command on the deployed stack.
func solotick(t *testing.T, args string) (output string, code int) {
	t.Helper()
	c := exec.CommandContext(t.Context(), root+"/dist/solotick", strings.Fields(args)...)
	c.Env = append(os.Environ(), "SOLOTICK_STACK="+stackName)
	out, err := c.CombinedOutput()
	if c.ProcessState == nil {
		t.Fatal(err)
	}
	return string(out), c.ProcessState.ExitCode()
}
