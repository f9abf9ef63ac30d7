//go:build adoption

package adoption

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
)

// The size of a tick of the long jobs in testdata.
const partitions, pages = 4, 5

func longJobs() []string { return []string{"export-wrap", "export-start", "export-python"} }

func (a account) sendTicks(functions ...string) {
	a.Helper()
	for _, function := range functions {
		a.invoke(function, a.tick(function, "id"), false)
	}
}

// wantLongJobsFinished awaits the first tick of each long job. It prompts the observer's check of
// unfinished ticks, so that a killed run does not delay the test by a minute.
func (a account) wantLongJobsFinished() {
	a.Helper()
	db := dynamodb.NewFromConfig(a.cfg)
	locks, err := lockkit.New(db, "solotick")
	a.check(err)
	deadline := time.Now().Add(5 * time.Minute)
	for _, function := range longJobs() {
		lock := a.arn("lambda", "function:"+function)
		if function != "export-start" {
			lock += "#" + a.rule(function)
		}
		for ; ; time.Sleep(2 * time.Second) {
			state, err := control.New(locks).Look(a.Context(), lock)
			if a.check(err); !state.Tick.IsZero() {
				break
			}
			if time.Now().After(deadline) {
				a.Fatalf("%s did not finish: %s", function, a.solotick(0, "history", function))
			}
			a.invoke("solotick-observer", map[string]any{"overdue": []any{}, "time": "2030-01-01T00:01:00Z"}, false)
		}
		a.wantEachPageOnce(db, function)
		_, err := os.Stat(filepath.Join(a.dir, "killed-"+function))
		a.check(err)
		a.want(0, "scan "+function, " job ", "once per tick")
	}
	if writes, _ := a.row(db, "export-start/final"); writes != "1" {
		a.Errorf("the final step ran %q times", writes)
	}
	a.want(0, "check export-wrap export-python", " 0 broken")
}

func (a account) wantUntaggedJobReported(alerts *alertLog) {
	a.Helper()
	const tag = "solotick:continue=true"
	alerts.await(a, tag, func() {})
	if writes, _ := a.row(dynamodb.NewFromConfig(a.cfg), "export-untagged/0/0"); writes != "" {
		a.Error("the observer invoked a function without the tag")
	}
	a.want(1, "scan export-untagged", "broken", tag)
	a.want(1, "why export-untagged", tag)
	a.want(1, "check export-untagged", tag)
	a.want(0, "progress export-untagged --skip --reason test --yes")
}

func (a account) wantEachPageOnce(db *dynamodb.Client, function string) {
	a.Helper()
	for partition := range partitions {
		tokens := map[string]bool{}
		for page := range pages {
			writes, token := a.row(db, fmt.Sprintf("%s/%d/%d", function, partition, page))
			if tokens[token] = true; writes != "1" {
				a.Errorf("%s wrote page %d of partition %d %q times", function, page, partition, writes)
			}
		}
		if len(tokens) != pages {
			a.Errorf("%s wrote partition %d in %d invocations, want %d", function, partition, len(tokens), pages)
		}
	}
}

// row returns how often a page was written, and the last writer's token. Both are empty if the
// page does not exist.
func (a account) row(db *dynamodb.Client, id string) (writes, token string) {
	a.Helper()
	out, err := db.GetItem(a.Context(), &dynamodb.GetItemInput{TableName: new("pages"), Key: lockkit.Item{"id": &types.AttributeValueMemberS{Value: id}}})
	a.check(err)
	count, _ := out.Item["writes"].(*types.AttributeValueMemberN)
	fence, _ := out.Item["fence"].(*types.AttributeValueMemberN)
	if count == nil || fence == nil {
		return "", ""
	}
	return count.Value, fence.Value
}

// alertLog collects a queue's alerts. The observer's own schedule can send one at any time.
type alertLog struct {
	queue *string
	text  string
}

// await prepares and runs full checks until an alert contains the given text.
func (l *alertLog) await(a account, want string, prepare func()) {
	a.Helper()
	for deadline := time.Now().Add(time.Minute); !strings.Contains(l.text, want); {
		if time.Now().After(deadline) {
			a.Fatalf("the alerts lack %q:\n%s", want, l.text)
		}
		prepare()
		a.invoke("solotick-observer", map[string]any{"overdue": []any{}}, false)
		l.receive(a)
	}
}

// receive adds the queue's new alerts to the text.
func (l *alertLog) receive(a account) {
	a.Helper()
	out, err := sqs.NewFromConfig(a.cfg).ReceiveMessage(a.Context(), &sqs.ReceiveMessageInput{QueueUrl: l.queue, WaitTimeSeconds: 2, MaxNumberOfMessages: 10, VisibilityTimeout: 3600})
	a.check(err)
	for _, m := range out.Messages {
		l.text += *m.Body + "\n"
	}
}
