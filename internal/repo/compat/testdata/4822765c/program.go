// Package program uses every name that a release exported. `make compat` compiles it.
package program

import (
	context "context"
	sql "database/sql"
	json "encoding/json"
	lambda "github.com/aws/aws-lambda-go/lambda"
	dynamodb "github.com/aws/aws-sdk-go-v2/service/dynamodb"
	types "github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	eventbridge "github.com/aws/aws-sdk-go-v2/service/eventbridge"
	solotick "github.com/solotick/solotick"
	events "github.com/solotick/solotick/events"
	bus "github.com/solotick/solotick/events/bus"
	history "github.com/solotick/solotick/events/history"
	functions "github.com/solotick/solotick/functions"
	functions_history "github.com/solotick/solotick/functions/history"
	manifest "github.com/solotick/solotick/functions/manifest"
	orders "github.com/solotick/solotick/functions/orders"
	lockkit "github.com/solotick/solotick/lockkit"
	dynamotest "github.com/solotick/solotick/lockkit/dynamotest"
	fence "github.com/solotick/solotick/lockkit/fence"
	lockotel "github.com/solotick/solotick/lockkit/lockotel"
	locktest "github.com/solotick/solotick/lockkit/locktest"
	conformance "github.com/solotick/solotick/lockkit/locktest/conformance"
	singleton "github.com/solotick/solotick/lockkit/singleton"
	control "github.com/solotick/solotick/lockkit/singleton/control"
	job "github.com/solotick/solotick/lockkit/singleton/job"
	singleton_manifest "github.com/solotick/solotick/lockkit/singleton/manifest"
	reconcile "github.com/solotick/solotick/lockkit/singleton/reconcile"
	singletontest "github.com/solotick/solotick/lockkit/singleton/singletontest"
	metric "go.opentelemetry.io/otel/metric"
	trace "go.opentelemetry.io/otel/trace"
	iter "iter"
	slog "log/slog"
	http "net/http"
	atomic "sync/atomic"
	testing "testing"
	time "time"
)

// Types for comparing untyped constants.
type (
	text   string
	whole  int64
	number float64
	truth  bool
)

// Package github.com/solotick/solotick.
var _ func() *dynamodb.Client = solotick.DynamoDB

func _[T any]() {
	var _ func(context.Context, *solotick.Run, solotick.Loop[T]) error = solotick.Items[T]
}

var _ *singleton.Key = (*solotick.Key)(nil)
var _ = (*map[string]types.AttributeValue)((*solotick.Key)(nil))
var _ func(solotick.Key) ([]byte, error) = solotick.Key.MarshalJSON
var _ func(*solotick.Key, []byte) error = (*solotick.Key).UnmarshalJSON
var _ func() *slog.Logger = solotick.Logger

func _[T any]() {
	var _ *singleton.Loop[T] = (*solotick.Loop[T])(nil)
	var _ = func(v solotick.Loop[T]) {
		_ = solotick.Loop[T]{List: v.List, ListPage: v.ListPage, Partitioned: v.Partitioned, Key: v.Key, Handle: v.Handle, MaxSkips: v.MaxSkips}
		var _ *func(ctx context.Context, after string) (items []T, more bool, err error) = &v.List
		var _ *func(ctx context.Context, token string) (items []T, next string, err error) = &v.ListPage
		var _ *bool = &v.Partitioned
		var _ *func(item T) string = &v.Key
		var _ *func(ctx context.Context, item T, idempotencyKey string) error = &v.Handle
		var _ *int = &v.MaxSkips
	}
}
func _[C any]() {
	var _ func(context.Context, *solotick.Run, func(ctx context.Context, cursor C) (writes []types.TransactWriteItem, next C, err error)) error = solotick.Pages[C]
}

var _ func(time.Duration) error = solotick.RetryAfter
var _ *singleton.Run = (*solotick.Run)(nil)
var _ = func(v solotick.Run) {
	_ = solotick.Run{Tick: v.Tick, Since: v.Since, Cursor: v.Cursor, CursorTick: v.CursorTick, Attempt: v.Attempt, RequestID: v.RequestID, Partition: v.Partition, Partitions: v.Partitions, Final: v.Final}
	var _ *time.Time = &v.Tick
	var _ *time.Time = &v.Since
	var _ *string = &v.Cursor
	var _ *time.Time = &v.CursorTick
	var _ *int = &v.Attempt
	var _ *string = &v.RequestID
	var _ *int = &v.Partition
	var _ *int = &v.Partitions
	var _ *bool = &v.Final
}
var _ func(*solotick.Run, context.Context, string, ...types.TransactWriteItem) error = (*solotick.Run).Checkpoint
var _ func(*solotick.Run, context.Context, ...types.TransactWriteItem) error = (*solotick.Run).Commit
var _ func(*solotick.Run) types.TransactWriteItem = (*solotick.Run).ConditionCheck
var _ func(*solotick.Run, string, int) = (*solotick.Run).Count
var _ func(*solotick.Run, string) bool = (*solotick.Run).Owns
var _ func(*solotick.Run, context.Context) error = (*solotick.Run).Renew
var _ func(*solotick.Run) int64 = (*solotick.Run).Token
var _ func(*solotick.Run, context.Context, ...types.TransactWriteItem) error = (*solotick.Run).Write
var _ func(*solotick.Run) error = (*solotick.Run).Yield
var _ func(context.Context) (*solotick.Run, bool) = solotick.RunFromContext

func _[C any]() {
	var _ func(context.Context, *solotick.Run, *sql.DB, func(ctx context.Context, tx *sql.Tx, cursor C) (next C, more bool, err error)) error = solotick.SQLPages[C]
}

var _ func(error) error = solotick.Skip
var _ func(job.Spec, func(ctx context.Context, run *solotick.Run) error) = solotick.Start
var _ func(job.Spec, func(ctx context.Context, run *solotick.Run) error, func(ctx context.Context, run *solotick.Run) error) = solotick.StartWithFinal
var _ func(string, string) string = solotick.Table
var _ func(string, string) string = solotick.Text
var _ func(string, string) string = solotick.URL
var _ func(any, ...lambda.Option) any = solotick.Wrap

// Package github.com/solotick/solotick/events.
var _ = map[bool]int{false: 0, events.ContinuationField == text("solotick_continue"): 1}
var _ = (*string)((*events.Control)(nil))
var _ = func(v events.ControlChanged) {
	_ = events.ControlChanged{Header: v.Header, Control: v.Control, ControlID: v.ControlID, By: v.By, Why: v.Why, Until: v.Until, Forced: v.Forced, Outcome: v.Outcome, Error: v.Error}
	_ = v == v
	var _ *events.Header = &v.Header
	var _ *int = &v.Version
	var _ *string = &v.Job
	var _ *time.Time = &v.Tick
	var _ *int64 = &v.Token
	var _ *string = &v.Holder
	var _ *string = &v.RequestID
	var _ *string = &v.RunID
	var _ *time.Time = &v.At
	var _ *events.Control = &v.Control
	var _ *string = &v.ControlID
	var _ *string = &v.By
	var _ *string = &v.Why
	var _ *time.Time = &v.Until
	var _ *bool = &v.Forced
	var _ *string = &v.Outcome
	var _ *string = &v.Error
}
var _ func(events.ControlChanged) events.Header = events.ControlChanged.About
var _ func(events.ControlChanged) string = events.ControlChanged.DetailType
var _ = map[bool]int{false: 0, events.ControlClearCursor == events.Control("clear_cursor"): 1}
var _ = map[bool]int{false: 0, events.ControlPause == events.Control("pause"): 1}
var _ = map[bool]int{false: 0, events.ControlRelease == events.Control("release"): 1}
var _ = map[bool]int{false: 0, events.ControlResume == events.Control("resume"): 1}
var _ = map[bool]int{false: 0, events.ControlRun == events.Control("run"): 1}
var _ = map[bool]int{false: 0, events.ControlSetCursor == events.Control("set_cursor"): 1}
var _ = map[bool]int{false: 0, events.ControlSkip == events.Control("skip"): 1}
var _ = map[bool]int{false: 0, events.ControlStartFrom == events.Control("start_from"): 1}
var _ = map[bool]int{false: 0, events.ControlStop == events.Control("stop"): 1}
var _ func([]byte, time.Time) (events.Tick, error) = events.Decode
var _ func(string, json.RawMessage) (events.Detail, error) = events.DecodeDetail
var _ func([]byte) (events.Envelope, error) = events.DecodeOutbound
var _ func(events.Detail) events.Header = events.Detail.About
var _ func(events.Detail) string = events.Detail.DetailType
var _ func(events.Tick, time.Time) ([]byte, error) = events.Encode
var _ func(events.Detail) ([]byte, error) = events.EncodeDetail
var _ = func(v events.Envelope) {
	_ = events.Envelope{ID: v.ID, Time: v.Time, Account: v.Account, Region: v.Region, Detail: v.Detail}
	_ = v == v
	var _ *string = &v.ID
	var _ *time.Time = &v.Time
	var _ *string = &v.Account
	var _ *string = &v.Region
	var _ *events.Detail = &v.Detail
}
var _ *error = &events.ErrInput
var _ *error = &events.ErrUnknownType
var _ = func(v events.Gap) {
	_ = events.Gap{Header: v.Header, From: v.From, To: v.To}
	_ = v == v
	var _ *events.Header = &v.Header
	var _ *int = &v.Version
	var _ *string = &v.Job
	var _ *time.Time = &v.Tick
	var _ *int64 = &v.Token
	var _ *string = &v.Holder
	var _ *string = &v.RequestID
	var _ *string = &v.RunID
	var _ *time.Time = &v.At
	var _ *time.Time = &v.From
	var _ *time.Time = &v.To
}
var _ func(events.Gap) events.Header = events.Gap.About
var _ func(events.Gap) string = events.Gap.DetailType
var _ = func(v events.Header) {
	_ = events.Header{Version: v.Version, Job: v.Job, Tick: v.Tick, Token: v.Token, Holder: v.Holder, RequestID: v.RequestID, RunID: v.RunID, At: v.At}
	_ = v == v
	var _ *int = &v.Version
	var _ *string = &v.Job
	var _ *time.Time = &v.Tick
	var _ *int64 = &v.Token
	var _ *string = &v.Holder
	var _ *string = &v.RequestID
	var _ *string = &v.RunID
	var _ *time.Time = &v.At
}
var _ func(events.Header) events.Header = events.Header.About
var _ = func(v events.InputError) {
	_ = events.InputError{Got: v.Got, Want: v.Want, Fix: v.Fix}
	_ = v == v
	var _ *string = &v.Got
	var _ *string = &v.Want
	var _ *string = &v.Fix
}
var _ func(*events.InputError) string = (*events.InputError).Error
var _ func(*events.InputError, error) bool = (*events.InputError).Is
var _ = (*string)((*events.Kind)(nil))
var _ = map[bool]int{false: 0, events.KindContinuation == events.Kind("continuation"): 1}
var _ = map[bool]int{false: 0, events.KindManual == events.Kind("manual"): 1}
var _ = map[bool]int{false: 0, events.KindRule == events.Kind("rule"): 1}
var _ = map[bool]int{false: 0, events.KindSchedule == events.Kind("schedule"): 1}
var _ = func(v events.LockTakenOver) {
	_ = events.LockTakenOver{Header: v.Header, FormerHolder: v.FormerHolder, FormerToken: v.FormerToken, UnknownClient: v.UnknownClient, FormerTick: v.FormerTick, FormerStarted: v.FormerStarted, FormerRequestID: v.FormerRequestID, FormerLogStream: v.FormerLogStream, Partition: v.Partition}
	_ = v == v
	var _ *events.Header = &v.Header
	var _ *int = &v.Version
	var _ *string = &v.Job
	var _ *time.Time = &v.Tick
	var _ *int64 = &v.Token
	var _ *string = &v.Holder
	var _ *string = &v.RequestID
	var _ *string = &v.RunID
	var _ *time.Time = &v.At
	var _ *string = &v.FormerHolder
	var _ *int64 = &v.FormerToken
	var _ *bool = &v.UnknownClient
	var _ *time.Time = &v.FormerTick
	var _ *time.Time = &v.FormerStarted
	var _ *string = &v.FormerRequestID
	var _ *string = &v.FormerLogStream
	var _ **int = &v.Partition
}
var _ func(events.LockTakenOver) events.Header = events.LockTakenOver.About
var _ func(events.LockTakenOver) string = events.LockTakenOver.DetailType
var _ = map[bool]int{false: 0, events.MaxAhead == time.Duration(300000000000): 1}
var _ = map[bool]int{false: 0, events.MaxCounts == whole(20): 1}
var _ = map[bool]int{false: 0, events.MaxSkipped == whole(50): 1}
var _ = map[bool]int{false: 0, events.MaxSkippedText == whole(256): 1}
var _ = map[bool]int{false: 0, events.MaxText == whole(1024): 1}
var _ = func(v events.RunEnded) {
	_ = events.RunEnded{Header: v.Header, Began: v.Began, Outcome: v.Outcome, TickSource: v.TickSource, Attempt: v.Attempt, Forced: v.Forced, Since: v.Since, RunsTick: v.RunsTick, Queued: v.Queued, Marked: v.Marked, Committed: v.Committed, HeldBy: v.HeldBy, HeldSince: v.HeldSince, DoneTick: v.DoneTick, PausedBy: v.PausedBy, PausedWhy: v.PausedWhy, PausedAt: v.PausedAt, PausedUntil: v.PausedUntil, StoppedBy: v.StoppedBy, StoppedFor: v.StoppedFor, Takeover: v.Takeover, WaitedMS: v.WaitedMS, WorkedMS: v.WorkedMS, Requests: v.Requests, Counts: v.Counts, LogStream: v.LogStream, Warning: v.Warning, Error: v.Error, Skipped: v.Skipped, Partition: v.Partition, Partitions: v.Partitions, Final: v.Final, PartitionDone: v.PartitionDone}
	var _ *events.Header = &v.Header
	var _ *int = &v.Version
	var _ *string = &v.Job
	var _ *time.Time = &v.Tick
	var _ *int64 = &v.Token
	var _ *string = &v.Holder
	var _ *string = &v.RequestID
	var _ *string = &v.RunID
	var _ *time.Time = &v.At
	var _ *time.Time = &v.Began
	var _ *string = &v.Outcome
	var _ *events.Kind = &v.TickSource
	var _ *int = &v.Attempt
	var _ *bool = &v.Forced
	var _ *time.Time = &v.Since
	var _ *time.Time = &v.RunsTick
	var _ *bool = &v.Queued
	var _ *bool = &v.Marked
	var _ *bool = &v.Committed
	var _ *string = &v.HeldBy
	var _ *time.Time = &v.HeldSince
	var _ *time.Time = &v.DoneTick
	var _ *string = &v.PausedBy
	var _ *string = &v.PausedWhy
	var _ *time.Time = &v.PausedAt
	var _ *time.Time = &v.PausedUntil
	var _ *string = &v.StoppedBy
	var _ *time.Time = &v.StoppedFor
	var _ **events.Takeover = &v.Takeover
	var _ *int64 = &v.WaitedMS
	var _ *int64 = &v.WorkedMS
	var _ *int = &v.Requests
	var _ *map[string]int64 = &v.Counts
	var _ *string = &v.LogStream
	var _ *string = &v.Warning
	var _ *string = &v.Error
	var _ *[]events.SkippedItem = &v.Skipped
	var _ **int = &v.Partition
	var _ *int = &v.Partitions
	var _ *bool = &v.Final
	var _ *bool = &v.PartitionDone
}
var _ func(events.RunEnded) events.Header = events.RunEnded.About
var _ func(events.RunEnded) string = events.RunEnded.DetailType
var _ = func(v events.RunStarted) {
	_ = events.RunStarted{Header: v.Header, Began: v.Began, TickSource: v.TickSource, Attempt: v.Attempt, Forced: v.Forced, Since: v.Since, RunsTick: v.RunsTick, Queued: v.Queued, LogStream: v.LogStream, Partition: v.Partition, Partitions: v.Partitions, Final: v.Final}
	_ = v == v
	var _ *events.Header = &v.Header
	var _ *int = &v.Version
	var _ *string = &v.Job
	var _ *time.Time = &v.Tick
	var _ *int64 = &v.Token
	var _ *string = &v.Holder
	var _ *string = &v.RequestID
	var _ *string = &v.RunID
	var _ *time.Time = &v.At
	var _ *time.Time = &v.Began
	var _ *events.Kind = &v.TickSource
	var _ *int = &v.Attempt
	var _ *bool = &v.Forced
	var _ *time.Time = &v.Since
	var _ *time.Time = &v.RunsTick
	var _ *bool = &v.Queued
	var _ *string = &v.LogStream
	var _ **int = &v.Partition
	var _ *int = &v.Partitions
	var _ *bool = &v.Final
}
var _ func(events.RunStarted) events.Header = events.RunStarted.About
var _ func(events.RunStarted) string = events.RunStarted.DetailType
var _ = map[bool]int{false: 0, events.ScheduleInput == text("{\"tick\":\"<aws.scheduler.scheduled-time>\",\"execution_id\":\"<aws.scheduler.execution-id>\",\"attempt\":\"<aws.scheduler.attempt-number>\"}"): 1}
var _ = map[bool]int{false: 0, events.SchemaVersion >= whole(3): 1}
var _ = func(v events.SkippedItem) {
	_ = events.SkippedItem{Tick: v.Tick, Key: v.Key, Reason: v.Reason}
	_ = v == v
	var _ *time.Time = &v.Tick
	var _ *string = &v.Key
	var _ *string = &v.Reason
}
var _ = map[bool]int{false: 0, events.Source == text("solotick"): 1}
var _ = func(v events.Takeover) {
	_ = events.Takeover{Holder: v.Holder, Token: v.Token, UnknownClient: v.UnknownClient, Tick: v.Tick, Started: v.Started, RequestID: v.RequestID, LogStream: v.LogStream}
	_ = v == v
	var _ *string = &v.Holder
	var _ *int64 = &v.Token
	var _ *bool = &v.UnknownClient
	var _ *time.Time = &v.Tick
	var _ *time.Time = &v.Started
	var _ *string = &v.RequestID
	var _ *string = &v.LogStream
}
var _ = func(v events.Tick) {
	_ = events.Tick{Time: v.Time, Source: v.Source, ID: v.ID, Attempt: v.Attempt, Force: v.Force, Since: v.Since, Rerun: v.Rerun, Partitioned: v.Partitioned, Partition: v.Partition}
	_ = v == v
	var _ *time.Time = &v.Time
	var _ *events.Kind = &v.Source
	var _ *string = &v.ID
	var _ *int = &v.Attempt
	var _ *bool = &v.Force
	var _ *time.Time = &v.Since
	var _ *string = &v.Rerun
	var _ *bool = &v.Partitioned
	var _ *int = &v.Partition
}
var _ func(events.Tick, time.Time) error = events.Tick.Check
var _ func(events.Tick) bool = events.Tick.Manual
var _ = map[bool]int{false: 0, events.TypeControlChanged == text("control changed"): 1}
var _ = map[bool]int{false: 0, events.TypeGap == text("gap"): 1}
var _ = map[bool]int{false: 0, events.TypeLockTakenOver == text("lock taken over"): 1}
var _ = map[bool]int{false: 0, events.TypeRunEnded == text("run ended"): 1}
var _ = map[bool]int{false: 0, events.TypeRunStarted == text("run started"): 1}

