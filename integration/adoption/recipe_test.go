//go:build adoption

package adoption

import (
	"archive/zip"
	"bytes"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/solotick/solotick/internal/base/shell"
)

// strictMac gives a script a strict umask, and the platform for which Go builds on a Mac.
const strictMac = "umask 077; export GOOS=darwin GOARCH=arm64\n"

// TestGoJobRecipes follows the deployment guide's commands for examples/go-job.
func TestGoJobRecipes(t *testing.T) {
	a := newReader(t)
	alerts := &alertLog{queue: a.subscribe(a.install().Topic, "recipe-alerts")}
	clone, err := filepath.Abs("../..")
	a.check(err)

	a.shell(strictMac + a.sample("deploy.md", "commands: copy example", "CLONE", shell.Line(clone)))
	a.dir = filepath.Join(a.dir, "go-job")
	if runtime.GOARCH == "arm64" { // the emulator runs functions on the local architecture
		a.editFile("app.ts", "X86_64", "ARM_64")
		a.editFile("template.yaml", "x86_64", "arm64")
		a.editFile("Makefile", "amd64", "arm64")
	}

	// A tool's cache must notice an edit outside the function's directory.
	a.editFile("refill/main.go", `"context"`, `"context"; "shop/quota"`)
	a.editFile("refill/main.go", `"100"`, "quota.Credits")

	a.writeFile(".env", "PASSWORD=local")
	for _, command := range []string{"sam deploy", "sam deploy -t template.yaml", "sam package --resolve-s3", "(sam build && sam deploy)"} {
		a.wantToolError("sam", command, "does not exist") // instead of uploading the source
	}

	for _, tool := range []string{"cdk", "sam"} {
		t.Run(tool, func(t *testing.T) {
			a := account{t, a.cfg, a.cli, a.dir, a.lastTick}
			job := "go-job-" + tool + "-refill"
			a.writeQuota(`"100"`)
			redeploy := a.deployRecipe(tool)
			a.wantOnlyExecutable(job)
			table := a.shopTable(job)

			tick := pastTick(40 * time.Minute)
			try := a.sample("deploy.md", "commands: try example", "go-job-cdk-refill", job+tick)
			if out := a.shell(try); !strings.Contains(out, "completed") {
				t.Error("the tick did not complete")
			}
			a.wantNumber(table, "quota", "credits", "100")

			if tool == "sam" {
				a.wantToolError(tool, "sam deploy", "does not exist") // instead of reusing the build
			}
			a.writeQuota("misspelled")
			a.wantToolError(tool, redeploy, "undefined: misspelled")

			// The guide's last command must deploy an edit, and keep the job's lock.
			a.writeQuota(`"200"`)
			a.runTool(tool, redeploy)

			a.setCredits(table, "7") // a second reset is visible only after credits were spent
			a.want(1, "run "+job+tick+" --json", `"outcome":"duplicate"`)
			a.wantNumber(table, "quota", "credits", "7")
			a.want(0, "run "+job+pastTick(35*time.Minute), "completed")
			a.wantNumber(table, "quota", "credits", "200")

			a.want(0, "scan "+job, " job ", "once per tick", "rate(1 hour)")
			a.want(0, "status", job)
			a.want(0, "status --check "+job)

			if tool == "cdk" {
				a.wantOnlyExecutable("go-job-cdk-credit")
				a.creditConcurrently("go-job-cdk-credit", 4)
				a.wantNumber(table, "BALANCE#ada", "balance", "4")
			}

			_, err := dynamodb.NewFromConfig(a.cfg).DeleteTable(t.Context(), &dynamodb.DeleteTableInput{TableName: &table})
			a.check(err)
			a.want(1, "run "+job+pastTick(30*time.Minute), "ResourceNotFoundException")
			alerts.await(a, job+" is failing", func() {})
		})
	}
}

// pastTick returns the flag for a tick of the given age. The alert for a current tick would wait
// minutes for Lambda's retries.
func pastTick(age time.Duration) string {
	return " --tick " + time.Now().Add(-age).UTC().Format(time.RFC3339)
}

// deployRecipe runs the guide's commands for a tool, and returns the last command.
func (a account) deployRecipe(tool string) (last string) {
	a.Helper()
	// There is no terminal on which to approve the IAM changes.
	commands := a.sample("deploy.md", "commands: deploy with "+tool, "cdk deploy", "cdk deploy --strict --require-approval never")
	for command := range strings.SplitSeq(commands, "\n") {
		a.runTool(tool, command)
		last = command
	}
	return last
}

