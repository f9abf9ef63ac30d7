package why_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var (
	berlin  = time.FixedZone("CET", 3600)
	tick2AM = time.Date(2026, 12, 17, 1, 0, 0, 0, time.UTC) // 02:00 in Berlin
	now     = tick2AM.Add(time.Hour)
)

// facts describes a job that was due an hour ago and has no records.
func facts() why.Facts {
	return why.Facts{
		Now: now, Zone: berlin, ScheduleCommand: "aws scheduler get-schedule --name nightly",
		Job: catalog.FromManifest(manifest.Job{
			Function: "report", Logs: "/logs",
			Spec: job.Spec{Name: "report", Schedule: "cron(0 2 * * ? *)", TimeZone: "Europe/Berlin", Lease: 30 * time.Second, Retries: 2, MaxAge: time.Hour},
		}),
		FormatCommand: func(args ...string) string { return "solotick " + strings.Join(args, " ") },
		Tick:          tick2AM, Due: true,
		State: control.State{Job: "report", Exists: true, Token: 7, Tick: tick2AM.Add(-24 * time.Hour)},
	}
}

// ended returns the end event of a run of the tick under test, dated ten minutes after the tick.
func ended(outcome string, more func(*events.RunEnded)) events.RunEnded {
	r := events.RunEnded{
		Header: events.Header{Job: "report", Tick: tick2AM, RequestID: "q", At: tick2AM.Add(10 * time.Minute)},
		Began:  tick2AM.Add(time.Second), Outcome: outcome, WorkedMS: 8590, TickSource: events.KindSchedule,
	}
	if more != nil {
		more(&r)
	}
	return r
}

// runs returns the runs of start and end events.
func runs(details ...events.Detail) (all []history.Run) {
	for _, d := range details {
		run, _ := history.RunOf(d)
		all = append(all, run)
	}
	return all
}

// later returns the end event of a later tick's run, whose interval includes the tick under test.
func later(outcome string, after time.Duration) events.RunEnded {
	return events.RunEnded{Header: events.Header{Job: "report", Tick: tick2AM.Add(after), At: tick2AM.Add(after)}, Outcome: outcome, Since: tick2AM.Add(-24 * time.Hour)}
}

// since returns the end event of a later tick's completed run, whose interval starts at the given
// time.
func since(from time.Time, after time.Duration) events.RunEnded {
	r := later("completed", after)
	r.Since = from
	return r
}

// manualRun is the record of a run without a tick.
func manualRun(outcome, message string) *control.Record {
	return &control.Record{Started: tick2AM, Ended: tick2AM.Add(2 * time.Second), Outcome: outcome, Err: message}
}

// held marks the lock as held by a run of the tick. The run's last heartbeat has the given age.
func held(f *why.Facts, tick time.Time, age time.Duration) {
	s := &f.State
	s.Owner, s.Holder, s.Lease, s.Renewed = "o", "stream-1", f.Spec.Lease, now.Add(-age)
	s.Run = &control.Record{Owner: "o", Tick: tick, Started: now.Add(-5 * time.Minute)}
}

