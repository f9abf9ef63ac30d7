package singleton

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit/singleton/internal/wire"
)

// Outcome says how a run ended. The package comment has the table of them.
type Outcome string

// The outcomes of a run.
const (
	Completed  Outcome = "completed"   // the work returned nil in time, under the lease
	Skipped    Outcome = "skipped"     // another holder proved alive
	Queued     Outcome = "queued"      // another holder proved alive, and this tick waits for it on the lock's item
	Duplicate  Outcome = "duplicate"   // this very tick is done, or runs right now and its holder proved alive
	Superseded Outcome = "superseded"  // a newer tick is done
	Paused     Outcome = "paused"      // an operator has paused the job
	Expired    Outcome = "expired"     // the tick is older than the job's MaxAge
	Stopped    Outcome = "stopped"     // an operator or a newer run asked this one to stop
	Failed     Outcome = "failed"      // the work returned an error or panicked
	Lost       Outcome = "lost"        // the lease ended before the work was done
	OutOfTime  Outcome = "out_of_time" // the work's time, or the caller's context, ended before the work was done
	Blocked    Outcome = "blocked"     // no lease, and no proof that anybody else works
)

// Err reports whether an outcome is returned as an error, so that Lambda counts
// it and tries again: the tick is not done and nobody is known to be at it.
func (o Outcome) Err() bool {
	switch o {
	case Failed, Lost, OutOfTime, Blocked:
		return true
	default:
		return false
	}
}

// ErrOutOfTime is the cause of the work's context when the reserve before the
// deadline begins; see [context.Cause].
var ErrOutOfTime = errors.New("singleton: the time for the work is over")

// OutcomeError is the error of a run with one of the outcomes that are errors.
// What ended the run is behind it: the work's own error, the lease's
// [lockkit.EndedError], [ErrOutOfTime], or what DynamoDB answered.
type OutcomeError struct {
	Job     string
	Tick    time.Time // zero for a run without a tick
	Outcome Outcome
	Token   int64 // 0 for a run that had no lease
	Err     error
}

// Error names the job, the tick, the outcome and what caused it.
func (e *OutcomeError) Error() string {
	tick := ""
	if !e.Tick.IsZero() {
		tick = " tick " + e.Tick.UTC().Format(time.RFC3339Nano)
	}
	return fmt.Sprintf("singleton: job %q%s: %s: %v", e.Job, tick, e.Outcome, e.Err)
}

// Unwrap returns what ended the run.
func (e *OutcomeError) Unwrap() error { return e.Err }

// Result says what became of one run. It is the response of the invocation,
// except for outcomes that are errors: of those Lambda sends the error only, and
// the log line has the result. A run that was refused before it began (an input
// that is no tick, a deadline that leaves no time) has no outcome.
type Result struct {
	Job      string      `json:"job"`
	Tick     time.Time   `json:"tick,omitzero"`         // the due time; absent for a manual run without one
	RunsTick time.Time   `json:"runs_tick,omitzero"`    // the tick that was run, if another: the tick of a stored cursor, or a newer one that waited on the item (Queue)
	Since    time.Time   `json:"since,omitzero"`        // where the run's interval began
	Gap      *Gap        `json:"gap,omitempty"`         // a time that this run did not cover, and no other will
	First    bool        `json:"first,omitempty"`       // no last completed tick was found: no run before this one is known, and its interval begins at Since
	Source   events.Kind `json:"tick_source,omitempty"` // who asked for the run; "source" is slog's own key
	Attempt  int         `json:"attempt,omitempty"`     // Scheduler's count of deliveries, where it counts
	Forced   bool        `json:"forced,omitempty"`      // a done tick was to be run again
	Queued   bool        `json:"queued,omitempty"`      // the tick had waited for the run before it, and ran under the same lease, or was too old then
	// Discards is the tick of an unfinished forced rerun. This run's first checkpoint or
	// its completion discards that rerun's cursor.
	Discards time.Time `json:"discards_rerun,omitzero"`
	Outcome  Outcome   `json:"outcome,omitempty"` // how it ended
	Marked   bool      `json:"marked"`            // the lock's item is known to say that this run completed its tick
	// Committed: the tick was completed by [Run.Commit], or the items of a run
	// without a tick were written by it. Error is then what came after.
	Committed bool      `json:"committed,omitempty"`
	Token     int64     `json:"token,omitempty"`     // the fencing token; absent for a run without a lease
	Holder    string    `json:"holder,omitempty"`    // label of the other holder that was met
	HeldSince time.Time `json:"held_since,omitzero"` // when its run acquired the lock, or took a tick on that had waited, by its clock; absent for a client that is no run
	DoneTick  time.Time `json:"done_tick,omitzero"`  // duplicate and superseded: the newest tick that is done
	WaitedMS  int64     `json:"waited_ms"`           // until the lock was acquired or given up
	WorkedMS  int64     `json:"worked_ms"`           // in the work
	Takeover  *Takeover `json:"takeover,omitempty"`  // the dead holder whose lock this run took over
	Paused    *Pause    `json:"paused,omitempty"`    // paused: who paused the job, and why
	Stopped   *Stop     `json:"stopped,omitempty"`   // stopped: who asked for it
	Requests  int       `json:"requests"`            // sent to DynamoDB for the lock, each try counted
	// Unpublished counts the events that the [Publisher] did not get accepted, for all
	// ticks of the invocation. The log has a line of its own for them.
	Unpublished int `json:"unpublished,omitempty"`
	// Counts are what the work counted with [Run.Count].
	Counts    map[string]int64 `json:"counts,omitempty"`
	RequestID string           `json:"request_id,omitempty"`
	Warning   string           `json:"warning,omitempty"`
	// Error is what ended a run whose outcome is an error, or came after a Commit:
	// up to 2048 bytes of it. The record on the lock's item has up to 120 bytes of
	// its cause.
	Error string `json:"error,omitempty"`
}

