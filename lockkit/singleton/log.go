package singleton

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/runner/wire"
)

// log writes the "run ended" record. The stack trace is empty unless the handler panicked.
func (r *Result) log(ctx context.Context, logger *slog.Logger, stack string) {
	level := slog.LevelInfo
	switch {
	case r.Outcome.IsError(), r.Outcome == "":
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
		a.add(slog.Group("gap", slog.Time("from", r.Gap.From), slog.Time("to", r.Gap.To)))
	}
	a.flag("first", r.First)
	a.flag("assumed_start", r.AssumedStart)

	a.text("tick_source", string(r.Source))
	a.number("attempt", int64(r.Attempt))
	a.flag("forced", r.Forced)
	a.flag("queued", r.Queued)
	a.time("discards_rerun", r.Discards)

	if r.Partition != nil {
		a.add(slog.Int("partition", *r.Partition))
	}
	a.number("partitions", int64(r.Partitions))
	a.flag("final", r.Final)
	a.flag("partition_done", r.PartitionDone)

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

// attrs collects log attributes. All methods except add omit zero values.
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

// maxError limits error messages in results and logs, in bytes. Lambda cuts oversized log
// lines, which would produce invalid JSON.
const maxError = 2048

// errorText returns err's message, shortened to maxError.
func errorText(err error) string { return wire.ShortenError(err.Error(), err, maxError) }

// shortCause returns a compact message for the run record, where space is limited. It removes
// prefixes that only name a package, job, lock or table.
func shortCause(err error) string {
	text := err.Error()
	if canceled, ok := err.(*types.TransactionCanceledException); ok { //nolint:errorlint // unwraps one layer at a time
		return cancellation(canceled)
	}
	switch e := err.(type) { //nolint:errorlint // unwraps one layer at a time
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

// onlyNames reports whether the prefix of an error message only says where the error occurred.
// Examples are the SDK's "operation error ..." and `singleton: job "report": `.
func onlyNames(before string) bool {
	ours := strings.HasPrefix(before, "singleton: ") || strings.HasPrefix(before, "lockkit: ")
	namesLock := ours && strings.HasSuffix(before, `": `)
	fromSDK := strings.HasPrefix(before, "operation error ") || strings.HasPrefix(before, "https response error ")
	return namesLock || fromSDK
}

// cancellation describes the first action that canceled a transaction. The caller's items
// start at index 1. It replaces DynamoDB's message, which is too long for the run record and
// has the reasons at the end.
func cancellation(e *types.TransactionCanceledException) string {
	for i, reason := range e.CancellationReasons {
		if code := aws.ToString(reason.Code); code != "" && code != "None" {
			text := fmt.Sprintf("transaction canceled at item %d: %s", i, code)
			if message := aws.ToString(reason.Message); message != "" {
				text += ": " + message
			}
			return text
		}
	}
	return e.Error()
}
