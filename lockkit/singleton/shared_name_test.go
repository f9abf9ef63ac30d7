package singleton_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"

	"github.com/solotick/solotick/lockkit/singleton"
)

func TestDuplicateWarnsIfAnotherFunctionCompletedTheTick(t *testing.T) {
	inWorld(t, func(w *world) {
		staging := strings.Repeat("s", 64) // the longest function name that Lambda allows
		as := func(ctx context.Context, function string) context.Context {
			return lambdacontext.NewContext(ctx, &lambdacontext.LambdaContext{
				AwsRequestID: strings.Repeat("1", 36), InvokedFunctionArn: "arn:aws:lambda:us-east-1:123456789012:function:" + function,
			})
		}
		duplicates := func(ctx context.Context, after time.Duration) {
			for function, warns := range map[string]bool{"production": true, staging: false, staging + ":live": false, "": false} {
				res, err := singleton.Do(as(ctx, function), w.process("b").locks, spec, w.scheduled(after), mustNotRun(t))
				if err != nil || res.Outcome != singleton.Duplicate || strings.Contains(res.Warning, staging) != warns {
					t.Errorf("function %q: %+v", function, res)
				}
			}
		}
		res, err := singleton.Do(as(w.Context(), staging), w.process("a").locks, spec, w.scheduled(0), commits)
		w.want(res, err, singleton.Completed)
		duplicates(w.Context(), 0)

		// Also test the usual case, in which the other function is invoked while the tick is
		// running.
		res, err = singleton.Do(as(w.Context(), staging), w.process("a").locks, spec, w.scheduled(time.Minute), func(ctx context.Context, _ *singleton.Run) error {
			duplicates(ctx, time.Minute)
			return nil
		})
		w.want(res, err, singleton.Completed)
	})
}
