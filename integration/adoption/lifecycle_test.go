//go:build adoption

package adoption

import (
	"bufio"
	"errors"
	"io"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
)

// TestLifecycle installs solotick, adds and removes functions, uninstalls, and then installs in other ways.
func TestLifecycle(t *testing.T) {
	a := newAccount(t)
	first := a.install()
	a.buildGoFunction()
	a.eachTool("adopted", func(a account, tool string) { a.deploy(tool, true) })

	a.deploySource("sam", a.withGo("sam", "ledger.yaml"))
	a.runLedger()
	a.want(0, "check ledger", " 0 broken")
	a.deploySource("sam", a.withGo("sam", "ledger.yaml", "after.yaml"))
	a.wantSummaryAfterLedger()

	a.solotick(2, "uninstall", "--yes")
	a.eachTool("removed", func(a account, tool string) { a.deploy(tool, false) })
	a.solotick(0, "uninstall", "--yes")
	a.wantLayerDeleted(first.Layer)

	a.wantPipelineStackManaged()
	a.installWithInterruptions()
	a.eachTool("reinstalled", func(a account, tool string) {
		a.deploy(tool, true)
		a.wantRuns("digest-"+tool, 1)
	})
}

func (a account) wantLayerDeleted(arn string) {
	a.Helper()
	if _, err := lambda.NewFromConfig(a.cfg).GetLayerVersionByArn(a.Context(), &lambda.GetLayerVersionByArnInput{Arn: &arn}); err == nil {
		a.Errorf("%s was not deleted", arn)
	}
}

// wantPipelineStackManaged deploys the installation as a pipeline would. The CLI then updates and
// deletes that stack.
func (a account) wantPipelineStackManaged() {
	a.Helper()
	a.upload(a.artifacts())
	a.solotick(0, "install", "--verify-only", "--yes", "--bucket", bucket)
	outputs := a.deployStack("solotick", read(a.T, a.dir, "solotick.template.json"), map[string]string{"CodeBucket": bucket, "ExistingTable": "true"})
	if got := a.install().Layer; got != outputs["LayerArn"] {
		a.Errorf("got the layer %s, want the pipeline's layer %s", got, outputs["LayerArn"])
	}
	a.solotick(0, "uninstall", "--yes")
}

// installWithInterruptions presses Ctrl-C once in each step, and then lets install finish.
func (a account) installWithInterruptions() installed {
	a.Helper()
	for _, step := range []string{"^Uploading", "^Deploying stack solotick-probe", "^Testing", "passed", "^Deploying stack solotick$"} {
		cmd, pattern := a.command("install", "--yes", "--email", alertEmail), regexp.MustCompile(step)
		cmd.Stderr = nil
		progress, err := cmd.StderrPipe()
		a.check(errors.Join(err, cmd.Start()))
		for lines := bufio.NewScanner(io.TeeReader(progress, a.Output())); lines.Scan(); {
			if pattern.MatchString(lines.Text()) {
				time.Sleep(50 * time.Millisecond) // lets the step's request start
				a.check(cmd.Process.Signal(os.Interrupt))
			}
		}
		if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 130 {
			a.Fatalf("interrupted at %q: got %v, want exit code 130", step, err)
		}
	}
	return a.install()
}
