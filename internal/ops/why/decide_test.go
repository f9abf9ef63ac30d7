package why_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var (
	berlin = time.FixedZone("CET", 3600)
	two    = time.Date(2026, 12, 17, 1, 0, 0, 0, time.UTC) // 02:00 in Berlin
	now    = two.Add(time.Hour)
)

// facts describes a job that was due an hour ago and has no records.
func facts() why.Facts {
	return why.Facts{
		Now: now, Zone: berlin, Deployed: true, Logs: "/logs", Schedule: "aws scheduler get-schedule --name nightly",
		Spec:  job.Spec{Name: "report", Schedule: "cron(0 2 * * ? *)", TimeZone: "Europe/Berlin", Lease: 30 * time.Second, Retries: 2, MaxAge: time.Hour},
		Typed: func(args ...string) string { return "solotick " + strings.Join(args, " ") },
		Tick:  two, Due: true,
		State: control.State{Job: "report", Exists: true, Token: 7, Tick: two.Add(-24 * time.Hour)},
	}
}

// ended is a run of the tick, ten minutes after it was due.
func ended(outcome string, more func(*events.RunEnded)) events.RunEnded {
	r := events.RunEnded{
		Header: events.Header{Job: "report", Tick: two, RequestID: "q", At: two.Add(10 * time.Minute)},
		Began:  two.Add(time.Second), Outcome: outcome, WorkedMS: 8590, TickSource: events.KindSchedule,
	}
	if more != nil {
		more(&r)
	}
	return r
}

// later is a run of a later tick whose interval includes the tick under test.
func later(outcome string, after time.Duration) events.RunEnded {
	return events.RunEnded{Header: events.Header{Job: "report", Tick: two.Add(after), At: two.Add(after)}, Outcome: outcome, Since: two.Add(-24 * time.Hour)}
}

// since is a completed run of a later tick, for the time since from.
func since(from time.Time, after time.Duration) events.RunEnded {
	r := later("completed", after)
	r.Since = from
	return r
}

// manualRun is the record of a run without a tick.
func manualRun(outcome, message string) *control.Record {
	return &control.Record{Started: two, Ended: two.Add(2 * time.Second), Outcome: outcome, Err: message}
}

// held adds a holder whose last heartbeat has the given age.
func held(f *why.Facts, tick time.Time, age time.Duration) {
	s := &f.State
	s.Owner, s.Holder, s.Lease, s.Renewed = "o", "stream-1", f.Spec.Lease, now.Add(-age)
	s.Run = &control.Record{Owner: "o", Tick: tick, Started: now.Add(-5 * time.Minute)}
}

