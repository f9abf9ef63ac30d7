//go:build e2e

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsdynamodb"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsevents"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const longStack = "long-jobs"

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// uploadLongStack synthesizes the jobs "chain", "split" and "summary", and returns the template's URL.
func uploadLongStack(t *testing.T, code string, partitions int) *string {
	t.Helper()
	dir := t.TempDir()
	app := awscdk.NewApp(&awscdk.AppProps{Outdir: &dir, BuiltinCloudFormationValidation: new(false)})
	stack := awscdk.NewStack(app, new(longStack), nil)
	locks, err := cdk.NewLockTable(stack, "Locks", nil)
	noError(t, err)
	bus := awsevents.NewEventBus(stack, new("Bus"), nil)
	rows := awsdynamodb.NewTableV2(stack, new("Rows"), &awsdynamodb.TablePropsV2{
		TableName: new("rows"), PartitionKey: &awsdynamodb.Attribute{Name: new("id"), Type: awsdynamodb.AttributeType_STRING},
	})
	var jobs []*cdk.SingletonJob
	// A short lease also shortens the delay between attempts.
	for _, spec := range []job.Spec{{Name: "chain"}, {Name: "split", Partitions: partitions, Lease: 5 * time.Second}} {
		spec.Schedule, spec.FinishWithin = "cron(0 0 1 1 ? *)", time.Hour
		env := map[string]string{describe.Spec: describe.WriteSpec(spec)}
		if spec.Partitions > 0 {
			env["FINAL"] = "true"
		}
		j, err := cdk.NewSingletonJob(stack, spec.Name, &cdk.SingletonJobProps{Spec: spec, Locks: locks, Bus: bus, Code: code, Environment: env})
		noError(t, err)
		rows.GrantReadWriteData(j.Function)
		jobs = append(jobs, j)
	}
	jobs = append(jobs, pythonAfterChain(t, stack, locks, bus))
	observer, err := filepath.Abs(root + "/dist/lambda/observer")
	noError(t, err)
	o, err := cdk.NewObserver(stack, "Observer", &cdk.ObserverProps{Code: observer, Locks: locks, Bus: bus, Jobs: jobs})
	noError(t, err)
	topic, inbox := awssns.NewTopic(stack, new("Alerts"), nil), awssqs.NewQueue(stack, new("Inbox"), &awssqs.QueueProps{QueueName: new("alerts")})
	inbox.GrantSendMessages(awsiam.NewServicePrincipal(new("sns.amazonaws.com"), nil))
	awssns.NewCfnSubscription(stack, new("Subscription"), &awssns.CfnSubscriptionProps{TopicArn: topic.TopicArn(), Protocol: new("sqs"), Endpoint: inbox.QueueArn()})
	_, err = cdk.NewMonitoring(stack, "Monitoring", &cdk.MonitoringProps{Jobs: jobs, Observer: o, Topic: topic})
	noError(t, err)
	noError(t, cdk.NewManifest(stack, "Manifest", &cdk.ManifestProps{Locks: locks, Bus: bus, Jobs: jobs}))
	app.Synth(nil)
	cfg, err := emulator()
	noError(t, err)
	url, err := upload(t.Context(), cfg, dir, longStack)
	noError(t, err)
	return &url
}

// startTick invokes the named job with a new tick and returns the tick. The run must end with the
// outcome "continued", which makes the observer invoke the job again.
func (d *deployment) startTick(t *testing.T, name string) time.Time {
	t.Helper()
	tick := newTick()
	if r, failure := d.invoke(t, d.job(t, name).Function, delivery(tick)); r.Outcome != singleton.Continued {
		t.Fatalf("%+v %s: want continued", r, failure)
	}
	return tick
}

// wantRows checks that a tick wrote each row once, with the given partition count.
func (d *deployment) wantRows(t *testing.T, tick time.Time, rows, partitions int) {
	t.Helper()
	out, err := d.db.Scan(t.Context(), &dynamodb.ScanInput{TableName: new("rows")})
	noError(t, err)
	found := 0
	for _, item := range out.Items {
		id := item["id"].(*types.AttributeValueMemberS).Value
		if !strings.HasPrefix(id, fmt.Sprint(tick.Unix(), "/")) {
			continue
		}
		found++
		if n, parts := item["n"].(*types.AttributeValueMemberN).Value, item["parts"].(*types.AttributeValueMemberN).Value; n != "1" || parts != strconv.Itoa(partitions) {
			t.Errorf("row %s was written %s times with %s partitions, want once with %d", id, n, parts, partitions)
		}
	}
	if found != rows {
		t.Errorf("the tick wrote %d rows, want %d", found, rows)
	}
}

// poll runs the observer's check of all jobs.
func (d *deployment) poll(t *testing.T) {
	t.Helper()
	s, err := d.schedules.GetSchedule(t.Context(), &scheduler.GetScheduleInput{Name: new(d.job(t, "split").ObserverSchedule)})
	noError(t, err)
	if _, failure := d.invoke(t, *s.Target.Arn, []byte(*s.Target.Input)); failure != "" {
		t.Fatal(failure)
	}
}

