package why_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/ops/why"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

var (
	berlin = time.FixedZone("CET", 3600)
	two    = time.Date(2026, 12, 17, 1, 0, 0, 0, time.UTC) // 02:00 in Berlin
	now    = two.Add(time.Hour)
)

// facts are those of a job that was due an hour ago and has nothing on record.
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

// later is a run of a later tick, for the time since the tick before the one in question.
func later(outcome string, after time.Duration) events.RunEnded {
	return events.RunEnded{Header: events.Header{Job: "report", Tick: two.Add(after), At: two.Add(after)}, Outcome: outcome, Since: two.Add(-24 * time.Hour)}
}

// since is a completed run of a later tick, for the time since from.
func since(from time.Time, after time.Duration) events.RunEnded {
	r := later("completed", after)
	r.Since = from
	return r
}

// byHand is what a run without a tick left on the item.
func byHand(outcome, fault string) *control.Record {
	return &control.Record{Started: two, Ended: two.Add(2 * time.Second), Outcome: outcome, Err: fault}
}

// held is a lock whose holder was heard of a while ago.
func held(f *why.Facts, tick time.Time, silent time.Duration) {
	s := &f.State
	s.Owner, s.Holder, s.Lease, s.Renewed = "o", "stream-1", f.Spec.Lease, now.Add(-silent)
	s.Run = &control.Record{Owner: "o", Tick: tick, Started: now.Add(-5 * time.Minute)}
}

