//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/repo/readme"
	"github.com/solotick/solotick/lockkit/singleton"
)

const (
	frontPage   = root + "/README.md"
	lockGuide   = root + "/docs/lock.md"
	deployGuide = root + "/docs/deploy.md"
)

// The guides' samples build in a new module outside the clone, and run with only the permissions
// that their stacks grant. Both stacks are in one app, because linking the CDK is slow.
func TestGuideProject(t *testing.T) {
	project := synthesizeGuides(t)

	t.Run("job in an existing app", func(t *testing.T) { checkGuideJob(t, project) })
	t.Run("lock per customer", func(t *testing.T) {
		credit := checkGuideFunction(t, project)
		checkLockPrefix(t, project, credit)
	})
	t.Run("local function", func(t *testing.T) { checkLocalFunction(t, project) })
}

// checkLocalFunction runs the lock guide's function without a deployment.
func checkLocalFunction(t *testing.T, project string) {
	t.Helper()
	tools := strings.NewReplacer(
		"npx aws-cdk", "CDK_DISABLE_CLI_TELEMETRY=true CDK_NOTICES=false CLONE/node_modules/.bin/cdk",
		"solotick invoke", "DYNAMODB_ENDPOINT= CLONE/dist/solotick invoke",
	)
	commands := tools.Replace(readme.Block(t, root+"/docs/local.md", "commands: local function"))

	// Capture only the last command, because the CDK logs to standard output if CI is set.
	runScript(t, project, strings.TrimSpace(commands)+" >response")

	printed, err := os.ReadFile(filepath.Join(project, "response"))
	noError(t, err)
	if got := strings.TrimSpace(string(printed)); got != "5" {
		t.Errorf("invoke printed %q, want 5", got)
	}
}

func checkGuideJob(t *testing.T, project string) {
	t.Helper()
	const name = "refill"
	deployGuideStack(t, project, "billing")
	cfg, err := emulator()
	noError(t, err)
	d, err := findStack(t.Context(), cfg, "billing")
	noError(t, err)

	table := d.configuration(t, name).Environment.Variables["SHOP_TABLE"]
	credits := func() string {
		number, ok := storedItem(t, table, "quota")["credits"].(*types.AttributeValueMemberN)
		if !ok {
			t.Fatal("the job wrote no credits")
		}
		return number.Value
	}

	tick := d.fire(t, name)
	d.completed(t, name, tick)
	if got := credits(); got != "100" {
		t.Errorf("the job left %s credits, want 100", got)
	}

	// A second reset is visible only after credits were spent.
	_, err = deployed.db.PutItem(t.Context(), &dynamodb.PutItemInput{TableName: &table, Item: map[string]types.AttributeValue{
		"pk": &types.AttributeValueMemberS{Value: "quota"}, "credits": &types.AttributeValueMemberN{Value: "7"},
	}})
	noError(t, err)
	if r, failure := d.invoke(t, d.job(t, name).Function, delivery(tick)); r.Outcome != singleton.Duplicate {
		t.Errorf("%+v %s: want a duplicate", r, failure)
	}
	if after := credits(); after != "7" {
		t.Errorf("the duplicate changed the credits from 7 to %s", after)
	}

	eventually(t, func() string {
		if output, _ := solotick(t, "--stack billing history "+name); !strings.Contains(output, "completed") {
			return "the history has no completed run:\n" + output
		}
		return ""
	})
}

// checkGuideFunction deploys and invokes the lock guide's function, and returns its name.
func checkGuideFunction(t *testing.T, project string) string {
	t.Helper()
	credit := deployGuideStack(t, project, "shop")["AWS::Lambda::Function"]

	for _, want := range []string{"5", "10"} {
		if got := response(t, credit, `{"customer": "ada", "amount": 5}`); got != want {
			t.Errorf("balance = %s, want %s", got, want)
		}
	}
	if output, _ := solotick(t, "--stack shop status"); !strings.Contains(output, "NewManifest") {
		t.Errorf("status does not name the fix for a stack without a manifest:\n%s", output)
	}
	return credit
}

// checkLockPrefix replaces the function's code with a copy that adds no prefix to the lock's name.
func checkLockPrefix(t *testing.T, project, function string) {
	t.Helper()
	code, err := zipped(filepath.Join(project, "dist", "anylock"))
	noError(t, err)
	updated, err := deployed.functions.UpdateFunctionCode(t.Context(), &lambda.UpdateFunctionCodeInput{FunctionName: &function, ZipFile: code})
	noError(t, err)

	for lock, allowed := range map[string]bool{"customer/bob": true, "customer-report": false, "old/customer/bob": false} {
		got := response(t, function, fmt.Sprintf(`{"customer": %q}`, lock))
		denied := strings.Contains(got, "AccessDenied") && strings.Contains(got, "dynamodb:UpdateItem")
		if denied == allowed {
			t.Errorf("lock %s: denied = %t: %s", lock, denied, got)
		}

		written := storedItem(t, updated.Environment.Variables["SHOP_TABLE"], "BALANCE#"+lock) != nil
		if written != allowed {
			t.Errorf("lock %s: written = %t: %s", lock, written, got)
		}
	}
}

