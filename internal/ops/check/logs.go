package check

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"

	"github.com/solotick/solotick/internal/base/wait"
)

// LogsClient holds the CloudWatch Logs operations that the checks use.
type LogsClient interface {
	cloudwatchlogs.DescribeMetricFiltersAPIClient
	cloudwatchlogs.FilterLogEventsAPIClient
	TestMetricFilter(context.Context, *cloudwatchlogs.TestMetricFilterInput, ...func(*cloudwatchlogs.Options)) (*cloudwatchlogs.TestMetricFilterOutput, error)
}

const (
	// logsPerSecond is the lowest request quota among the LogsClient operations. AWS does not raise
	// these quotas.
	logsPerSecond = 5
	// throttleTimeout is how long to retry a throttled call. Other clients share the quotas.
	throttleTimeout = time.Minute
)

// pacedLogs applies one rate limit to all calls and retries throttled calls.
type pacedLogs struct {
	client LogsClient
	slots  chan time.Time // one entry per call allowed each second: the earliest time for that call
}

func newPacedLogs(client LogsClient) pacedLogs {
	p := pacedLogs{client: client, slots: make(chan time.Time, logsPerSecond)}
	for range logsPerSecond {
		p.slots <- time.Time{}
	}
	return p
}

func pace[In, Out, Option any](ctx context.Context, p pacedLogs, call func(context.Context, In, ...Option) (Out, error), in In, options []Option) (Out, error) {
	deadline := time.Now().Add(throttleTimeout)
	for {
		earliest := <-p.slots
		wait.For(ctx, time.Until(earliest)) // if ctx is canceled, call returns the error
		out, err := call(ctx, in, options...)
		p.slots <- time.Now().Add(time.Second)
		throttled := retry.IsErrorThrottles(retry.DefaultThrottles).IsErrorThrottle(err).Bool()
		if !throttled || time.Now().After(deadline) || !wait.For(ctx, pollInterval) {
			return out, err
		}
	}
}

func (p pacedLogs) DescribeMetricFilters(ctx context.Context, in *cloudwatchlogs.DescribeMetricFiltersInput, options ...func(*cloudwatchlogs.Options)) (*cloudwatchlogs.DescribeMetricFiltersOutput, error) {
	return pace(ctx, p, p.client.DescribeMetricFilters, in, options)
}

func (p pacedLogs) FilterLogEvents(ctx context.Context, in *cloudwatchlogs.FilterLogEventsInput, options ...func(*cloudwatchlogs.Options)) (*cloudwatchlogs.FilterLogEventsOutput, error) {
	return pace(ctx, p, p.client.FilterLogEvents, in, options)
}

func (p pacedLogs) TestMetricFilter(ctx context.Context, in *cloudwatchlogs.TestMetricFilterInput, options ...func(*cloudwatchlogs.Options)) (*cloudwatchlogs.TestMetricFilterOutput, error) {
	return pace(ctx, p, p.client.TestMetricFilter, in, options)
}
