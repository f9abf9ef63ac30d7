//go:build adoption

package adoption

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	cfn "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

func TestCanary(t *testing.T) {
	a := newAccount(t)
	a.solotick(2, "check", "--canary", "--yes") // not installed
	alerts := a.subscribe(a.install().Topic, "team")
	a.install("--kms-key", a.deployStack("security", read(t, "testdata/security.yaml"), nil)["First"])
	t.Setenv("PATH", t.TempDir()) // the canary needs neither Go nor Node.js
	before := a.inventory()
	wantNothingLeft := func(after string) {
		t.Helper()
		if got := a.inventory(); !slices.Equal(got, before) {
			t.Errorf("after %s, the account has\n%s\nwant\n%s", after, strings.Join(got, "\n"), strings.Join(before, "\n"))
		}
	}

	a.solotick(2, "check", "--canary") // fails without --yes, because there is no terminal
	wantNothingLeft("a canary without confirmation")
	if code := a.signalCanary("Running a tick of", os.Interrupt); code != 130 {
		t.Errorf("got exit code %d after Ctrl-C, want 130", code)
	}
	wantNothingLeft("Ctrl-C")

	a.signalCanary("Running a tick of", os.Kill)
	if slices.Equal(a.inventory(), before) {
		t.Fatal("the killed canary left nothing")
	}
	a.invoke("solotick-observer", map[string]any{"overdue": []any{}}, false)

	out := a.solotick(0, "check", "--canary", "--yes", "--json")
	var report struct {
		Held     int
		Findings []struct{ Check, Result string }
	}
	a.check(json.Unmarshal([]byte(out), &report))
	foreign := map[string]string{"amd64": "arm64", "arm64": "x86_64"}[runtime.GOARCH]
	for _, f := range report.Findings {
		want := "held"
		if strings.HasSuffix(f.Check, foreign) || f.Check == "loop-detection" {
			want = "not_tried"
		}
		if f.Result != want {
			t.Errorf("%s is %s, want %s", f.Check, f.Result, want)
		}
	}
	if report.Held != 14 || strings.Contains(out, "000000000000") || strings.Contains(out, "arn:") {
		t.Errorf("got %d passed checks, want 14 and no account ID or ARN", report.Held)
	}
	if got := a.poll(alerts); len(got) > 0 {
		t.Errorf("the team got alerts: %q", got)
	}
	wantNothingLeft("a killed and a complete canary")
}

// signalCanary sends a signal to a canary after it prints text, and returns its exit code.
func (a account) signalCanary(text string, signal os.Signal) int {
	a.Helper()
	cmd := a.command("check", "--canary", "--yes")
	cmd.Stdout, cmd.Stderr = a.Output(), nil
	progress, err := cmd.StderrPipe()
	a.check(err)
	a.check(cmd.Start())
	for lines := bufio.NewScanner(progress); lines.Scan(); {
		if a.Log(lines.Text()); strings.Contains(lines.Text(), text) {
			a.check(cmd.Process.Signal(signal))
		}
	}
	_ = cmd.Wait() // the caller checks the exit code
	return cmd.ProcessState.ExitCode()
}

// inventory lists the account's resources, the lock table's items and the sizes of the queues.
func (a account) inventory() (all []string) {
	a.Helper()
	ctx := a.Context()
	add := func(kind string, name *string) { all = append(all, kind+" "+*name) }
	stacks, err := cfn.NewFromConfig(a.cfg).DescribeStacks(ctx, &cfn.DescribeStacksInput{})
	a.check(err)
	for _, s := range stacks.Stacks {
		add("stack", s.StackName)
	}
	functions, err := lambda.NewFromConfig(a.cfg).ListFunctions(ctx, &lambda.ListFunctionsInput{})
	a.check(err)
	for _, f := range functions.Functions {
		add("function", f.FunctionName)
	}
	roles, err := iam.NewFromConfig(a.cfg).ListRoles(ctx, &iam.ListRolesInput{})
	a.check(err)
	for _, r := range roles.Roles {
		add("role", r.RoleName)
	}
	rules, err := eventbridge.NewFromConfig(a.cfg).ListRules(ctx, &eventbridge.ListRulesInput{})
	a.check(err)
	for _, r := range rules.Rules {
		add("rule", r.Name)
	}
	schedules, err := scheduler.NewFromConfig(a.cfg).ListSchedules(ctx, &scheduler.ListSchedulesInput{})
	a.check(err)
	for _, s := range schedules.Schedules {
		add("schedule", s.Name)
	}
	objects, err := s3.NewFromConfig(a.cfg, func(o *s3.Options) { o.UsePathStyle = true }).ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: new("solotick-000000000000-" + a.cfg.Region)})
	a.check(err)
	for _, o := range objects.Contents {
		add("object", o.Key)
	}
	all = slices.Concat(all, a.queueSizes(), a.tablesAndItems())
	slices.Sort(all)
	return all
}

func (a account) queueSizes() (all []string) {
	a.Helper()
	client := sqs.NewFromConfig(a.cfg)
	queues, err := client.ListQueues(a.Context(), &sqs.ListQueuesInput{})
	a.check(err)
	for _, url := range queues.QueueUrls {
		out, err := client.ReceiveMessage(a.Context(), &sqs.ReceiveMessageInput{QueueUrl: &url})
		a.check(err)
		all = append(all, fmt.Sprintf("queue %s with %d messages", url, len(out.Messages)))
	}
	return all
}

func (a account) tablesAndItems() []string {
	a.Helper()
	db := dynamodb.NewFromConfig(a.cfg)
	tables, err := db.ListTables(a.Context(), &dynamodb.ListTablesInput{})
	a.check(err)
	items, err := db.Scan(a.Context(), &dynamodb.ScanInput{TableName: new("solotick")})
	a.check(err)
	all := tables.TableNames
	for _, item := range items.Items {
		if key, ok := item["pk"].(*types.AttributeValueMemberS); ok && !strings.Contains(key.Value, "#solotick-observer#") { // the observer's own bookkeeping
			all = append(all, "item "+key.Value)
		}
	}
	return all
}