// synthesizeGuides follows the guides up to their CDK commands, and returns the project's directory.
func synthesizeGuides(t *testing.T) string {
	t.Helper()
	parent := t.TempDir()
	project := filepath.Join(parent, "shop")
	runScript(t, parent, readme.Block(t, lockGuide, "commands: module"))
	runScript(t, project, readme.Block(t, deployGuide, "commands: library from clone"))
	runScript(t, project, readme.Block(t, deployGuide, "commands: constructs from clone"))

	electionSetup := readme.Commands(t, root+"/docs/election.md", "module")
	runScript(t, project, electionSetup[len(electionSetup)-1]) // copies the sample; the module exists already

	for path, source := range guideFiles(t) {
		file := filepath.Join(project, path)
		noError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		noError(t, os.WriteFile(file, []byte(source), 0o600))
	}

	beforeCDK, _, _ := strings.Cut(readme.Block(t, lockGuide, "commands: deploy"), "\nnpx ")
	runScript(t, project, beforeCDK)
	runScript(t, project, "CGO_ENABLED=0 go build -trimpath -ldflags='-s -w' -o dist/anylock/bootstrap ./anylock")
	runScript(t, project, "go build ./localdb ./sweeper") // package readme runs these programs
	runScript(t, project, "CDK_OUTDIR=cdk.out go run ./infra")
	return project
}

// guideFiles returns the project's source files by path.
func guideFiles(t *testing.T) map[string]string {
	t.Helper()
	const testdata = "infra/e2e/testdata/shop/"
	files := map[string]string{
		"infra/billing.go": string(read(t, testdata+"infra/billing.go")),
	}
	for page, paths := range map[string][]string{
		frontPage:   {"refill/main.go"},
		deployGuide: {"jobs/jobs.go", "infra/jobs.go"},
		lockGuide:   {"infra/main.go"},
	} {
		for _, path := range paths {
			files[path] = readme.Block(t, page, "file: "+path)
		}
	}

	files["anylock/main.go"] = strings.Replace(string(read(t, "examples/go-job/credit/main.go")), `"customer/"+`, "", 1)

	// The deployment guide describes these edits in its text.
	_, settings, _ := strings.Cut(files["jobs/jobs.go"], "var Refill = ")
	shareSettings := strings.NewReplacer(settings, "jobs.Refill", "github.com/solotick/solotick/lockkit/singleton/job", "shop/jobs")
	files["refill/main.go"] = shareSettings.Replace(files["refill/main.go"])
	files["infra/main.go"] = strings.Replace(files["infra/main.go"], "app.Synth(", "addBilling(app)\napp.Synth(", 1)

	if runtime.GOARCH == "amd64" { // the emulator runs functions on the local architecture
		const hosting = "Hosting: cdk.Hosting{Architecture: awslambda.Architecture_X86_64()},\n"
		forX86 := strings.NewReplacer("Entry:", hosting+"Entry:", "import (", `import ("github.com/aws/aws-cdk-go/awscdk/v2/awslambda"`)
		for _, path := range []string{"infra/main.go", "infra/jobs.go"} {
			files[path] = forX86.Replace(files[path])
		}
	}
	return files
}

// runScript runs a guide's commands.
func runScript(t *testing.T, dir, script string) {
	t.Helper()
	clone, err := filepath.Abs(root)
	noError(t, err)
	script = strings.ReplaceAll(script, "CLONE", shell.Line(clone))

	began := time.Now()
	bash := exec.CommandContext(t.Context(), "bash", "-ec", script)
	bash.Dir = dir
	if out, err := bash.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	t.Logf("%s (%.1fs)", script, time.Since(began).Seconds())
}

// deployGuideStack deploys a stack of the project, and returns the name of one resource of each type.
func deployGuideStack(t *testing.T, project, stack string) map[string]string {
	t.Helper()
	cfg, err := emulator()
	noError(t, err)
	template, err := upload(t.Context(), cfg, filepath.Join(project, "cdk.out"), stack)
	noError(t, err)
	_, err = createStack(t.Context(), cfg, &cloudformation.CreateStackInput{StackName: &stack, TemplateURL: &template})
	noError(t, err)

	out, err := cloudformation.NewFromConfig(cfg).DescribeStackResources(t.Context(), &cloudformation.DescribeStackResourcesInput{StackName: &stack})
	noError(t, err)
	names := map[string]string{}
	for _, r := range out.StackResources {
		names[*r.ResourceType] = *r.PhysicalResourceId
	}
	return names
}

// response invokes a function, and returns its result or its error as JSON.
func response(t *testing.T, function, event string) string {
	t.Helper()
	out, err := deployed.functions.Invoke(t.Context(), &lambda.InvokeInput{FunctionName: &function, Payload: []byte(event)})
	noError(t, err)
	return strings.TrimSpace(string(out.Payload))
}

// storedItem returns an item of a table with the key pk, or nil if there is none.
func storedItem(t *testing.T, table, key string) map[string]types.AttributeValue {
	t.Helper()
	out, err := deployed.db.GetItem(t.Context(), &dynamodb.GetItemInput{
		TableName: &table,
		Key:       map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: key}},
	})
	noError(t, err)
	return out.Item
}
