//go:build adoption

package adoption

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

// account is an emulated AWS account that tests operate through the CLI.
type account struct {
	*testing.T
	cfg      aws.Config
	cli      string        // path of the solotick binary
	dir      string        // holds a project for each tool
	lastTick *atomic.Int64 // Unix time
}

func newAccount(t *testing.T) account {
	t.Helper()
	if !strings.HasPrefix(os.Getenv("AWS_ENDPOINT_URL"), "http://127.0.0.1:") || os.Getenv("AUTH") != "true" || os.Getenv("ADOPTION_TOOLS") == "" {
		t.Fatal("this test needs the emulator with IAM enforced: run make e2e-adoption")
	}
	cfg, err := config.LoadDefaultConfig(t.Context())
	a := account{t, cfg, os.Getenv("SOLOTICK_BINARY"), t.TempDir(), new(atomic.Int64)}
	a.lastTick.Store(time.Now().Add(-2 * time.Hour).Unix())
	a.check(err)
	return a
}

func TestAdoption(t *testing.T) {
	a, tools := newAccount(t), strings.Fields(os.Getenv("ADOPTION_TOOLS"))
	deployAll := func(phase string, adopt bool, runs int) {
		a.eachTool(phase, func(a account, tool string) {
			a.deploy(tool, adopt)
			a.wantRuns("digest-"+tool, runs)
		})
	}

	a.solotick(2, "install", "--email", alertEmail) // fails without --yes, because there is no terminal
	first := a.install()
	deployAll("before", false, 2)
	alerts := &alertLog{queue: a.subscribe(first.Topic, "alerts")}
	a.buildGoFunction()
	a.eachTool("adopted", func(a account, tool string) {
		a.deploySource(tool, a.withGo(tool))
		if a.wantRuns("digest-"+tool, 1); goProjects[tool] != nil {
			a.wantGoFunctionAdopted("feed-" + tool)
		}
		if tool == "sam" {
			a.sendTicks(append(longJobs(), "export-untagged")...)
			a.wantLongJobsFinished()
		}
	})
	function := "digest-" + tools[0]
	a.invoke(function, a.tick(function, "fail"), true)
	alerts.await(a, function+" is failing", func() {})
	for _, tool := range tools {
		if goProjects[tool] != nil {
			a.wantMissedTickAlert(alerts, "feed-"+tool)
		}
	}
	if slices.Contains(tools, "sam") {
		a.wantUntaggedJobReported(alerts)
		// The condition must keep the lock in a deployment.
		a.deploy("sam", true, append([]string{"Timeout: 60", "Timeout: 61"}, forSAMLocal...)...)
		a.wantRuns("digest-sam", 1)
	}

	a.solotick(2, "uninstall", "--yes")
	if updated := a.install("--email", "team@example.com"); updated != first {
		t.Errorf("a settings change replaced resources: got %+v, want %+v", updated, first)
	}
	status := a.solotick(0, "status")
	for _, tool := range tools {
		if !strings.Contains(status, "digest-"+tool) {
			t.Errorf("status omits digest-%s", tool)
		}
	}
	deployAll("removed", false, 2)

	a.solotick(0, "uninstall", "--yes")
	a.solotick(1, "uninstall", "--yes") // not installed
	a.install()
	a.invoke("solotick-observer", map[string]any{"overdue": []any{}}, false) // report the removed jobs before the next test subscribes
	lock := a.arn("lambda", "function:"+function) + "#" + a.rule(function)
	if !strings.Contains(a.solotick(0, "--table", "solotick", "history", lock), "completed") {
		t.Error("the history did not survive the reinstallation")
	}
}

func TestConditionOmitsSolotickFromSAMLocal(t *testing.T) {
	a := newAccount(t)
	load := func(edits ...string) (string, error) {
		file := filepath.Join(a.dir, projects["sam"])
		a.check(os.WriteFile(file, []byte(strings.NewReplacer(edits...).Replace(read(t, "testdata/sam", projects["sam"]))), 0o600))
		cmd := exec.CommandContext(t.Context(), filepath.Join(os.Getenv("DEPLOY_TOOLS"), "sam/venv/bin/python"), "testdata/sam_local.py", file)
		cmd.Env = append(cmd.Environ(), "HOME="+a.dir, "SAM_CLI_TELEMETRY=0", "HTTPS_PROXY="+os.Getenv("AWS_ENDPOINT_URL"))
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	if out, err := load(); err == nil || !strings.Contains(out, "Invalid Layer Arn") {
		t.Errorf("without the condition: got %v and %s, want an invalid layer", err, out)
	}
	if out, err := load(forSAMLocal...); err != nil || !strings.Contains(out, `{"layers": [], "wrapper": ""}`) {
		t.Errorf("with the condition: got %v and %s, want no layer and no wrapper", err, out)
	}
}

// eachTool runs a phase for all tools in parallel.
func (a account) eachTool(phase string, test func(a account, tool string)) {
	passed := a.Run(phase, func(t *testing.T) {
		for tool := range strings.FieldsSeq(os.Getenv("ADOPTION_TOOLS")) {
			t.Run(tool, func(t *testing.T) {
				t.Parallel()
				test(account{t, a.cfg, a.cli, a.dir, a.lastTick}, tool)
			})
		}
	})
	if !passed {
		a.FailNow()
	}
}

func (a account) check(err error) {
	a.Helper()
	if err != nil {
		a.Fatal(err)
	}
}

func (a account) arn(service, resource string) string {
	return fmt.Sprintf("arn:aws:%s:%s:000000000000:%s", service, a.cfg.Region, resource)
}

// rule returns the resource name of the rule that the function's project declares.
func (a account) rule(function string) string { return "rule/" + function }

func (a account) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(a.Context(), a.cli, args...)
	cmd.Dir, cmd.Stderr = a.dir, a.Output()
	if strings.HasSuffix(cmd.Path, "-snapshot") { // a release needs neither Go nor Node.js
		cmd.Env = append(cmd.Environ(), "PATH="+a.TempDir())
	}
	return cmd
}

