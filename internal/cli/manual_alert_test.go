package cli

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/repo/accounttest"
	"github.com/solotick/solotick/internal/repo/readme"
	"github.com/solotick/solotick/lockkit/singleton"
)

// clockText matches the parts of a message that depend on the current time.
var clockText = regexp.MustCompile(`\d{4}-\d\d-\d\d|\d\d:\d\d(:\d\d)?|\b\d{13}\b|\b[\d.]+m?s\b`)

func TestManualShowsRealAlertAndWhy(t *testing.T) { inVirtualTime(t, testManualShowsRealAlertAndWhy) }

func testManualShowsRealAlertAndWhy(t *testing.T) {
	const page = "../../docs/operations.md"
	w := newNightlyReport(t)
	w.sim.Env[installation.CommandVariable] = "solotick --region us-east-1"
	w.sim.RestartObserver()
	spec, err := w.config.Spec(accounttest.FunctionARN+"report#rule/nightly", time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	due := time.Now().UTC().Add(-2 * time.Hour).Truncate(24 * time.Hour).Add(2 * time.Hour)
	ctx := lambdacontext.NewContext(t.Context(), &lambdacontext.LambdaContext{AwsRequestID: "8f5e1c2a"})
	failure := errors.New("the ledger is closed")
	fail := func(context.Context, *singleton.Run) error { return failure }
	for range 3 { // Lambda retries twice
		if _, err := singleton.Do(ctx, w.Locks, spec, events.Tick{Time: due, Source: events.KindRule}, fail, singleton.WithPublisher(w)); !errors.Is(err, failure) {
			t.Fatal(err)
		}
	}
	w.sim.Must(w.sim.Check())
	alert := w.sim.WantMessages("report is failing")
	_, command, _ := strings.Cut(alert, "Run: solotick ")
	command, _, _ = strings.Cut(command, "\n")
	w.want(exitFailed, command)

	onAWS := strings.ReplaceAll(w.out, " --endpoint-url http://127.0.0.1", "")
	for name, got := range map[string]string{"alert": alert, "why": onAWS} {
		want := readme.Block(t, page, "output: "+name)
		if clockText.ReplaceAllString(strings.TrimSpace(got), "") != clockText.ReplaceAllString(want, "") {
			t.Errorf("replace the on-call guide's %s output with:\n%s", name, got)
		}
	}
}
