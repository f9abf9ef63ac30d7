//go:build e2e_cdk

package e2e

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/solotick/solotick/functions"
	"github.com/solotick/solotick/internal/repo/readme"
)

// The test deploys the stack to a new account with the README's commands, then updates and destroys it.
func TestCDKLifecycle(t *testing.T) {
	cfg, err := emulator()
	if err != nil {
		t.Fatal(err)
	}
	sweeper, refresh := functions.OrderSweeper.Name, functions.CacheRefresh.Name

	for _, command := range readme.Commands(t, root+"/README.md", "sample stack") {
		if command != "npm ci" { // make has already run it
			words := strings.Fields(command)
			run(t, words[0], words[1:]...)
		}
	}
	before, err := find(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}

	checkProdWithoutEmail(t)

	// Simulate a stale build with the wrong executable. The deployment must rebuild it.
	programs := filepath.Join(root, "dist", "lambda")
	stale, err := os.ReadFile(filepath.Join(programs, "observer", "bootstrap"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(programs, sweeper, "bootstrap"), stale, 0o755); err != nil {
		t.Fatal(err)
	}
	built := *before.configuration(t, sweeper).CodeSha256
	run(t, "make", "deploy", "ARGS=-c cacheSource=http://127.0.0.1:1/source -c cacheTarget=http://127.0.0.1:1/target")
	after, err := find(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if got := *after.configuration(t, sweeper).CodeSha256; got != built {
		t.Errorf("the code of %s went from %s to %s: something stale was deployed", sweeper, built, got)
	}
	if got := after.configuration(t, refresh).Environment.Variables["SOLOTICK_CACHE_SOURCE"]; got != "http://127.0.0.1:1/source" {
		t.Errorf("the source of %s is %q: the change was not deployed", refresh, got)
	}
	if before.manifest.Table != after.manifest.Table {
		t.Errorf("the lock table went from %v to %v", before.manifest.Table, after.manifest.Table)
	}

	run(t, "make", "destroy", "ARGS=--force")
	function := after.job(t, sweeper).Function
	_, err = after.functions.GetFunction(t.Context(), &lambda.GetFunctionInput{FunctionName: &function})
	if _, gone := errors.AsType[*types.ResourceNotFoundException](err); !gone {
		t.Errorf("%s is still there: %v", function, err)
	}
}

// checkProdWithoutEmail checks that a missing subscriber blocks only the commands that use the template.
func checkProdWithoutEmail(t *testing.T) {
	t.Helper()
	prod := []string{"--app", "dist/infra", "--build", "exit 0", "--output", t.TempDir(), "-c", "stage=prod", "-c", "alertEmail="}

	out, err := inRoot(t, "npx", append([]string{"cdk", "deploy"}, prod...)...).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "set alertEmail") {
		t.Errorf("deploy: got %v, want an error that asks for alertEmail\n%s", err, out)
	}

	for _, command := range []string{"cdk ls", "cdk bootstrap", "cdk destroy --force"} {
		run(t, "npx", append(strings.Fields(command), prod...)...)
	}
}

// inRoot returns a command that runs in the root of the repository.
func inRoot(t *testing.T, name string, args ...string) *exec.Cmd {
	t.Helper()
	c := exec.CommandContext(t.Context(), name, args...)
	c.Dir = root
	c.Env = append(os.Environ(), "CDK_DISABLE_CLI_TELEMETRY=true", "CDK_REQUIRE_APPROVAL=never")
	return c
}

// run runs a command that must succeed.
func run(t *testing.T, name string, args ...string) {
	t.Helper()
	began := time.Now()
	out, err := inRoot(t, name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
	t.Logf("%s %s: %.1fs", name, strings.Join(args, " "), time.Since(began).Seconds())
}