// solotick runs the CLI, checks its exit code and returns its output.
func (a account) solotick(code int, args ...string) string {
	a.Helper()
	cmd := a.command(args...)
	out, err := cmd.Output()
	a.Logf("solotick %s\n%s", strings.Join(args, " "), out)
	if cmd.ProcessState.ExitCode() != code {
		a.Fatalf("got %v, want exit code %d", err, code)
	}
	return string(out)
}

type installed struct {
	Layer, Policy, Topic, Dashboard string
	Verified                        bool
}

// alertEmail receives the installation's alerts, unless a test passes another address.
const alertEmail = "oncall@example.com"

func (a account) install(flags ...string) (i installed) {
	a.Helper()
	a.check(json.Unmarshal([]byte(a.solotick(0, append([]string{"install", "--yes", "--json", "--email", alertEmail}, flags...)...)), &i))
	if i.Layer == "" || i.Policy == "" || i.Topic == "" || !i.Verified {
		a.Fatalf("incomplete installation: %+v", i)
	}
	return i
}

// deploy deploys the test project of a tool such as SAM. If adopt is false, it first removes the
// lines that enable solotick. The edits are pairs of old and new text.
func (a account) deploy(tool string, adopt bool, edits ...string) {
	a.Helper()
	source := strings.NewReplacer(edits...).Replace(read(a.T, "testdata", tool, projects[tool]))
	if !adopt {
		source = added.ReplaceAllString(source, "")
	}
	a.deploySource(tool, source)
}

func (a account) deploySource(tool, source string) {
	a.Helper()
	dir := filepath.Join(a.dir, tool, "project")
	if _, err := os.Stat(dir); err != nil {
		a.check(os.CopyFS(filepath.Join(dir, "function"), os.DirFS("testdata/function")))
	}
	a.check(os.WriteFile(filepath.Join(dir, projects[tool]), []byte(source), 0o600))
	script, err := filepath.Abs("testdata/deploy")
	a.check(err)
	a.exec(dir, script, tool)
}

func (a account) exec(dir, name string, args ...string) {
	a.Helper()
	cmd := exec.CommandContext(a.Context(), name, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		a.Fatalf("%v\n%s", err, out)
	}
}

// invoke calls a Lambda function. It expects a function error if fails is true, and success
// otherwise.
func (a account) invoke(function string, event any, fails bool) {
	a.Helper()
	payload, err := json.Marshal(event)
	a.check(err)
	out, err := lambda.NewFromConfig(a.cfg).Invoke(a.Context(), &lambda.InvokeInput{FunctionName: &function, Payload: payload})
	a.check(err)
	if failed := out.FunctionError != nil; failed != fails {
		a.Fatalf("%s failed: %t, want %t: %s", function, failed, fails, out.Payload)
	}
}

// tick returns a rule's event for a new tick. Ticks are a minute apart, because the wrapper treats
// closer firings of a rule as duplicates.
func (a account) tick(function, id string) map[string]any {
	return a.tickAt(function, id, time.Unix(a.lastTick.Add(60), 0))
}

// tickAt returns a rule's event for the tick that is due at the given time.
func (a account) tickAt(function, id string, due time.Time) map[string]any {
	return map[string]any{
		"id": id, "source": "aws.events", "detail-type": "Scheduled Event", "time": due.UTC().Format(time.RFC3339),
		"resources": []string{a.arn("events", a.rule(function))}, "detail": map[string]any{},
	}
}

// wantRuns sends one tick twice and checks how often the handler runs.
func (a account) wantRuns(function string, want int) {
	a.Helper()
	file := filepath.Join(a.TempDir(), "runs")
	event := a.tick(function, file)
	a.invoke(function, event, false)
	a.invoke(function, event, false)
	runs := read(a.T, file)
	if got := strings.Count(runs, "\n"); got != want {
		a.Errorf("the handler ran %d times, want %d", got, want)
	}
}

// subscribe returns the URL of a new queue that receives the topic's messages.
func (a account) subscribe(topic, name string) *string {
	a.Helper()
	queues := sqs.NewFromConfig(a.cfg)
	queue, err := queues.CreateQueue(a.Context(), &sqs.CreateQueueInput{QueueName: &name, Attributes: map[string]string{
		"Policy": `{"Statement": [{"Effect": "Allow", "Principal": {"Service": "sns.amazonaws.com"}, "Action": "sqs:SendMessage", "Resource": "*"}]}`,
	}})
	a.check(err)
	_, err = sns.NewFromConfig(a.cfg).Subscribe(a.Context(), &sns.SubscribeInput{TopicArn: &topic, Protocol: aws.String("sqs"), Endpoint: aws.String(a.arn("sqs", name))})
	a.check(err)
	return queue.QueueUrl
}

// poll runs the observer and returns the new alerts.
func (a account) poll(queue *string) (alerts []string) {
	a.Helper()
	a.invoke("solotick-observer", map[string]any{"overdue": []any{}}, false)
	out, err := sqs.NewFromConfig(a.cfg).ReceiveMessage(a.Context(), &sqs.ReceiveMessageInput{QueueUrl: queue, WaitTimeSeconds: 20, MaxNumberOfMessages: 10, VisibilityTimeout: 3600})
	a.check(err)
	for _, m := range out.Messages {
		alerts = append(alerts, aws.ToString(m.Body))
	}
	return alerts
}
