package check

import (
	"context"

	"github.com/solotick/solotick/internal/monitor/health"
)

// Health returns the check that fails for a job that does not work. The other checks only repeat a
// completed tick, so they pass even if every run fails. Its arguments are each job's health
// by name, or the error of reading it.
func Health(levels map[string]health.Level, readErr error) Check {
	return Check{Name: "health", Promise: "the job is not blocked, overdue or failing", Job: func(_ context.Context, s *Stack, j *InspectedJob) Finding {
		if readErr != nil {
			return requestFailed(readErr, "dynamodb:GetItem")
		}

		level := levels[j.Name()]
		details := "see `" + s.Command("why", j.Name()) + "`"
		switch level {
		case health.Blocked, health.Overdue, health.Failing:
			return broken("a job that works", "a job that is "+level.String()+": "+details)
		case health.Healthy, health.Paused, health.Off:
			return held("the job's health is %q", level)
		case health.Missed, health.Incomplete:
			return held("the job works, but has unfinished work: %s", details)
		default:
			return notTried("the job's health is %q: %s", level, details)
		}
	}}
}
