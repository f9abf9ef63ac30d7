//go:build adoption

package adoption

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/solotick/solotick/internal/repo/readme"
	"github.com/solotick/solotick/lockkit/locktest"
)

// awsCLI keeps the AWS CLI on the emulator, even if its version ignores AWS_ENDPOINT_URL.
const awsCLI = `aws() { command aws --endpoint-url "$AWS_ENDPOINT_URL" "$@"; }` + "\n"

// newReader returns an account whose directory is empty, and whose PATH has the CLI and the tools of
// the manual's samples.
func newReader(t *testing.T) account {
	t.Helper()
	a, bin := newAccount(t), t.TempDir()
	a.check(os.Symlink(a.cli, filepath.Join(bin, "solotick")))
	tools := filepath.Join(os.Getenv("DEPLOY_TOOLS"), "shell", "bin")
	t.Setenv("PATH", strings.Join([]string{bin, filepath.Dir(os.Getenv("PYTHON")), tools, os.Getenv("PATH")}, ":"))
	return a
}

// shell runs a script in the account's directory, and returns its standard output.
func (a account) shell(script string) string {
	a.Helper()
	cmd := exec.CommandContext(a.Context(), "bash", "-eo", "pipefail", "-c", awsCLI+script)
	cmd.Dir, cmd.Stderr = a.dir, a.Output()
	out, err := cmd.Output()
	a.Logf("$ %s\n%s", script, out)
	a.check(err)
	return strings.TrimSpace(string(out))
}

// wantShell checks the output of a script.
func (a account) wantShell(script, want string) {
	a.Helper()
	if got := a.shell(script); got != want {
		a.Errorf("%s: got %q, want %q", script, got, want)
	}
}

// sample returns a block of a page in docs. The edits are pairs of a placeholder and its value.
func (a account) sample(page, label string, edits ...string) string {
	a.Helper()
	return strings.NewReplacer(edits...).Replace(readme.Block(a, "../../docs/"+page, label))
}

func (a account) writeFile(name, text string) {
	a.Helper()
	path := filepath.Join(a.dir, name)
	a.check(os.MkdirAll(filepath.Dir(path), 0o700))
	a.check(os.WriteFile(path, []byte(text+"\n"), 0o600))
}

// TestManualSamples runs the samples that use the AWS CLI or the Java SDK.
func TestManualSamples(t *testing.T) {
	a := newReader(t)
	stack := a.install()
	a.createBilling(stack.Layer)
	_, err := iam.NewFromConfig(a.cfg).AttachRolePolicy(t.Context(), &iam.AttachRolePolicyInput{RoleName: aws.String("billing"), PolicyArn: &stack.Policy})
	a.check(err)

	a.shell(a.sample("alerts.md", "commands: subscribe", "ARN", stack.Topic))
	a.wantShell("aws sns list-subscriptions-by-topic --topic-arn "+stack.Topic+" | jq -r '.Subscriptions[].Endpoint' | sort", "oncall@example.com\nyou@example.com")

	a.enableTriggers()
	a.raiseTokens()
	a.check(locktest.CreateTable(t.Context(), dynamodb.NewFromConfig(a.cfg), "reports", "id", ""))
	a.commitFromJava()

	a.shell(a.sample("repairs.md", "commands: bypass", "FUNCTION", "billing"))
	a.wantShell("aws lambda get-function-configuration --function-name billing | jq -r '.Environment.Variables | keys[]'", "SOLOTICK_INPUTS")
}

func (a account) enableTriggers() {
	a.Helper()
	const schedule = "aws scheduler get-schedule --name purge | jq -S 'del(.Arn, .CreationDate, .LastModificationDate)'"
	enabled := a.shell(schedule)
	a.shell("aws events disable-rule --name yearly")
	a.shell(schedule + ` | jq '.State = "DISABLED"' >off.json; aws scheduler update-schedule --cli-input-json file://off.json`)
	a.wantShell(schedule+" | jq -r .State", "DISABLED")

	a.shell(a.sample("operations.md", "commands: enable", "RULE", "yearly", "SCHEDULE", "purge"))
	a.wantShell("aws events describe-rule --name yearly | jq -r .State", "ENABLED")
	a.wantShell(schedule, enabled)
}

func (a account) raiseTokens() {
	a.Helper()
	a.want(0, "run billing --yes")
	a.shell(`aws dynamodb scan --table-name solotick | jq -c '.Items[] | select(.fence) | .fence.N = "1"' |
		while read -r item; do aws dynamodb put-item --table-name solotick --item "$item" </dev/null; done`)
	before := time.Now().Truncate(time.Second).UnixMilli()
	a.shell(a.sample("repairs.md", "commands: raise tokens", "TABLE", "solotick"))
	raised := `aws dynamodb scan --table-name solotick | jq '[.Items[] | select((.pk.S | contains(":billing#")) and .fence) | .fence.N | tonumber >= ` + strconv.FormatInt(before, 10) + `]' -c`
	a.wantShell(raised, "[true,true]")
	a.want(0, "run billing --yes")
}

const javaProgram = `import java.net.URI;
import java.util.Map;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

class Commit {
  public static void main(String[] args) {
    var report = Map.of("id", AttributeValue.fromS("daily"));
SAMPLE
    System.exit(3); // the commit has already completed the tick
  }
}`

func (a account) commitFromJava() {
	a.Helper()
	a.writeFile("Commit.java", strings.Replace(javaProgram, "SAMPLE", a.sample("languages.md", "file: Commit.java"), 1))
	a.shell(`solotick --table solotick exec report --tick 2020-01-01T02:00:00Z -- java -cp "$DEPLOY_TOOLS/java-sdk/lib/*" Commit.java || true`)
	a.wantShell("aws dynamodb scan --table-name reports | jq -r '.Items[].id.S'", "daily")
	a.wantShell("solotick --table solotick status report --json | jq -r '.jobs[0].done_tick'", "2020-01-01T02:00:00Z")
}

// useLocalEmulator removes the account's variables, because the reader of a local guide has none.
func (a account) useLocalEmulator() {
	a.Helper()
	a.Setenv("DYNAMODB_ENDPOINT", "")
	a.Setenv("XDG_CACHE_HOME", a.TempDir())
}

// TestManualLostTickExercise takes several minutes, because the exercise runs in real time.
func TestManualLostTickExercise(t *testing.T) {
	a := newReader(t)
	a.useLocalEmulator()
	const page = "first-function.md"
	a.writeFile("template.yaml", a.sample(page, "file: template.yaml", "cron(0 2 * * ? *)", "rate(1 minute)"))
	a.writeFile("src/app.py", a.sample(page, "file: src/app.py"))
	a.writeFile("exercise", a.sample(page, "commands: lose ticks", "ADDRESS", "$AWS_ENDPOINT_URL")+`
sleep 300
solotick why export >before || true
solotick history export >&2
cat before >&2
grep -E '^ *solotick .*run export' before | sed 's/$/ --yes/' >reruns
bash -e reruns >&2
solotick why export >after
cat after >&2`)
	a.shell("solotick up --listen 127.0.0.1:0 -- bash -e exercise")
	if before := read(t, a.dir, "before"); !strings.Contains(before, "missed") || read(t, a.dir, "reruns") == "" {
		t.Errorf("why lists no missed ticks or no command:\n%s", before)
	}
	if after := read(t, a.dir, "after"); strings.Contains(after, "missed") {
		t.Errorf("ticks are still missed after the rerun:\n%s", after)
	}
}
