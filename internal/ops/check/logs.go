package check

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"

	"github.com/solotick/solotick/internal/base/wait"
)

const (
	// logsPerSecond is the lowest request quota of FilterLogEvents in any Region. AWS does not raise it.
	logsPerSecond = 5
	// throttleTimeout is how long to retry a throttled call. Other clients share the quota.
	throttleTimeout = time.Minute
)

// pacedLogs applies one rate limit to all calls and retries throttled calls.
type pacedLogs struct {
	client cloudwatchlogs.FilterLogEventsAPIClient
	slots  chan time.Time // one entry per call allowed each second: the earliest time for that call
}

func newPacedLogs(client cloudwatchlogs.FilterLogEventsAPIClient) pacedLogs {
	p := pacedLogs{client: client, slots: make(chan time.Time, logsPerSecond)}
	for range logsPerSecond {
		p.slots <- time.Time{}
	}
	return p
}

func (p pacedLogs) FilterLogEvents(ctx context.Context, in *cloudwatchlogs.FilterLogEventsInput, options ...func(*cloudwatchlogs.Options)) (*cloudwatchlogs.FilterLogEventsOutput, error) {
	deadline := time.Now().Add(throttleTimeout)
	for {
		earliest := <-p.slots
		wait.For(ctx, time.Until(earliest)) // if ctx is canceled, the request returns the error
		out, err := p.client.FilterLogEvents(ctx, in, options...)
		p.slots <- time.Now().Add(time.Second)
		throttled := retry.IsErrorThrottles(retry.DefaultThrottles).IsErrorThrottle(err).Bool()
		if !throttled || time.Now().After(deadline) || !wait.For(ctx, pollInterval) {
			return out, err
		}
	}
}