func TestDecide(t *testing.T) {
	const rerun = "solotick run report --tick 2026-12-17T01:00:00Z"
	pause := control.Pause{ID: "p", By: "jane", Why: "moving", At: two.Add(-time.Hour)}
	for name, c := range map[string]struct {
		given   func(*why.Facts)
		reason  why.Reason
		command string
	}{
		"schedule disabled":      {func(f *why.Facts) { f.Disabled = true }, why.Disabled, rerun},
		"no trace":               {func(*why.Facts) {}, why.NoTrace, rerun},
		"completed, by the item": {func(f *why.Facts) { f.State.Tick = two }, why.Completed, ""},
		"completed, by a run":    {func(f *why.Facts) { f.Runs = []events.Detail{ended("completed", nil)} }, why.Completed, ""},
		"completed after a failure": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("completed", nil), ended("failed", nil)}
		}, why.Completed, ""},
		"completed, and a manual run has failed since": {func(f *why.Facts) {
			f.State.Tick, f.State.Prev = two, manualRun("failed", "disk full")
			f.State.Prev.Started = two.Add(time.Second)
		}, why.Completed, ""},
		"completed, and a forced rerun died": {func(f *why.Facts) {
			f.State.Tick, f.State.Prev = two, &control.Record{Tick: two, Started: two.Add(time.Minute)}
		}, why.Completed, ""},
		"completed, and paused since": {func(f *why.Facts) {
			f.State.Tick, f.State.Rests, f.State.Paused = two, true, &pause
		}, why.Completed, ""},
		"running": {func(f *why.Facts) { held(f, two, 3*time.Second) }, why.Running, "solotick watch report"},
		"running, a client without a stamp": {func(f *why.Facts) {
			held(f, two, 0)
			f.State.Renewed = time.Time{}
		}, why.Running, "solotick watch report"},
		"renewed long ago, with a long lease": {func(f *why.Facts) {
			held(f, two, 3*time.Hour)
			f.State.Lease = 24 * time.Hour
		}, why.Running, "solotick release report --force --reason ..."},
		"died, its lease not over": {func(f *why.Facts) { held(f, two, 20*time.Second) }, why.DeadHolder, rerun},
		"died, its lease over":     {func(f *why.Facts) { held(f, two, time.Minute) }, why.DeadHolder, rerun},
		"completed, and a later manual run has died": {func(f *why.Facts) {
			f.State.Tick, f.NextTick = two, two.Add(24*time.Hour)
			held(f, two.Add(50*time.Minute), 26*time.Second)
		}, why.Completed, "solotick run report --tick 2026-12-17T01:50:00Z"},
		"completed, a later run has died, and the job is paused": {func(f *why.Facts) {
			f.State.Tick, f.State.Rests, f.State.Paused = two, true, &pause
			held(f, two.Add(50*time.Minute), time.Minute)
		}, why.Completed, ""},
		"completed, and forced again by a run that has died": {func(f *why.Facts) {
			f.State.Tick = two
			held(f, two, time.Minute)
		}, why.Completed, rerun + " --force"},
		"failed and covered, and a later run has died": {func(f *why.Facts) {
			f.Runs, f.State.Tick = []events.Detail{ended("failed", nil)}, two.Add(time.Minute)
			held(f, time.Time{}, time.Hour)
		}, why.Failed, "solotick run report"},
		"died a moment ago, as its dead letter shows": {func(f *why.Facts) {
			held(f, two, time.Second)
			f.Dead = true
		}, why.DeadHolder, rerun},
		"died a moment ago with a long lease, as its dead letter shows": {func(f *why.Facts) {
			held(f, two, time.Second)
			f.Dead, f.State.Lease = true, time.Hour
		}, why.DeadHolder, "solotick release report --reason ... --force"},
		"died with a long lease": {func(f *why.Facts) {
			held(f, two, 25*time.Hour)
			f.State.Lease = 24 * time.Hour
		}, why.DeadHolder, "solotick release report --reason ..."},
		"died with a lease that no run can wait for": {func(f *why.Facts) {
			held(f, two, time.Hour)
			f.State.Lease, f.Spec.Timeout = time.Minute, time.Minute
		}, why.DeadHolder, "solotick release report --reason ..."},
		"began and never ended": {func(f *why.Facts) {
			f.Runs = []events.Detail{events.RunStarted{Header: events.Header{Tick: two, At: two}, Began: two.Add(time.Second), LogStream: "s"}}
		}, why.Died, rerun},
		"began, and the item knows more": {func(f *why.Facts) {
			f.Runs = []events.Detail{events.RunStarted{Header: events.Header{Tick: two, At: two.Add(2 * time.Second), RequestID: "q"}, Began: two, TickSource: events.KindManual}}
			f.Now = two.Add(time.Minute)
			f.Remember(&control.Record{Tick: two, Started: two.Add(time.Second), Ended: two.Add(3 * time.Second), Outcome: "failed", Err: "disk full", RequestID: "q"})
		}, why.Failed, rerun},
		"failed, and the retry has died": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("failed", nil)}
			f.Remember(&control.Record{Tick: two, Started: two.Add(11 * time.Minute), RequestID: "q"})
		}, why.Died, rerun},
		"queued": {func(f *why.Facts) {
			f.State.Pending = two
			held(f, two.Add(-time.Hour), time.Second)
		}, why.Queued, "solotick watch report"},
		"queued for a dead holder": {func(f *why.Facts) {
			f.State.Pending = two
			held(f, two.Add(-time.Hour), time.Minute)
		}, why.Queued, rerun},
		"queued, and the lock is free": {func(f *why.Facts) { f.State.Pending = two }, why.Queued, rerun},
		"paused, by a run": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("paused", func(r *events.RunEnded) { r.PausedBy, r.PausedWhy, r.PausedAt = "jane", "moving", pause.At })}
			f.State.Rests, f.State.Paused = true, &pause
		}, why.Paused, "solotick resume report"},
		"paused then, resumed since": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("paused", func(r *events.RunEnded) { r.PausedBy = "jane" })}
		}, why.Paused, rerun},
		"paused, without a run": {func(f *why.Facts) { f.State.Rests, f.State.Paused = true, &pause }, why.Paused, "solotick resume report"},
		"paused for longer than the job catches up": {func(f *why.Facts) {
			f.State.Rests, f.State.Paused, f.NextSince = true, &pause, two.Add(-time.Minute)
		}, why.Paused, "solotick resume report"},
		"paused for a while": {func(f *why.Facts) {
			short := pause
			short.Until = now.Add(2 * time.Hour)
			f.State.Rests, f.State.Paused = true, &short
		}, why.Paused, "solotick resume report"},
		"paused after it was due": {func(f *why.Facts) {
			late := pause
			late.At = two.Add(time.Minute)
			f.State.Rests, f.State.Paused = true, &late
		}, why.NoTrace, "solotick resume report"},
		"failed, and paused since": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("failed", nil)}
			f.State.Rests, f.State.Paused = true, &pause
		}, why.Failed, "solotick resume report"},
		"skipped, and the other run is still running": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", nil)}
			held(f, two.Add(-time.Hour), time.Second)
		}, why.Skipped, "solotick watch report"},
		"skipped, by a job whose runs wait": {func(f *why.Facts) {
			f.Runs, f.Spec.Policy = []events.Detail{ended("skipped", nil)}, job.Wait
			held(f, two.Add(-time.Hour), time.Second)
		}, why.Skipped, rerun},
		"skipped, and a later run is running": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", nil)}
			held(f, two.Add(50*time.Minute), time.Second)
		}, why.Skipped, "solotick watch report"},
		"skipped, and the other run has died with a long lease": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", nil)}
			held(f, two.Add(-time.Hour), time.Hour)
			f.State.Lease = time.Hour
		}, why.Skipped, "solotick release report --reason ..."},
		"skipped, and the other run is still running, of a job whose name would be taken for a flag": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", nil)}
			held(f, two.Add(-time.Hour), time.Second)
			f.Typed = func(args ...string) string {
				return strings.Join(slices.Concat([]string{"solotick", args[0]}, args[2:], []string{"--", args[1]}), " ")
			}
		}, why.Skipped, "solotick watch -- report"},
		"invalid pause record": {func(f *why.Facts) { f.State.Rests = true }, why.Paused, "solotick pause report --reason ..."},
		"skipped": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", func(r *events.RunEnded) { r.HeldBy, r.HeldSince = "stream-0", two.Add(-2*time.Hour) })}
		}, why.Skipped, rerun},
		"skipped, and too long ago for the next run": {func(f *why.Facts) {
			f.Runs, f.NextSince = []events.Detail{ended("skipped", nil)}, two
		}, why.Skipped, rerun},
		"skipped, covered since": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", func(r *events.RunEnded) { r.HeldBy = "stream-0" })}
			f.State.Tick = two.Add(time.Hour)
			f.Since = []events.Detail{later("failed", time.Minute), later("completed", 2*time.Minute), later("completed", time.Hour)}
		}, why.Skipped, ""},
		"skipped, and cut off": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", nil)}
			f.State.Tick = two.Add(time.Minute)
			f.Since = []events.Detail{events.Gap{From: two.Add(-time.Minute), To: two}}
		}, why.Skipped, rerun + " --force"},
		"cut off, without a run": {func(f *why.Facts) {
			f.State.Tick = two.Add(time.Minute)
			f.Since = []events.Detail{events.Gap{From: two.Add(-time.Minute), To: two}}
		}, why.Gap, rerun + " --force"},
		"delivered again when it was done": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("duplicate", func(r *events.RunEnded) { r.DoneTick = two })}
		}, why.Completed, ""},
		"duplicate": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("duplicate", func(r *events.RunEnded) { r.HeldBy = "stream-0" })}
		}, why.Duplicate, rerun},
		"a failure outranks a duplicate": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("duplicate", nil), ended("failed", func(r *events.RunEnded) { r.Error = "disk full" })}
		}, why.Failed, rerun},
		"superseded": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("superseded", func(r *events.RunEnded) { r.DoneTick = two.Add(time.Minute) })}
			f.State.Tick = two.Add(time.Minute)
		}, why.Covered, ""},
		"covered without a run": {func(f *why.Facts) { f.State.Tick = two.Add(time.Minute) }, why.Covered, ""},
		"covered within CatchUp, by a run that is not on record": {func(f *why.Facts) {
			f.State.Tick, f.Spec.CatchUp = two.Add(time.Hour), 2*time.Hour
			f.Since = []events.Detail{since(two.Add(time.Minute), time.Hour)}
		}, why.Covered, ""},
		"before the first known run": {func(f *why.Facts) {
			f.State.Tick, f.Spec.CatchUp = two.Add(2*time.Hour), 30*time.Minute
			f.Since = []events.Detail{since(two.Add(30*time.Minute), time.Hour), since(two.Add(time.Hour), 2*time.Hour)}
		}, why.Unknown, rerun + " --force"},
		"before the first known run of a table, where exec runs no old tick": {func(f *why.Facts) {
			f.State.Tick, f.Deployed, f.Due = two.Add(time.Hour), false, false
			f.Since = []events.Detail{since(two.Add(30*time.Minute), time.Hour)}
		}, why.Unknown, "solotick exec report -- COMMAND"},
		"longer ago than CatchUp, without a history": {func(f *why.Facts) {
			f.State.Tick, f.Spec.CatchUp = two.Add(time.Hour), time.Hour
		}, why.Unknown, rerun + " --force"},
		"a forced run does not say what it covered": {func(f *why.Facts) {
			f.State.Tick, f.Spec.CatchUp = two.Add(time.Hour), time.Hour
			again := since(time.Time{}, time.Hour)
			again.Forced = true
			f.Since = []events.Detail{again}
		}, why.Unknown, rerun + " --force"},
		"expired": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("expired", func(r *events.RunEnded) { r.At = two.Add(2 * time.Hour) })}
		}, why.Expired, rerun},
		"stopped by an operator": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("stopped", func(r *events.RunEnded) { r.StoppedBy = "jane" })}
		}, why.Stopped, rerun},
		"stopped for a newer tick": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("stopped", func(r *events.RunEnded) { r.StoppedFor = two.Add(5 * time.Minute) })}
		}, why.Stopped, rerun},
		"failed": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("failed", func(r *events.RunEnded) { r.Error, r.LogStream = "disk full", "stream-1" })}
		}, why.Failed, rerun},
		"failed a moment ago": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("failed", func(r *events.RunEnded) { r.At = now.Add(-time.Minute) })}
		}, why.Failed, "solotick watch report"},
		"failed a moment ago, run by a person": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("failed", func(r *events.RunEnded) { r.At, r.TickSource = now.Add(-time.Minute), events.KindManual })}
		}, why.Failed, rerun},
		"failed a moment ago for the last time": {func(f *why.Facts) {
			last := ended("failed", func(r *events.RunEnded) { r.At = now.Add(-time.Minute) })
			f.Runs = []events.Detail{last, last, last}
		}, why.Failed, rerun},
		"lost":        {func(f *why.Facts) { f.Runs = []events.Detail{ended("lost", nil)} }, why.Lost, rerun},
		"out of time": {func(f *why.Facts) { f.Runs = []events.Detail{ended("out_of_time", nil)} }, why.OutOfTime, rerun},
		"blocked":     {func(f *why.Facts) { f.Runs = []events.Detail{ended("blocked", nil)} }, why.Blocked, rerun},
		"dead letter": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("failed", nil)}
			f.Letter = &why.Letter{Tick: two, Tries: 3, Condition: "RetriesExhausted", Error: "disk full"}
		}, why.DeadLetter, rerun},
		"dead letter, covered since": {func(f *why.Facts) {
			f.Letter = &why.Letter{Tick: two, Tries: 3}
			f.State.Tick = two.Add(time.Minute)
		}, why.DeadLetter, ""},
		"too old for Lambda": {func(f *why.Facts) { f.Letter = &why.Letter{Tick: two, Condition: "EventAgeExceeded"} }, why.DeadLetter, rerun},
		"undelivered":        {func(f *why.Facts) { f.Letter = &why.Letter{Tick: two, Undelivered: true, Error: "no permission"} }, why.Undelivered, rerun},
		"due a moment ago":   {func(f *why.Facts) { f.Now = two.Add(20 * time.Second) }, why.JustDue, "solotick watch report"},
		"due a moment ago, and held": {func(f *why.Facts) {
			f.Now = two.Add(20 * time.Second)
			held(f, two.Add(-time.Hour), 0)
		}, why.JustDue, "solotick watch report"},
		"still to come": {func(f *why.Facts) { f.Now, f.NextTick = two.Add(-time.Hour), two }, why.NotDue, "solotick run report --tick now"},
		"far ahead":     {func(f *why.Facts) { f.Now, f.NextTick = two.Add(-time.Hour), two.Add(-time.Minute) }, why.NotDue, "solotick run report --tick now"},
		"ahead, in a table": {func(f *why.Facts) {
			f.Now, f.Due, f.Deployed = two.Add(-time.Hour), false, false
		}, why.NotDue, "solotick exec report -- COMMAND"},
		"not due": {func(f *why.Facts) {
			f.Tick, f.Due, f.Before, f.Next = two.Add(-time.Hour), false, two.Add(-24*time.Hour), two
			f.State.Tick = two
		}, why.NotDue, "solotick why report --at 2026-12-16T01:00:00Z"},
		"no such time ahead": {func(f *why.Facts) {
			f.Tick, f.Due, f.NextTick = now.Add(time.Hour), false, two.Add(24*time.Hour)
		}, why.NotDue, "solotick run report --tick now"},
		"waits for a holder, as its policy says": {func(f *why.Facts) {
			f.Now, f.Spec.Timeout = two.Add(10*time.Minute), 15*time.Minute
			held(f, two.Add(-time.Hour), -50*time.Minute)
		}, why.JustDue, "solotick watch report"},
		"only its lock is known": {func(f *why.Facts) {
			f.Deployed, f.Due = false, false
			f.Remember(&control.Record{Tick: two, Started: two, Ended: two.Add(time.Second), Outcome: "failed"})
		}, why.Failed, "solotick exec report --tick 2026-12-17T01:00:00Z -- COMMAND"},
		"history denied": {func(f *why.Facts) { f.Unread = []string{"not allowed: dynamodb:Query"} }, why.Unknown, rerun},
		"item broken":    {func(f *why.Facts) { f.State.Faults = []string{"no run begins: tick is a string"} }, why.NoTrace, rerun},
		"never ran, no schedule": {func(f *why.Facts) {
			f.Tick, f.Due, f.State = time.Time{}, false, control.State{}
		}, why.NoTrace, ""},
		"nothing wrong, no schedule": {func(f *why.Facts) {
			f.Tick, f.Due = time.Time{}, false
		}, why.Unknown, "solotick run report"},
		"no such run, no schedule": {func(f *why.Facts) { f.Due = false }, why.Unknown, rerun},
		"the last run failed, without a tick": {func(f *why.Facts) {
			f.Tick, f.Due, f.Deployed, f.State.Prev = time.Time{}, false, false, manualRun("failed", "disk full")
		}, why.Failed, "solotick exec report -- COMMAND"},
		"the last run was stopped, without a tick": {func(f *why.Facts) {
			f.Tick, f.Due, f.State.Prev = time.Time{}, false, manualRun("stopped", "interrupted: hangup signal received")
		}, why.Stopped, "solotick run report"},
		"the last run completed, without a tick": {func(f *why.Facts) {
			f.Tick, f.Due, f.State.Prev = time.Time{}, false, manualRun("completed", "")
		}, why.Completed, ""},
		"paused after the last run, without a tick": {func(f *why.Facts) {
			f.Tick, f.Due, f.State.Prev = time.Time{}, false, manualRun("completed", "")
			f.State.Rests, f.State.Paused = true, &pause
		}, why.Paused, "solotick resume report"},
		"held by a dead run, no schedule": {func(f *why.Facts) {
			f.Tick, f.Due = time.Time{}, false
			held(f, time.Time{}, time.Minute)
		}, why.DeadHolder, "solotick run report"},
		"latest, a run without a tick failed": {func(f *why.Facts) {
			f.Latest, f.State.Tick, f.State.Prev = true, two, manualRun("failed", "disk full")
			f.State.Prev.Started = two.Add(time.Second)
		}, why.Completed, "solotick run report"},
		"latest, a forced rerun died": {func(f *why.Facts) {
			f.Latest, f.State.Tick, f.State.Cursor, f.State.CursorTick = true, two, "row-7", two
			held(f, two, time.Minute)
		}, why.Completed, rerun + " --force"},
		"failed at the cursor of an earlier tick": {func(f *why.Facts) {
			f.State.Cursor, f.State.CursorTick, f.State.Prev = "row-7", two.Add(-time.Hour), manualRun("failed", "bad row")
			f.Runs = []events.Detail{ended("failed", func(r *events.RunEnded) { r.RunsTick, r.Error = f.State.CursorTick, "bad row" })}
		}, why.Failed, rerun},
		"yielded into the dead-letter queue": {func(f *why.Facts) {
			f.State.Cursor, f.State.CursorTick, f.State.Prev = "row-7", two, manualRun("out_of_time", "")
			f.Letter = &why.Letter{Tick: two, Tries: 1}
		}, why.DeadLetter, rerun},
		"yielded with a cursor": {func(f *why.Facts) {
			f.State.Cursor, f.State.CursorTick, f.Runs = "row-7", two, []events.Detail{ended("out_of_time", nil)}
		}, why.OutOfTime, rerun},
		"skipped by an operator, without a history": {func(f *why.Facts) {
			f.State.Tick, f.State.Gap = two, &control.Gap{From: f.State.Tick, To: two}
		}, why.Gap, rerun + " --force"},
		"by the item alone": {func(f *why.Facts) {
			f.Remember(&control.Record{Tick: two, Started: two, Ended: two.Add(time.Second), Outcome: "failed", Err: "disk full"})
		}, why.Failed, rerun},
		"freed by an operator": {func(f *why.Facts) {
			f.Remember(&control.Record{Tick: two, Started: two, Ended: two.Add(time.Hour), Outcome: "released", Err: "jane: host gone"})
		}, why.Released, rerun},
	} {
		t.Run(name, func(t *testing.T) {
			f := facts()
			c.given(&f)
			a := why.Decide(f)
			if a.Reason != c.reason || a.Command.String() != c.command || a.Job != "report" {
				t.Errorf("%s, %q, expected %s, %q", a.Reason, a.Command, c.reason, c.command)
			}
			var out strings.Builder
			a.Print(show.Screen{To: &out})
			golden.Text(t, out.String())
			if !f.Latest && !f.Tick.IsZero() && !strings.Contains(a.Text, show.Moment(f.Tick, berlin)) {
				t.Errorf("the text omits the tick's date: %s", a.Text)
			}
			if strings.Contains(a.Text, "..") || strings.Count(a.Text, ". ") > 0 || !strings.HasSuffix(a.Text, ".") {
				t.Errorf("not one sentence: %s", a.Text)
			}
		})
	}
}