// Package github.com/solotick/solotick/events/bus.
var _ = func(v bus.Bus) {
	_ = bus.Bus{}
}
var _ func(*bus.Bus) string = (*bus.Bus).Name
var _ func(*bus.Bus, context.Context, ...events.Detail) error = (*bus.Bus).Publish
var _ bus.Client = (interface {
	PutEvents(context.Context, *eventbridge.PutEventsInput, ...func(*eventbridge.Options)) (*eventbridge.PutEventsOutput, error)
})(nil)
var _ func(bus.Client, context.Context, *eventbridge.PutEventsInput, ...func(*eventbridge.Options)) (*eventbridge.PutEventsOutput, error) = bus.Client.PutEvents
var _ *error = &bus.ErrNoBus
var _ = map[bool]int{false: 0, bus.MaxTime == time.Duration(5000000000): 1}
var _ func(string, func() bus.Client) (*bus.Bus, error) = bus.New
var _ = func(v bus.PublishError) {
	_ = bus.PublishError{Bus: v.Bus, Missing: v.Missing, Of: v.Of, Err: v.Err}
	_ = v == v
	var _ *string = &v.Bus
	var _ *int = &v.Missing
	var _ *int = &v.Of
	var _ *error = &v.Err
}
var _ func(*bus.PublishError) string = (*bus.PublishError).Error
var _ func(*bus.PublishError) int = (*bus.PublishError).Unpublished
var _ func(*bus.PublishError) error = (*bus.PublishError).Unwrap

// Package github.com/solotick/solotick/events/history.
var _ = func(v history.Config) {
	_ = history.Config{Table: v.Table, PartitionKey: v.PartitionKey, SortKey: v.SortKey, TTLAttribute: v.TTLAttribute, Retention: v.Retention}
	_ = v == v
	var _ *string = &v.Table
	var _ *string = &v.PartitionKey
	var _ *string = &v.SortKey
	var _ *string = &v.TTLAttribute
	var _ *time.Duration = &v.Retention
}
var _ = func(v history.Entry) {
	_ = history.Entry{EventID: v.EventID, Detail: v.Detail}
	_ = v == v
	var _ *string = &v.EventID
	var _ *events.Detail = &v.Detail
}
var _ = map[bool]int{false: 0, history.FrequentRetention == time.Duration(1209600000000000): 1}
var _ func(*dynamodb.Client, history.Config) (*history.Store, error) = history.New
var _ = func(v history.Query) {
	_ = history.Query{From: v.From, To: v.To, Limit: v.Limit, OldestFirst: v.OldestFirst}
	_ = v == v
	var _ *time.Time = &v.From
	var _ *time.Time = &v.To
	var _ *int = &v.Limit
	var _ *bool = &v.OldestFirst
}
var _ = map[bool]int{false: 0, history.Retention == time.Duration(7776000000000000): 1}
var _ = func(v history.Store) {
	_ = history.Store{}
}
var _ func(*history.Store, context.Context, string, history.Query) iter.Seq2[history.Entry, error] = (*history.Store).All
var _ func(*history.Store, context.Context, string, time.Time) (time.Time, error) = (*history.Store).Delivered
var _ func(*history.Store, context.Context, string, history.Query) ([]history.Entry, error) = (*history.Store).List
var _ func(*history.Store, context.Context, string) (string, error) = (*history.Store).Missed
var _ func(*history.Store, context.Context, events.Envelope) (bool, error) = (*history.Store).Put
var _ func(*history.Store, context.Context, string, func(record string) string) error = (*history.Store).UpdateMissed
var _ func(*history.Store, context.Context, string, func(history.Watched) history.Watched) (history.Watched, error) = (*history.Store).UpdateWatched
var _ func(*history.Store, context.Context, string, history.Watched) error = (*history.Store).Watch
var _ func(*history.Store, context.Context, string) error = (*history.Store).WatchAnew
var _ func(*history.Store, context.Context, string) (history.Watched, error) = (*history.Store).Watched
var _ func(*history.Store, context.Context, string) (time.Time, error) = (*history.Store).WatchedSince
var _ = map[bool]int{false: 0, history.TriggerDisabled == text("disabled"): 1}
var _ = map[bool]int{false: 0, history.TriggerRemoved == text("removed"): 1}
var _ = func(v history.Watched) {
	_ = history.Watched{Rhythm: v.Rhythm, Changed: v.Changed, Since: v.Since, Rests: v.Rests, Trigger: v.Trigger, Frequent: v.Frequent, Replaces: v.Replaces, Deployed: v.Deployed, Obstacle: v.Obstacle, ObstacleAt: v.ObstacleAt, Tracked: v.Tracked, Edited: v.Edited}
	_ = v == v
	var _ *string = &v.Rhythm
	var _ *time.Time = &v.Changed
	var _ *time.Time = &v.Since
	var _ *bool = &v.Rests
	var _ *string = &v.Trigger
	var _ *bool = &v.Frequent
	var _ *string = &v.Replaces
	var _ *time.Time = &v.Deployed
	var _ *string = &v.Obstacle
	var _ *time.Time = &v.ObstacleAt
	var _ *time.Time = &v.Tracked
	var _ *time.Time = &v.Edited
}

// Package github.com/solotick/solotick/functions.
var _ *job.Spec = &functions.CacheRefresh
var _ func() []job.Spec = functions.Jobs
var _ *job.Spec = &functions.MailDigest
var _ *job.Spec = &functions.NightlyReport
var _ *job.Spec = &functions.OrderSweeper
var _ *job.Spec = &functions.OrdersExport

