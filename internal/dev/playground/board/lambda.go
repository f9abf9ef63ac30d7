package board

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/lambda"
	"github.com/solotick/solotick/internal/dev/logline"
	"github.com/solotick/solotick/lockkit/singleton"
)

// ObserveLambda records a Lambda emulator event. e.Function must be the job name. The other
// arguments apply to EventStarting: logStream is the new environment's log stream, and the dates
// argument is true if the environment runs simulated dates.
//
// ObserveLambda returns the event's run without spans and marks, or the zero Run if the event
// belongs to no run.
func (b *Board) ObserveLambda(e lambda.Event, logStream string, dates bool) (of Run) {
	b.change(func() {
		p := b.process(e.Environment)
		if e.Kind == lambda.EventStarting {
			p = &process{Environment: Environment{ID: e.Environment, Job: e.Function, Number: NumberOf(e.Environment), Simulated: dates}, logStream: logStream, caller: endpoint.CallerOf(logStream)}
			if dates {
				p.Number += " (dates)"
			}
			b.processes = append(b.processes, p)
			b.beginRun(p, e)
		}
		switch {
		case p != nil:
			p.PID = max(p.PID, e.PID)
			b.observeProcess(p, e)
		case e.Kind == lambda.EventRetry:
			b.addLine(e.Time, e.Function, "", "", fmt.Sprintf("Lambda will retry the tick in %s", e.Delay.Round(100*time.Millisecond)))
		case e.Kind == lambda.EventDeadLetter:
			b.addLine(e.Time, e.Function, "", "trouble", "retries exhausted: Lambda sent the event to the dead-letter queue")
		}
		if run := b.runOf(e); run != nil {
			of = *run
			// The board keeps modifying these slices.
			of.Spans = nil
			of.Marks = nil
		}
	})
	return of
}

// runOf returns the run that e belongs to, or nil.
func (b *Board) runOf(e lambda.Event) *Run {
	return b.lastRun(func(r *Run) bool { return r.Environment == e.Environment && r.Request == e.RequestID })
}

func (b *Board) observeProcess(p *process, e lambda.Event) {
	addLine := func(kind, text string) { b.addLine(e.Time, p.Job, p.ID, kind, text) }
	switch e.Kind {
	case lambda.EventInvocation:
		b.observeInvocation(p, e)
	case lambda.EventLog:
		b.observeLog(p, e)
	case lambda.EventEnded:
		if p.run != nil {
			b.endRun(p, e)
		}
	case lambda.EventKilled:
		if e.Reason == lambda.ReasonManual {
			addLine("you", "kill -9")
		} else if e.Reason != lambda.ReasonClosed && e.Reason != lambda.ReasonUpdated {
			addLine("trouble", "killed by Lambda: "+e.Reason)
		}
	case lambda.EventFrozen:
		if e.Reason == lambda.ReasonManual {
			p.Frozen = true
			b.beginSpan(p, "frozen", e.Time)
			addLine("you", "frozen (SIGSTOP)")
		}
	case lambda.EventThawed:
		if e.Reason == lambda.ReasonManual {
			p.Frozen = false
			b.endSpan(p.run, "frozen", e.Time)
			addLine("you", "thawed (SIGCONT)")
		}
	case lambda.EventDebuggerPaused:
		p.DebuggerPaused = true
		b.beginSpan(p, "debugged", e.Time)
		addLine("", strings.TrimSpace("paused in a debugger: the job's clock is stopped "+e.Reason))
	case lambda.EventDebuggerResumed:
		p.DebuggerPaused = false
		b.endSpan(p.run, "debugged", e.Time)
	case lambda.EventInitFailed:
		addLine("trouble", "the process did not start: "+e.Reason)
	case lambda.EventExited:
		p.Exited = ms(e.Time)
		p.Busy = false
		p.Frozen = false
	default: // not shown
	}
}

// beginRun adds a run for a cold or warm start.
func (b *Board) beginRun(p *process, e lambda.Event) {
	b.runID++
	p.Busy = true
	p.run = &Run{
		ID: b.runID, Name: e.RequestID[:min(len(e.RequestID), 8)], Job: p.Job, Environment: p.ID, Attempt: e.Attempt, Began: ms(e.Time),
		Spans: []Span{}, Marks: []Mark{}, Request: e.RequestID, Caller: p.caller, details: &details{}, Simulated: p.Simulated,
	}
	if e.Attempt > 1 {
		p.run.Name += fmt.Sprint("-", e.Attempt)
	}
	if p.Disconnected {
		b.beginSpan(p, "cut", e.Time)
	}
	b.touch(p.run)
	b.runs = append(b.runs, p.run)
	b.dropOldDetails(p.Job)
	b.dropOld(e.Time)
}

