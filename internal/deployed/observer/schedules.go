package observer

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/aws/aws-sdk-go-v2/service/scheduler/types"

	"github.com/solotick/solotick/events/history"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/deployed/catalog"
	"github.com/solotick/solotick/internal/deployed/health"
	"github.com/solotick/solotick/internal/overdue"
)

const (
	// schedulesTimeout limits all reads of one poll together. An observer in a VPC may have no
	// route to Scheduler, and can time out after 30 seconds.
	schedulesTimeout = 10 * time.Second
	// deploymentLag is how long a deployment may take between disabling a job's schedule and
	// updating the observer's input.
	deploymentLag = 2 * time.Minute
)

// scheduleState is what a poll read about the schedule of a stack's job. The zero value means that
// the state is unknown.
type scheduleState struct {
	read  bool
	off   string // history.TriggerDisabled, history.TriggerRemoved or empty
	fires bool   // the schedule is enabled and has the deployed expression

	function string // the ARN of the schedule's target
}

// readSchedules returns the state of each job's schedule, by lock name. A failed read is only logged:
// a job that misses ticks still becomes overdue.
func (s *stackJobs) readSchedules(ctx context.Context, in overdue.Input) map[string]scheduleState {
	ctx, cancel := context.WithTimeout(ctx, schedulesTimeout)
	defer cancel()
	client, failures := scheduler.NewFromConfig(s.app.AWS), make([]error, len(in.Jobs))
	states := map[string]scheduleState{}
	for i, state := range wait.Each(in.Jobs, concurrentChecks, func(i int, j overdue.Job) (state scheduleState) {
		if name := in.Schedules[j.Name]; name != "" && !j.Disabled {
			state, failures[i] = readSchedule(ctx, client, j, name)
		}
		return state
	}) {
		states[in.Jobs[i].Name] = state
	}
	if err := cmp.Or(failures...); err != nil {
		s.app.Logger.LogAttrs(ctx, slog.LevelWarn, "schedule not read, so undelivered ticks are not started", slog.String("error", err.Error()))
	}
	return states
}

func readSchedule(ctx context.Context, client *scheduler.Client, j overdue.Job, name string) (scheduleState, error) {
	s, err := client.GetSchedule(ctx, &scheduler.GetScheduleInput{Name: &name})
	if _, removed := errors.AsType[*types.ResourceNotFoundException](err); removed {
		return scheduleState{read: true, off: history.TriggerRemoved}, nil
	}
	if err != nil {
		return scheduleState{}, err
	}
	now, function := time.Now(), aws.ToString(cmp.Or(s.Target, &types.Target{}).Arn)
	if s.State == types.ScheduleStateEnabled && !aws.ToTime(s.StartDate).After(now) && (s.EndDate == nil || s.EndDate.After(now)) {
		sameZone := cmp.Or(aws.ToString(s.ScheduleExpressionTimezone), "UTC") == cmp.Or(j.TimeZone, "UTC")
		return scheduleState{read: true, fires: sameZone && aws.ToString(s.ScheduleExpression) == j.Schedule, function: function}, nil
	}
	if now.Sub(aws.ToTime(s.LastModificationDate)) < deploymentLag {
		return scheduleState{}, nil
	}
	return scheduleState{read: true, off: history.TriggerDisabled, function: function}, nil
}

// triggerOff returns the next value of [history.Watched.Trigger] for a job.
func triggerOff(p polledJob, stored history.Watched) string {
	switch discovered := p.job.Origin == catalog.Installation; {
	case discovered && health.TurnedOff(p.job, stored):
		return history.TriggerDisabled
	case discovered, p.job.Disabled:
		return ""
	case p.schedule.read:
		return p.schedule.off
	case p.Lock.Tick.After(stored.Changed): // the schedule is unreadable, but the job runs again
		return ""
	default:
		return stored.Trigger
	}
}