// Takeover describes the holder that a lock was taken over from: it stopped
// renewing its lease without a release. What comes after Token is from the
// record that its run left on the item.
type Takeover struct {
	Holder        string    `json:"holder,omitempty"`         // its label
	Token         int64     `json:"token"`                    // its fencing token
	UnknownClient bool      `json:"unknown_client,omitempty"` // it was no run of this package, so it left no record
	Tick          time.Time `json:"tick,omitzero"`            // the tick it ran
	Cursor        string    `json:"cursor,omitempty"`         // how far it had come, at most 120 bytes of it
	Started       time.Time `json:"started,omitzero"`         // when it acquired the lock, or took the tick on that had waited (Queue), by its clock
	RequestID     string    `json:"request_id,omitempty"`     // its Lambda request
	LogStream     string    `json:"log_stream,omitempty"`     // where its log is; absent when the name was too long to keep
}

// setInterval notes what the run covers.
func (r *Result) setInterval(c interval) {
	r.Since, r.Gap, r.First, r.Discards = c.since, c.gap, c.first, c.discards
	if !c.tick.Equal(r.Tick) {
		r.RunsTick = c.tick
	}
}

// warn appends a warning.
func (r *Result) warn(text string) {
	if r.Warning != "" {
		r.Warning += "; "
	}
	r.Warning += text
}

// setHolder notes who else holds the lock, and since when, where that is known.
func (r *Result) setHolder(label string, since time.Time) { r.Holder, r.HeldSince = label, since }

// setCommitted notes that the run's Commit was applied.
func (r *Result) setCommitted(run *Run) { r.Committed, r.Marked = true, !run.Tick.IsZero() }

// finish writes the log line, makes the events and returns the run's answer. A run whose tick
// was not due has no outcome and no events. stack is that of a work that panicked.
func (inv *invocation) finish(ctx context.Context, outcome Outcome, err error, stack string) (Result, error) {
	res := &inv.res
	res.Outcome = outcome
	res.Requests = int(inv.requests.Load() - inv.requestsBefore)
	if err != nil {
		res.Error = errorText(err)
	}
	if !res.Discards.IsZero() {
		res.warn(fmt.Sprintf("the forced rerun of tick %s is unfinished, and this run discards its cursor when it checkpoints or completes: forcing that tick again repeats its pages", res.Discards.Format(time.RFC3339Nano)))
	}
	res.Warning = wire.Truncate(res.Warning, maxError)
	res.log(ctx, inv.logger, stack)
	if outcome == "" {
		return *res, err
	}
	inv.outbox.runEnded(res)
	if !outcome.Err() {
		return *res, nil
	}
	return *res, &OutcomeError{Job: res.Job, Tick: res.Tick, Outcome: outcome, Token: res.Token, Err: err}
}

// reject reports a run that did not begin.
func (r *runner) reject(ctx context.Context, err error) (Result, error) {
	res := Result{Job: r.spec.Name, RequestID: requestFrom(ctx).id, Error: errorText(err)}
	res.log(ctx, r.logger, "")
	return res, err
}

