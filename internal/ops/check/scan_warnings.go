package check

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/solotick/solotick/internal/monitor/discovery"
)

// destinationProblems warns about an on-success destination. An invocation that does not complete
// a tick can still succeed, so that Lambda does not retry it.
func destinationProblems(ctx context.Context, cfg aws.Config, f *discovery.Function) []discovery.Problem {
	getsNoTicks := f.Triggers == nil && f.Config.Settings.After == ""
	if f.Managed || getsNoTicks {
		return nil
	}
	long := f.Config.Settings.FinishWithin > 0
	destination, err := f.SuccessDestination(ctx, cfg)
	if err != nil && long { // the permission is optional, and other jobs rarely succeed without completing a tick
		return []discovery.Problem{{Code: "destination", Warning: true, Text: "cannot check for an on-success destination with lambda:GetFunctionEventInvokeConfig: " + causeOf(err)}}
	}
	if destination == "" {
		return nil
	}
	cases := "duplicate ticks"
	if long {
		cases = "duplicate and unfinished ticks"
	} else if f.Config.Skips() || f.Config.CallsStart() {
		cases = "duplicate and skipped ticks"
	}
	return []discovery.Problem{{Code: "destination", Warning: true, Text: "with solotick, its on-success destination " + destination + " also receives " + cases +
		`, and no tick that "solotick run" starts: to start another function after each completed tick, set "after" in that function's SOLOTICK_SPEC instead`}}
}
