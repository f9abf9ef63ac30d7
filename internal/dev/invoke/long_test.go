package invoke

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
)

// longWork is a handler that stops early once, and increments a counter when it is resumed.
// The mode argument selects a deliberate bug.
func longWork(ctx context.Context, run *solotick.Run, mode string) error {
	increment := types.TransactWriteItem{Update: &types.Update{
		TableName: aws.String("stock"), Key: lockkit.Item{"sku": &types.AttributeValueMemberS{Value: fmt.Sprint("part-", run.Partition)}},
		UpdateExpression: aws.String("ADD n :one"), ExpressionAttributeValues: lockkit.Item{":one": &types.AttributeValueMemberN{Value: "1"}},
	}}
	switch {
	case mode == "waiting":
		return solotick.Items(ctx, run, solotick.Loop[string]{
			List:   func(context.Context, string) ([]string, bool, error) { return []string{"a"}, false, nil },
			Key:    func(key string) string { return key },
			Handle: func(context.Context, string, string) error { return solotick.RetryAfter(time.Hour) },
			Shared: true,
		})
	case mode == "skipping":
		return solotick.Items(ctx, run, solotick.Loop[string]{
			List:   func(context.Context, string) ([]string, bool, error) { return []string{"a"}, false, nil },
			Key:    func(key string) string { return key },
			Handle: func(context.Context, string, string) error { return solotick.Skip(errors.New("no mailbox")) },
			Shared: true,
		})
	case mode == "endless":
		time.Sleep(50 * time.Millisecond) // without a pause, the runs would occupy a CPU
		fallthrough
	case run.Cursor == "":
		if err := run.Checkpoint(ctx, fmt.Sprint(run.Token())); err != nil {
			return err
		}
		return run.Yield()
	case mode == "failing" && run.Partition == 1:
		return errors.New("disk full")
	case mode == "repeating" && run.Partition == 1:
		return run.Write(ctx, increment)
	}
	return run.Commit(ctx, increment)
}

func longOptions(t *testing.T, mode string, within time.Duration, partitions int) (o Options, log, response *bytes.Buffer) {
	t.Helper()
	o, log, response = jobOptions(t, "long "+mode)
	f := &o.Functions[0]
	f.Spec.Retries, f.Spec.FinishWithin, f.Spec.Partitions = 0, within, partitions
	f.Env[describe.Spec] = fmt.Sprintf(`{"retries": 0, "finishWithin": %q, "partitions": %d}`, within, partitions)
	return o, log, response
}

func TestLocalFollowsContinuations(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		mode                             string
		partitions, continued, completed int
	}{{"correct", 0, 1, 1}, {"correct", 3, 7, 1}, {"failing", 3, 6, 0}} {
		o, log, response := longOptions(t, c.mode, time.Hour, c.partitions)
		ok, err := Local(t.Context(), o)
		count := func(outcome string) int { return strings.Count(response.String(), `"outcome":"`+outcome) }
		if err != nil || ok != (c.completed == 1) || count("continued") != c.continued || count("completed") != c.completed || strings.Contains(log.String(), "run ended") {
			t.Errorf("%+v: %v, %v\n%s%s", c, ok, err, log, response)
		}
	}
}

func TestLocalReportsSkippedItems(t *testing.T) {
	t.Parallel()
	o, log, _ := longOptions(t, "skipping", time.Hour, 2)
	if ok, err := Local(t.Context(), o); !ok || err != nil || !strings.Contains(log.String(), `skipped 1 item: "a" (no mailbox)`) {
		t.Errorf("%v, %v\n%s", ok, err, log)
	}
}

// cancelOn cancels a context after a text is written.
type cancelOn struct {
	text   string
	cancel context.CancelFunc
}

func (c cancelOn) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte(c.text)) {
		time.AfterFunc(300*time.Millisecond, c.cancel)
	}
	return len(p), nil
}

func TestLocalWaitsWithHandlerUntilCanceled(t *testing.T) {
	t.Parallel()
	o, _, response := longOptions(t, "waiting", 2*time.Hour, 0)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o.Log = cancelOn{"asked to wait until", cancel}
	if ok, err := Local(ctx, o); ok || !errors.Is(err, context.Canceled) || strings.Count(response.String(), `"outcome"`) != 1 {
		t.Errorf("%v, %v\n%s", ok, err, response)
	}
}

func TestEndlessCursorFailsAfterFinishWithin(t *testing.T) {
	t.Parallel()
	o, log, response := longOptions(t, "endless", time.Second, 0)
	if ok, err := Local(t.Context(), o); ok || err != nil {
		t.Errorf("Local = %v, %v", ok, err)
	}
	if ok, err := Dates(t.Context(), o, playground.Dates{From: "2090-01-01", To: "2090-01-02"}); ok || err != nil {
		t.Errorf("Dates = %v, %v", ok, err)
	}
	if strings.Count(log.String(), "FinishWithin") != 2 || strings.Contains(response.String(), "errorMessage") {
		t.Errorf("both commands must name the setting:\n%s", log)
	}
}

func TestCrashesFindsRepeatedWriteInPartition(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	o, log, response := longOptions(t, "repeating", time.Hour, 2)
	ok, err := Crashes(t.Context(), o, noQuestion)
	first, second, _ := strings.Cut(response.String(), "\n")
	if ok || err != nil || !strings.HasSuffix(first, ": recovered") || !strings.Contains(second, "part-1") || !strings.Contains(log.String(), "only DynamoDB") {
		t.Errorf("%v, %v\n%s", ok, err, response)
	}
}