func (b *Board) observeInvocation(p *process, e lambda.Event) {
	if p.run == nil {
		b.beginRun(p, e)
	}

	b.touch(p.run)
	p.run.Invoked = ms(e.Time)
	p.run.Delivered = e.Time
	p.run.details.event = e.Payload

	if j := b.job(p.Job); j != nil && j.Holder != nil && j.Holder.Label == p.logStream && j.Holder.Since >= p.run.Invoked {
		holder := *j.Holder // the process was seen holding the lock before its invocation was reported
		holder.Environment = p.ID
		j.Holder = &holder
		b.setAcquired(p.run, j.Token, time.UnixMilli(holder.Since))
	}

	now := e.Time
	if p.Simulated {
		now = now.AddDate(200, 0, 0) // accept future ticks
	}
	tick, err := events.Decode(e.Payload, now)
	if err != nil {
		return // the function reports the invalid event
	}

	p.run.Tick = ms(tick.Time)
	p.run.forced = tick.Force

	verb, what := "delivered", "an event without a tick"
	if e.Attempt > 1 {
		verb = "Lambda retried"
	}
	if !tick.Time.IsZero() {
		what = "tick " + clock(p.run.Tick)
	}
	if !tick.Time.IsZero() && (p.Simulated || e.Time.Sub(tick.Time) > time.Hour) { // the time of day would be ambiguous
		what = "tick " + b.dueTime(p.run)
	}
	if p.Simulated {
		verb = "simulating"
	}
	if tick.Source == events.KindContinuation {
		verb = "continuing"
	}
	if tick.Partitioned {
		p.run.Partition = &tick.Partition
		what = fmt.Sprintf("partition %d of %s", tick.Partition, what)
	}

	b.addLine(e.Time, p.Job, p.ID, "", verb+": "+what)
}

func (b *Board) observeLog(p *process, e lambda.Event) {
	if run := b.runOf(e); run != nil { // the run may have ended
		run.details.log.Add(e.Time, e.Line, e.Truncated)
	}
	kind := ""
	l, _ := logline.Read(e.Line)
	if l.Result != nil && p.run != nil && l.RequestID == p.run.Request {
		b.setResult(p.run, l.Result, e.Time)
		switch p.run.Badge.Kind {
		case "done":
			kind = "done"
		case "failed":
			kind = "trouble"
		}
	}
	if text := logline.Summary(e.Line); text != "" {
		b.addLine(e.Time, p.Job, p.ID, kind, text)
	}
}

// setResult records the result that a run logged.
func (b *Board) setResult(r *Run, result *logline.Result, at time.Time) {
	b.touch(r)
	r.Result = result
	r.Since = ms(result.Since)
	if r.Tick == 0 { // the input was not a solotick tick event, so use the tick that the run logged
		r.Tick = ms(result.Tick)
	}
	setOutcome(r, string(result.Outcome), b.explain(result))
	if result.Outcome == singleton.Continued && !r.waitUntil.IsZero() {
		r.Badge.Text = "asked to wait"
		r.Why = "Its handler asked to wait until " + clock(ms(r.waitUntil)) + "."
	}
	b.markYield(r)
	r.Partition = cmp.Or(result.Partition, r.Partition)
	if r.Partition != nil && result.PartitionDone {
		r.Badge.Symbol = "✓"
		r.Badge.Text = fmt.Sprintf("partition %d done", *r.Partition)
	}
	if result.Token != 0 { // a short run may have ended before its lock was read
		b.setAcquired(r, result.Token, at.Add(-time.Duration(result.WorkedMS)*time.Millisecond))
	}
	if result.Takeover != nil {
		r.TookOver = result.Takeover.Token
	}
}

func (b *Board) endRun(p *process, e lambda.Event) {
	r := p.run
	b.touch(r)
	r.details.failure = failureOf(r.Result, e.Result)

	if r.Outcome == "" { // the run logged no result
		outcome, why := r.outcomeOf(e.Result)
		setOutcome(r, outcome, why)
		switch r.Outcome {
		case NotStarted: // already reported
		case Returned:
			b.addLine(e.Time, p.Job, p.ID, "done", "returned without a solotick result")
		case string(singleton.Failed):
			b.addLine(e.Time, p.Job, p.ID, "trouble", "failed: "+r.Why)
		default:
			b.addLine(e.Time, p.Job, p.ID, "trouble", "ended without a result: "+r.Outcome)
		}
	}

	r.Ended = ms(e.Time)
	for _, kind := range []string{"frozen", "cut", "debugged"} {
		b.endSpan(r, kind, e.Time)
	}
	p.run = nil
	p.Busy = false
	b.view.Counts.Runs++

	if j := b.job(p.Job); j != nil {
		j.Last = &Ended{Run: r.ID, Tick: r.Tick, At: r.Ended, Outcome: r.Outcome, Why: r.Why, Badge: r.Badge}
		if r.Simulated {
			j.Last.Why = strings.TrimSpace("Simulated tick: " + b.dueTime(r) + ". " + r.Why)
		}
		j.record(tickOf(r), r.Outcome)
		j.noteUnrecorded(r)
		j.Missed = j.Last
		if r.Done() || r.Outcome == string(singleton.Continued) {
			j.Missed = nil
		}
		b.dropIfRemoved(j)
	}
}

func (b *Board) beginSpan(p *process, kind string, at time.Time) {
	if p.run != nil {
		b.touch(p.run)
		p.run.Spans = append(p.run.Spans, Span{Kind: kind, From: ms(at)})
	}
}

// endSpan closes r's open spans of the given kind. The run may be nil.
func (b *Board) endSpan(r *Run, kind string, at time.Time) {
	if r == nil {
		return
	}
	for i := range r.Spans {
		if r.Spans[i].Kind == kind && r.Spans[i].To == 0 {
			b.touch(r)
			r.Spans[i].To = ms(at)
		}
	}
}
