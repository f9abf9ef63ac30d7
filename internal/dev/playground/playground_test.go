package playground

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/repo/awsenv"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// spec is a job whose function is this test binary.
var spec = job.Spec{Name: "acme.stock", Schedule: "rate(1 minute)", Lease: 30 * time.Second, Timeout: time.Minute, Retries: 1}

// TestMain lets the test binary also serve as a Lambda function.
func TestMain(m *testing.M) {
	if dir := os.Getenv(playgroundDirVariable); dir != "" {
		os.Exit(runWriters(dir))
	}
	if os.Getenv("AWS_LAMBDA_RUNTIME_API") == "" {
		awsenv.Clear()
		os.Exit(m.Run())
	}
	if os.Getenv("ACKNOWLEDGED") != "" {
		startWriter()
	}
	if os.Getenv(counterMode) != "" {
		startCounter()
	}
	if os.Getenv(fencedWrite) != "" {
		startUploader()
	}
	if os.Getenv("INVOICE_TABLE") != "" {
		startInvoices()
	}
	db, stock := solotick.DynamoDB(), solotick.Table("STOCK_TABLE", "with the stock")
	solotick.Start(spec, func(ctx context.Context, run *solotick.Run) error {
		if _, err := db.Scan(ctx, &dynamodb.ScanInput{TableName: &stock}); err != nil {
			return err
		}
		if os.Getenv("READS_INTERVAL") != "" {
			_, _, err := run.Interval()
			return errors.Join(err, errors.New("the first tick stays unfinished"))
		}
		if os.Getenv("NO_WORK") != "" {
			return nil
		}

		for i := range 3 {
			err := run.Write(ctx, types.TransactWriteItem{Update: &types.Update{
				TableName: &stock, Key: map[string]types.AttributeValue{"sku": &types.AttributeValueMemberS{Value: fmt.Sprint("item-", i)}},
				UpdateExpression: aws.String("REMOVE nothing"),
			}})
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// stockOptions returns options for a project with the acme.stock job and its table.
func stockOptions(t *testing.T) Options {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	var o Options
	o.Listen, o.Speed, o.Out = "127.0.0.1:0", 1, t.Output()
	o.Functions = []project.Function{{Spec: spec.WithDefaults(), Bootstrap: self, Env: map[string]string{"STOCK_TABLE": "stock"}}}
	o.Tables = []dynamodb.CreateTableInput{{
		TableName: aws.String("stock"), BillingMode: types.BillingModePayPerRequest,
		AttributeDefinitions: []types.AttributeDefinition{{AttributeName: aws.String("sku"), AttributeType: types.ScalarAttributeTypeS}},
		KeySchema:            []types.KeySchemaElement{{AttributeName: aws.String("sku"), KeyType: types.KeyTypeHash}},
	}}
	return o
}

// withShortLease is for tests that wait for a takeover. Other tests use a long lease, which a busy
// machine cannot lose.
func withShortLease(o Options) Options {
	f := &o.Functions[0]
	f.Spec.Lease = 2 * time.Second
	f.Env[describe.Spec] = describe.WriteSpec(f.Spec)
	return o
}

func mustOpen(t *testing.T, o Options) (*Playground, context.Context) {
	t.Helper()
	p, ctx, err := Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	t.Cleanup(cancel)
	return p, ctx
}

func TestTickRunsAndIsRecorded(t *testing.T) {
	p, ctx := mustOpen(t, stockOptions(t))
	due := time.Now().Truncate(time.Second)
	if _, err := p.Deliver(spec.Name, due, 1); err != nil {
		t.Fatal(err)
	}
	run, err := p.Board.Await(ctx, func(r board.Run) bool { return r.Ended != 0 })
	if err != nil || run.Outcome != "completed" || run.Tick != due.UnixMilli() || run.Token == 0 || !run.HasMark("wrote") {
		t.Fatalf("%+v, %v", run, err)
	}
	view := p.Board.Since(0)
	if view.Counts.Writes != 3 || view.TourJob != spec.Name || view.Jobs[0].Done != due.UnixMilli() {
		t.Errorf("%+v, tour of %q, done %d", view.Counts, view.TourJob, view.Jobs[0].Done)
	}
	if entries, err := p.history.List(ctx, spec.Name, history.Query{}); err != nil || len(entries) != 1 {
		t.Errorf("%d entries, %v", len(entries), err)
	}
}

// The tour works with any job that makes fenced writes, even if another job runs after it.
func TestTourCompletes(t *testing.T) {
	p, ctx := mustOpen(t, withFollower(withShortLease(stockOptions(t)), "report", spec.Name))
	p.StartObserver()

	at := -1
	if err := p.runTour(ctx, spec.Name, func(step int) { at = step }); err != nil || at != len(tourSteps) {
		t.Fatalf("the tour ended at step %d of %d: %v", at, len(tourSteps), err)
	}
	if n := p.Board.Since(0).Counts.Rejected; n != 1 {
		t.Errorf("%d stale writes were rejected", n)
	}
}

func TestTourExplainsRunWithoutWrite(t *testing.T) {
	for _, c := range []struct{ variable, value, want string }{
		{"NO_WORK", "1", "(completed) without a fenced write; check that the job has work to do"},
		{"STOCK_TABLE", "absent", "(failed) without a fenced write"},
	} {
		t.Run(c.variable, func(t *testing.T) {
			o := stockOptions(t)
			o.Functions[0].Env[c.variable] = c.value
			p, ctx := mustOpen(t, o)

			err := p.runTour(ctx, spec.Name, func(int) {})
			if err == nil || !strings.HasSuffix(err.Error(), c.want) {
				t.Errorf("got %v, want an error that ends with %q", err, c.want)
			}
		})
	}
}

func TestWithCommandLifecycle(t *testing.T) {
	file := filepath.Join(t.TempDir(), "printed")
	o := stockOptions(t)
	o.With = []string{"echo $STOCK_TABLE $AWS_ENDPOINT_URL $AWS_PROFILE >" + file + "; sleep 300 & wait"}
	t.Setenv("AWS_PROFILE", "production")
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- Run(ctx, o) }()
	var printed []byte
	for begin := time.Now(); len(printed) == 0 && time.Since(begin) < time.Minute; time.Sleep(10 * time.Millisecond) {
		printed, _ = os.ReadFile(file)
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if !strings.HasPrefix(string(printed), "stock http://127.0.0.1:") || strings.Contains(string(printed), "production") {
		t.Errorf("command environment = %s", printed)
	}
}

func TestRunSaysOnceThatEachUnusableJobIsSkipped(t *testing.T) {
	o := stockOptions(t)
	o.Off = []string{"all"}
	o.Problems = []string{"digest is skipped: pip install awslambdaric", `invoices does not compile: "a is skipped: b" is not used`}
	o.Skipped = o.Problems[:1]
	var output strings.Builder
	o.Out = &output
	o.Command = Command{Args: []string{"true"}}
	if err := Run(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	if want := "\n" + o.Problems[0] + "\nskipped: " + o.Problems[1] + "\n"; !strings.Contains(output.String(), want) {
		t.Errorf("output does not contain %q:\n%s", want, &output)
	}
}

// Options.Command runs with the jobs' environment variables, and Run returns the command's
// exit code.
func TestCommandExitStopsPlayground(t *testing.T) {
	o := stockOptions(t)
	o.Off = []string{"all"}
	var printed, output strings.Builder
	o.Out = &output
	o.Command = Command{Args: []string{"/bin/sh", "-c", "echo $STOCK_TABLE $SOLOTICK_STACK $AWS_REGION $AWS_DEFAULT_REGION $AWS_ENDPOINT_URL; exit 7"}, Out: &printed, Err: t.Output()}
	err := Run(t.Context(), o)
	if ended, is := errors.AsType[*ExitError](err); !is || ended.Code != 7 || !strings.HasPrefix(printed.String(), "stock local us-east-1 us-east-1 http://127.0.0.1:") {
		t.Errorf("Run = %v, command output: %s", err, &printed)
	}
	if !strings.Contains(output.String(), "acme.stock will not run automatically: its schedule is off") {
		t.Errorf("output: %s", &output)
	}
	o.Command.Args = []string{"true"}
	if err := Run(t.Context(), o); err != nil {
		t.Error(err)
	}
	o.Off = []string{"stok"}
	golden.Error(t, Run(t.Context(), o))
}
