package check

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs/types"
)

// countedLogs gives every search the same result.
type countedLogs struct {
	LogsClient
	found    []types.FilteredLogEvent
	err      error
	searches int
}

func (l *countedLogs) FilterLogEvents(context.Context, *cloudwatchlogs.FilterLogEventsInput, ...func(*cloudwatchlogs.Options)) (*cloudwatchlogs.FilterLogEventsOutput, error) {
	l.searches++
	return &cloudwatchlogs.FilterLogEventsOutput{Events: l.found}, l.err
}

func TestRecentLinesPollsOnlyForMissingLineOfOwnRun(t *testing.T) {
	for _, c := range []struct {
		name    string
		logs    countedLogs
		run     testRun
		timeout time.Duration
		want    int
	}{
		{"no line", countedLogs{}, testRun{}, time.Hour, 1 + int(logTimeout/pollInterval)},
		{"line", countedLogs{found: []types.FilteredLogEvent{{Message: new("{}")}}}, testRun{}, time.Hour, 1},
		{"error", countedLogs{err: errors.New("unavailable")}, testRun{}, time.Hour, 1},
		{"no run", countedLogs{}, testRun{failed: &Finding{}}, time.Hour, 1},
		{"interrupted", countedLogs{}, testRun{}, time.Second, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
			defer cancel()
			j := &InspectedJob{invoked: func() testRun { return c.run }}
			j.Logs = "/logs/report"
			s := Stack{AWS: Services{Logs: &c.logs}}
			s.recentLines(ctx, j)
			if c.logs.searches != c.want {
				t.Errorf("%s: %d searches, want %d", c.name, c.logs.searches, c.want)
			}
		})
	}
}