// wantAlert polls twice. It expects exactly one alert, which must contain all the given words.
func (d *deployment) wantAlert(t *testing.T, words ...string) {
	t.Helper()
	d.poll(t)
	d.poll(t)
	inbox, err := d.queues.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: new("alerts")})
	noError(t, err)
	out, err := d.queues.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: inbox.QueueUrl, MaxNumberOfMessages: 10, WaitTimeSeconds: 10, VisibilityTimeout: 3600})
	noError(t, err)
	var alerts []string
	for _, m := range out.Messages {
		if !strings.Contains(*m.Body, "AlarmName") { // the observer's alarms use the same topic
			alerts = append(alerts, *m.Body)
		}
	}
	for _, word := range words {
		if len(alerts) != 1 || !strings.Contains(alerts[0], word) {
			t.Fatalf("got %q, want one alert with %q", alerts, word)
		}
	}
}

func TestLongJobs(t *testing.T) {
	defer jsii.Close()
	cfg, err := emulator()
	noError(t, err)
	// Build in the root module with the Makefile's flags, to share its build cache.
	code := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "-C", root, "build", "-trimpath", "-buildvcs=false", "-tags", "lambda.norpc", "-ldflags=-s -w",
		"-o", code+"/bootstrap", "infra/e2e/testdata/rows/main.go")
	build.Env = append(build.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	_, err = createStack(t.Context(), cfg, &cloudformation.CreateStackInput{StackName: new(longStack), TemplateURL: uploadLongStack(t, code, 3)})
	noError(t, err)
	d, err := findStack(t.Context(), cfg, longStack)
	noError(t, err)

	t.Run("one tick spans 20 invocations", func(t *testing.T) {
		tick := d.startTick(t, "chain")
		d.completed(t, "chain", tick)
		store, err := history.New(d.db, history.Config{Table: d.manifest.Table.Name, PartitionKey: cdk.PartitionKey, SortKey: cdk.SortKey})
		noError(t, err)
		eventually(t, func() string {
			if runs, err := store.List(t.Context(), "chain", history.Query{}); len(runs) != 20 {
				return fmt.Sprintf("the history has %d runs, error %v", len(runs), err)
			}
			return ""
		})
		d.wantRows(t, tick, 60, 1)
		letters, err := d.queues.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: new(d.job(t, "chain").Failed)})
		if err != nil || len(letters.Messages) > 0 {
			t.Errorf("dead letters: %+v, %v", letters, err)
		}
	})

	t.Run("a Python job runs after a Go job", d.checkPythonAfterChain)

	t.Run("from 3 partitions to 5 and to 1", func(t *testing.T) {
		deploy := func(partitions int) {
			update(t, cfg, &cloudformation.UpdateStackInput{StackName: new(longStack), TemplateURL: uploadLongStack(t, code, partitions)})
		}
		finishes := func(tick time.Time, partitions int) {
			d.completed(t, "split", tick)
			d.wantRows(t, tick, 60+1, partitions) // the final step adds a row
		}
		// The "outage" item makes the handler fail after half of its rows, so that the tick is
		// still unfinished while the stack is updated.
		outage := lockkit.Item{"id": &types.AttributeValueMemberS{Value: "outage"}}
		_, err := d.db.PutItem(t.Context(), &dynamodb.PutItemInput{TableName: new("rows"), Item: outage})
		noError(t, err)
		tick := d.startTick(t, "split")
		for attempts := 1; attempts <= 3; attempts++ { // the third attempt without progress causes an alert
			eventually(t, func() string {
				state := d.lockState(t, "split")
				for _, p := range state.Partitions {
					if p.Status != control.PartitionFailed || p.Attempts < attempts {
						time.Sleep(time.Second)
						d.poll(t)
						return state.PartitionSummary()
					}
				}
				return ""
			})
		}
		d.wantAlert(t, "split is failing", "the source is unavailable", "solotick --stack "+longStack+" --region eu-central-1 why split")
		deploy(5)
		d.wantRows(t, tick, 30, 3)
		_, err = d.db.DeleteItem(t.Context(), &dynamodb.DeleteItemInput{TableName: new("rows"), Key: outage})
		noError(t, err)
		if out, code := solotick(t, "--stack "+longStack+" resume split"); code != 0 { // skips the retry delay
			t.Fatal(out)
		}
		finishes(tick, 3)
		d.wantAlert(t, "split recovered")
		finishes(d.startTick(t, "split"), 5)
		deploy(1)
		finishes(d.startTick(t, "split"), 1)
	})

	t.Run("check", func(t *testing.T) {
		if out, code := solotick(t, "--stack "+longStack+" check"); code != 0 || len(regexp.MustCompile(`held +continues`).FindAllString(out, -1)) != 3 {
			t.Errorf("check exited with %d:\n%s", code, out)
		}
	})

	t.Run("removed schedule", func(t *testing.T) {
		_, err := d.schedules.DeleteSchedule(t.Context(), &scheduler.DeleteScheduleInput{Name: new(d.job(t, "chain").Schedule)})
		noError(t, err)
		d.wantAlert(t, "chain is disabled", "its schedule was removed")
	})
}
