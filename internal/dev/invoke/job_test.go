package invoke

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var reportSpec = job.Spec{Name: "report", Schedule: "cron(0 2 * * ? *)", Lease: 2 * time.Second, Timeout: time.Minute, Retries: 1}

// startJob runs the test binary as a solotick job.
func startJob(mode string) {
	if words, is := strings.CutPrefix(mode, "orders "); is {
		ordersJob(words).start()
	}
	solotick.Start(reportSpec, func(ctx context.Context, run *solotick.Run) error {
		if os.Getenv("READS_INTERVAL") != "" {
			if _, _, err := run.Interval(); err != nil {
				return err
			}
		}

		switch {
		case strings.HasPrefix(mode, "long "):
			return longWork(ctx, run, strings.TrimPrefix(mode, "long "))
		case strings.HasPrefix(mode, "list "):
			return listWork(ctx, run, strings.TrimPrefix(mode, "list "))
		case strings.HasPrefix(mode, "table "):
			return tableWork(ctx, strings.TrimPrefix(mode, "table "))
		case mode == "own table":
			return writeOwnTable(ctx)
		case mode == "fail":
			return errors.New("disk full")
		case mode == "fail after commit":
			return errors.Join(run.Commit(ctx), errors.New("no mailbox"))
		case mode == "panic":
			panic("disk full")
		case mode != "yield":
			return nil
		case run.Cursor == "":
			if err := run.Checkpoint(ctx, "page-1"); err != nil {
				return err
			}
			return run.Yield()
		}
		return run.Commit(ctx, types.TransactWriteItem{Put: &types.Put{
			TableName: aws.String("stock"), Item: map[string]types.AttributeValue{"sku": &types.AttributeValueMemberS{Value: "a"}},
		}})
	})
}

func jobOptions(t *testing.T, mode string) (o Options, log, response *bytes.Buffer) {
	t.Helper()
	log, response = new(bytes.Buffer), new(bytes.Buffer)
	o = Options{Options: playground.Options{Project: newProject(t)}, Log: log, Response: response}
	o.Functions[0].Spec, o.Functions[0].Env["JOB_MODE"] = reportSpec, mode
	return o, log, response
}

func decodeResult(t *testing.T, payload []byte) (result singleton.Result) {
	t.Helper()
	if err := json.Unmarshal(payload, &result); err != nil {
		t.Fatalf("%v: %s", err, payload)
	}
	return result
}

func invokeJob(t *testing.T, o Options) singleton.Result {
	t.Helper()
	var response bytes.Buffer
	o.Response = &response
	if ok, err := Local(t.Context(), o); !ok || err != nil {
		t.Fatalf("%v, %v: %s", ok, err, &response)
	}
	return decodeResult(t, response.Bytes())
}

func TestLocalPrintsResultOnce(t *testing.T) {
	for mode, want := range map[string]string{"succeed": `"outcome":"completed"`, "fail": "disk full", "panic": "disk full"} {
		o, log, response := jobOptions(t, mode)
		ok, err := Local(t.Context(), o)
		if err != nil || ok != (mode == "succeed") || strings.Count(response.String(), want) != 1 || strings.Contains(log.String(), want) {
			t.Errorf("%s: %v, %v\nlog: %sresponse: %s", mode, ok, err, log, response)
		}
		if mode == "panic" && !strings.Contains(log.String(), "job_test.go:") {
			t.Errorf("the stack is missing:\n%s", log)
		}
	}
}

func TestDatesPrintsSummary(t *testing.T) {
	for mode, want := range map[string]string{"yield": "2 of 2, invocations: 4\n", "fail": "0 of 2, invocations: 1\n"} {
		o, log, _ := jobOptions(t, mode)
		ok, err := Dates(t.Context(), o, playground.Dates{From: "2030-01-01", To: "2030-01-02"})
		if err != nil || ok != (mode == "yield") || !strings.HasSuffix(log.String(), want) || strings.Contains(log.String(), "disk full") {
			t.Errorf("%s: %v, %v\n%s", mode, ok, err, log)
		}
	}
}

func TestCrashesFollowsYields(t *testing.T) {
	slow.SkipIfShort(t)
	t.Parallel()
	o, _, response := jobOptions(t, "yield")
	if ok, err := Crashes(t.Context(), o, noQuestion); !ok || err != nil || !strings.Contains(response.String(), "1 of 1, TransactWriteItems in stock") {
		t.Errorf("%v, %v\n%s", ok, err, response)
	}
	o.Functions[0].Spec.Retries = 0
	if _, err := Crashes(t.Context(), o, noQuestion); !errors.Is(err, errBaselineFailed) {
		t.Errorf("without retries: %v", err)
	}
}

func TestLocalUsesOwnLockTable(t *testing.T) {
	db := locktest.New()
	server := httptest.NewServer(db)
	defer server.Close()
	if err := locktest.CreateTable(t.Context(), db.Client(), "own", "id", "kind"); err != nil {
		t.Fatal(err)
	}
	o, _, _ := jobOptions(t, "succeed")
	o.Endpoint, o.Event = server.URL, `{"tick":"2025-01-01T02:00:00Z"}`
	env := o.Functions[0].Env
	env["SOLOTICK_LOCK_TABLE"], env["SOLOTICK_LOCK_PARTITION_KEY"], env["SOLOTICK_LOCK_SORT_KEY"], env["SOLOTICK_EVENT_BUS"] = "own", "id", "kind", "mine"
	for _, want := range []singleton.Outcome{singleton.Completed, singleton.Duplicate} {
		if got := invokeJob(t, o).Outcome; got != want {
			t.Errorf("outcome %s, want %s", got, want)
		}
	}
}

// Fencing tokens must keep rising when runs alternate between `solotick invoke` and `solotick
// up`, although each command has its own lock table.
func TestTokensRiseAcrossLocalCommands(t *testing.T) {
	o, _, _ := jobOptions(t, "succeed")
	o.Tokens = t.TempDir()
	up := o
	up.State = t.TempDir()
	var tokens []int64
	for range 2 {
		_, err := up.withPlayground(t.Context(), func(ctx context.Context, p *playground.Playground) (bool, error) {
			for range 2 {
				result, err := p.Finish(ctx, reportSpec.Name, []byte("{}"), playground.Follow{})
				if err != nil {
					return false, err
				}
				tokens = append(tokens, decodeResult(t, result.Payload).Token, invokeJob(t, o).Token) //nolint:contextcheck // a separate command
			}
			return true, nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for i := 1; i < len(tokens); i++ {
		if tokens[i] <= tokens[i-1] {
			t.Fatalf("token %d does not rise: %v", i, tokens)
		}
	}
}
