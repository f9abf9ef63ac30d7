//go:build unix

package wrapper_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambda"
	"github.com/aws/aws-lambda-go/lambda/messages"
	"github.com/aws/aws-lambda-go/lambdacontext"

	"github.com/solotick/solotick/internal/deployed/wrapper"
)

// The test's binary is the wrapper as well, and the function's runtime.
func TestMain(m *testing.M) {
	switch {
	case len(os.Args) < 2:
	case os.Args[1] == "wrapper":
		os.Exit(wrapper.Main(os.Args[2:]))
	case os.Args[1] == "runtime":
		go cleanUp()
		lambda.Start(handle)
	case os.Args[1] == "broken runtime":
		os.Exit(reportInit())
	case os.Args[1] == "sleeps":
		time.Sleep(time.Hour)
	}
	os.Exit(m.Run())
}

// cleanUp is what some functions do when Lambda ends their environment.
func cleanUp() {
	told := make(chan os.Signal, 1)
	signal.Notify(told, syscall.SIGTERM)
	<-told
	fmt.Println("cleaned up")
	os.Exit(4)
}

func reportInit() int {
	report := strings.NewReader(`{"errorMessage": "'ORDERS'", "errorType": "KeyError"}`)
	req, err := http.NewRequestWithContext(context.Background(), http.MethodPost, "http://"+os.Getenv("AWS_LAMBDA_RUNTIME_API")+"/2018-06-01/runtime/init/error", report)
	if err == nil {
		var res *http.Response
		if res, err = http.DefaultClient.Do(req); err == nil {
			res.Body.Close()
		}
	}
	fmt.Println("init ends:", err)
	return 3
}

// returned is what the handler says of what it got.
type returned struct {
	Event string
	ID    string
	ARN   string
	Left  time.Duration
	Seen  int
	PID   int
}

var seen int

// handle is an existing handler, which knows nothing of jobs.
func handle(ctx context.Context, event json.RawMessage) (any, error) {
	seen++
	lc, _ := lambdacontext.FromContext(ctx)
	end, _ := ctx.Deadline()
	var asked struct{ Do string }
	if err := json.Unmarshal(event, &asked); err != nil {
		return nil, err
	}
	fmt.Println("at work:", asked.Do)
	switch asked.Do {
	case "fail":
		return nil, messages.InvokeResponse_Error{
			Message: "no such customer", Type: "CustomerError",
			StackTrace: []*messages.InvokeResponse_Error_StackFrame{{Path: "app.go", Line: 7, Label: "find"}},
		}
	case "exit":
		os.Exit(9)
	case "long":
		return strings.Repeat("x", 200_000), nil
	case "sleep":
		time.Sleep(time.Hour)
	case "start others":
		return nil, startOthers(ctx)
	case "start others and sleep":
		if err := startOthers(ctx); err != nil {
			return nil, err
		}
		time.Sleep(time.Hour)
	case "nothing":
		return nil, nil
	}
	return returned{string(event), lc.AwsRequestID, lc.InvokedFunctionArn, time.Until(end), seen, os.Getpid()}, nil
}

// startOthers starts a process in a session of its own, which outlives its parent.
func startOthers(ctx context.Context) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", `"$0" sleeps & echo "started $!"`, self)
	cmd.Stdout = os.Stdout
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return errors.Join(cmd.Start(), cmd.Wait())
}
