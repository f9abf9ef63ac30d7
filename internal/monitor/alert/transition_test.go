package alert

import (
	"reflect"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/health"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

// The job in TestNextState has two ticks, and is checked after Lambda's retries of the latest tick.
var (
	earlierTick = start
	latestTick  = start.Add(time.Hour)
	checkTime   = latestTick.Add(30 * time.Minute)
)

func TestNextState(t *testing.T) {
	earlier := earlierTick.UnixMilli()
	tick := latestTick.UnixMilli()
	now := checkTime.UnixMilli()

	for name, c := range map[string]struct {
		before Record // healthy by default
		found  []finding
		want   Record // without Job and Reason
	}{
		// Problems.
		"healthy job forgets its last alert and its wait": {
			before: Record{State: Healthy, Waiting: earlier, again: true, covers: true, subject: closed},
			want:   Record{State: Healthy},
		},
		"failure opens an incident": {
			found: []finding{runFailed},
			want:  Record{State: Failing, Cause: tick, CauseTick: tick},
		},
		"failure waits for a retry": {
			found: []finding{awaitsRetry},
			want:  Record{State: Healthy, Waiting: now},
		},
		"same failure keeps its cause and ends the quiet period": {
			before: Record{State: Failing, Cause: earlier, QuietSince: earlier},
			found:  []finding{runFailed},
			want:   Record{State: Failing, Cause: earlier},
		},
		"overdue tick replaces a failure": {
			before: Record{State: Failing, Cause: earlier},
			found:  []finding{earlierTickCompleted, tickOverdue},
			want:   Record{State: Overdue, Cause: tick, CauseTick: tick, LastTick: earlier},
		},
		"failure after a pause alerts again": {
			before: Record{State: Overdue, Cause: earlier, Paused: earlier + 1},
			found:  []finding{earlierTickCompleted, runFailed},
			want:   Record{State: Failing, Cause: tick, CauseTick: tick, Paused: earlier + 1, LastTick: earlier, again: true},
		},

		// Relapses.
		"failure after a completed tick alerts again": {
			before: Record{State: Overdue, Cause: earlier - 1},
			found:  []finding{earlierTickCompleted, runFailed},
			want:   Record{State: Overdue, Cause: tick, CauseTick: tick, LastTick: earlier, Relapsed: now, again: true},
		},
		"overdue tick after a quiet check alerts again": {
			before: Record{State: Overdue, Cause: earlier - 1, QuietSince: earlier},
			found:  []finding{earlierTickCompleted, tickOverdue},
			want:   Record{State: Overdue, Cause: tick, CauseTick: tick, LastTick: earlier, Relapsed: now, again: true},
		},
		"second relapse of a day does not alert": {
			before: Record{State: Failing, Cause: earlier, Relapsed: earlier},
			found:  []finding{earlierTickCompleted, runFailed},
			want:   Record{State: Failing, Cause: earlier, LastTick: earlier, Relapsed: earlier},
		},
		"new state keeps the time of a relapse": {
			before: Record{State: Failing, Cause: earlier, Relapsed: earlier},
			found:  []finding{tickOverdue},
			want:   Record{State: Overdue, Cause: tick, CauseTick: tick, Relapsed: earlier},
		},
		"rest of a backlog is not a relapse": {
			before: Record{State: Overdue, Cause: earlier},
			found:  []finding{earlierTickCompleted, tickOverdue},
			want:   Record{State: Overdue, Cause: earlier, LastTick: earlier},
		},
		"invalid settings that outlast a completed tick are not a relapse": {
			before: Record{State: Failing, Cause: earlier, Blocked: 1},
			found:  []finding{invalidSettings, earlierTickCompleted},
			want:   Record{State: Failing, Cause: earlier, LastTick: earlier, Blocked: 1},
		},

		// Invalid settings.
		"invalid settings block the job": {
			found: []finding{invalidSettings, runFailed},
			want:  Record{State: Failing, Cause: tick, CauseTick: tick, Blocked: tick},
		},
		"invalid settings after a pause alert again": {
			before: Record{State: Failing, Cause: earlier, Paused: earlier + 1},
			found:  []finding{invalidSettings, runFailed},
			want:   Record{State: Failing, Cause: tick, CauseTick: tick, Paused: earlier + 1, Blocked: tick, again: true},
		},
		"correction needs no run": {
			before: Record{State: Failing, Blocked: earlier},
			want:   Record{State: Healthy},
		},
		"correction waits for a due tick": {
			before: Record{State: Failing, Blocked: earlier},
			found:  []finding{tickDue},
			want:   Record{State: Failing, Blocked: earlier, QuietSince: now},
		},
		"correction does not end an overdue incident": {
			before: Record{State: Overdue, Blocked: earlier},
			want:   Record{State: Overdue, Blocked: earlier, QuietSince: now},
		},
		"failure after a correction alerts again": {
			before: Record{State: Failing, Blocked: earlier},
			found:  []finding{runFailed},
			want:   Record{State: Failing, Cause: tick, CauseTick: tick, again: true},
		},

		// Recovery.
		"recovery needs completed work": {
			before: Record{State: Failing},
			want:   Record{State: Failing, QuietSince: now},
		},
		"quiet period keeps its start": {
			before: Record{State: Failing, QuietSince: earlier},
			want:   Record{State: Failing, QuietSince: earlier},
		},
		"completed tick is a recovery": {
			before: Record{State: Failing},
			found:  []finding{tickCompleted},
			want:   Record{State: Healthy, Recovered: now},
		},
		"later tick may have covered the failed tick": {
			before: Record{State: Failing, CauseTick: earlier},
			found:  []finding{tickCompleted},
			want:   Record{State: Healthy, CauseTick: earlier, Recovered: now, covers: true},
		},
		"second recovery in a day waits": {
			before: Record{State: Failing, Recovered: earlier},
			found:  []finding{tickCompleted},
			want:   Record{State: Failing, Recovered: earlier, QuietSince: now},
		},
		"recovery waits for ticks that may be missed": {
			before: Record{State: Failing},
			found:  []finding{tickCompleted, missedPending},
			want:   Record{State: Failing, QuietSince: now},
		},
		"closing the ticks is not a recovery": {
			before: Record{State: Failing},
			found:  []finding{ticksClosed},
			want:   Record{State: Healthy, subject: closed},
		},

		// Triggers.
		"disabled trigger opens an incident": {
			found: []finding{triggerDisabled},
			want:  Record{State: Disabled, Cause: now},
		},
		"disabled trigger does not wait for a retry": {
			found: []finding{triggerDisabled, awaitsRetry},
			want:  Record{State: Disabled, Cause: now},
		},
		"disabled trigger keeps the cause of an earlier problem": {
			before: Record{State: Failing, Cause: earlier, Blocked: earlier},
			found:  []finding{triggerDisabled, runFailed},
			want:   Record{State: Disabled, Cause: earlier, Blocked: earlier},
		},
		"reported trigger is remembered": {
			before: Record{State: Disabled, Cause: earlier},
			found:  []finding{triggerDisabled},
			want:   Record{State: Disabled, Cause: earlier, Off: true},
		},
		"reported trigger does not alert again during another problem": {
			before: Record{State: Failing, Cause: earlier, Off: true},
			found:  []finding{triggerDisabled},
			want:   Record{State: Failing, Cause: earlier, Off: true},
		},
		"enabled trigger needs no run": {
			before: Record{State: Disabled, Off: true},
			want:   Record{State: Healthy, Recovered: now},
		},
		"enabled trigger waits for a tick that may still arrive": {
			before: Record{State: Disabled},
			found:  []finding{deliveryPending},
			want:   Record{State: Disabled},
		},
		"enabled trigger waits after a recent recovery": {
			before: Record{State: Disabled, Recovered: earlier},
			want:   Record{State: Disabled, Recovered: earlier, QuietSince: now},
		},
		"closed ticks wait for the notice about an outage's lost tick": {
			before: Record{State: Disabled, Recovered: earlier},
			found:  []finding{tickLostInOutage, ticksClosed},
			want:   Record{State: Disabled, Recovered: earlier, QuietSince: now},
		},
		"closure ends the trigger's incident": {
			before: Record{State: Disabled, Off: true},
			found:  []finding{triggerDisabled, triggerClosed},
			want:   Record{State: Healthy, Closed: now, subject: closed},
		},

		// Pauses.
		"pause keeps the incident": {
			before: Record{State: Failing},
			found:  []finding{jobPaused, tickCompleted},
			want:   Record{State: Failing, Paused: now},
		},
		"pause hides a disabled trigger": {
			found: []finding{jobPaused, triggerDisabled},
			want:  Record{State: Healthy},
		},
		"end of a bypass is a recovery": {
			before: Record{State: Bypassed},
			want:   Record{State: Healthy, Recovered: now},
		},
		"bypass ends during a pause": {
			before: Record{State: Bypassed},
			found:  []finding{jobPaused},
			want:   Record{State: Healthy},
		},
		"only a full check ends a paused bypass": {
			before: Record{State: Bypassed},
			found:  []finding{jobPaused, partialCheck},
			want:   Record{State: Bypassed, Paused: now},
		},

		// Failed reads.
		"failed read can open an incident": {
			found: []finding{failedRead, runFailed},
			want:  Record{State: Failing, Cause: tick, CauseTick: tick},
		},
		"failed read delays a recovery": {
			before: Record{State: Failing},
			found:  []finding{failedRead, tickCompleted},
			want:   Record{State: Failing},
		},
		"failed read delays a closure": {
			before: Record{State: Disabled},
			found:  []finding{failedRead, triggerClosed},
			want:   Record{State: Disabled},
		},
		"failed read does not end a paused bypass": {
			before: Record{State: Bypassed},
			found:  []finding{failedRead, jobPaused},
			want:   Record{State: Bypassed, Paused: now},
		},
		"failed read keeps a job disabled": {
			before: Record{State: Disabled},
			found:  []finding{failedRead, runFailed},
			want:   Record{State: Disabled},
		},
		"failed read does not forget a reported trigger": {
			before: Record{State: Failing, Off: true},
			found:  []finding{failedRead},
			want:   Record{State: Failing, Off: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c.before.Job.Schedule = "rate(1 hour)"
			o := Observation{Report: health.Assess(health.Input{Now: checkTime}), Full: true}
			for _, add := range c.found {
				add(&o)
			}

			got := c.before.nextState(o, checkTime)

			c.want.Job = c.before.Job
			c.want.Reason = got.Reason
			if !reflect.DeepEqual(got, c.want) {
				t.Errorf("\ngot  %+v\nwant %+v", got, c.want)
			}
		})
	}
}

// A finding adds one fact to a full check that has found neither a problem nor completed work.
type finding func(*Observation)

func failedRead(o *Observation)      { o.Incomplete = true }
func partialCheck(o *Observation)    { o.Full = false }
func tickOverdue(o *Observation)     { o.Overdue = latestTick }
func missedPending(o *Observation)   { o.MissedPending = true }
func deliveryPending(o *Observation) { o.Outage.Pending = true }
func ticksClosed(o *Observation)     { o.Closed = &health.Closure{At: checkTime} }
func triggerClosed(o *Observation)   { o.Closure = &health.Closure{Trigger: true, At: checkTime} }

func triggerDisabled(o *Observation) {
	o.Trigger = history.TriggerDisabled
	o.NotFiring = true
}

func jobPaused(o *Observation) {
	o.Paused = true
	o.Lock.Paused = &control.Pause{At: checkTime}
}

func earlierTickCompleted(o *Observation) {
	o.Lock.Tick = earlierTick
	o.Done = earlierTick
}

func tickCompleted(o *Observation) {
	o.Lock.Tick = latestTick
	o.Done = latestTick
}

func runFailed(o *Observation) {
	o.Failure = "disk full"
	o.Lock.Prev = &control.Record{Tick: latestTick, Started: latestTick, Ended: latestTick, Outcome: "failed"}
}

// awaitsRetry adds a run without a tick that has just failed.
func awaitsRetry(o *Observation) {
	o.Failure = "disk full"
	o.Lock.Prev = &control.Record{Started: checkTime, Ended: checkTime, Outcome: "failed"}
}

// The remaining findings replace the report, so they must be first in a list.

func invalidSettings(o *Observation) {
	o.Report = health.Assess(health.Input{Job: catalog.Job{Problem: "invalid lease"}, Now: checkTime})
}

func tickDue(o *Observation) { o.Report = assessHourlyJob(earlierTick) }

func tickLostInOutage(o *Observation) {
	o.Report = assessHourlyJob(checkTime)
	o.Outage = o.OutageTicks(health.Outage{Done: earlierTick}, nil)
}

// assessHourlyJob returns the report of an adopted function whose trigger was enabled at the given time.
func assessHourlyJob(enabled time.Time) health.Report {
	j := catalog.Job{Origin: catalog.Installation, RetryWindow: time.Hour}
	j.Spec.Name = "report"
	j.Spec.Schedule = "cron(0 * * * ? *)"
	watched := history.Watched{Fingerprint: j.Entry().Fingerprint(), Changed: enabled, Since: enabled, Tracked: earlierTick}

	return health.Assess(health.Input{Job: j, Watched: watched, Now: checkTime})
}