// log writes the one line of a run; stack is that of a work that panicked.
func (r *Result) log(ctx context.Context, logger *slog.Logger, stack string) {
	level := slog.LevelInfo
	switch {
	case r.Outcome.Err(), r.Outcome == "":
		level = slog.LevelError
	case r.Warning != "", r.Error != "", r.Gap != nil:
		level = slog.LevelWarn
	}
	if !logger.Enabled(ctx, level) {
		return
	}
	a := make(attrs, 0, 22)
	a.add(slog.String("job", r.Job))
	a.time("tick", r.Tick)
	a.time("runs_tick", r.RunsTick)
	a.time("since", r.Since)
	if r.Gap != nil {
		a.add(r.Gap.attr())
	}
	a.flag("first", r.First)
	a.text("tick_source", string(r.Source))
	a.number("attempt", int64(r.Attempt))
	a.flag("forced", r.Forced)
	a.flag("queued", r.Queued)
	a.time("discards_rerun", r.Discards)
	a.text("outcome", string(r.Outcome))
	a.add(slog.Bool("marked", r.Marked))
	a.flag("committed", r.Committed)
	a.number("token", r.Token)
	a.text("holder", r.Holder)
	a.time("held_since", r.HeldSince)
	a.time("done_tick", r.DoneTick)
	a.add(slog.Int64("waited_ms", r.WaitedMS), slog.Int64("worked_ms", r.WorkedMS))
	if r.Takeover != nil {
		a.add(r.Takeover.attr())
	}
	if r.Paused != nil {
		a.add(r.Paused.attr())
	}
	if r.Stopped != nil {
		a.add(r.Stopped.attr())
	}
	a.add(slog.Int("requests", r.Requests))
	if len(r.Counts) > 0 {
		counts := make(attrs, 0, len(r.Counts))
		for _, name := range slices.Sorted(maps.Keys(r.Counts)) {
			counts.add(slog.Int64(name, r.Counts[name]))
		}
		a.add(slog.GroupAttrs("counts", counts...))
	}
	a.text("request_id", r.RequestID)
	a.text("warning", r.Warning)
	a.text("error", r.Error)
	a.text("stack", stack)
	logger.LogAttrs(ctx, level, "run ended", a...)
}

func (t *Takeover) attr() slog.Attr {
	a := attrs{slog.Int64("token", t.Token)}
	a.text("holder", t.Holder)
	a.flag("unknown_client", t.UnknownClient)
	a.time("tick", t.Tick)
	a.text("cursor", t.Cursor)
	a.time("started", t.Started)
	a.text("request_id", t.RequestID)
	a.text("log_stream", t.LogStream)
	return slog.GroupAttrs("takeover", a...)
}

// attrs are those of a log line. Its methods leave zero values out, but for add.
type attrs []slog.Attr

func (a *attrs) add(more ...slog.Attr) { *a = append(*a, more...) }

func (a *attrs) text(key, value string) {
	if value != "" {
		a.add(slog.String(key, value))
	}
}

func (a *attrs) time(key string, t time.Time) {
	if !t.IsZero() {
		a.add(slog.Time(key, t))
	}
}

func (a *attrs) number(key string, n int64) {
	if n != 0 {
		a.add(slog.Int64(key, n))
	}
}

func (a *attrs) flag(key string, on bool) {
	if on {
		a.add(slog.Bool(key, true))
	}
}

// maxError bounds the errors of a result and its log line, in bytes: a work may
// return one of any length, and Lambda cuts a log line that is too long, which is
// no JSON then.
const maxError = 2048

// errorText is an error's text for the result: truncated.
func errorText(err error) string { return wire.Truncate(err.Error(), maxError) }

// shortCause is an error's text for the record on the lock's item, which has room for
// little more than a sentence and says the job, the lock and the table already:
// without what layers put before the cause only to name themselves and those.
func shortCause(err error) string {
	text := err.Error()
	if cancelled, ok := err.(*types.TransactionCanceledException); ok { //nolint:errorlint // each layer is looked at in its turn
		return cancellation(cancelled)
	}
	switch e := err.(type) { //nolint:errorlint // likewise
	case interface{ Unwrap() error }:
		inner := e.Unwrap()
		if inner == nil {
			return text
		}
		before, is := strings.CutSuffix(text, inner.Error())
		switch {
		case !is:
			return text
		case onlyNames(before):
			return shortCause(inner)
		default:
			return before + shortCause(inner)
		}
	case interface{ Unwrap() []error }:
		for _, inner := range e.Unwrap() {
			if long := inner.Error(); long != "" {
				text = strings.Replace(text, long, shortCause(inner), 1)
			}
		}
	}
	return text
}

// onlyNames reports whether what a layer puts before its cause is no more than its
// name and that of the job, lock, table or request: it then ends with a quoted
// name, or is the SDK's.
func onlyNames(before string) bool {
	ours := strings.HasPrefix(before, "singleton: ") || strings.HasPrefix(before, "lockkit: ")
	return ours && strings.HasSuffix(before, `": `) ||
		strings.HasPrefix(before, "operation error ") || strings.HasPrefix(before, "https response error ")
}

// cancellation names the first action that cancelled a transaction, by the index
// that the caller's items have in the reasons: from 1. DynamoDB's own text names
// no action, and begins with so many words that its list of reasons is cut off.
func cancellation(e *types.TransactionCanceledException) string {
	for i, reason := range e.CancellationReasons {
		if code := aws.ToString(reason.Code); code != "" && code != "None" {
			text := fmt.Sprintf("transaction cancelled by reason %d, %s", i, code)
			if message := aws.ToString(reason.Message); message != "" {
				text += ": " + message
			}
			return text
		}
	}
	return e.Error()
}