// Package github.com/solotick/solotick/functions/history.
var _ *history.Config = (*functions_history.Config)(nil)
var _ = func(v functions_history.Config) {
	_ = functions_history.Config{Table: v.Table, PartitionKey: v.PartitionKey, SortKey: v.SortKey, TTLAttribute: v.TTLAttribute, Retention: v.Retention}
	_ = v == v
	var _ *string = &v.Table
	var _ *string = &v.PartitionKey
	var _ *string = &v.SortKey
	var _ *string = &v.TTLAttribute
	var _ *time.Duration = &v.Retention
}
var _ *history.Entry = (*functions_history.Entry)(nil)
var _ = func(v functions_history.Entry) {
	_ = functions_history.Entry{EventID: v.EventID, Detail: v.Detail}
	_ = v == v
	var _ *string = &v.EventID
	var _ *events.Detail = &v.Detail
}
var _ func(*dynamodb.Client, functions_history.Config) (*functions_history.Store, error) = functions_history.New
var _ *history.Query = (*functions_history.Query)(nil)
var _ = func(v functions_history.Query) {
	_ = functions_history.Query{From: v.From, To: v.To, Limit: v.Limit, OldestFirst: v.OldestFirst}
	_ = v == v
	var _ *time.Time = &v.From
	var _ *time.Time = &v.To
	var _ *int = &v.Limit
	var _ *bool = &v.OldestFirst
}
var _ = map[bool]int{false: 0, functions_history.Retention == time.Duration(7776000000000000): 1}
var _ *history.Store = (*functions_history.Store)(nil)
var _ = func(v functions_history.Store) {
	_ = functions_history.Store{}
}
var _ func(*functions_history.Store, context.Context, string, history.Query) iter.Seq2[history.Entry, error] = (*functions_history.Store).All
var _ func(*functions_history.Store, context.Context, string, time.Time) (time.Time, error) = (*functions_history.Store).Delivered
var _ func(*functions_history.Store, context.Context, string, history.Query) ([]history.Entry, error) = (*functions_history.Store).List
var _ func(*functions_history.Store, context.Context, string) (string, error) = (*functions_history.Store).Missed
var _ func(*functions_history.Store, context.Context, events.Envelope) (bool, error) = (*functions_history.Store).Put
var _ func(*functions_history.Store, context.Context, string, func(record string) string) error = (*functions_history.Store).UpdateMissed
var _ func(*functions_history.Store, context.Context, string, func(history.Watched) history.Watched) (history.Watched, error) = (*functions_history.Store).UpdateWatched
var _ func(*functions_history.Store, context.Context, string, history.Watched) error = (*functions_history.Store).Watch
var _ func(*functions_history.Store, context.Context, string) error = (*functions_history.Store).WatchAnew
var _ func(*functions_history.Store, context.Context, string) (history.Watched, error) = (*functions_history.Store).Watched
var _ func(*functions_history.Store, context.Context, string) (time.Time, error) = (*functions_history.Store).WatchedSince

// Package github.com/solotick/solotick/functions/manifest.
var _ *singleton_manifest.Job = (*manifest.Job)(nil)
var _ = func(v manifest.Job) {
	_ = manifest.Job{Spec: v.Spec, Function: v.Function, Schedule: v.Schedule, Logs: v.Logs, Failed: v.Failed, Undelivered: v.Undelivered, Window: v.Window, Language: v.Language, Event: v.Event, Disabled: v.Disabled, Observer: v.Observer, ObserverRule: v.ObserverRule, ObserverSchedule: v.ObserverSchedule, NoMetrics: v.NoMetrics, Invalid: v.Invalid}
	_ = v == v
	var _ *job.Spec = &v.Spec
	var _ *string = &v.Function
	var _ *string = &v.Schedule
	var _ *string = &v.Logs
	var _ *string = &v.Failed
	var _ *string = &v.Undelivered
	var _ *time.Duration = &v.Window
	var _ *string = &v.Language
	var _ *any = &v.Event
	var _ *bool = &v.Disabled
	var _ *string = &v.Observer
	var _ *string = &v.ObserverRule
	var _ *string = &v.ObserverSchedule
	var _ *bool = &v.NoMetrics
	var _ *string = &v.Invalid
}
var _ func(manifest.Job, []byte) ([]byte, error) = manifest.Job.Input
var _ *singleton_manifest.Manifest = (*manifest.Manifest)(nil)
var _ = func(v manifest.Manifest) {
	_ = manifest.Manifest{Table: v.Table, Bus: v.Bus, Jobs: v.Jobs, Version: v.Version, Alerts: v.Alerts}
	var _ *singleton_manifest.Table = &v.Table
	var _ *string = &v.Bus
	var _ *[]singleton_manifest.Job = &v.Jobs
	var _ *string = &v.Version
	var _ *string = &v.Alerts
}
var _ func(manifest.Manifest, string) ([]singleton_manifest.Parameter, error) = manifest.Manifest.Parameters
var _ *singleton_manifest.Parameter = (*manifest.Parameter)(nil)
var _ = func(v manifest.Parameter) {
	_ = manifest.Parameter{Name: v.Name, Value: v.Value}
	_ = v == v
	var _ *string = &v.Name
	var _ *string = &v.Value
}
var _ func(string) string = manifest.Path
var _ func([]manifest.Parameter) (manifest.Manifest, error) = manifest.Read
var _ = map[bool]int{false: 0, manifest.Root == text("/solotick"): 1}
var _ *singleton_manifest.Table = (*manifest.Table)(nil)
var _ = func(v manifest.Table) {
	_ = manifest.Table{Name: v.Name, PartitionKey: v.PartitionKey, SortKey: v.SortKey, TTLAttribute: v.TTLAttribute}
	_ = v == v
	var _ *string = &v.Name
	var _ *string = &v.PartitionKey
	var _ *string = &v.SortKey
	var _ *string = &v.TTLAttribute
}

// Package github.com/solotick/solotick/functions/orders.
var _ func(error, string) error = orders.Advised
var _ = map[bool]int{false: 0, orders.AttrAfter == text("after"): 1}
var _ = map[bool]int{false: 0, orders.AttrClosedAt == text("closedAt"): 1}
var _ = map[bool]int{false: 0, orders.AttrClosedBy == text("closedBy"): 1}
var _ = map[bool]int{false: 0, orders.AttrHistory == text("history"): 1}
var _ = map[bool]int{false: 0, orders.AttrID == text("orderId"): 1}
var _ = map[bool]int{false: 0, orders.AttrOrders == text("orders"): 1}
var _ = map[bool]int{false: 0, orders.AttrPlacedAt == text("placedAt"): 1}
var _ = map[bool]int{false: 0, orders.AttrPlacedOn == text("placedOn"): 1}
var _ = map[bool]int{false: 0, orders.AttrReport == text("report"): 1}
var _ = map[bool]int{false: 0, orders.AttrReportedBy == text("reportedBy"): 1}
var _ = map[bool]int{false: 0, orders.AttrStatus == text("status"): 1}
var _ = map[bool]int{false: 0, orders.AttrTotal == text("total"): 1}
var _ = map[bool]int{false: 0, orders.AttrUpTo == text("upTo"): 1}
var _ = func(v orders.Change) {
	_ = orders.Change{Status: v.Status, At: v.At, Token: v.Token}
	_ = v == v
	var _ *string = &v.Status
	var _ *time.Time = &v.At
	var _ *int64 = &v.Token
}
var _ func(orders.Change) types.AttributeValue = orders.Change.Value
var _ = map[bool]int{false: 0, orders.Closed == text("closed"): 1}
var _ func(context.Context, *dynamodb.Client, string) error = orders.CreateTable
var _ func(time.Time) string = orders.Day
var _ = map[bool]int{false: 0, orders.IndexByDay == text("byDay"): 1}
var _ = map[bool]int{false: 0, orders.IndexByStatus == text("byStatus"): 1}
var _ func(string) map[string]types.AttributeValue = orders.Key
var _ = map[bool]int{false: 0, orders.MaxID == whole(128): 1}
var _ func(string, time.Time, int64) map[string]types.AttributeValue = orders.New
var _ func(int64) types.AttributeValue = orders.Number
var _ = func(v orders.Order) {
	_ = orders.Order{ID: v.ID, Status: v.Status, History: v.History}
	var _ *string = &v.ID
	var _ *string = &v.Status
	var _ *[]orders.Change = &v.History
}
var _ = map[bool]int{false: 0, orders.Placed == text("placed"): 1}
var _ func(map[string]types.AttributeValue) (orders.Order, error) = orders.Read
var _ func(map[string]types.AttributeValue) (orders.Report, error) = orders.ReadReport
var _ = func(v orders.Report) {
	_ = orders.Report{Tick: v.Tick, After: v.After, UpTo: v.UpTo, Orders: v.Orders, Total: v.Total, Token: v.Token}
	_ = v == v
	var _ *time.Time = &v.Tick
	var _ *time.Time = &v.After
	var _ *time.Time = &v.UpTo
	var _ *int64 = &v.Orders
	var _ *int64 = &v.Total
	var _ *int64 = &v.Token
}
var _ func(orders.Report) map[string]types.AttributeValue = orders.Report.Item
var _ func(time.Time) map[string]types.AttributeValue = orders.ReportKey
var _ = map[bool]int{false: 0, orders.SettleTime == time.Duration(600000000000): 1}
var _ func(string) dynamodb.CreateTableInput = orders.Table
var _ func(string) types.AttributeValue = orders.Text

