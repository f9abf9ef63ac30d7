package playground

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// playgroundFolder is a variable that makes the test binary a playground, to be killed.
const playgroundFolder = "SOLOTICK_TEST_PLAY_IN"

// writer is a job that writes all the time, and has a lease that nobody wants to wait for.
func writer(n int) job.Spec {
	return job.Spec{Name: fmt.Sprint("writer-", n), Schedule: "rate(1 hour)", Lease: 10 * time.Minute, Timeout: 15 * time.Minute}
}

// startWriter writes pairs of items, each in a transaction, and the number of each that was
// acknowledged to a file.
func startWriter() {
	n, _ := strconv.Atoi(os.Getenv("WRITER"))
	stock := solotick.Table("STOCK_TABLE", "with the stock")
	solotick.Start(writer(n), func(ctx context.Context, run *solotick.Run) error {
		file, err := os.OpenFile(os.Getenv("ACKNOWLEDGED"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		defer file.Close()
		for i := 1; ; i++ {
			var pair []types.TransactWriteItem
			for _, half := range []string{"a", "b"} {
				pair = append(pair, types.TransactWriteItem{Put: &types.Put{TableName: &stock, Item: map[string]types.AttributeValue{
					"sku": &types.AttributeValueMemberS{Value: fmt.Sprint(n, "-", i, half)},
				}}})
			}
			if err := run.Write(ctx, pair...); err != nil {
				return err
			}
			if _, err := fmt.Fprintln(file, i); err != nil {
				return err
			}
		}
	})
}

const writers = 5

// writing is a repository with jobs that write, and keeps its state in a folder.
func writing(folder string) (o Options, err error) {
	self, err := os.Executable()
	o.Listen, o.Speed, o.Out, o.State = "127.0.0.1:0", 1, io.Discard, folder
	o.Tables = []dynamodb.CreateTableInput{tableOf("stock", "sku")}
	for n := range writers {
		o.Functions = append(o.Functions, project.Function{Spec: writer(n).WithDefaults(), Bootstrap: self, Env: map[string]string{
			"STOCK_TABLE": "stock", "WRITER": strconv.Itoa(n), "ACKNOWLEDGED": acknowledged(folder, n),
		}})
	}
	return o, err
}

func acknowledged(folder string, writer int) string {
	return filepath.Join(folder, fmt.Sprint("acknowledged-", writer))
}

func tableOf(name, key string) dynamodb.CreateTableInput {
	return dynamodb.CreateTableInput{
		TableName: &name, BillingMode: types.BillingModePayPerRequest,
		AttributeDefinitions: []types.AttributeDefinition{{AttributeName: &key, AttributeType: types.ScalarAttributeTypeS}},
		KeySchema:            []types.KeySchemaElement{{AttributeName: &key, KeyType: types.KeyTypeHash}},
	}
}

func playWriters(folder string) int {
	o, err := writing(folder)
	if err == nil {
		err = Run(context.Background(), o)
	}
	fmt.Fprintln(os.Stderr, err)
	return 1
}

// Whatever a playground has acknowledged before it was killed is there in the next one, a
// transaction is there as a whole, and nobody waits for the locks of the dead.
func TestAKilledPlaygroundGoesOn(t *testing.T) {
	folder := t.TempDir()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	killed := exec.CommandContext(t.Context(), self)
	killed.Env, killed.Stderr = append(os.Environ(), playgroundFolder+"="+folder), t.Output()
	if err := killed.Start(); err != nil {
		t.Fatal(err)
	}
	numbers := func(n int) []string {
		text, _ := os.ReadFile(acknowledged(folder, n)) // none yet
		return strings.Fields(string(text))
	}
	for n := range writers {
		for begin := time.Now(); len(numbers(n)) < 20; time.Sleep(10 * time.Millisecond) {
			if time.Since(begin) > time.Minute {
				t.Fatalf("writer %d has written %d", n, len(numbers(n)))
			}
		}
	}
	if err := killed.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = killed.Wait() // it was killed

	o, err := writing(folder)
	if err != nil {
		t.Fatal(err)
	}
	p, ctx := opened(t, o)
	there := map[string]bool{}
	for pages := dynamodb.NewScanPaginator(p.Client, &dynamodb.ScanInput{TableName: aws.String("stock")}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			t.Fatal(err)
		}
		for _, item := range page.Items {
			there[item["sku"].(*types.AttributeValueMemberS).Value] = true
		}
	}
	total := 0
	for n := range writers {
		for _, i := range numbers(n) {
			total++
			if !there[fmt.Sprint(n, "-", i, "a")] {
				t.Errorf("writer %d had its answer to %s, which is not there", n, i)
			}
		}
	}
	for sku := range there {
		if half := sku[:len(sku)-1]; !there[half+"a"] || !there[half+"b"] {
			t.Errorf("of the transaction %s there is a part", half)
		}
	}
	if len(there) < 2*total || total < 20*writers {
		t.Errorf("%d items are there, and %d transactions were acknowledged", len(there), total)
	}
	if _, err := p.Deliver("writer-0", time.Now(), 1); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Board.Await(ctx, func(r board.Run) bool { return r.HasMark("wrote") }); err != nil {
		t.Errorf("the lock of a dead process is held: %v", err)
	}
}

// Of the locks that are held at the end, the next playground frees those of which it knows
// that nobody has them.
func TestWhoseLocksAreFreed(t *testing.T) {
	folder := t.TempDir()
	o := shelf(folder)
	for n := range 2 {
		o.Functions = append(o.Functions, project.Function{Spec: writer(n).WithDefaults(), Bootstrap: "/bin/false"})
	}
	first, _, err := Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	stranger, err := lockkit.New(first.Client, first.Locks, lockkit.WithHolderLabel("a program of the user's"))
	if err != nil {
		t.Fatal(err)
	}
	for n, locks := range []*lockkit.LockTable{first.dates.schedules, stranger} {
		if _, err := locks.Acquire(t.Context(), writer(n).Name, time.Hour); err != nil {
			t.Fatal(err)
		}
	}
	if err := first.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	second, ctx := opened(t, o)
	for n, held := range []bool{false, true} {
		if state, err := second.LockState(ctx, writer(n).Name); err != nil || state.Held() != held || state.Token == 0 {
			t.Errorf("%s: %+v, %v", writer(n).Name, state, err)
		}
	}
}