// runTool runs a line of the guide, and returns its output. All commands but npm can reach only the emulator.
func (a account) runTool(tool, command string) string {
	a.Helper()
	if strings.HasPrefix(command, "npm ") {
		return a.shell(strictMac + "npm_config_prefer_offline=true npm_config_audit=false npm_config_update_notifier=false " + command)
	}
	deploy, err := filepath.Abs("testdata/deploy")
	a.check(err)
	return a.shell(strictMac + shell.Line(deploy, tool, "sh", "-c", command))
}

// wantToolError checks that a command fails, and that its output contains want.
func (a account) wantToolError(tool, command, want string) {
	a.Helper()
	if out := a.runTool(tool, "! "+command+" 2>&1"); !strings.Contains(out, want) {
		a.Errorf("%s: got %q, want %q", command, out, want)
	}
}

// writeQuota sets the job's credits to a Go expression, in a package that the job imports.
func (a account) writeQuota(credits string) {
	a.Helper()
	a.writeFile("quota/quota.go", "package quota\n\nconst Credits = "+credits)
}

func (a account) editFile(name, from, to string) {
	a.Helper()
	text := read(a.T, a.dir, name)
	if !strings.Contains(text, from) {
		a.Fatalf("%s does not contain %q", name, from)
	}

	a.writeFile(name, strings.ReplaceAll(text, from, to))
}

// wantOnlyExecutable checks that the deployed code is one file, which all users can execute. Unlike the
// emulator, Lambda runs it as another user.
func (a account) wantOnlyExecutable(function string) {
	a.Helper()
	out, err := lambda.NewFromConfig(a.cfg).GetFunction(a.Context(), &lambda.GetFunctionInput{FunctionName: &function})
	a.check(err)
	if !strings.HasPrefix(*out.Code.Location, os.Getenv("AWS_ENDPOINT_URL")+"/") {
		a.Fatalf("the code is at %s, outside the emulator", *out.Code.Location)
	}

	request, err := http.NewRequestWithContext(a.Context(), http.MethodGet, *out.Code.Location, nil)
	a.check(err)
	response, err := http.DefaultClient.Do(request)
	a.check(err)
	defer response.Body.Close()
	code, err := io.ReadAll(response.Body)
	a.check(err)

	archive, err := zip.NewReader(bytes.NewReader(code), int64(len(code)))
	a.check(err)
	if len(archive.File) != 1 {
		a.Errorf("%s has %d files, want only bootstrap", function, len(archive.File))
	}

	info, err := fs.Stat(archive, "bootstrap")
	a.check(err)
	if info.Mode()&0o555 != 0o555 {
		a.Errorf("%s: bootstrap has the mode %s", function, info.Mode())
	}
}

func (a account) shopTable(function string) string {
	a.Helper()
	out, err := lambda.NewFromConfig(a.cfg).GetFunctionConfiguration(a.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: &function})
	a.check(err)
	return out.Environment.Variables["SHOP_TABLE"]
}

// creditConcurrently lets each caller add 1 to the same customer's balance.
func (a account) creditConcurrently(function string, callers int) {
	client := lambda.NewFromConfig(a.cfg)
	var calls sync.WaitGroup
	for range callers {
		calls.Go(func() {
			out, err := client.Invoke(a.Context(), &lambda.InvokeInput{FunctionName: &function, Payload: []byte(`{"customer": "ada", "amount": 1}`)})
			if err != nil {
				a.Error(err)
			} else if out.FunctionError != nil {
				a.Errorf("%s failed: %s", function, out.Payload)
			}
		})
	}
	calls.Wait()
}

func (a account) setCredits(table, credits string) {
	a.Helper()
	_, err := dynamodb.NewFromConfig(a.cfg).PutItem(a.Context(), &dynamodb.PutItemInput{TableName: &table, Item: map[string]types.AttributeValue{
		"pk": &types.AttributeValueMemberS{Value: "quota"}, "credits": &types.AttributeValueMemberN{Value: credits},
	}})
	a.check(err)
}

func (a account) wantNumber(table, key, attribute, want string) {
	a.Helper()
	out, err := dynamodb.NewFromConfig(a.cfg).GetItem(a.Context(), &dynamodb.GetItemInput{
		TableName: &table,
		Key:       map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: key}},
	})
	a.check(err)

	if got, ok := out.Item[attribute].(*types.AttributeValueMemberN); !ok || got.Value != want {
		a.Errorf("%s of %s: got %v, want %s", attribute, key, got, want)
	}
}