// Package github.com/solotick/solotick/lockkit.
var _ func(...lockkit.AcquireOption) lockkit.LeaderOption = lockkit.AcquireWith
var _ = func(v lockkit.Addition) {
	_ = lockkit.Addition{Condition: v.Condition, Set: v.Set, Remove: v.Remove, Names: v.Names, Values: v.Values}
	var _ *string = &v.Condition
	var _ *[]string = &v.Set
	var _ *[]string = &v.Remove
	var _ *map[string]string = &v.Names
	var _ *map[string]types.AttributeValue = &v.Values
}
var _ = map[bool]int{false: 0, lockkit.AttrAt == text("at"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrChain == text("chain"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrCursor == text("cursor"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrFence == text("fence"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrGap == text("gap"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrHolder == text("holder"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrLease == text("leaseMs"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrOwner == text("owner"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrPaused == text("paused"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrPending == text("pending"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrPrev == text("prev"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrRerun == text("rerun"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrRetry == text("retry"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrRun == text("run"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrStart == text("t0"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrStep == text("step"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrStop == text("stop"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrTick == text("tick"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrType == text("_type"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrUntil == text("until"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrVersion == text("rvn"): 1}
var _ = map[bool]int{false: 0, lockkit.AttrWaiting == text("waiting"): 1}
var _ = (*int)((*lockkit.Cancellation)(nil))
var _ func(lockkit.Cancellation) string = lockkit.Cancellation.String
var _ = map[bool]int{false: 0, lockkit.CancelledByCondition == lockkit.Cancellation(2): 1}
var _ = map[bool]int{false: 0, lockkit.CancelledByConflict == lockkit.Cancellation(5): 1}
var _ = map[bool]int{false: 0, lockkit.CancelledByThrottling == lockkit.Cancellation(4): 1}
var _ = map[bool]int{false: 0, lockkit.CancelledLeaseLost == lockkit.Cancellation(1): 1}
var _ = map[bool]int{false: 0, lockkit.CancelledOther == lockkit.Cancellation(3): 1}
var _ lockkit.Client = (interface {
	GetItem(context.Context, *dynamodb.GetItemInput, ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error)
	TransactWriteItems(context.Context, *dynamodb.TransactWriteItemsInput, ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error)
	UpdateItem(context.Context, *dynamodb.UpdateItemInput, ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error)
})(nil)
var _ func(lockkit.Client, context.Context, *dynamodb.GetItemInput, ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error) = lockkit.Client.GetItem
var _ func(lockkit.Client, context.Context, *dynamodb.TransactWriteItemsInput, ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) = lockkit.Client.TransactWriteItems
var _ func(lockkit.Client, context.Context, *dynamodb.UpdateItemInput, ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) = lockkit.Client.UpdateItem
var _ func(context.Context) (types.TransactWriteItem, error) = lockkit.ConditionCheckFromContext
var _ = func(v lockkit.ContentionRetry) {
	_ = lockkit.ContentionRetry{Lock: v.Lock, Table: v.Table, Err: v.Err}
	_ = v == v
	var _ *string = &v.Lock
	var _ *string = &v.Table
	var _ *error = &v.Err
}
var _ func(*atomic.Int64) lockkit.AcquireOption = lockkit.CountRequests
var _ = func(v lockkit.ElectionError) {
	_ = lockkit.ElectionError{Lock: v.Lock, Table: v.Table, Err: v.Err}
	_ = v == v
	var _ *string = &v.Lock
	var _ *string = &v.Table
	var _ *error = &v.Err
}
var _ func(*lockkit.ElectionError) string = (*lockkit.ElectionError).Error
var _ func(*lockkit.ElectionError) error = (*lockkit.ElectionError).Unwrap
var _ = func(v lockkit.EndedError) {
	_ = lockkit.EndedError{Lock: v.Lock, Table: v.Table, Token: v.Token, Reason: v.Reason, Detail: v.Detail, Err: v.Err}
	_ = v == v
	var _ *string = &v.Lock
	var _ *string = &v.Table
	var _ *int64 = &v.Token
	var _ *lockkit.Reason = &v.Reason
	var _ *string = &v.Detail
	var _ *error = &v.Err
}
var _ func(*lockkit.EndedError) string = (*lockkit.EndedError).Error
var _ func(*lockkit.EndedError, error) bool = (*lockkit.EndedError).Is
var _ func(*lockkit.EndedError) error = (*lockkit.EndedError).Unwrap
var _ *error = &lockkit.ErrDeadlock
var _ *error = &lockkit.ErrHeld
var _ *error = &lockkit.ErrLeaseLost
var _ *error = &lockkit.ErrNoLease
var _ *error = &lockkit.ErrNotALock
var _ *error = &lockkit.ErrReleased
var _ *error = &lockkit.ErrUnknownOutcome
var _ func(lockkit.Extension) lockkit.AcquireOption = lockkit.Extend
var _ lockkit.Extension = (interface {
	Add(w lockkit.Write) lockkit.Addition
	Landed(w lockkit.Write, item lockkit.Item) bool
	Refuse(w lockkit.Write, item lockkit.Item) error
	Wrote(w lockkit.Write, item lockkit.Item)
})(nil)
var _ func(lockkit.Extension, lockkit.Write) lockkit.Addition = lockkit.Extension.Add
var _ func(lockkit.Extension, lockkit.Write, lockkit.Item) bool = lockkit.Extension.Landed
var _ func(lockkit.Extension, lockkit.Write, lockkit.Item) error = lockkit.Extension.Refuse
var _ func(lockkit.Extension, lockkit.Write, lockkit.Item) = lockkit.Extension.Wrote
var _ = func(v lockkit.Former) {
	_ = lockkit.Former{Owner: v.Owner, Holder: v.Holder, Token: v.Token, Lease: v.Lease}
	_ = v == v
	var _ *string = &v.Owner
	var _ *string = &v.Holder
	var _ *int64 = &v.Token
	var _ *time.Duration = &v.Lease
}
var _ func() lockkit.AcquireOption = lockkit.GiveUpOnSchedule
var _ func() lockkit.AcquireOption = lockkit.GiveUpWhenAlive
var _ = func(v lockkit.HeldError) {
	_ = lockkit.HeldError{Lock: v.Lock, Table: v.Table, Holder: v.Holder, Token: v.Token, Lease: v.Lease, Alive: v.Alive}
	_ = v == v
	var _ *string = &v.Lock
	var _ *string = &v.Table
	var _ *string = &v.Holder
	var _ *int64 = &v.Token
	var _ *time.Duration = &v.Lease
	var _ *bool = &v.Alive
}
var _ func(*lockkit.HeldError) string = (*lockkit.HeldError).Error
var _ func(*lockkit.HeldError, error) bool = (*lockkit.HeldError).Is
var _ func(error) bool = lockkit.IsTransient
var _ *map[string]types.AttributeValue = (*lockkit.Item)(nil)
var _ = (*map[string]types.AttributeValue)((*lockkit.Item)(nil))
var _ func() lockkit.AcquireOption = lockkit.KeepTrying
var _ func(string) lockkit.AcquireOption = lockkit.Labelled
var _ = func(v lockkit.Lease) {
	_ = lockkit.Lease{}
}
var _ func(*lockkit.Lease) types.TransactWriteItem = (*lockkit.Lease).ConditionCheck
var _ func(*lockkit.Lease, context.Context) (context.Context, context.CancelFunc) = (*lockkit.Lease).Context
var _ func(*lockkit.Lease) <-chan struct{} = (*lockkit.Lease).Done
var _ func(*lockkit.Lease) time.Duration = (*lockkit.Lease).Duration
var _ func(*lockkit.Lease) error = (*lockkit.Lease).Err
var _ func(*lockkit.Lease) string = (*lockkit.Lease).Name
var _ func(*lockkit.Lease) string = (*lockkit.Lease).Owner
var _ func(*lockkit.Lease, context.Context) error = (*lockkit.Lease).Release
var _ func(*lockkit.Lease, context.Context) error = (*lockkit.Lease).Renew
var _ func(*lockkit.Lease) (lockkit.Former, bool) = (*lockkit.Lease).Takeover
var _ func(*lockkit.Lease) int64 = (*lockkit.Lease).Token
var _ func(*lockkit.Lease, context.Context, ...types.TransactWriteItem) error = (*lockkit.Lease).Transact
var _ func(*lockkit.Lease, context.Context, ...types.TransactWriteItem) error = (*lockkit.Lease).Write
var _ func(context.Context) (*lockkit.Lease, error) = lockkit.LeaseFromContext
var _ = func(v lockkit.LockTable) {
	_ = lockkit.LockTable{}
}
var _ func(*lockkit.LockTable, context.Context, string, time.Duration, ...lockkit.AcquireOption) (*lockkit.Lease, error) = (*lockkit.LockTable).Acquire
var _ func(*lockkit.LockTable) lockkit.Client = (*lockkit.LockTable).Client
var _ func(*lockkit.LockTable) string = (*lockkit.LockTable).HolderLabel
var _ func(*lockkit.LockTable, string) (lockkit.Item, error) = (*lockkit.LockTable).Key
var _ func(*lockkit.LockTable, string, lockkit.Item) (lockkit.Reading, error) = (*lockkit.LockTable).Read
var _ func(*lockkit.LockTable, context.Context, string, time.Duration, func(context.Context) error, ...lockkit.LeaderOption) error = (*lockkit.LockTable).RunAsLeader
var _ func(*lockkit.LockTable, context.Context, string) (lockkit.State, error) = (*lockkit.LockTable).State
var _ func(*lockkit.LockTable) string = (*lockkit.LockTable).TTLAttribute
var _ func(*lockkit.LockTable) string = (*lockkit.LockTable).Table
var _ func(*lockkit.LockTable) time.Duration = (*lockkit.LockTable).TakeoverDelay
var _ func(*lockkit.LockTable, context.Context, string, time.Duration, ...lockkit.AcquireOption) (*lockkit.Lease, error) = (*lockkit.LockTable).TryAcquire
var _ func(func(s lockkit.Sighting) time.Duration) lockkit.AcquireOption = lockkit.LookEarly
var _ = func(v lockkit.Loss) {
	_ = lockkit.Loss{Lock: v.Lock, Table: v.Table, Reason: v.Reason}
	_ = v == v
	var _ *string = &v.Lock
	var _ *string = &v.Table
	var _ *lockkit.Reason = &v.Reason
}
var _ = map[bool]int{false: 0, lockkit.MaxLease == time.Duration(86400000000000): 1}
var _ = map[bool]int{false: 0, lockkit.MaxTransactItems == whole(99): 1}
var _ = map[bool]int{false: 0, lockkit.MinLease == time.Duration(1000000000): 1}
var _ func(lockkit.Client, string, ...lockkit.Option) (*lockkit.LockTable, error) = lockkit.New
var _ = func(v lockkit.NoExtension) {
	_ = lockkit.NoExtension{}
}
var _ func(lockkit.NoExtension, lockkit.Write) lockkit.Addition = lockkit.NoExtension.Add
var _ func(lockkit.NoExtension, lockkit.Write, lockkit.Item) bool = lockkit.NoExtension.Landed
var _ func(lockkit.NoExtension, lockkit.Write, lockkit.Item) error = lockkit.NoExtension.Refuse
var _ func(lockkit.NoExtension, lockkit.Write, lockkit.Item) = lockkit.NoExtension.Wrote
var _ = func(v lockkit.NoTracer) {
	_ = lockkit.NoTracer{}
}
var _ func(lockkit.NoTracer, context.Context, lockkit.ContentionRetry) = lockkit.NoTracer.TraceContentionRetry
var _ func(lockkit.NoTracer, context.Context, lockkit.TraceEnd) = lockkit.NoTracer.TraceEnd
var _ func(lockkit.NoTracer, context.Context, lockkit.Loss) = lockkit.NoTracer.TraceLoss
var _ func(lockkit.NoTracer, context.Context, lockkit.TraceStart) context.Context = lockkit.NoTracer.TraceStart
var _ = func(v lockkit.NotALockError) {
	_ = lockkit.NotALockError{Lock: v.Lock, Table: v.Table, Why: v.Why}
	_ = v == v
	var _ *string = &v.Lock
	var _ *string = &v.Table
	var _ *string = &v.Why
}
var _ func(*lockkit.NotALockError) string = (*lockkit.NotALockError).Error
var _ func(*lockkit.NotALockError, error) bool = (*lockkit.NotALockError).Is
var _ = map[bool]int{false: 0, lockkit.NotCancelled == lockkit.Cancellation(0): 1}
var _ func(func(date time.Time)) lockkit.AcquireOption = lockkit.OnDate
var _ func(func(ctx context.Context, s lockkit.Sighting) bool) lockkit.AcquireOption = lockkit.OnHeld
var _ func(func(*lockkit.Lease)) lockkit.LeaderOption = lockkit.OnLeading
var _ func(func(*lockkit.Lease, lockkit.TermEnd)) lockkit.LeaderOption = lockkit.OnNotLeading
var _ = map[bool]int{false: 0, lockkit.OpAcquire == lockkit.Operation("Acquire"): 1}
var _ = map[bool]int{false: 0, lockkit.OpRelease == lockkit.Operation("Release"): 1}
var _ = map[bool]int{false: 0, lockkit.OpRenew == lockkit.Operation("Renew"): 1}
var _ = map[bool]int{false: 0, lockkit.OpTryAcquire == lockkit.Operation("TryAcquire"): 1}
var _ = (*string)((*lockkit.Operation)(nil))
var _ = func(v lockkit.Reading) {
	_ = lockkit.Reading{Owner: v.Owner, Holder: v.Holder, Token: v.Token, Lease: v.Lease, Sent: v.Sent, Version: v.Version}
	_ = v == v
	var _ *string = &v.Owner
	var _ *string = &v.Holder
	var _ *int64 = &v.Token
	var _ *time.Duration = &v.Lease
	var _ *time.Time = &v.Sent
	var _ *string = &v.Version
}
var _ = (*string)((*lockkit.Reason)(nil))
var _ = map[bool]int{false: 0, lockkit.ReasonDeleted == lockkit.Reason("deleted"): 1}
var _ = map[bool]int{false: 0, lockkit.ReasonExpired == lockkit.Reason("expired"): 1}
var _ = map[bool]int{false: 0, lockkit.ReasonReleased == lockkit.Reason("released"): 1}
var _ = map[bool]int{false: 0, lockkit.ReasonTableNotFound == lockkit.Reason("table_not_found"): 1}
var _ = map[bool]int{false: 0, lockkit.ReasonTakenOver == lockkit.Reason("taken_over"): 1}
var _ = func(v lockkit.Sighting) {
	_ = lockkit.Sighting{Item: v.Item, Owner: v.Owner, Holder: v.Holder, Token: v.Token, Lease: v.Lease, Alive: v.Alive, OnSchedule: v.OnSchedule}
	var _ *lockkit.Item = &v.Item
	var _ *string = &v.Owner
	var _ *string = &v.Holder
	var _ *int64 = &v.Token
	var _ *time.Duration = &v.Lease
	var _ *bool = &v.Alive
	var _ *bool = &v.OnSchedule
}
var _ = func(v lockkit.State) {
	_ = lockkit.State{Exists: v.Exists, Held: v.Held, Holder: v.Holder, Lease: v.Lease, Token: v.Token, Version: v.Version}
	_ = v == v
	var _ *bool = &v.Exists
	var _ *bool = &v.Held
	var _ *string = &v.Holder
	var _ *time.Duration = &v.Lease
	var _ *int64 = &v.Token
	var _ *string = &v.Version
}
var _ = map[bool]int{false: 0, lockkit.TermCancelled == lockkit.TermEnd("cancelled"): 1}
var _ = (*string)((*lockkit.TermEnd)(nil))
var _ = map[bool]int{false: 0, lockkit.TermLeaseLost == lockkit.TermEnd("lease_lost"): 1}
var _ = map[bool]int{false: 0, lockkit.TermWorkFailed == lockkit.TermEnd("work_failed"): 1}
var _ = map[bool]int{false: 0, lockkit.TermWorkReturned == lockkit.TermEnd("work_returned"): 1}
var _ func(int64) lockkit.AcquireOption = lockkit.TokenAbove
var _ = func(v lockkit.TraceEnd) {
	_ = lockkit.TraceEnd{Operation: v.Operation, Lock: v.Lock, Table: v.Table, Err: v.Err, Benign: v.Benign, Lease: v.Lease}
	_ = v == v
	var _ *lockkit.Operation = &v.Operation
	var _ *string = &v.Lock
	var _ *string = &v.Table
	var _ *error = &v.Err
	var _ *bool = &v.Benign
	var _ **lockkit.Lease = &v.Lease
}
var _ = func(v lockkit.TraceStart) {
	_ = lockkit.TraceStart{Operation: v.Operation, Lock: v.Lock, Table: v.Table, Acquired: v.Acquired}
	_ = v == v
	var _ *lockkit.Operation = &v.Operation
	var _ *string = &v.Lock
	var _ *string = &v.Table
	var _ *context.Context = &v.Acquired
}
var _ lockkit.Tracer = (interface {
	TraceContentionRetry(ctx context.Context, retry lockkit.ContentionRetry)
	TraceEnd(ctx context.Context, end lockkit.TraceEnd)
	TraceLoss(ctx context.Context, loss lockkit.Loss)
	TraceStart(ctx context.Context, start lockkit.TraceStart) context.Context
})(nil)
var _ func(lockkit.Tracer, context.Context, lockkit.ContentionRetry) = lockkit.Tracer.TraceContentionRetry
var _ func(lockkit.Tracer, context.Context, lockkit.TraceEnd) = lockkit.Tracer.TraceEnd
var _ func(lockkit.Tracer, context.Context, lockkit.Loss) = lockkit.Tracer.TraceLoss
var _ func(lockkit.Tracer, context.Context, lockkit.TraceStart) context.Context = lockkit.Tracer.TraceStart
var _ func(time.Time) lockkit.AcquireOption = lockkit.Until
var _ = (*int)((*lockkit.Verb)(nil))
var _ func(lockkit.Verb) string = lockkit.Verb.String
var _ = map[bool]int{false: 0, lockkit.VerbAcquire == lockkit.Verb(1): 1}
var _ = map[bool]int{false: 0, lockkit.VerbRelease == lockkit.Verb(3): 1}
var _ = map[bool]int{false: 0, lockkit.VerbRenew == lockkit.Verb(2): 1}
var _ = map[bool]int{false: 0, lockkit.VerbTransact == lockkit.Verb(4): 1}
var _ func(error, int) lockkit.Cancellation = lockkit.WhyCancelled
var _ func(string) lockkit.Option = lockkit.WithHolderLabel
var _ func(string, string) lockkit.Option = lockkit.WithKeys
var _ func(*slog.Logger) lockkit.Option = lockkit.WithLogger
var _ func(time.Duration) lockkit.Option = lockkit.WithMaxClockSkew
var _ func(time.Duration) lockkit.Option = lockkit.WithPollInterval
var _ func(float64) lockkit.Option = lockkit.WithSafetyMargin
var _ func(string, time.Duration) lockkit.Option = lockkit.WithTTL
var _ func(time.Duration) lockkit.Option = lockkit.WithTakeoverDelay
var _ func(lockkit.Tracer) lockkit.Option = lockkit.WithTracer
var _ func() lockkit.AcquireOption = lockkit.WithoutTTL
var _ = func(v lockkit.Write) {
	_ = lockkit.Write{Verb: v.Verb, Lock: v.Lock, Owner: v.Owner, Token: v.Token, Sent: v.Sent, Seen: v.Seen}
	var _ *lockkit.Verb = &v.Verb
	var _ *string = &v.Lock
	var _ *string = &v.Owner
	var _ *int64 = &v.Token
	var _ *time.Time = &v.Sent
	var _ *lockkit.Item = &v.Seen
}

// Package github.com/solotick/solotick/lockkit/dynamotest.
var _ func(context.Context, *dynamodb.Client, string, string, string) error = dynamotest.CreateTable
var _ = func(v dynamotest.DB) {
	_ = dynamotest.DB{}
}
var _ func(*dynamotest.DB, ...func(*dynamodb.Options)) *dynamodb.Client = (*dynamotest.DB).Client
var _ func(*dynamotest.DB, string, map[string]types.AttributeValue) error = (*dynamotest.DB).Delete
var _ func(*dynamotest.DB, *http.Request) (*http.Response, error) = (*dynamotest.DB).Do
var _ func(*dynamotest.DB, time.Time) int = (*dynamotest.DB).Expire
var _ func(*dynamotest.DB, dynamotest.Fault) func() = (*dynamotest.DB).Inject
var _ func(*dynamotest.DB, string, map[string]types.AttributeValue) map[string]types.AttributeValue = (*dynamotest.DB).Item
var _ func(*dynamotest.DB, dynamotest.Journal) iter.Seq[[]byte] = (*dynamotest.DB).Keep
var _ func(*dynamotest.DB, string, map[string]types.AttributeValue) error = (*dynamotest.DB).Put
var _ func(*dynamotest.DB, []byte) error = (*dynamotest.DB).Replay
var _ func(*dynamotest.DB) []dynamotest.Request = (*dynamotest.DB).Requests
var _ func(*dynamotest.DB) = (*dynamotest.DB).ResetRequests
var _ func(*dynamotest.DB, http.ResponseWriter, *http.Request) = (*dynamotest.DB).ServeHTTP
var _ = func(v dynamotest.Fault) {
	_ = dynamotest.Fault{Operation: v.Operation, Table: v.Table, Match: v.Match, Skip: v.Skip, Count: v.Count, Kind: v.Kind, Wait: v.Wait, Code: v.Code, Message: v.Message, Status: v.Status}
	var _ *string = &v.Operation
	var _ *string = &v.Table
	var _ *func(dynamotest.FaultRequest) bool = &v.Match
	var _ *int = &v.Skip
	var _ *int = &v.Count
	var _ *dynamotest.FaultKind = &v.Kind
	var _ *time.Duration = &v.Wait
	var _ *string = &v.Code
	var _ *string = &v.Message
	var _ *int = &v.Status
}
var _ = map[bool]int{false: 0, dynamotest.FaultBlackHole == dynamotest.FaultKind(6): 1}
var _ = map[bool]int{false: 0, dynamotest.FaultConflict == dynamotest.FaultKind(8): 1}
var _ = map[bool]int{false: 0, dynamotest.FaultDelay == dynamotest.FaultKind(3): 1}
var _ = map[bool]int{false: 0, dynamotest.FaultDelayAnswer == dynamotest.FaultKind(4): 1}
var _ = map[bool]int{false: 0, dynamotest.FaultDropAnswer == dynamotest.FaultKind(2): 1}
var _ = map[bool]int{false: 0, dynamotest.FaultError == dynamotest.FaultKind(9): 1}
var _ = map[bool]int{false: 0, dynamotest.FaultFailBefore == dynamotest.FaultKind(1): 1}
var _ = (*int)((*dynamotest.FaultKind)(nil))
var _ func(dynamotest.FaultKind) string = dynamotest.FaultKind.String
var _ = map[bool]int{false: 0, dynamotest.FaultLate == dynamotest.FaultKind(5): 1}
var _ = map[bool]int{false: 0, dynamotest.FaultNone == dynamotest.FaultKind(0): 1}
var _ = func(v dynamotest.FaultRequest) {
	_ = dynamotest.FaultRequest{Operation: v.Operation, Table: v.Table, Body: v.Body}
	var _ *string = &v.Operation
	var _ *string = &v.Table
	var _ *[]byte = &v.Body
}
var _ = map[bool]int{false: 0, dynamotest.FaultThrottle == dynamotest.FaultKind(7): 1}
var _ dynamotest.Journal = (interface {
	Add(entry []byte)
	Flush()
})(nil)
var _ func(dynamotest.Journal, []byte) = dynamotest.Journal.Add
var _ func(dynamotest.Journal) = dynamotest.Journal.Flush
var _ func() *dynamotest.DB = dynamotest.New
var _ = func(v dynamotest.Request) {
	_ = dynamotest.Request{Seq: v.Seq, At: v.At, Operation: v.Operation, Table: v.Table, Error: v.Error, Applied: v.Applied, Fault: v.Fault}
	_ = v == v
	var _ *int = &v.Seq
	var _ *time.Time = &v.At
	var _ *string = &v.Operation
	var _ *string = &v.Table
	var _ *string = &v.Error
	var _ *bool = &v.Applied
	var _ *dynamotest.FaultKind = &v.Fault
}

// Package github.com/solotick/solotick/lockkit/fence.
var _ func(*http.Response, string) error = fence.CheckResponse
var _ = func(v fence.Column) {
	_ = fence.Column{Table: v.Table, Name: v.Name}
	_ = v == v
	var _ *string = &v.Table
	var _ *string = &v.Name
}
var _ func(fence.Column, string) string = fence.Column.Admits
var _ func(fence.Column, context.Context, fence.Rows, sql.Result, string, int64, string, ...any) error = fence.Column.Check
var _ func(fence.Column, string) string = fence.Column.Set
var _ = map[bool]int{false: 0, fence.DefaultAttribute == text("fence"): 1}
var _ = map[bool]int{false: 0, fence.DefaultMaxBody == whole(1048576): 1}
var _ = map[bool]int{false: 0, fence.DefaultTable == text("fencing_marks"): 1}
var _ *error = &fence.ErrNotApplied
var _ *error = &fence.ErrStale
var _ func(fence.Store, http.Handler, ...fence.HandlerOption) http.Handler = fence.Handler
var _ = map[bool]int{false: 0, fence.Header == text("Fencing-Token"): 1}
var _ = func(v fence.Item) {
	_ = fence.Item{Resource: v.Resource, Attribute: v.Attribute, Token: v.Token}
	_ = v == v
	var _ *string = &v.Resource
	var _ *string = &v.Attribute
	var _ *int64 = &v.Token
}
var _ func(fence.Item, *dynamodb.PutItemInput) (*dynamodb.PutItemInput, error) = fence.Item.Put
var _ func(fence.Item, error) error = fence.Item.Refused
var _ func(fence.Item, error, int) error = fence.Item.RefusedAt
var _ func(fence.Item, types.Put) (types.TransactWriteItem, error) = fence.Item.TransactPut
var _ func(fence.Item, types.Update) (types.TransactWriteItem, error) = fence.Item.TransactUpdate
var _ func(fence.Item, *dynamodb.UpdateItemInput) (*dynamodb.UpdateItemInput, error) = fence.Item.Update
var _ = func(v fence.Marks) {
	_ = fence.Marks{Table: v.Table}
	_ = v == v
	var _ *string = &v.Table
}
var _ func(fence.Marks, context.Context, *sql.Tx, string, int64) error = fence.Marks.Raise
var _ func(fence.Marks) string = fence.Marks.Schema
var _ func(int64) fence.HandlerOption = fence.MaxBody
var _ = func(v fence.MemoryStore) {
	_ = fence.MemoryStore{}
}
var _ func(*fence.MemoryStore, context.Context, string, int64, func(context.Context) error) error = (*fence.MemoryStore).Do
var _ func(*fence.MemoryStore, string) int64 = (*fence.MemoryStore).Highest
var _ func(func(*http.Request) string) fence.HandlerOption = fence.ResourceBy
var _ fence.Rows = (interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
})(nil)
var _ func(fence.Rows, context.Context, string, ...any) *sql.Row = fence.Rows.QueryRowContext
var _ = func(v fence.SQLStore) {
	_ = fence.SQLStore{DB: v.DB, Marks: v.Marks, Options: v.Options}
	_ = v == v
	var _ **sql.DB = &v.DB
	var _ *fence.Marks = &v.Marks
	var _ **sql.TxOptions = &v.Options
}
var _ func(*fence.SQLStore, context.Context, string, int64, func(context.Context) error) error = (*fence.SQLStore).Do
var _ func(*http.Request, int64) = fence.SetToken
var _ = func(v fence.StaleError) {
	_ = fence.StaleError{Resource: v.Resource, Token: v.Token, Highest: v.Highest}
	_ = v == v
	var _ *string = &v.Resource
	var _ *int64 = &v.Token
	var _ *int64 = &v.Highest
}
var _ func(*fence.StaleError) string = (*fence.StaleError).Error
var _ func(*fence.StaleError, error) bool = (*fence.StaleError).Is
var _ fence.Store = (interface {
	Do(ctx context.Context, resource string, token int64, effect func(context.Context) error) error
})(nil)
var _ func(fence.Store, context.Context, string, int64, func(context.Context) error) error = fence.Store.Do
var _ func(context.Context) (*sql.Tx, error) = fence.Tx
var _ func(*slog.Logger) fence.HandlerOption = fence.WithLogger

// Package github.com/solotick/solotick/lockkit/lockotel.
var _ func(...lockotel.Option) (lockkit.Tracer, error) = lockotel.New
var _ func(metric.MeterProvider) lockotel.Option = lockotel.WithMeterProvider
var _ func(trace.TracerProvider) lockotel.Option = lockotel.WithTracerProvider

// Package github.com/solotick/solotick/lockkit/locktest.
var _ func(context.Context, *dynamodb.Client, string, string, string) error = locktest.CreateTable
var _ *dynamotest.DB = (*locktest.DB)(nil)
var _ = func(v locktest.DB) {
	_ = locktest.DB{}
}
var _ func(*locktest.DB, ...func(*dynamodb.Options)) *dynamodb.Client = (*locktest.DB).Client
var _ func(*locktest.DB, string, map[string]types.AttributeValue) error = (*locktest.DB).Delete
var _ func(*locktest.DB, *http.Request) (*http.Response, error) = (*locktest.DB).Do
var _ func(*locktest.DB, time.Time) int = (*locktest.DB).Expire
var _ func(*locktest.DB, dynamotest.Fault) func() = (*locktest.DB).Inject
var _ func(*locktest.DB, string, map[string]types.AttributeValue) map[string]types.AttributeValue = (*locktest.DB).Item
var _ func(*locktest.DB, dynamotest.Journal) iter.Seq[[]byte] = (*locktest.DB).Keep
var _ func(*locktest.DB, string, map[string]types.AttributeValue) error = (*locktest.DB).Put
var _ func(*locktest.DB, []byte) error = (*locktest.DB).Replay
var _ func(*locktest.DB) []dynamotest.Request = (*locktest.DB).Requests
var _ func(*locktest.DB) = (*locktest.DB).ResetRequests
var _ func(*locktest.DB, http.ResponseWriter, *http.Request) = (*locktest.DB).ServeHTTP
var _ *dynamotest.Fault = (*locktest.Fault)(nil)
var _ = func(v locktest.Fault) {
	_ = locktest.Fault{Operation: v.Operation, Table: v.Table, Match: v.Match, Skip: v.Skip, Count: v.Count, Kind: v.Kind, Wait: v.Wait, Code: v.Code, Message: v.Message, Status: v.Status}
	var _ *string = &v.Operation
	var _ *string = &v.Table
	var _ *func(dynamotest.FaultRequest) bool = &v.Match
	var _ *int = &v.Skip
	var _ *int = &v.Count
	var _ *dynamotest.FaultKind = &v.Kind
	var _ *time.Duration = &v.Wait
	var _ *string = &v.Code
	var _ *string = &v.Message
	var _ *int = &v.Status
}
var _ = map[bool]int{false: 0, locktest.FaultBlackHole == dynamotest.FaultKind(6): 1}
var _ = map[bool]int{false: 0, locktest.FaultConflict == dynamotest.FaultKind(8): 1}
var _ = map[bool]int{false: 0, locktest.FaultDelay == dynamotest.FaultKind(3): 1}
var _ = map[bool]int{false: 0, locktest.FaultDelayAnswer == dynamotest.FaultKind(4): 1}
var _ = map[bool]int{false: 0, locktest.FaultDropAnswer == dynamotest.FaultKind(2): 1}
var _ = map[bool]int{false: 0, locktest.FaultError == dynamotest.FaultKind(9): 1}
var _ = map[bool]int{false: 0, locktest.FaultFailBefore == dynamotest.FaultKind(1): 1}
var _ *dynamotest.FaultKind = (*locktest.FaultKind)(nil)
var _ = (*int)((*locktest.FaultKind)(nil))
var _ func(locktest.FaultKind) string = locktest.FaultKind.String
var _ = map[bool]int{false: 0, locktest.FaultLate == dynamotest.FaultKind(5): 1}
var _ = map[bool]int{false: 0, locktest.FaultNone == dynamotest.FaultKind(0): 1}
var _ *dynamotest.FaultRequest = (*locktest.FaultRequest)(nil)
var _ = func(v locktest.FaultRequest) {
	_ = locktest.FaultRequest{Operation: v.Operation, Table: v.Table, Body: v.Body}
	var _ *string = &v.Operation
	var _ *string = &v.Table
	var _ *[]byte = &v.Body
}
var _ = map[bool]int{false: 0, locktest.FaultThrottle == dynamotest.FaultKind(7): 1}
var _ *dynamotest.Journal = (*locktest.Journal)(nil)
var _ locktest.Journal = (interface {
	Add(entry []byte)
	Flush()
})(nil)
var _ func(locktest.Journal, []byte) = locktest.Journal.Add
var _ func(locktest.Journal) = locktest.Journal.Flush
var _ func() *locktest.DB = locktest.New
var _ func(lockkit.Client) *locktest.Watcher = locktest.NewWatcher
var _ *dynamotest.Request = (*locktest.Request)(nil)
var _ = func(v locktest.Request) {
	_ = locktest.Request{Seq: v.Seq, At: v.At, Operation: v.Operation, Table: v.Table, Error: v.Error, Applied: v.Applied, Fault: v.Fault}
	_ = v == v
	var _ *int = &v.Seq
	var _ *time.Time = &v.At
	var _ *string = &v.Operation
	var _ *string = &v.Table
	var _ *string = &v.Error
	var _ *bool = &v.Applied
	var _ *dynamotest.FaultKind = &v.Fault
}
var _ func(context.Context, *dynamodb.Client, string, string) error = locktest.SimulateDelete
var _ func(context.Context, *dynamodb.Client, string, string, time.Duration, string) (int64, error) = locktest.SimulateHolder
var _ func(context.Context, *dynamodb.Client, string, string) error = locktest.SimulateRelease
var _ = func(v locktest.Watcher) {
	_ = locktest.Watcher{}
}
var _ func(*locktest.Watcher, context.Context, *dynamodb.GetItemInput, ...func(*dynamodb.Options)) (*dynamodb.GetItemOutput, error) = (*locktest.Watcher).GetItem
var _ func(*locktest.Watcher, context.Context, *dynamodb.TransactWriteItemsInput, ...func(*dynamodb.Options)) (*dynamodb.TransactWriteItemsOutput, error) = (*locktest.Watcher).TransactWriteItems
var _ func(*locktest.Watcher, context.Context, *dynamodb.UpdateItemInput, ...func(*dynamodb.Options)) (*dynamodb.UpdateItemOutput, error) = (*locktest.Watcher).UpdateItem
var _ func(*locktest.Watcher, string) <-chan struct{} = (*locktest.Watcher).WaitForRefusal

// Package github.com/solotick/solotick/lockkit/locktest/conformance.
var _ func(*testing.T, func(testing.TB) *dynamodb.Client, ...conformance.Option) = conformance.Endpoint
var _ func(string, string) conformance.Option = conformance.Known
var _ func(*testing.T, func(testing.TB) *dynamodb.Client, ...conformance.Option) = conformance.Locks
var _ func() conformance.Option = conformance.OnVirtualTime
var _ func(*testing.T, func(testing.TB) *dynamodb.Client, ...conformance.Option) = conformance.Run

// Package github.com/solotick/solotick/lockkit/singleton.
var _ = map[bool]int{false: 0, singleton.Blocked == singleton.Outcome("blocked"): 1}
var _ = map[bool]int{false: 0, singleton.Completed == singleton.Outcome("completed"): 1}
var _ = map[bool]int{false: 0, singleton.Continued == singleton.Outcome("continued"): 1}
var _ func(context.Context, *lockkit.LockTable, job.Spec, events.Tick, singleton.Work, ...singleton.Option) (singleton.Result, error) = singleton.Do
var _ func(time.Time, time.Duration) events.Tick = singleton.Due
var _ = map[bool]int{false: 0, singleton.Duplicate == singleton.Outcome("duplicate"): 1}
var _ *error = &singleton.ErrInvalidCursor
var _ *error = &singleton.ErrOutOfTime
var _ *error = &singleton.ErrStopped
var _ *error = &singleton.ErrTickOpen
var _ = map[bool]int{false: 0, singleton.Expired == singleton.Outcome("expired"): 1}
var _ = map[bool]int{false: 0, singleton.Failed == singleton.Outcome("failed"): 1}
var _ = func(v singleton.Gap) {
	_ = singleton.Gap{From: v.From, To: v.To}
	_ = v == v
	var _ *time.Time = &v.From
	var _ *time.Time = &v.To
}
var _ func(*lockkit.LockTable, job.Spec, singleton.Work, ...singleton.Option) func(context.Context, json.RawMessage) (singleton.Result, error) = singleton.Handler

func _[T any]() {
	var _ func(context.Context, *singleton.Run, singleton.Loop[T]) error = singleton.Items[T]
}

var _ = (*map[string]types.AttributeValue)((*singleton.Key)(nil))
var _ func(singleton.Key) ([]byte, error) = singleton.Key.MarshalJSON
var _ func(*singleton.Key, []byte) error = (*singleton.Key).UnmarshalJSON

func _[T any]() {
	var _ = func(v singleton.Loop[T]) {
		_ = singleton.Loop[T]{List: v.List, ListPage: v.ListPage, Partitioned: v.Partitioned, Key: v.Key, Handle: v.Handle, MaxSkips: v.MaxSkips}
		var _ *func(ctx context.Context, after string) (items []T, more bool, err error) = &v.List
		var _ *func(ctx context.Context, token string) (items []T, next string, err error) = &v.ListPage
		var _ *bool = &v.Partitioned
		var _ *func(item T) string = &v.Key
		var _ *func(ctx context.Context, item T, idempotencyKey string) error = &v.Handle
		var _ *int = &v.MaxSkips
	}
}

var _ = map[bool]int{false: 0, singleton.Lost == singleton.Outcome("lost"): 1}
var _ = map[bool]int{false: 0, singleton.OutOfTime == singleton.Outcome("out_of_time"): 1}
var _ = (*string)((*singleton.Outcome)(nil))
var _ func(singleton.Outcome) bool = singleton.Outcome.Err
var _ = func(v singleton.OutcomeError) {
	_ = singleton.OutcomeError{Job: v.Job, Tick: v.Tick, Outcome: v.Outcome, Token: v.Token, Err: v.Err}
	_ = v == v
	var _ *string = &v.Job
	var _ *time.Time = &v.Tick
	var _ *singleton.Outcome = &v.Outcome
	var _ *int64 = &v.Token
	var _ *error = &v.Err
}
var _ func(*singleton.OutcomeError) string = (*singleton.OutcomeError).Error
var _ func(*singleton.OutcomeError) error = (*singleton.OutcomeError).Unwrap

func _[C any]() {
	var _ func(context.Context, *singleton.Run, func(ctx context.Context, cursor C) (writes []types.TransactWriteItem, next C, err error)) error = singleton.Pages[C]
}

var _ = func(v singleton.Pause) {
	_ = singleton.Pause{ID: v.ID, By: v.By, Why: v.Why, At: v.At, Until: v.Until}
	_ = v == v
	var _ *string = &v.ID
	var _ *string = &v.By
	var _ *string = &v.Why
	var _ *time.Time = &v.At
	var _ *time.Time = &v.Until
}
var _ = map[bool]int{false: 0, singleton.Paused == singleton.Outcome("paused"): 1}
var _ singleton.Publisher = (interface {
	Publish(ctx context.Context, details ...events.Detail) error
})(nil)
var _ func(singleton.Publisher, context.Context, ...events.Detail) error = singleton.Publisher.Publish
var _ = map[bool]int{false: 0, singleton.Queued == singleton.Outcome("queued"): 1}
var _ = func(v singleton.Result) {
	_ = singleton.Result{Job: v.Job, Tick: v.Tick, RunsTick: v.RunsTick, Since: v.Since, Gap: v.Gap, First: v.First, Source: v.Source, Attempt: v.Attempt, Forced: v.Forced, Queued: v.Queued, Discards: v.Discards, Outcome: v.Outcome, Marked: v.Marked, Committed: v.Committed, Token: v.Token, Holder: v.Holder, HeldSince: v.HeldSince, DoneTick: v.DoneTick, WaitedMS: v.WaitedMS, WorkedMS: v.WorkedMS, Takeover: v.Takeover, Paused: v.Paused, Stopped: v.Stopped, Requests: v.Requests, Unpublished: v.Unpublished, Counts: v.Counts, Skipped: v.Skipped, RequestID: v.RequestID, Warning: v.Warning, Error: v.Error, Partition: v.Partition, Partitions: v.Partitions, Final: v.Final, PartitionDone: v.PartitionDone}
	var _ *string = &v.Job
	var _ *time.Time = &v.Tick
	var _ *time.Time = &v.RunsTick
	var _ *time.Time = &v.Since
	var _ **singleton.Gap = &v.Gap
	var _ *bool = &v.First
	var _ *events.Kind = &v.Source
	var _ *int = &v.Attempt
	var _ *bool = &v.Forced
	var _ *bool = &v.Queued
	var _ *time.Time = &v.Discards
	var _ *singleton.Outcome = &v.Outcome
	var _ *bool = &v.Marked
	var _ *bool = &v.Committed
	var _ *int64 = &v.Token
	var _ *string = &v.Holder
	var _ *time.Time = &v.HeldSince
	var _ *time.Time = &v.DoneTick
	var _ *int64 = &v.WaitedMS
	var _ *int64 = &v.WorkedMS
	var _ **singleton.Takeover = &v.Takeover
	var _ **singleton.Pause = &v.Paused
	var _ **singleton.Stop = &v.Stopped
	var _ *int = &v.Requests
	var _ *int = &v.Unpublished
	var _ *map[string]int64 = &v.Counts
	var _ *[]events.SkippedItem = &v.Skipped
	var _ *string = &v.RequestID
	var _ *string = &v.Warning
	var _ *string = &v.Error
	var _ **int = &v.Partition
	var _ *int = &v.Partitions
	var _ *bool = &v.Final
	var _ *bool = &v.PartitionDone
}
var _ func(time.Duration) error = singleton.RetryAfter
var _ = func(v singleton.Run) {
	_ = singleton.Run{Tick: v.Tick, Since: v.Since, Cursor: v.Cursor, CursorTick: v.CursorTick, Attempt: v.Attempt, RequestID: v.RequestID, Partition: v.Partition, Partitions: v.Partitions, Final: v.Final}
	var _ *time.Time = &v.Tick
	var _ *time.Time = &v.Since
	var _ *string = &v.Cursor
	var _ *time.Time = &v.CursorTick
	var _ *int = &v.Attempt
	var _ *string = &v.RequestID
	var _ *int = &v.Partition
	var _ *int = &v.Partitions
	var _ *bool = &v.Final
}
var _ func(*singleton.Run, context.Context, string, ...types.TransactWriteItem) error = (*singleton.Run).Checkpoint
var _ func(*singleton.Run, context.Context, ...types.TransactWriteItem) error = (*singleton.Run).Commit
var _ func(*singleton.Run) types.TransactWriteItem = (*singleton.Run).ConditionCheck
var _ func(*singleton.Run, string, int) = (*singleton.Run).Count
var _ func(*singleton.Run, string) bool = (*singleton.Run).Owns
var _ func(*singleton.Run, context.Context) error = (*singleton.Run).Renew
var _ func(*singleton.Run) int64 = (*singleton.Run).Token
var _ func(*singleton.Run, context.Context, ...types.TransactWriteItem) error = (*singleton.Run).Write
var _ func(*singleton.Run) error = (*singleton.Run).Yield

func _[C any]() {
	var _ func(context.Context, *singleton.Run, *sql.DB, func(ctx context.Context, tx *sql.Tx, cursor C) (next C, more bool, err error)) error = singleton.SQLPages[C]
}

var _ func(error) error = singleton.Skip
var _ = map[bool]int{false: 0, singleton.Skipped == singleton.Outcome("skipped"): 1}
var _ = func(v singleton.Stop) {
	_ = singleton.Stop{By: v.By, Tick: v.Tick}
	_ = v == v
	var _ *string = &v.By
	var _ *time.Time = &v.Tick
}
var _ func(*singleton.Stop) string = (*singleton.Stop).String
var _ = map[bool]int{false: 0, singleton.Stopped == singleton.Outcome("stopped"): 1}
var _ = map[bool]int{false: 0, singleton.Superseded == singleton.Outcome("superseded"): 1}
var _ = func(v singleton.Takeover) {
	_ = singleton.Takeover{Holder: v.Holder, Token: v.Token, UnknownClient: v.UnknownClient, Tick: v.Tick, Cursor: v.Cursor, Started: v.Started, RequestID: v.RequestID, LogStream: v.LogStream}
	_ = v == v
	var _ *string = &v.Holder
	var _ *int64 = &v.Token
	var _ *bool = &v.UnknownClient
	var _ *time.Time = &v.Tick
	var _ *string = &v.Cursor
	var _ *time.Time = &v.Started
	var _ *string = &v.RequestID
	var _ *string = &v.LogStream
}
var _ func(singleton.Work) singleton.Option = singleton.WithFinal
var _ func(*slog.Logger) singleton.Option = singleton.WithLogger
var _ func(singleton.Publisher) singleton.Option = singleton.WithPublisher
var _ func() singleton.Option = singleton.WithTickOrder
var _ = (*func(ctx context.Context, run *singleton.Run) error)((*singleton.Work)(nil))

// Package github.com/solotick/solotick/lockkit/singleton/control.
var _ = func(v control.Chain) {
	_ = control.Chain{Tick: v.Tick, Started: v.Started, Deadline: v.Deadline, Checkpointed: v.Checkpointed, Invocations: v.Invocations, Attempts: v.Attempts, PeriodAttempts: v.PeriodAttempts, NextAttempt: v.NextAttempt, StoppedBy: v.StoppedBy, Skipping: v.Skipping}
	_ = v == v
	var _ *time.Time = &v.Tick
	var _ *time.Time = &v.Started
	var _ *time.Time = &v.Deadline
	var _ *time.Time = &v.Checkpointed
	var _ *int = &v.Invocations
	var _ *int = &v.Attempts
	var _ *int = &v.PeriodAttempts
	var _ *time.Time = &v.NextAttempt
	var _ *string = &v.StoppedBy
	var _ *bool = &v.Skipping
}
var _ func(*control.Chain, time.Time) bool = (*control.Chain).Expired
var _ = func(v control.ChangedError) {
	_ = control.ChangedError{Op: v.Op, Want: v.Want, Now: v.Now, Unanswered: v.Unanswered}
	var _ *string = &v.Op
	var _ *string = &v.Want
	var _ *control.State = &v.Now
	var _ *bool = &v.Unanswered
}
var _ func(*control.ChangedError) string = (*control.ChangedError).Error
var _ func(*control.ChangedError, error) bool = (*control.ChangedError).Is
var _ = func(v control.Controls) {
	_ = control.Controls{}
}
var _ func(*control.Controls, context.Context, control.State) error = (*control.Controls).ClearCursor
var _ func(*control.Controls, context.Context, string) (control.State, error) = (*control.Controls).Look
var _ func(*control.Controls, context.Context, string, control.Pause) (control.Pause, error) = (*control.Controls).Pause
var _ func(*control.Controls, context.Context, control.State, string, string) error = (*control.Controls).Release
var _ func(*control.Controls, context.Context, string) error = (*control.Controls).Renew
var _ func(*control.Controls, context.Context, string, string, control.Pause) (control.Pause, error) = (*control.Controls).Replace
var _ func(*control.Controls, context.Context, string, string) error = (*control.Controls).Resume
var _ func(*control.Controls, context.Context, control.State, string, []events.SkippedItem) error = (*control.Controls).SelectSkipped
var _ func(*control.Controls, context.Context, control.State, time.Time, string) error = (*control.Controls).SetCursor
var _ func(*control.Controls, context.Context, control.State, time.Time) (control.Gap, error) = (*control.Controls).Skip
var _ func(*control.Controls, context.Context, control.State, control.State) error = (*control.Controls).StartFrom
var _ func(*control.Controls, context.Context, string, int64, string) error = (*control.Controls).Stop
var _ func(*control.Controls, context.Context, string, string) error = (*control.Controls).StopTick
var _ *error = &control.ErrChanged
var _ *error = &control.ErrInvalidEdit
var _ *error = &control.ErrNoAnswer
var _ *error = &control.ErrNoChain
var _ *error = &control.ErrPaused
var _ = func(v control.Gap) {
	_ = control.Gap{From: v.From, To: v.To}
	_ = v == v
	var _ *time.Time = &v.From
	var _ *time.Time = &v.To
}
var _ = func(v control.IgnoredError) {
	_ = control.IgnoredError{Tick: v.Tick, At: v.At, Err: v.Err, AfterCommit: v.AfterCommit}
	_ = v == v
	var _ *time.Time = &v.Tick
	var _ *time.Time = &v.At
	var _ *string = &v.Err
	var _ *bool = &v.AfterCommit
}
var _ = map[bool]int{false: 0, control.MaxBy == whole(32): 1}
var _ = map[bool]int{false: 0, control.MaxNote == whole(128): 1}
var _ = map[bool]int{false: 0, control.MaxReason == whole(80): 1}
var _ func(*lockkit.LockTable) *control.Controls = control.New
var _ = func(v control.Partition) {
	_ = control.Partition{Index: v.Index, Status: v.Status, Attempts: v.Attempts, PeriodAttempts: v.PeriodAttempts, NextAttempt: v.NextAttempt, State: v.State}
	var _ *int = &v.Index
	var _ *control.PartitionStatus = &v.Status
	var _ *int = &v.Attempts
	var _ *int = &v.PeriodAttempts
	var _ *time.Time = &v.NextAttempt
	var _ *control.State = &v.State
}
var _ = map[bool]int{false: 0, control.PartitionDone == control.PartitionStatus("done"): 1}
var _ = map[bool]int{false: 0, control.PartitionFailed == control.PartitionStatus("failed"): 1}
var _ = map[bool]int{false: 0, control.PartitionRunning == control.PartitionStatus("running"): 1}
var _ = (*string)((*control.PartitionStatus)(nil))
var _ = map[bool]int{false: 0, control.PartitionWaiting == control.PartitionStatus("waiting"): 1}
var _ = func(v control.Pause) {
	_ = control.Pause{ID: v.ID, By: v.By, Why: v.Why, At: v.At, Until: v.Until}
	_ = v == v
	var _ *string = &v.ID
	var _ *string = &v.By
	var _ *string = &v.Why
	var _ *time.Time = &v.At
	var _ *time.Time = &v.Until
}
var _ func(control.Pause) string = control.Pause.String
var _ = func(v control.PausedError) {
	_ = control.PausedError{Job: v.Job, Table: v.Table, Pause: v.Pause}
	_ = v == v
	var _ *string = &v.Job
	var _ *string = &v.Table
	var _ *control.Pause = &v.Pause
}
var _ func(*control.PausedError) string = (*control.PausedError).Error
var _ func(*control.PausedError, error) bool = (*control.PausedError).Is
var _ = func(v control.Record) {
	_ = control.Record{Owner: v.Owner, Tick: v.Tick, Started: v.Started, Ended: v.Ended, Outcome: v.Outcome, Err: v.Err, RequestID: v.RequestID, LogStream: v.LogStream, Function: v.Function}
	_ = v == v
	var _ *string = &v.Owner
	var _ *time.Time = &v.Tick
	var _ *time.Time = &v.Started
	var _ *time.Time = &v.Ended
	var _ *string = &v.Outcome
	var _ *string = &v.Err
	var _ *string = &v.RequestID
	var _ *string = &v.LogStream
	var _ *string = &v.Function
}
var _ = func(v control.Rerun) {
	_ = control.Rerun{ID: v.ID, Tick: v.Tick, Since: v.Since, Cursor: v.Cursor, Final: v.Final, Done: v.Done}
	_ = v == v
	var _ *string = &v.ID
	var _ *time.Time = &v.Tick
	var _ *time.Time = &v.Since
	var _ *string = &v.Cursor
	var _ *bool = &v.Final
	var _ *bool = &v.Done
}
var _ = func(v control.State) {
	_ = control.State{Job: v.Job, Table: v.Table, Exists: v.Exists, Owner: v.Owner, Holder: v.Holder, Token: v.Token, Lease: v.Lease, Renewed: v.Renewed, Version: v.Version, Run: v.Run, Prev: v.Prev, Tick: v.Tick, Gap: v.Gap, Pending: v.Pending, Step: v.Step, Cursor: v.Cursor, CursorTick: v.CursorTick, Waiters: v.Waiters, Rests: v.Rests, Paused: v.Paused, Stop: v.Stop, Chain: v.Chain, Partitions: v.Partitions, Rerun: v.Rerun, Skipped: v.Skipped, SkippedTotal: v.SkippedTotal, WaitUntil: v.WaitUntil, Undone: v.Undone, Ignored: v.Ignored, Faults: v.Faults}
	var _ *string = &v.Job
	var _ *string = &v.Table
	var _ *bool = &v.Exists
	var _ *string = &v.Owner
	var _ *string = &v.Holder
	var _ *int64 = &v.Token
	var _ *time.Duration = &v.Lease
	var _ *time.Time = &v.Renewed
	var _ *string = &v.Version
	var _ **control.Record = &v.Run
	var _ **control.Record = &v.Prev
	var _ *time.Time = &v.Tick
	var _ **control.Gap = &v.Gap
	var _ *time.Time = &v.Pending
	var _ *int64 = &v.Step
	var _ *string = &v.Cursor
	var _ *time.Time = &v.CursorTick
	var _ *[]time.Time = &v.Waiters
	var _ *bool = &v.Rests
	var _ **control.Pause = &v.Paused
	var _ **control.Stop = &v.Stop
	var _ **control.Chain = &v.Chain
	var _ *[]control.Partition = &v.Partitions
	var _ **control.Rerun = &v.Rerun
	var _ *[]events.SkippedItem = &v.Skipped
	var _ *int = &v.SkippedTotal
	var _ *time.Time = &v.WaitUntil
	var _ *[]control.Undone = &v.Undone
	var _ **control.IgnoredError = &v.Ignored
	var _ *[]string = &v.Faults
}
var _ func(control.State) bool = control.State.Held
var _ func(control.State) time.Time = control.State.OverdueAt
var _ func(control.State) string = control.State.PartitionSummary
var _ func(control.State) string = control.State.String
var _ func(control.State) time.Time = control.State.Unfinished
var _ = func(v control.Stop) {
	_ = control.Stop{Token: v.Token, By: v.By, Tick: v.Tick}
	_ = v == v
	var _ *int64 = &v.Token
	var _ *string = &v.By
	var _ *time.Time = &v.Tick
}
var _ = func(v control.Undone) {
	_ = control.Undone{Since: v.Since, Tick: v.Tick, At: v.At, Cursor: v.Cursor, Final: v.Final, Partition: v.Partition, Resumes: v.Resumes, Ticks: v.Ticks}
	_ = v == v
	var _ *time.Time = &v.Since
	var _ *time.Time = &v.Tick
	var _ *time.Time = &v.At
	var _ *string = &v.Cursor
	var _ *bool = &v.Final
	var _ **int = &v.Partition
	var _ *bool = &v.Resumes
	var _ *int = &v.Ticks
}

// Package github.com/solotick/solotick/lockkit/singleton/job.
var _ = map[bool]int{false: 0, job.ConflictProofLease == time.Duration(7000000000): 1}
var _ = map[bool]int{false: 0, job.DefaultLease == time.Duration(30000000000): 1}
var _ = map[bool]int{false: 0, job.DefaultMaxCursor == whole(512): 1}
var _ = map[bool]int{false: 0, job.DefaultMemoryMB == whole(128): 1}
var _ = map[bool]int{false: 0, job.DefaultPolicy == job.Policy("skip_when_alive"): 1}
var _ = map[bool]int{false: 0, job.DefaultReserve == time.Duration(2000000000): 1}
var _ = map[bool]int{false: 0, job.DefaultTimeout == time.Duration(300000000000): 1}
var _ = map[bool]int{false: 0, job.LongestAlarm == time.Duration(518400000000000): 1}
var _ = map[bool]int{false: 0, job.LongestTimeout == time.Duration(86400000000000): 1}
var _ = map[bool]int{false: 0, job.MaxAge == time.Duration(21600000000000): 1}
var _ = map[bool]int{false: 0, job.MaxCursorLimit == whole(4096): 1}
var _ = map[bool]int{false: 0, job.MaxFinishWithin == time.Duration(604800000000000): 1}
var _ = map[bool]int{false: 0, job.MaxLease == time.Duration(86400000000000): 1}
var _ = map[bool]int{false: 0, job.MaxMemoryMB == whole(10240): 1}
var _ = map[bool]int{false: 0, job.MaxName == whole(2043): 1}
var _ = map[bool]int{false: 0, job.MaxPartitions == whole(100): 1}
var _ = map[bool]int{false: 0, job.MaxRetries == whole(2): 1}
var _ = map[bool]int{false: 0, job.MaxTimeout == time.Duration(900000000000): 1}
var _ = map[bool]int{false: 0, job.MinAge == time.Duration(60000000000): 1}
var _ = map[bool]int{false: 0, job.MinFinishWithin == time.Duration(1000000000): 1}
var _ = map[bool]int{false: 0, job.MinInterval == time.Duration(60000000000): 1}
var _ = map[bool]int{false: 0, job.MinLease == time.Duration(1000000000): 1}
var _ = map[bool]int{false: 0, job.MinMargin == time.Duration(1000000000): 1}
var _ = map[bool]int{false: 0, job.MinMemoryMB == whole(128): 1}
var _ = map[bool]int{false: 0, job.MinReserve == time.Duration(100000000): 1}
var _ = map[bool]int{false: 0, job.MinTimeout == time.Duration(1000000000): 1}
var _ = map[bool]int{false: 0, job.MinWork == time.Duration(1000000000): 1}
var _ func(string, int) string = job.PartitionLock
var _ = (*string)((*job.Policy)(nil))
var _ = map[bool]int{false: 0, job.Queue == job.Policy("queue"): 1}
var _ = map[bool]int{false: 0, job.SkipAtOnce == job.Policy("skip_at_once"): 1}
var _ = map[bool]int{false: 0, job.SkipWhenAlive == job.Policy("skip_when_alive"): 1}
var _ = func(v job.Spec) {
	_ = job.Spec{Name: v.Name, Schedule: v.Schedule, TimeZone: v.TimeZone, Lease: v.Lease, ContendMargin: v.ContendMargin, Timeout: v.Timeout, Reserve: v.Reserve, MemoryMB: v.MemoryMB, Retries: v.Retries, MaxAge: v.MaxAge, ExpectedInterval: v.ExpectedInterval, CatchUp: v.CatchUp, MaxCursor: v.MaxCursor, Policy: v.Policy, WorkTime: v.WorkTime, FinishWithin: v.FinishWithin, Partitions: v.Partitions, After: v.After}
	_ = v == v
	var _ *string = &v.Name
	var _ *string = &v.Schedule
	var _ *string = &v.TimeZone
	var _ *time.Duration = &v.Lease
	var _ *time.Duration = &v.ContendMargin
	var _ *time.Duration = &v.Timeout
	var _ *time.Duration = &v.Reserve
	var _ *int = &v.MemoryMB
	var _ *int = &v.Retries
	var _ *time.Duration = &v.MaxAge
	var _ *time.Duration = &v.ExpectedInterval
	var _ *time.Duration = &v.CatchUp
	var _ *int = &v.MaxCursor
	var _ *job.Policy = &v.Policy
	var _ *time.Duration = &v.WorkTime
	var _ *time.Duration = &v.FinishWithin
	var _ *int = &v.Partitions
	var _ *string = &v.After
}
var _ func(job.Spec) time.Duration = job.Spec.Contend
var _ func(job.Spec) time.Duration = job.Spec.Overhead
var _ func(job.Spec) []string = job.Spec.Upstream
var _ func(job.Spec) error = job.Spec.Validate
var _ func(job.Spec) job.Spec = job.Spec.WithDefaults
var _ func(string) (string, int, bool) = job.SplitPartitionLock
var _ = map[bool]int{false: 0, job.Supersede == job.Policy("supersede"): 1}
var _ = map[bool]int{false: 0, job.Wait == job.Policy("wait"): 1}

// Package github.com/solotick/solotick/lockkit/singleton/manifest.
var _ = func(v singleton_manifest.Job) {
	_ = singleton_manifest.Job{Spec: v.Spec, Function: v.Function, Schedule: v.Schedule, Logs: v.Logs, Failed: v.Failed, Undelivered: v.Undelivered, Window: v.Window, Language: v.Language, Event: v.Event, Disabled: v.Disabled, Observer: v.Observer, ObserverRule: v.ObserverRule, ObserverSchedule: v.ObserverSchedule, NoMetrics: v.NoMetrics, Invalid: v.Invalid}
	_ = v == v
	var _ *job.Spec = &v.Spec
	var _ *string = &v.Function
	var _ *string = &v.Schedule
	var _ *string = &v.Logs
	var _ *string = &v.Failed
	var _ *string = &v.Undelivered
	var _ *time.Duration = &v.Window
	var _ *string = &v.Language
	var _ *any = &v.Event
	var _ *bool = &v.Disabled
	var _ *string = &v.Observer
	var _ *string = &v.ObserverRule
	var _ *string = &v.ObserverSchedule
	var _ *bool = &v.NoMetrics
	var _ *string = &v.Invalid
}
var _ func(singleton_manifest.Job, []byte) ([]byte, error) = singleton_manifest.Job.Input
var _ = func(v singleton_manifest.Manifest) {
	_ = singleton_manifest.Manifest{Table: v.Table, Bus: v.Bus, Jobs: v.Jobs, Version: v.Version, Alerts: v.Alerts}
	var _ *singleton_manifest.Table = &v.Table
	var _ *string = &v.Bus
	var _ *[]singleton_manifest.Job = &v.Jobs
	var _ *string = &v.Version
	var _ *string = &v.Alerts
}
var _ func(singleton_manifest.Manifest, string) ([]singleton_manifest.Parameter, error) = singleton_manifest.Manifest.Parameters
var _ = func(v singleton_manifest.Parameter) {
	_ = singleton_manifest.Parameter{Name: v.Name, Value: v.Value}
	_ = v == v
	var _ *string = &v.Name
	var _ *string = &v.Value
}
var _ func(string) string = singleton_manifest.Path
var _ func([]singleton_manifest.Parameter) (singleton_manifest.Manifest, error) = singleton_manifest.Read
var _ = map[bool]int{false: 0, singleton_manifest.Root == text("/solotick"): 1}
var _ = func(v singleton_manifest.Table) {
	_ = singleton_manifest.Table{Name: v.Name, PartitionKey: v.PartitionKey, SortKey: v.SortKey, TTLAttribute: v.TTLAttribute}
	_ = v == v
	var _ *string = &v.Name
	var _ *string = &v.PartitionKey
	var _ *string = &v.SortKey
	var _ *string = &v.TTLAttribute
}

// Package github.com/solotick/solotick/lockkit/singleton/reconcile.
var _ reconcile.Invoker = (interface {
	Invoke(ctx context.Context, job string, tick events.Tick) error
})(nil)
var _ func(reconcile.Invoker, context.Context, string, events.Tick) error = reconcile.Invoker.Invoke
var _ = (*func(ctx context.Context, job string, tick events.Tick) error)((*reconcile.InvokerFunc)(nil))
var _ func(reconcile.InvokerFunc, context.Context, string, events.Tick) error = reconcile.InvokerFunc.Invoke
var _ = func(v reconcile.Job) {
	_ = reconcile.Job{Name: v.Name, FinishWithin: v.FinishWithin, Lease: v.Lease, MaxAge: v.MaxAge, After: v.After, Schedule: v.Schedule, TimeZone: v.TimeZone, Deployed: v.Deployed}
	_ = v == v
	var _ *string = &v.Name
	var _ *time.Duration = &v.FinishWithin
	var _ *time.Duration = &v.Lease
	var _ *time.Duration = &v.MaxAge
	var _ *string = &v.After
	var _ *string = &v.Schedule
	var _ *string = &v.TimeZone
	var _ *time.Time = &v.Deployed
}
var _ func(reconcile.Job, string) bool = reconcile.Job.Follows
var _ func(job.Spec) reconcile.Job = reconcile.JobOf
var _ func(*lockkit.LockTable, reconcile.Invoker, time.Duration) *reconcile.Reconciler = reconcile.New
var _ = func(v reconcile.Reconciler) {
	_ = reconcile.Reconciler{}
}
var _ func(*reconcile.Reconciler, context.Context, reconcile.Job, time.Time) error = (*reconcile.Reconciler).Check
var _ func(*reconcile.Reconciler, context.Context, reconcile.Job, events.Detail) error = (*reconcile.Reconciler).OnEvent
var _ func(events.Detail) bool = reconcile.Wakes

// Package github.com/solotick/solotick/lockkit/singleton/singletontest.
var _ func(time.Time) events.Tick = singletontest.At
var _ func(func(w *singletontest.World, due time.Time)) singletontest.Option = singletontest.BetweenTicks
var _ func() singletontest.Option = singletontest.CheckWithoutTick
var _ func(*testing.T, job.Spec, singletontest.Program, func(w *singletontest.World) error, ...singletontest.Option) singletontest.Report = singletontest.CrashEverywhere
var _ = func(v singletontest.Ended) {
	_ = singletontest.Ended{Result: v.Result, Err: v.Err, Panic: v.Panic, World: v.World}
	var _ *singleton.Result = &v.Result
	var _ *error = &v.Err
	var _ *any = &v.Panic
	var _ **singletontest.World = &v.World
}
var _ func(singletontest.Ended) string = singletontest.Ended.String
var _ func(singletontest.Program) singletontest.Option = singletontest.Final
var _ func(...lockkit.Option) singletontest.Option = singletontest.LockOptions
var _ = func(v singletontest.Point) {
	_ = singletontest.Point{Number: v.Number, Request: v.Request, Disturbance: v.Disturbance, Story: v.Story, Err: v.Err}
	var _ *int = &v.Number
	var _ *singletontest.Request = &v.Request
	var _ *string = &v.Disturbance
	var _ *[]string = &v.Story
	var _ *error = &v.Err
}
var _ func(singletontest.Point) string = singletontest.Point.String
var _ = func(v singletontest.Process) {
	_ = singletontest.Process{}
}
var _ func(*singletontest.Process, ...func(*dynamodb.Options)) *dynamodb.Client = (*singletontest.Process).Client
var _ func(*singletontest.Process) = (*singletontest.Process).Freeze
var _ func(*singletontest.Process) = (*singletontest.Process).Kill
var _ func(*singletontest.Process) *lockkit.LockTable = (*singletontest.Process).Locks
var _ func(*singletontest.Process, job.Spec, singletontest.Program, events.Tick) <-chan singletontest.Ended = (*singletontest.Process).Start
var _ func(*singletontest.Process) = (*singletontest.Process).Thaw
var _ func(*singletontest.Process, http.RoundTripper) http.RoundTripper = (*singletontest.Process).Transport
var _ func(*singletontest.Process) *singletontest.World = (*singletontest.Process).World
var _ = (*func(p *singletontest.Process) singleton.Work)((*singletontest.Program)(nil))
var _ = func(v singletontest.Report) {
	_ = singletontest.Report{Job: v.Job, Requests: v.Requests, Points: v.Points, WithoutTick: v.WithoutTick}
	var _ *string = &v.Job
	var _ *[]singletontest.Request = &v.Requests
	var _ *[]singletontest.Point = &v.Points
	var _ *singletontest.Point = &v.WithoutTick
}
var _ func(singletontest.Report) string = singletontest.Report.String
var _ func(singletontest.Report) []singletontest.Point = singletontest.Report.Wrong
var _ = func(v singletontest.Request) {
	_ = singletontest.Request{Operation: v.Operation, Target: v.Target}
	_ = v == v
	var _ *string = &v.Operation
	var _ *string = &v.Target
}
var _ func(singletontest.Request) string = singletontest.Request.String
var _ func(*testing.T, job.Spec, singletontest.Program, events.Tick, ...singletontest.Option) singletontest.Ended = singletontest.Run
var _ func(http.Handler) http.RoundTripper = singletontest.Server
var _ func(func(w *singletontest.World)) singletontest.Option = singletontest.Setup
var _ func(string, string, string) singletontest.Option = singletontest.Table
var _ func(*testing.T, func(w *singletontest.World), ...singletontest.Option) = singletontest.Test
var _ func(time.Time, time.Time) singletontest.Option = singletontest.Ticks
var _ = func(v singletontest.World) {
	_ = singletontest.World{T: v.T, DB: v.DB}
	var _ **testing.T = &v.T
	var _ **locktest.DB = &v.DB
}
var _ func(*singletontest.World) *dynamodb.Client = (*singletontest.World).Client
var _ func(*singletontest.World, string) time.Time = (*singletontest.World).Completed
var _ func(*singletontest.World, string, string, string) = (*singletontest.World).CreateTable
var _ func(*singletontest.World, job.Spec, singletontest.Program, events.Tick) singletontest.Ended = (*singletontest.World).Deliver
var _ func(*singletontest.World, job.Spec, singletontest.Program, events.Tick) []singletontest.Ended = (*singletontest.World).Finish
var _ func(*singletontest.World, string) lockkit.Item = (*singletontest.World).Lock
var _ func(*singletontest.World) *singletontest.Process = (*singletontest.World).Process
var _ func(*singletontest.World, string, map[string]types.AttributeValue) = (*singletontest.World).Put
var _ func(*singletontest.World) []singletontest.Request = (*singletontest.World).Requests
