// Command gofunction holds the Go functions of the adoption tests. The variable HANDLER selects one.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"time"

	"github.com/aws/aws-lambda-go/lambda"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func main() {
	switch os.Getenv("HANDLER") {
	case "export":
		lambda.Start(solotick.Wrap(func(ctx context.Context) error {
			run, _ := solotick.RunFromContext(ctx)
			return export(ctx, run)
		}))
	case "start":
		spec := job.Spec{Name: "export", Lease: 3 * time.Second, Reserve: 23 * time.Second, WorkTime: time.Second, FinishWithin: time.Hour, Partitions: 4}
		solotick.StartWithFinal(spec, export, func(ctx context.Context, run *solotick.Run) error {
			return run.Commit(ctx, row(run, "final"))
		})
	case "ledger":
		solotick.Start(job.Spec{Name: "ledger"}, ledger)
	default:
		lambda.Start(solotick.Wrap(feed))
	}
}

type event struct {
	Task    string `json:"task"`
	RawPath string `json:"rawPath"`
}

// feed serves a default schedule, a constant input and an HTTP route. It logs its runs to a file.
func feed(_ context.Context, e event) (any, error) {
	if e.RawPath != "" {
		return map[string]any{"statusCode": 200, "body": "served " + e.RawPath}, nil
	}
	log, err := openLog()
	if err != nil {
		return nil, err
	}
	if e.Task == "" {
		fmt.Fprint(log, "tick ")
	} else {
		fmt.Fprint(log, "begin ")
		time.Sleep(time.Second)
		fmt.Fprint(log, "end ")
	}
	return "done", log.Close()
}

// ledger logs the tick of each run. It fails while the file ledger-closed exists.
func ledger(_ context.Context, run *solotick.Run) error {
	if _, err := os.Stat(os.Getenv("TEST_DIR") + "/ledger-closed"); err == nil {
		return errors.New("the ledger is closed")
	}
	log, err := openLog()
	if err != nil {
		return err
	}
	fmt.Fprintln(log, run.Tick.UTC().Format(time.RFC3339))
	return log.Close()
}

func openLog() (*os.File, error) {
	return os.OpenFile(os.Getenv("TEST_DIR")+"/"+os.Getenv("AWS_LAMBDA_FUNCTION_NAME"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
}

// export writes five pages in each partition. An invocation has time for only one page.
func export(ctx context.Context, run *solotick.Run) error {
	return solotick.Pages(ctx, run, func(_ context.Context, page int) ([]types.TransactWriteItem, int, error) {
		if page == 2 && os.Mkdir(os.Getenv("TEST_DIR")+"/killed-"+os.Getenv("AWS_LAMBDA_FUNCTION_NAME"), 0o700) == nil {
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		}
		time.Sleep(2400 * time.Millisecond)
		return []types.TransactWriteItem{row(run, fmt.Sprint(run.Partition, "/", page))}, (page + 1) % 5, nil
	})
}

func row(run *solotick.Run, id string) types.TransactWriteItem {
	return types.TransactWriteItem{Update: &types.Update{
		TableName:        new("pages"),
		Key:              map[string]types.AttributeValue{"id": &types.AttributeValueMemberS{Value: os.Getenv("AWS_LAMBDA_FUNCTION_NAME") + "/" + id}},
		UpdateExpression: new("SET fence = :token ADD writes :one"),
		ExpressionAttributeValues: map[string]types.AttributeValue{
			":token": &types.AttributeValueMemberN{Value: strconv.FormatInt(run.Token(), 10)}, ":one": &types.AttributeValueMemberN{Value: "1"},
		},
	}}
}