func TestDecide(t *testing.T) {
	const rerun = "solotick run report --tick 2026-12-17T01:00:00Z"
	pause := control.Pause{ID: "p", By: "jane", Why: "moving", At: tick2AM.Add(-time.Hour)}
	for name, c := range map[string]struct {
		given   func(*why.Facts)
		reason  why.Reason
		command string
	}{
		"schedule disabled":                    {func(f *why.Facts) { f.Disabled = true }, why.Disabled, rerun},
		"no trace":                             {func(*why.Facts) {}, why.NoTrace, rerun},
		"completed according to the lock item": {func(f *why.Facts) { f.State.Tick = tick2AM }, why.Completed, ""},
		"completed according to the history":   {func(f *why.Facts) { f.Runs = runs(ended("completed", nil)) }, why.Completed, ""},
		"completed after a failure": {func(f *why.Facts) {
			f.Runs = runs(ended("completed", nil), ended("failed", nil))
		}, why.Completed, ""},
		"completed, and a manual run has failed since": {func(f *why.Facts) {
			f.State.Tick, f.State.Prev = tick2AM, manualRun("failed", "disk full")
			f.State.Prev.Started = tick2AM.Add(time.Second)
		}, why.Completed, ""},
		"completed, and a forced rerun died": {func(f *why.Facts) {
			f.State.Tick, f.State.Prev = tick2AM, &control.Record{Tick: tick2AM, Started: tick2AM.Add(time.Minute)}
		}, why.Completed, ""},
		"completed, and paused since": {func(f *why.Facts) {
			f.State.Tick, f.State.PauseInEffect, f.State.Paused = tick2AM, true, &pause
		}, why.Completed, ""},
		"running": {func(f *why.Facts) { held(f, tick2AM, 3*time.Second) }, why.Running, "solotick watch report"},
		"running without a heartbeat time": {func(f *why.Facts) {
			held(f, tick2AM, 0)
			f.State.Renewed = time.Time{}
		}, why.Running, "solotick watch report"},
		"renewed long ago, with a long lease": {func(f *why.Facts) {
			held(f, tick2AM, 3*time.Hour)
			f.State.Lease = 24 * time.Hour
		}, why.Running, "solotick release report --force --reason ..."},
		"died, lease not expired": {func(f *why.Facts) { held(f, tick2AM, 20*time.Second) }, why.DeadHolder, rerun},
		"died, lease expired":     {func(f *why.Facts) { held(f, tick2AM, time.Minute) }, why.DeadHolder, rerun},
		"completed, and a later manual run has died": {func(f *why.Facts) {
			f.State.Tick, f.NextTick = tick2AM, tick2AM.Add(24*time.Hour)
			held(f, tick2AM.Add(50*time.Minute), 26*time.Second)
		}, why.Completed, "solotick run report --tick 2026-12-17T01:50:00Z"},
		"completed, a later run has died, and the job is paused": {func(f *why.Facts) {
			f.State.Tick, f.State.PauseInEffect, f.State.Paused = tick2AM, true, &pause
			held(f, tick2AM.Add(50*time.Minute), time.Minute)
		}, why.Completed, ""},
		"completed, and forced again by a run that has died": {func(f *why.Facts) {
			f.State.Tick = tick2AM
			held(f, tick2AM, time.Minute)
		}, why.Completed, rerun + " --force"},
		"failed and covered, and a later run has died": {func(f *why.Facts) {
			f.Runs, f.State.Tick = runs(ended("failed", nil)), tick2AM.Add(time.Minute)
			held(f, time.Time{}, time.Hour)
		}, why.Failed, "solotick run report"},
		"died a moment ago, as its dead letter shows": {func(f *why.Facts) {
			held(f, tick2AM, time.Second)
			f.Dead = true
		}, why.DeadHolder, rerun},
		"died a moment ago with a long lease, as its dead letter shows": {func(f *why.Facts) {
			held(f, tick2AM, time.Second)
			f.Dead, f.State.Lease = true, time.Hour
		}, why.DeadHolder, "solotick release report --reason ... --force"},
		"died with a long lease": {func(f *why.Facts) {
			held(f, tick2AM, 25*time.Hour)
			f.State.Lease = 24 * time.Hour
		}, why.DeadHolder, "solotick release report --reason ..."},
		"died with a lease that no run can wait for": {func(f *why.Facts) {
			held(f, tick2AM, time.Hour)
			f.State.Lease, f.Spec.Timeout = time.Minute, time.Minute
		}, why.DeadHolder, "solotick release report --reason ..."},
		"began and never ended": {func(f *why.Facts) {
			f.Runs = runs(events.RunStarted{Header: events.Header{Tick: tick2AM, At: tick2AM}, Began: tick2AM.Add(time.Second), LogStream: "s"})
		}, why.Died, rerun},
		"no end recorded, and a later tick is completed": {func(f *why.Facts) {
			f.Runs = runs(events.RunStarted{Header: events.Header{Tick: tick2AM, At: tick2AM}, Began: tick2AM.Add(time.Second), LogStream: "s"})
			f.State.Tick = tick2AM.Add(30 * time.Minute)
			f.Since = []events.Detail{ended("completed", func(r *events.RunEnded) { r.Tick, r.Since = f.State.Tick, tick2AM })}
		}, why.Died, rerun + " --force"},
		"only the lock item has the result": {func(f *why.Facts) {
			f.Runs = runs(events.RunStarted{Header: events.Header{Tick: tick2AM, At: tick2AM.Add(2 * time.Second), RequestID: "q"}, Began: tick2AM, TickSource: events.KindManual})
			f.Now = tick2AM.Add(time.Minute)
			f.Remember(&control.Record{Tick: tick2AM, Started: tick2AM.Add(time.Second), Ended: tick2AM.Add(3 * time.Second), Outcome: "failed", Err: "disk full", RequestID: "q"})
		}, why.Failed, rerun},
		"failed, and the retry has died": {func(f *why.Facts) {
			f.Runs = runs(ended("failed", nil))
			f.Remember(&control.Record{Tick: tick2AM, Started: tick2AM.Add(11 * time.Minute), RequestID: "q"})
		}, why.Died, rerun},
		"queued": {func(f *why.Facts) {
			f.State.LastQueued = tick2AM
			held(f, tick2AM.Add(-time.Hour), time.Second)
		}, why.Queued, "solotick watch report"},
		"queued for a dead holder": {func(f *why.Facts) {
			f.State.LastQueued = tick2AM
			held(f, tick2AM.Add(-time.Hour), time.Minute)
		}, why.Queued, rerun},
		"queued, and the lock is free": {func(f *why.Facts) { f.State.LastQueued = tick2AM }, why.Queued, rerun},
		"paused according to the history": {func(f *why.Facts) {
			f.Runs = runs(ended("paused", func(r *events.RunEnded) { r.PausedBy, r.PausedWhy, r.PausedAt = "jane", "moving", pause.At }))
			f.State.PauseInEffect, f.State.Paused = true, &pause
		}, why.Paused, "solotick resume report"},
		"paused then, resumed since": {func(f *why.Facts) {
			f.Runs = runs(ended("paused", func(r *events.RunEnded) { r.PausedBy = "jane" }))
		}, why.Paused, rerun},
		"paused, without a run": {func(f *why.Facts) { f.State.PauseInEffect, f.State.Paused = true, &pause }, why.Paused, "solotick resume report"},
		"paused for longer than the job catches up": {func(f *why.Facts) {
			f.State.PauseInEffect, f.State.Paused, f.NextSince = true, &pause, tick2AM.Add(-time.Minute)
		}, why.Paused, "solotick resume report"},
		"paused for a while": {func(f *why.Facts) {
			short := pause
			short.Until = now.Add(2 * time.Hour)
			f.State.PauseInEffect, f.State.Paused = true, &short
		}, why.Paused, "solotick resume report"},
		"paused after it was due": {func(f *why.Facts) {
			late := pause
			late.At = tick2AM.Add(time.Minute)
			f.State.PauseInEffect, f.State.Paused = true, &late
		}, why.NoTrace, "solotick resume report"},
		"failed, and paused since": {func(f *why.Facts) {
			f.Runs = runs(ended("failed", nil))
			f.State.PauseInEffect, f.State.Paused = true, &pause
		}, why.Failed, "solotick resume report"},
		"skipped, and the other run is still running": {func(f *why.Facts) {
			f.Runs = runs(ended("skipped", nil))
			held(f, tick2AM.Add(-time.Hour), time.Second)
		}, why.Skipped, "solotick watch report"},
		"skipped with the Wait policy": {func(f *why.Facts) {
			f.Runs, f.Spec.Policy = runs(ended("skipped", nil)), job.Wait
			held(f, tick2AM.Add(-time.Hour), time.Second)
		}, why.Skipped, rerun},
		"skipped, and a later run is running": {func(f *why.Facts) {
			f.Runs = runs(ended("skipped", nil))
			held(f, tick2AM.Add(50*time.Minute), time.Second)
		}, why.Skipped, "solotick watch report"},
		"skipped, and the other run has died with a long lease": {func(f *why.Facts) {
			f.Runs = runs(ended("skipped", nil))
			held(f, tick2AM.Add(-time.Hour), time.Hour)
			f.State.Lease = time.Hour
		}, why.Skipped, "solotick release report --reason ..."},
		"skipped, job name looks like a flag": {func(f *why.Facts) {
			f.Runs = runs(ended("skipped", nil))
			held(f, tick2AM.Add(-time.Hour), time.Second)
			f.FormatCommand = func(args ...string) string {
				return strings.Join(slices.Concat([]string{"solotick", args[0]}, args[2:], []string{"--", args[1]}), " ")
			}
		}, why.Skipped, "solotick watch -- report"},
		"invalid pause record": {func(f *why.Facts) { f.State.PauseInEffect = true }, why.Paused, "solotick pause report --reason ..."},
		"skipped": {func(f *why.Facts) {
			f.Runs = runs(ended("skipped", func(r *events.RunEnded) { r.HeldBy, r.HeldSince = "stream-0", tick2AM.Add(-2*time.Hour) }))
		}, why.Skipped, rerun},
		"skipped, and too long ago for the next run": {func(f *why.Facts) {
			f.Runs, f.NextSince = runs(ended("skipped", nil)), tick2AM
		}, why.Skipped, rerun},
		"skipped, covered since": {func(f *why.Facts) {
			f.Runs = runs(ended("skipped", func(r *events.RunEnded) { r.HeldBy = "stream-0" }))
			f.State.Tick = tick2AM.Add(time.Hour)
			f.Since = []events.Detail{later("failed", time.Minute), later("completed", 2*time.Minute), later("completed", time.Hour)}
		}, why.Skipped, ""},
		"skipped, in a gap": {func(f *why.Facts) {
			f.Runs = runs(ended("skipped", nil))
			f.State.Tick = tick2AM.Add(time.Minute)
			f.Since = []events.Detail{events.Gap{From: tick2AM.Add(-time.Minute), To: tick2AM}}
		}, why.Skipped, rerun + " --force"},
		"disabled, with After": {func(f *why.Facts) { f.Spec.After, f.Disabled = "import", true }, why.Disabled, rerun},
		"completed over an upstream gap": {func(f *why.Facts) {
			f.Spec.After, f.State.Tick = "import", tick2AM.Add(24*time.Hour)
			f.State.Gap = &control.Gap{From: tick2AM.Add(-3 * time.Hour), To: tick2AM.Add(-2 * time.Hour)}
			f.Runs = runs(ended("completed", func(r *events.RunEnded) { r.Since = tick2AM.Add(-24 * time.Hour) }))
		}, why.Gap, rerun + " --force"},
		"completed after an upstream gap": {func(f *why.Facts) {
			f.Spec.After, f.State.Tick = "import", tick2AM
			f.State.Gap = &control.Gap{From: tick2AM.Add(-3 * time.Hour), To: tick2AM.Add(-2 * time.Hour)}
			f.Runs = runs(ended("completed", func(r *events.RunEnded) { r.Since = f.State.Gap.To }))
		}, why.Completed, ""},
		"in a gap, without a run": {func(f *why.Facts) {
			f.State.Tick = tick2AM.Add(time.Minute)
			f.Since = []events.Detail{events.Gap{From: tick2AM.Add(-time.Minute), To: tick2AM}}
		}, why.Gap, rerun + " --force"},
		"delivered again when it was done": {func(f *why.Facts) {
			f.Runs = runs(ended("duplicate", func(r *events.RunEnded) { r.DoneTick = tick2AM }))
		}, why.Completed, ""},
		"duplicate": {func(f *why.Facts) {
			f.Runs = runs(ended("duplicate", func(r *events.RunEnded) { r.HeldBy = "stream-0" }))
		}, why.Duplicate, rerun},
		"a failure outranks a duplicate": {func(f *why.Facts) {
			f.Runs = runs(ended("duplicate", nil), ended("failed", func(r *events.RunEnded) { r.Error = "disk full" }))
		}, why.Failed, rerun},
		"superseded": {func(f *why.Facts) {
			f.Runs = runs(ended("superseded", func(r *events.RunEnded) { r.DoneTick = tick2AM.Add(time.Minute) }))
			f.State.Tick = tick2AM.Add(time.Minute)
		}, why.Covered, ""},
		"covered without a run": {func(f *why.Facts) { f.State.Tick = tick2AM.Add(time.Minute) }, why.Covered, ""},
		"covered within CatchUp, by a run that is not on record": {func(f *why.Facts) {
			f.State.Tick, f.Spec.CatchUp = tick2AM.Add(time.Hour), 2*time.Hour
			f.Since = []events.Detail{since(tick2AM.Add(time.Minute), time.Hour)}
		}, why.Covered, ""},
		"before the first known run": {func(f *why.Facts) {
			f.State.Tick, f.Spec.CatchUp = tick2AM.Add(2*time.Hour), 30*time.Minute
			f.Since = []events.Detail{since(tick2AM.Add(30*time.Minute), time.Hour), since(tick2AM.Add(time.Hour), 2*time.Hour)}
		}, why.Unknown, rerun + " --force"},
		"before the first known run, without a stack": {func(f *why.Facts) {
			f.State.Tick, f.Function, f.Due = tick2AM.Add(time.Hour), "", false
			f.Since = []events.Detail{since(tick2AM.Add(30*time.Minute), time.Hour)}
		}, why.Unknown, "solotick exec report -- COMMAND"},
		"longer ago than CatchUp, without a history": {func(f *why.Facts) {
			f.State.Tick, f.Spec.CatchUp = tick2AM.Add(time.Hour), time.Hour
		}, why.Unknown, rerun + " --force"},
		"forced run with an unknown interval": {func(f *why.Facts) {
			f.State.Tick, f.Spec.CatchUp = tick2AM.Add(time.Hour), time.Hour
			again := since(time.Time{}, time.Hour)
			again.Forced = true
			f.Since = []events.Detail{again}
		}, why.Unknown, rerun + " --force"},
		"expired": {func(f *why.Facts) {
			f.Runs = runs(ended("expired", func(r *events.RunEnded) { r.At = tick2AM.Add(2 * time.Hour) }))
		}, why.Expired, rerun},
		"stopped by an operator": {func(f *why.Facts) {
			f.Runs = runs(ended("stopped", func(r *events.RunEnded) { r.StoppedBy = "jane" }))
		}, why.Stopped, rerun},
		"stopped for a newer tick": {func(f *why.Facts) {
			f.Runs = runs(ended("stopped", func(r *events.RunEnded) { r.StoppedFor = tick2AM.Add(5 * time.Minute) }))
		}, why.Stopped, rerun},
		"failed": {func(f *why.Facts) {
			f.Runs = runs(ended("failed", func(r *events.RunEnded) { r.Error, r.LogStream = "disk full", "stream-1" }))
		}, why.Failed, rerun},
		"failed a moment ago": {func(f *why.Facts) {
			f.Runs = runs(ended("failed", func(r *events.RunEnded) { r.At = now.Add(-time.Minute) }))
		}, why.Failed, "solotick watch report"},
		"failed a moment ago, run by a person": {func(f *why.Facts) {
			f.Runs = runs(ended("failed", func(r *events.RunEnded) { r.At, r.TickSource = now.Add(-time.Minute), events.KindManual }))
		}, why.Failed, rerun},
		"failed a moment ago for the last time": {func(f *why.Facts) {
			last := ended("failed", func(r *events.RunEnded) { r.At = now.Add(-time.Minute) })
			f.Runs = runs(last, last, last)
		}, why.Failed, rerun},
		"lost":        {func(f *why.Facts) { f.Runs = runs(ended("lost", nil)) }, why.Lost, rerun},
		"out of time": {func(f *why.Facts) { f.Runs = runs(ended("out_of_time", nil)) }, why.OutOfTime, rerun},
		"blocked":     {func(f *why.Facts) { f.Runs = runs(ended("blocked", nil)) }, why.Blocked, rerun},
		"dead letter": {func(f *why.Facts) {
			f.Runs = runs(ended("failed", nil))
			f.Letter = &why.Letter{Tick: tick2AM, Attempts: 3, Condition: "RetriesExhausted", Error: "disk full"}
		}, why.DeadLetter, rerun},
		"dead letter, covered since": {func(f *why.Facts) {
			f.Letter = &why.Letter{Tick: tick2AM, Attempts: 3}
			f.State.Tick = tick2AM.Add(time.Minute)
		}, why.DeadLetter, ""},
		"too old for Lambda": {func(f *why.Facts) { f.Letter = &why.Letter{Tick: tick2AM, Condition: "EventAgeExceeded"} }, why.DeadLetter, rerun},
		"undelivered":        {func(f *why.Facts) { f.Letter = &why.Letter{Tick: tick2AM, Undelivered: true, Error: "no permission"} }, why.Undelivered, rerun},
		"due a moment ago":   {func(f *why.Facts) { f.Now = tick2AM.Add(20 * time.Second) }, why.JustDue, "solotick watch report"},
		"due a moment ago, and held": {func(f *why.Facts) {
			f.Now = tick2AM.Add(20 * time.Second)
			held(f, tick2AM.Add(-time.Hour), now.Sub(f.Now))
		}, why.JustDue, "solotick watch report"},
		"next tick":           {func(f *why.Facts) { f.Now, f.NextTick = tick2AM.Add(-time.Hour), tick2AM }, why.NotDue, "solotick run report --tick now"},
		"after the next tick": {func(f *why.Facts) { f.Now, f.NextTick = tick2AM.Add(-time.Hour), tick2AM.Add(-time.Minute) }, why.NotDue, "solotick run report --tick now"},
		"future tick without a stack": {func(f *why.Facts) {
			f.Now, f.Due, f.Function = tick2AM.Add(-time.Hour), false, ""
		}, why.NotDue, "solotick exec report -- COMMAND"},
		"not due": {func(f *why.Facts) {
			f.Tick, f.Due, f.Before, f.Next = tick2AM.Add(-time.Hour), false, tick2AM.Add(-24*time.Hour), tick2AM
			f.State.Tick = tick2AM
		}, why.NotDue, "solotick why report --at 2026-12-16T01:00:00Z"},
		"future time not on the schedule": {func(f *why.Facts) {
			f.Tick, f.Due, f.NextTick = now.Add(time.Hour), false, tick2AM.Add(24*time.Hour)
		}, why.NotDue, "solotick run report --tick now"},
		"waiting for the holder": {func(f *why.Facts) {
			f.Now, f.Spec.Timeout = tick2AM.Add(10*time.Minute), 15*time.Minute
			held(f, tick2AM.Add(-time.Hour), 50*time.Minute)
		}, why.JustDue, "solotick watch report"},
		"only its lock is known": {func(f *why.Facts) {
			f.Function, f.Due = "", false
			f.Remember(&control.Record{Tick: tick2AM, Started: tick2AM, Ended: tick2AM.Add(time.Second), Outcome: "failed"})
		}, why.Failed, "solotick exec report --tick 2026-12-17T01:00:00Z -- COMMAND"},
		"history denied": {func(f *why.Facts) { f.ReadErrors = []string{"access denied: dynamodb:Query"} }, why.Unknown, rerun},
		"item broken":    {func(f *why.Facts) { f.State.Faults = []string{"tick is a string"} }, why.NoTrace, rerun},
		"never ran, no schedule": {func(f *why.Facts) {
			f.Tick, f.Due, f.State = time.Time{}, false, control.State{}
		}, why.NoTrace, ""},
		"nothing wrong, no schedule": {func(f *why.Facts) {
			f.Tick, f.Due = time.Time{}, false
		}, why.Unknown, "solotick run report"},
		"no such run, no schedule": {func(f *why.Facts) { f.Due = false }, why.Unknown, rerun},
		"the last run failed, without a tick": {func(f *why.Facts) {
			f.Tick, f.Due, f.Function, f.State.Prev = time.Time{}, false, "", manualRun("failed", "disk full")
		}, why.Failed, "solotick exec report -- COMMAND"},
		"the last run was stopped, without a tick": {func(f *why.Facts) {
			f.Tick, f.Due, f.State.Prev = time.Time{}, false, manualRun("stopped", "interrupted: hangup signal received")
		}, why.Stopped, "solotick run report"},
		"the last run completed, without a tick": {func(f *why.Facts) {
			f.Tick, f.Due, f.State.Prev = time.Time{}, false, manualRun("completed", "")
		}, why.Completed, ""},
		"paused after the last run, without a tick": {func(f *why.Facts) {
			f.Tick, f.Due, f.State.Prev = time.Time{}, false, manualRun("completed", "")
			f.State.PauseInEffect, f.State.Paused = true, &pause
		}, why.Paused, "solotick resume report"},
		"held by a dead run, no schedule": {func(f *why.Facts) {
			f.Tick, f.Due = time.Time{}, false
			held(f, time.Time{}, time.Minute)
		}, why.DeadHolder, "solotick run report"},
		"latest, a run without a tick failed": {func(f *why.Facts) {
			f.Latest, f.State.Tick, f.State.Prev = true, tick2AM, manualRun("failed", "disk full")
			f.State.Prev.Started = tick2AM.Add(time.Second)
		}, why.Completed, "solotick run report"},
		"latest, a forced rerun died": {func(f *why.Facts) {
			f.Latest, f.State.Tick, f.State.Cursor, f.State.CursorTick = true, tick2AM, "row-7", tick2AM
			f.State.Rerun = &control.Rerun{Tick: tick2AM, Cursor: "row-7"}
			held(f, tick2AM, time.Minute)
		}, why.Completed, rerun + " --force"},
		"failed at the cursor of an earlier tick": {func(f *why.Facts) {
			f.State.Cursor, f.State.CursorTick, f.State.Prev = "row-7", tick2AM.Add(-time.Hour), manualRun("failed", "bad row")
			f.Runs = runs(ended("failed", func(r *events.RunEnded) { r.RunsTick, r.Error = f.State.CursorTick, "bad row" }))
		}, why.Failed, rerun},
		"yielded into the dead-letter queue": {func(f *why.Facts) {
			f.State.Cursor, f.State.CursorTick, f.State.Prev = "row-7", tick2AM, manualRun("out_of_time", "")
			f.Letter = &why.Letter{Tick: tick2AM, Attempts: 1}
		}, why.DeadLetter, rerun},
		"yielded with a cursor": {func(f *why.Facts) {
			f.State.Cursor, f.State.CursorTick, f.Runs = "row-7", tick2AM, runs(ended("out_of_time", nil))
		}, why.OutOfTime, rerun},
		"skipped by an operator, without a history": {func(f *why.Facts) {
			f.State.Tick, f.State.Gap = tick2AM, &control.Gap{From: f.State.Tick, To: tick2AM}
		}, why.Gap, rerun + " --force"},
		"failed according to the lock item": {func(f *why.Facts) {
			f.Remember(&control.Record{Tick: tick2AM, Started: tick2AM, Ended: tick2AM.Add(time.Second), Outcome: "failed", Err: "disk full"})
		}, why.Failed, rerun},
		"freed by an operator": {func(f *why.Facts) {
			f.Remember(&control.Record{Tick: tick2AM, Started: tick2AM, Ended: tick2AM.Add(time.Hour), Outcome: "released", Err: "jane: host gone"})
		}, why.Released, rerun},
	} {
		t.Run(name, func(t *testing.T) {
			f := facts()
			c.given(&f)
			a := why.Decide(f)
			if a.Reason != c.reason || a.Command.String() != c.command || a.Job != "report" {
				t.Errorf("%s, %q, want %s, %q", a.Reason, a.Command, c.reason, c.command)
			}
			var out strings.Builder
			a.Print(show.Screen{To: &out})
			golden.Text(t, out.String())
			checkCaveat(t, out.String())
			if !f.Latest && !f.Tick.IsZero() && !strings.Contains(a.Text, show.Moment(f.Tick, berlin)) {
				t.Errorf("the text omits the tick's date: %s", a.Text)
			}
			if strings.Contains(a.Text, "..") || strings.Count(a.Text, ". ") > 0 || !strings.HasSuffix(a.Text, ".") {
				t.Errorf("not one sentence: %s", a.Text)
			}
		})
	}
}