func TestDecide(t *testing.T) {
	const rerun = "solotick run report --tick 2026-12-17T01:00:00Z"
	pause := control.Pause{ID: "p", By: "jane", Why: "moving", At: two.Add(-time.Hour)}
	for name, c := range map[string]struct {
		given   func(*why.Facts)
		reason  why.Reason
		says    string // in the text, next and the notes
		command string
	}{
		"schedule disabled":      {func(f *why.Facts) { f.Disabled = true }, why.Disabled, "(01:00 UTC) was not delivered: the stack deploys the schedule of report disabled. Deploy it enabled. To run it now:", rerun},
		"no trace":               {func(*why.Facts) {}, why.NoTrace, "2026-12-17 02:00 CET (01:00 UTC) left no trace: it was never delivered, its function did not start, or its event was lost. See what its log says, /logs, and run it:  See whether its schedule is enabled: aws scheduler get-schedule --name nightly", rerun},
		"completed, by the item": {func(f *why.Facts) { f.State.Tick = two }, why.Completed, "It did run", ""},
		"completed, by a run":    {func(f *why.Facts) { f.Runs = []events.Detail{ended("completed", nil)} }, why.Completed, "after 8.59s of work", ""},
		"completed after a failure": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("completed", nil), ended("failed", nil)}
		}, why.Completed, "It did run", ""},
		"completed, and a run by hand has failed since": {func(f *why.Facts) {
			f.State.Tick, f.State.Prev = two, byHand("failed", "disk full")
			f.State.Prev.Started = two.Add(time.Second)
		}, why.Completed, "Nothing to do. The last run, without a tick, failed at 2026-12-17 02:00 CET (01:00 UTC): disk full.", ""},
		"completed, and forced again in vain": {func(f *why.Facts) {
			f.State.Tick, f.State.Prev = two, &control.Record{Tick: two, Started: two.Add(time.Minute)}
		}, why.Completed, "The last run, of 2026-12-17 02:00 CET (01:00 UTC), began at 2026-12-17 02:01 CET (01:01 UTC) and never said how it ended.", ""},
		"completed, and paused since": {func(f *why.Facts) {
			f.State.Tick, f.State.Rests, f.State.Paused = two, true, &pause
		}, why.Completed, "The job is paused now by jane since 2026-12-17 01:00 CET (00:00 UTC) (moving)", ""},
		"running": {func(f *why.Facts) { held(f, two, 3*time.Second) }, why.Running, `still running: the lock is held by "stream-1" (token 7) since 2026-12-17 02:55 CET (01:55 UTC), renewed 3s ago`, "solotick watch report"},
		"running, a client without a stamp": {func(f *why.Facts) {
			held(f, two, 0)
			f.State.Renewed = time.Time{}
		}, why.Running, "does not say when it last renewed it", "solotick watch report"},
		"renewed long ago, with a long lease": {func(f *why.Facts) {
			held(f, two, 3*time.Hour)
			f.State.Lease = 24 * time.Hour
		}, why.Running, "which renewed its lease of 1d 3h ago. If you know that it has died since, free the lock:", "solotick release report --force --reason ..."},
		"died, its lease not over": {func(f *why.Facts) { held(f, two, 20*time.Second) }, why.DeadHolder, "seems to have died at work: the lock is held by \"stream-1\" (token 7) since 2026-12-17 02:55 CET (01:55 UTC), last heard of 20s ago. The next run takes over, after a lease of silence (30s)", rerun},
		"died, its lease over":     {func(f *why.Facts) { held(f, two, time.Minute) }, why.DeadHolder, "The next run takes over", rerun},
		"completed, and a later run by hand has died": {func(f *why.Facts) {
			f.State.Tick, f.NextTick = two, two.Add(24*time.Hour)
			held(f, two.Add(50*time.Minute), 26*time.Second)
		}, why.Completed, "Nothing to do for that tick. But the run of report of 2026-12-17 02:50 CET (01:50 UTC) seems to have died, and holds the lock. The next run takes over, after a lease of silence (30s); the next tick is due at 2026-12-18 02:00 CET (01:00 UTC). To run it now:", "solotick run report --tick 2026-12-17T01:50:00Z"},
		"completed, a later run has died, and the job is paused": {func(f *why.Facts) {
			f.State.Tick, f.State.Rests, f.State.Paused = two, true, &pause
			held(f, two.Add(50*time.Minute), time.Minute)
		}, why.Completed, "Nothing to do. The job is paused now", ""},
		"completed, and forced again by a run that has died": {func(f *why.Facts) {
			f.State.Tick = two
			held(f, two, time.Minute)
		}, why.Completed, "seems to have died, and holds the lock", rerun + " --force"},
		"failed and covered, and a later run has died": {func(f *why.Facts) {
			f.Runs, f.State.Tick = []events.Detail{ended("failed", nil)}, two.Add(time.Minute)
			held(f, time.Time{}, time.Hour)
		}, why.Failed, "Nothing to do for that tick: a later run covered it. But the run of report seems", "solotick run report"},
		"died a moment ago, as its dead letter shows": {func(f *why.Facts) {
			held(f, two, time.Second)
			f.Dead = true
		}, why.DeadHolder, "last heard of 1s ago. The next run takes over", rerun},
		"died a moment ago with a long lease, as its dead letter shows": {func(f *why.Facts) {
			held(f, two, time.Second)
			f.Dead, f.State.Lease = true, time.Hour
		}, why.DeadHolder, "free the lock:", "solotick release report --reason ... --force"},
		"died with a long lease": {func(f *why.Facts) {
			held(f, two, 25*time.Hour)
			f.State.Lease = 24 * time.Hour
		}, why.DeadHolder, "Taking over needs a lease of silence (1d). If you are sure that it is dead, free the lock:", "solotick release report --reason ..."},
		"died with a lease that no run can wait for": {func(f *why.Facts) {
			held(f, two, time.Hour)
			f.State.Lease, f.Spec.Timeout = time.Minute, time.Minute
		}, why.DeadHolder, "Taking over needs a lease of silence (1m)", "solotick release report --reason ..."},
		"began and never ended": {func(f *why.Facts) {
			f.Runs = []events.Detail{events.RunStarted{Header: events.Header{Tick: two, At: two}, Began: two.Add(time.Second), LogStream: "s"}}
		}, why.Died, "began at 2026-12-17 02:00 CET (01:00 UTC) and never said how it ended", rerun},
		"began, and the item knows more": {func(f *why.Facts) {
			f.Runs = []events.Detail{events.RunStarted{Header: events.Header{Tick: two, At: two.Add(2 * time.Second), RequestID: "q"}, Began: two, TickSource: events.KindManual}}
			f.Now = two.Add(time.Minute)
			f.Remember(&control.Record{Tick: two, Started: two.Add(time.Second), Ended: two.Add(3 * time.Second), Outcome: "failed", Err: "disk full", RequestID: "q"})
		}, why.Failed, "failed at 2026-12-17 02:00 CET (01:00 UTC), after 2s of work: disk full. Mend the cause", rerun},
		"failed, and the retry has died": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("failed", nil)}
			f.Remember(&control.Record{Tick: two, Started: two.Add(11 * time.Minute), RequestID: "q"})
		}, why.Died, "began at 2026-12-17 02:11 CET", rerun},
		"queued": {func(f *why.Facts) {
			f.State.Pending = two
			held(f, two.Add(-time.Hour), time.Second)
		}, why.Queued, "waits on the lock's item until the run before it is done: the lock is held by \"stream-1\"", "solotick watch report"},
		"queued for a dead holder": {func(f *why.Facts) {
			f.State.Pending = two
			held(f, two.Add(-time.Hour), time.Minute)
		}, why.Queued, "last heard of 1m ago", rerun},
		"queued, and nobody holds the lock": {func(f *why.Facts) { f.State.Pending = two }, why.Queued, "has gone without it", rerun},
		"paused, by a run": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("paused", func(r *events.RunEnded) { r.PausedBy, r.PausedWhy, r.PausedAt = "jane", "moving", pause.At })}
			f.State.Rests, f.State.Paused = true, &pause
		}, why.Paused, "because the job was paused by jane since 2026-12-17 01:00 CET (00:00 UTC) (moving)", "solotick resume report"},
		"paused then, resumed since": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("paused", func(r *events.RunEnded) { r.PausedBy = "jane" })}
		}, why.Paused, "The next tick covers it", rerun},
		"paused, without a run": {func(f *why.Facts) { f.State.Rests, f.State.Paused = true, &pause }, why.Paused, "because the job is paused by jane", "solotick resume report"},
		"paused for longer than the job catches up": {func(f *why.Facts) {
			f.State.Rests, f.State.Paused, f.NextSince = true, &pause, two.Add(-time.Minute)
		}, why.Paused, "resume it; the next tick covers only what was due since 2026-12-17 01:59 CET (00:59 UTC):", "solotick resume report"},
		"paused for a while": {func(f *why.Facts) {
			short := pause
			short.Until = now.Add(2 * time.Hour)
			f.State.Rests, f.State.Paused = true, &short
		}, why.Paused, "It ends by itself in 2h, and the next tick covers what was due. To end it now:", "solotick resume report"},
		"paused after it was due": {func(f *why.Facts) {
			late := pause
			late.At = two.Add(time.Minute)
			f.State.Rests, f.State.Paused = true, &late
		}, why.NoTrace, "The job is paused now by jane since 2026-12-17 02:01 CET (01:01 UTC) (moving). Then: See what its log says, /logs, and run it: " + rerun, "solotick resume report"},
		"failed, and paused since": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("failed", nil)}
			f.State.Rests, f.State.Paused = true, &pause
		}, why.Failed, "No run begins while the job is paused. Once that is over, resume it;", "solotick resume report"},
		"skipped, and the other run is still at work": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", nil)}
			held(f, two.Add(-time.Hour), time.Second)
		}, why.Skipped, "until it ends no other begins. Wait for it, or watch it:", "solotick watch report"},
		"skipped, by a job whose runs wait": {func(f *why.Facts) {
			f.Runs, f.Spec.Policy = []events.Detail{ended("skipped", nil)}, job.Wait
			held(f, two.Add(-time.Hour), time.Second)
		}, why.Skipped, "The next tick covers it", rerun},
		"skipped, and a later run is at work": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", nil)}
			held(f, two.Add(50*time.Minute), time.Second)
		}, why.Skipped, "The run of 2026-12-17 02:50 CET (01:50 UTC), which is at work now, covers it.", "solotick watch report"},
		"skipped, and the other run has died with a long lease": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", nil)}
			held(f, two.Add(-time.Hour), time.Hour)
			f.State.Lease = time.Hour
		}, why.Skipped, "seems to have died. Taking over needs a lease of silence (1h)", "solotick release report --reason ..."},
		"skipped, and the other run is still at work, of a job whose name would be taken for a flag": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", nil)}
			held(f, two.Add(-time.Hour), time.Second)
			f.Typed = func(args ...string) string {
				return strings.Join(slices.Concat([]string{"solotick", args[0]}, args[2:], []string{"--", args[1]}), " ")
			}
		}, why.Skipped, "until it ends no other begins. Wait for it, or watch it:", "solotick watch -- report"},
		"a pause that nobody can read": {func(f *why.Facts) { f.State.Rests = true }, why.Paused, "cannot be read", "solotick pause report --reason ..."},
		"skipped": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", func(r *events.RunEnded) { r.HeldBy, r.HeldSince = "stream-0", two.Add(-2*time.Hour) })}
		}, why.Skipped, `skipped because "stream-0" was at work since 2026-12-17 00:00 CET (2026-12-16 23:00 UTC)`, rerun},
		"skipped, and too long ago for the next run": {func(f *why.Facts) {
			f.Runs, f.NextSince = []events.Detail{ended("skipped", nil)}, two
		}, why.Skipped, "The next tick does not cover it. Run it:", rerun},
		"skipped, covered since": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", func(r *events.RunEnded) { r.HeldBy = "stream-0" })}
			f.State.Tick = two.Add(time.Hour)
			f.Since = []events.Detail{later("failed", time.Minute), later("completed", 2*time.Minute), later("completed", time.Hour)}
		}, why.Skipped, "Nothing to do: the run of 2026-12-17 02:02 CET (01:02 UTC) covered it", ""},
		"skipped, and cut off": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("skipped", nil)}
			f.State.Tick = two.Add(time.Minute)
			f.Since = []events.Detail{events.Gap{From: two.Add(-time.Minute), To: two}}
		}, why.Skipped, "No run covered the time from", rerun + " --force"},
		"cut off, without a run of its own": {func(f *why.Facts) {
			f.State.Tick = two.Add(time.Minute)
			f.Since = []events.Detail{events.Gap{From: two.Add(-time.Minute), To: two}}
		}, why.Gap, "No run covered the time from 2026-12-17 01:59 CET (00:59 UTC) to 2026-12-17 02:00 CET", rerun + " --force"},
		"delivered again when it was done": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("duplicate", func(r *events.RunEnded) { r.DoneTick = two })}
		}, why.Completed, "It did run", ""},
		"duplicate": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("duplicate", func(r *events.RunEnded) { r.HeldBy = "stream-0" })}
		}, why.Duplicate, `not run again because "stream-0" was at work on it`, rerun},
		"a failure says more than a duplicate": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("duplicate", nil), ended("failed", func(r *events.RunEnded) { r.Error = "disk full" })}
		}, why.Failed, "disk full", rerun},
		"superseded": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("superseded", func(r *events.RunEnded) { r.DoneTick = two.Add(time.Minute) })}
			f.State.Tick = two.Add(time.Minute)
		}, why.Covered, "because the newer tick of 2026-12-17 02:01 CET (01:01 UTC) is done. Nothing to do: a later run covered it", ""},
		"covered without a run of its own": {func(f *why.Facts) { f.State.Tick = two.Add(time.Minute) }, why.Covered, "has no run of its own on record. Nothing to do: a later run covered it", ""},
		"covered within CatchUp, by a run that is not on record": {func(f *why.Facts) {
			f.State.Tick, f.Spec.CatchUp = two.Add(time.Hour), 2*time.Hour
			f.Since = []events.Detail{since(two.Add(time.Minute), time.Hour)}
		}, why.Covered, "Nothing to do: a later run covered it", ""},
		"before the first known run": {func(f *why.Facts) {
			f.State.Tick, f.Spec.CatchUp = two.Add(2*time.Hour), 30*time.Minute
			f.Since = []events.Detail{since(two.Add(30*time.Minute), time.Hour), since(two.Add(time.Hour), 2*time.Hour)}
		}, why.Unknown, "No known run covered it: the first one after it covers what was due since 2026-12-17 02:30 CET (01:30 UTC). If it is still needed, run it:", rerun + " --force"},
		"before the first known run of a table, where exec runs no old tick": {func(f *why.Facts) {
			f.State.Tick, f.Deployed, f.Due = two.Add(time.Hour), false, false
			f.Since = []events.Detail{since(two.Add(30*time.Minute), time.Hour)}
		}, why.Unknown, "No known run covered it", "solotick exec report -- COMMAND"},
		"longer ago than CatchUp, without a history": {func(f *why.Facts) {
			f.State.Tick, f.Spec.CatchUp = two.Add(time.Hour), time.Hour
		}, why.Unknown, "No known run covered it. If", rerun + " --force"},
		"a forced run does not say what it covered": {func(f *why.Facts) {
			f.State.Tick, f.Spec.CatchUp = two.Add(time.Hour), time.Hour
			again := since(time.Time{}, time.Hour)
			again.Forced = true
			f.Since = []events.Detail{again}
		}, why.Unknown, "No known run covered it. If", rerun + " --force"},
		"expired": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("expired", func(r *events.RunEnded) { r.At = two.Add(2 * time.Hour) })}
		}, why.Expired, "came 2h late, and the job takes none that is older than 1h", rerun},
		"stopped by somebody": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("stopped", func(r *events.RunEnded) { r.StoppedBy = "jane" })}
		}, why.Stopped, "was stopped by jane at 2026-12-17 02:10 CET (01:10 UTC), after 8.59s of work", rerun},
		"stopped for a newer tick": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("stopped", func(r *events.RunEnded) { r.StoppedFor = two.Add(5 * time.Minute) })}
		}, why.Stopped, "for the newer tick of 2026-12-17 02:05 CET", rerun},
		"failed": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("failed", func(r *events.RunEnded) { r.Error, r.LogStream = "disk full", "stream-1" })}
		}, why.Failed, "failed at 2026-12-17 02:10 CET (01:10 UTC), after 8.59s of work: disk full. Its log is in /logs, stream stream-1", rerun},
		"failed a moment ago": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("failed", func(r *events.RunEnded) { r.At = now.Add(-time.Minute) })}
		}, why.Failed, "Lambda tries it again within minutes (1 of 3 tries so far)", "solotick watch report"},
		"failed a moment ago, run by a person": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("failed", func(r *events.RunEnded) { r.At, r.TickSource = now.Add(-time.Minute), events.KindManual })}
		}, why.Failed, "Mend the cause", rerun},
		"failed a moment ago for the last time": {func(f *why.Facts) {
			last := ended("failed", func(r *events.RunEnded) { r.At = now.Add(-time.Minute) })
			f.Runs = []events.Detail{last, last, last}
		}, why.Failed, "Mend the cause", rerun},
		"lost":        {func(f *why.Facts) { f.Runs = []events.Detail{ended("lost", nil)} }, why.Lost, "lost its lease", rerun},
		"out of time": {func(f *why.Facts) { f.Runs = []events.Detail{ended("out_of_time", nil)} }, why.OutOfTime, "ran out of time", rerun},
		"blocked":     {func(f *why.Facts) { f.Runs = []events.Detail{ended("blocked", nil)} }, why.Blocked, "got no lock", rerun},
		"dead letter": {func(f *why.Facts) {
			f.Runs = []events.Detail{ended("failed", nil)}
			f.Letter = &why.Letter{Tick: two, Tries: 3, Condition: "RetriesExhausted", Error: "disk full"}
		}, why.DeadLetter, "failed at every try, 3 in all, and lies in the dead-letter queue: disk full", rerun},
		"dead letter, covered since": {func(f *why.Facts) {
			f.Letter = &why.Letter{Tick: two, Tries: 3}
			f.State.Tick = two.Add(time.Minute)
		}, why.DeadLetter, "Nothing to do", ""},
		"too old for Lambda": {func(f *why.Facts) { f.Letter = &why.Letter{Tick: two, Condition: "EventAgeExceeded"} }, why.DeadLetter, "waited for longer than its age limit", rerun},
		"undelivered":        {func(f *why.Facts) { f.Letter = &why.Letter{Tick: two, Undelivered: true, Error: "no permission"} }, why.Undelivered, "could not be handed to Lambda and lies in the dead-letter queue: no permission", rerun},
		"due a moment ago":   {func(f *why.Facts) { f.Now = two.Add(20 * time.Second) }, why.JustDue, "was due 20s ago", "solotick watch report"},
		"due a moment ago, and held": {func(f *why.Facts) {
			f.Now = two.Add(20 * time.Second)
			held(f, two.Add(-time.Hour), 0)
		}, why.JustDue, `may be waiting for the lock, which is held by "stream-1"`, "solotick watch report"},
		"still to come": {func(f *why.Facts) { f.Now, f.NextTick = two.Add(-time.Hour), two }, why.NotDue, "report is not due yet: 2026-12-17 02:00 CET (01:00 UTC) lies ahead. To run now what is due:", "solotick run report --tick now"},
		"far ahead":     {func(f *why.Facts) { f.Now, f.NextTick = two.Add(-time.Hour), two.Add(-time.Minute) }, why.NotDue, "lies ahead. It is due next at 2026-12-17 01:59 CET (00:59 UTC). To run now what is due:", "solotick run report --tick now"},
		"ahead, in a table": {func(f *why.Facts) {
			f.Now, f.Due, f.Deployed = two.Add(-time.Hour), false, false
		}, why.NotDue, "lies ahead. To run it now", "solotick exec report -- COMMAND"},
		"not due": {func(f *why.Facts) {
			f.Tick, f.Due, f.Before, f.Next = two.Add(-time.Hour), false, two.Add(-24*time.Hour), two
			f.State.Tick = two
		}, why.NotDue, "is not due at 2026-12-17 01:00 CET (00:00 UTC): its schedule is cron(0 2 * * ? *) in Europe/Berlin", "solotick why report --at 2026-12-16T01:00:00Z"},
		"no such time ahead": {func(f *why.Facts) {
			f.Tick, f.Due, f.NextTick = now.Add(time.Hour), false, two.Add(24*time.Hour)
		}, why.NotDue, "2026-12-17 04:00 CET (03:00 UTC) lies ahead. It is due next at 2026-12-18 02:00 CET (01:00 UTC)", "solotick run report --tick now"},
		"waits for a holder, as its policy says": {func(f *why.Facts) {
			f.Now, f.Spec.Timeout = two.Add(10*time.Minute), 15*time.Minute
			held(f, two.Add(-time.Hour), -50*time.Minute)
		}, why.JustDue, "may be waiting for the lock", "solotick watch report"},
		"only its lock is known": {func(f *why.Facts) {
			f.Deployed, f.Due = false, false
			f.Remember(&control.Record{Tick: two, Started: two, Ended: two.Add(time.Second), Outcome: "failed"})
		}, why.Failed, "Mend the cause", "solotick exec report --tick 2026-12-17T01:00:00Z -- COMMAND"},
		"history denied": {func(f *why.Facts) { f.Unread = []string{"not allowed: dynamodb:Query"} }, why.Unknown, "Not read: not allowed: dynamodb:Query", rerun},
		"item broken":    {func(f *why.Facts) { f.State.Faults = []string{"no run begins: tick is a string"} }, why.NoTrace, "The lock's item is broken: no run begins", rerun},
		"never ran, no schedule": {func(f *why.Facts) {
			f.Tick, f.Due, f.State = time.Time{}, false, control.State{}
		}, why.NoTrace, "has never run", ""},
		"nothing wrong, no schedule": {func(f *why.Facts) {
			f.Tick, f.Due = time.Time{}, false
		}, why.Unknown, "Nothing keeps report from running", "solotick run report"},
		"no such run, no schedule": {func(f *why.Facts) { f.Due = false }, why.Unknown, "02:00 CET (01:00 UTC) has no run on record", rerun},
		"the last run failed, without a tick": {func(f *why.Facts) {
			f.Tick, f.Due, f.Deployed, f.State.Prev = time.Time{}, false, false, byHand("failed", "disk full")
		}, why.Failed, "report failed at 2026-12-17 02:00 CET (01:00 UTC), after 2s of work: disk full. Mend the cause", "solotick exec report -- COMMAND"},
		"the last run was stopped, without a tick": {func(f *why.Facts) {
			f.Tick, f.Due, f.State.Prev = time.Time{}, false, byHand("stopped", "interrupted: hangup signal received")
		}, why.Stopped, "was stopped at 2026-12-17 02:00 CET (01:00 UTC), after 2s of work: interrupted: hangup signal received. To run it again:", "solotick run report"},
		"the last run completed, without a tick": {func(f *why.Facts) {
			f.Tick, f.Due, f.State.Prev = time.Time{}, false, byHand("completed", "")
		}, why.Completed, "It did run: report was completed at 2026-12-17 02:00 CET (01:00 UTC), after 2s of work", ""},
		"paused after the last run, without a tick": {func(f *why.Facts) {
			f.Tick, f.Due, f.State.Prev = time.Time{}, false, byHand("completed", "")
			f.State.Rests, f.State.Paused = true, &pause
		}, why.Paused, "paused by jane", "solotick resume report"},
		"held by a dead one, no schedule": {func(f *why.Facts) {
			f.Tick, f.Due = time.Time{}, false
			held(f, time.Time{}, time.Minute)
		}, why.DeadHolder, "The run of report seems to have died at work", "solotick run report"},
		"by the item alone": {func(f *why.Facts) {
			f.Remember(&control.Record{Tick: two, Started: two, Ended: two.Add(time.Second), Outcome: "failed", Err: "disk full"})
		}, why.Failed, "after 1s of work: disk full", rerun},
		"freed by somebody": {func(f *why.Facts) {
			f.Remember(&control.Record{Tick: two, Started: two, Ended: two.Add(time.Hour), Outcome: "released", Err: "jane: host gone"})
		}, why.Released, "was taken for dead and its lock freed at 2026-12-17 03:00 CET (02:00 UTC): jane: host gone. Mend the cause", rerun},
	} {
		t.Run(name, func(t *testing.T) {
			f := facts()
			c.given(&f)
			a := why.Decide(f)
			if a.Reason != c.reason || a.Command.String() != c.command || a.Job != "report" {
				t.Errorf("%s, %q, expected %s, %q", a.Reason, a.Command, c.reason, c.command)
			}
			all := a.Text + " " + a.Next + " " + strings.Join(a.Notes, " ")
			for _, step := range a.Also {
				all += " " + step.Text + " " + step.Command.String()
			}
			if !strings.Contains(all, c.says) {
				t.Errorf("%q is missing in:\n%s", c.says, all)
			}
			if !f.Tick.IsZero() && !strings.Contains(a.Text, show.Moment(f.Tick, berlin)) {
				t.Errorf("who asked for 02:00 is not told of which day: %s", a.Text)
			}
			if strings.Contains(a.Text, "..") || strings.Count(a.Text, ". ") > 0 || !strings.HasSuffix(a.Text, ".") {
				t.Errorf("not one sentence: %s", a.Text)
			}
		})
	}
}
