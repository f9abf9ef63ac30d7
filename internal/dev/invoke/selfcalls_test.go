package invoke

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/config"
	awslambda "github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/base/httpclient"
	"github.com/solotick/solotick/internal/dev/playground"
	"github.com/solotick/solotick/lockkit/singleton"
)

const repeatedEvent = `{"tick":"2025-01-01T02:00:00Z"}`

// startSelfCaller runs a job that invokes itself with repeatedEvent. SELF_CALL is the invocation type.
func startSelfCaller() {
	solotick.Start(reportSpec, func(ctx context.Context, _ *solotick.Run) error {
		cfg, err := config.LoadDefaultConfig(ctx, config.WithAppID(os.Getenv("APP_ID")), config.WithAPIOptions([]func(*middleware.Stack) error{httpclient.PlainBodies}))
		if err != nil {
			return err
		}

		_, err = awslambda.NewFromConfig(cfg).Invoke(ctx, &awslambda.InvokeInput{
			FunctionName: &lambdacontext.FunctionName, InvocationType: types.InvocationType(os.Getenv("SELF_CALL")), Payload: []byte(repeatedEvent),
		})
		return err
	})
}

func TestLocalWarnsOfSkippedSelfCall(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		invocationType, appID string
		warnings              int
	}{
		"asynchronous":        {"Event", "", 1},
		"synchronous":         {"RequestResponse", "", 1},
		"a call from the CLI": {"Event", "solotick", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o, log, _ := jobOptions(t, "")
			o.Event = repeatedEvent
			o.Functions[0].Env = map[string]string{"SELF_CALL": c.invocationType, "APP_ID": c.appID}

			invokeJob(t, o)
			if got := strings.Count(log.String(), skippedSelfCallWarning); got != c.warnings {
				t.Errorf("got %d warnings, want %d:\n%s", got, c.warnings, log)
			}
		})
	}
}

func TestRedeliveredTickIsNotSelfCall(t *testing.T) {
	t.Parallel()
	o, log, _ := jobOptions(t, "succeed")

	var last playground.Invocation
	_, err := o.withPlayground(t.Context(), func(ctx context.Context, p *playground.Playground) (ok bool, err error) {
		for range 2 {
			if last, err = p.Finish(ctx, reportSpec.Name, []byte(repeatedEvent), playground.Follow{}); err != nil {
				return false, err
			}
		}
		return true, nil
	})
	if err != nil || outcomeOf(last.Result) != singleton.Duplicate {
		t.Fatalf("got %s, %v, want a duplicate", last.Payload, err)
	}

	if strings.Contains(log.String(), skippedSelfCallWarning) {
		t.Errorf("got a warning:\n%s", log)
	}
}
