package cli

import (
	"context"
	"encoding/json"
	"log/slog"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/playground/cloud"
	"github.com/solotick/solotick/internal/function/wiring"
	"github.com/solotick/solotick/internal/monitor/observer"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

// observerFunction serves invocations of an observer.
type observerFunction struct {
	cloud.Functions
	name   string
	handle func(context.Context, json.RawMessage) error
}

func (f *observerFunction) Invoke(ctx context.Context, function string, input []byte) (out lambda.Result, err error) {
	if function != f.name {
		return out, lambda.ErrUnknownFunction
	}
	if failure := f.handle(ctx, input); failure != nil {
		out.FunctionError = "Unhandled"
		out.Payload, err = json.Marshal(map[string]string{"errorMessage": failure.Error()})
	}
	return out, err
}

func TestCheckSendsTestAlert(t *testing.T) { inVirtualTime(t, testCheckSendsTestAlert) }

func testCheckSendsTestAlert(t *testing.T) {
	w := newNightlyReport(t)
	w.account.Functions["report"]["Tags"] = accounttest.Object{"team": "payments"}
	published := make(chan string, 10)
	w.cloud.Rule = func(event []byte) { published <- string(event) }
	env := map[string]string{installation.TopicVariable: "arn:aws:sns:us-east-1:000000000000:alerts", installation.AlertBusVariable: w.Manifest.Bus}
	app := &wiring.App{Locks: w.Locks, PartitionKey: "pk", SortKey: "sk", AWS: w.account.Config(), Logger: slog.New(slog.DiscardHandler)}
	o, err := observer.New(func(name string) string { return env[name] }, app, w.DB.Client())
	if err != nil {
		t.Fatal(err)
	}
	function := &observerFunction{name: installation.Observer, handle: o.Handle}
	w.cloud.Lambda = function
	for command, tag := range map[string]string{"check --test-alert report": `"tag":"payments"`, "check --test-alert": `"tag":""`} {
		if w.want(exitOK, command, "Sent a test alert"); len(published) != 1 || !strings.Contains(<-published, tag) {
			t.Errorf("%s: want one event with %s", command, tag)
		}
	}
	w.want(exitOK, "check --test-alert report --json", `"sent"`, `"report"`)
	w.want(exitCannotRun, "check --test-alert --policy", "--policy")
	w.want(exitCannotRun, "check --test-alert nothing", "nothing")
	w.account.Fail("PutEvents", "AccessDeniedException")
	w.want(exitFailed, "check --test-alert", "PutEvents", "AccessDeniedException")
}

func TestTestAlertUsesObserverOfStack(t *testing.T) {
	inVirtualTime(t, testTestAlertUsesObserverOfStack)
}

func testTestAlertUsesObserverOfStack(t *testing.T) {
	w := newWorld(t)
	w.want(exitCannotRun, "check --test-alert report", "call NewMonitoring")
	requests := make(chan string, 1)
	w.Manifest.Alerts, w.cloud.Lambda = "shop-observer", &observerFunction{name: "shop-observer", handle: func(_ context.Context, input json.RawMessage) error {
		requests <- string(input)
		return nil
	}}
	if w.want(exitOK, "check --test-alert report"); len(requests) != 1 || <-requests != `{"test_alert":{"job":"report","function":"f-report"}}` {
		t.Error("the observer did not get the job and its function")
	}
}
