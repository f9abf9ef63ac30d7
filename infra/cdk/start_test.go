package cdk_test

import (
	"context"
	"errors"
	"log/slog"
	"net/http/httptest"
	"os"
	"testing"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/ops/logfilter"
	"github.com/solotick/solotick/lockkit/locktest"
)

// functionEnv is the environment variable that makes the test binary run as a Lambda function
// with a text logger.
const functionEnv = "START_TEST_FUNCTION"

func runAsFunction() {
	logger := slog.New(slog.NewTextHandler(os.Stdout, nil))
	solotick.Start(spec, func(ctx context.Context, _ *solotick.Run) error {
		logger.LogAttrs(ctx, slog.LevelInfo, "run ended", slog.String("outcome", "failed")) // must not be counted
		return errors.New("no paper")
	})
}

func TestMetricsCountFunctionWithTextLogger(t *testing.T) {
	w := newWorld(t)
	w.job(cdk.SingletonJobProps{})
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	db := locktest.New()
	if err := locktest.CreateTable(t.Context(), db.Client(), "locks", "pk", "sk"); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(db)
	defer server.Close()
	var output []string
	service := lambda.New(lambda.Options{Region: "eu-central-1", Observer: func(e lambda.Event) {
		if e.Kind == lambda.EventLog {
			output = append(output, e.Line)
		}
	}})
	err = service.Create(lambda.Function{Name: "report", Bootstrap: self, Timeout: time.Minute, Env: map[string]string{
		functionEnv: "1", "SOLOTICK_LOCK_TABLE": "locks", "DYNAMODB_ENDPOINT": server.URL, "AWS_LAMBDA_LOG_FORMAT": "Text",
	}})
	if err == nil {
		_, err = service.Invoke(t.Context(), "report", []byte(`{}`))
	}
	if err = errors.Join(err, service.Close()); err != nil {
		t.Fatal(err)
	}
	counted := 0
	for _, raw := range output {
		line, err := logfilter.Read([]byte(raw))
		if err != nil {
			continue // the metric filters match only JSON lines
		}
		if got := metrics(w.filters(), line); got["Runs report failed"] == "1" && got["WaitedMs report"] != "" {
			counted++
		}
	}
	if counted != 1 {
		t.Errorf("%d lines count as the failed run: %q", counted, output)
	}
}
