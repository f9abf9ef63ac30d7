package events

import "time"

// Source is the source of every event that solotick publishes. A rule that starts a job must
// not match it, or jobs would trigger each other in a loop.
const Source = "solotick"

// SchemaVersion is the version in every detail. It increases when a field is added. Fields are
// never removed or redefined, so consumers can ignore unknown fields and detail-types.
const SchemaVersion = 3

// The detail-types that solotick publishes. Rules match these values, so they never change.
const (
	TypeRunStarted     = "run started"
	TypeRunEnded       = "run ended"
	TypeLockTakenOver  = "lock taken over"
	TypeControlChanged = "control changed"
	TypeGap            = "gap"
)

// Detail is an event's payload without the EventBridge envelope. It is a [RunStarted],
// [RunEnded], [LockTakenOver], [ControlChanged] or [Gap].
type Detail interface {
	// DetailType returns the detail-type of the event.
	DetailType() string
	// About returns the common fields.
	About() Header
	detail() // seals the interface
}

// Header holds the fields common to all details. Fields that do not apply are omitted.
type Header struct {
	Version   int       `json:"version"`              // SchemaVersion; EncodeDetail sets it
	Job       string    `json:"job"`                  // name of the job and of its lock
	Tick      time.Time `json:"tick,omitzero"`        // the due time; absent for a manual run without one
	Token     int64     `json:"token,omitempty"`      // fencing token, if the run acquired a lease
	Holder    string    `json:"holder,omitempty"`     // label of the process that the event is about
	RequestID string    `json:"request_id,omitempty"` // Lambda request ID; retries reuse it
	RunID     string    `json:"run_id,omitempty"`     // unique to each run, including retries
	At        time.Time `json:"at"`                   // event time, by the publisher's clock
}

// RunStarted reports that a run acquired its job's lock.
type RunStarted struct {
	Header
	Began      time.Time `json:"began"`                 // when the run first tried to acquire the lock; also in RunEnded
	TickSource Kind      `json:"tick_source,omitempty"` // what triggered the run
	Attempt    int       `json:"attempt,omitempty"`     // EventBridge Scheduler's delivery attempt, if any
	Forced     bool      `json:"forced,omitempty"`      // the run was forced to repeat a tick
	Since      time.Time `json:"since,omitzero"`        // the interval of the run is (since, tick]
	RunsTick   time.Time `json:"runs_tick,omitzero"`    // the tick being processed, if it differs from the delivered tick
	Queued     bool      `json:"queued,omitempty"`      // the tick waited for the previous run
	LogStream  string    `json:"log_stream,omitempty"`  // the run's log stream

	Partition  *int `json:"partition,omitempty"`  // set if the run is for one partition
	Partitions int  `json:"partitions,omitempty"` // the tick's partition count
	Final      bool `json:"final,omitempty"`      // the run is the final step of a partitioned tick
}

// RunEnded reports a run's outcome, even if the run never acquired the lock.
type RunEnded struct {
	Header
	Began       time.Time        `json:"began"`
	Outcome     string           `json:"outcome"` // one of package singleton's outcomes
	TickSource  Kind             `json:"tick_source,omitempty"`
	Attempt     int              `json:"attempt,omitempty"`
	Forced      bool             `json:"forced,omitempty"`
	Since       time.Time        `json:"since,omitzero"`
	RunsTick    time.Time        `json:"runs_tick,omitzero"`
	Queued      bool             `json:"queued,omitempty"`
	Marked      bool             `json:"marked"`                // DynamoDB confirmed that the tick is recorded as completed
	Committed   bool             `json:"committed,omitempty"`   // Commit completed the tick; any Error occurred later
	HeldBy      string           `json:"held_by,omitempty"`     // the holder's label, if another process held the lock
	HeldSince   time.Time        `json:"held_since,omitzero"`   // when the HeldBy process started its run, by its own clock
	DoneTick    time.Time        `json:"done_tick,omitzero"`    // the latest completed tick
	PausedBy    string           `json:"paused_by,omitempty"`   // who paused the job, if a pause blocked the run
	PausedWhy   string           `json:"paused_why,omitempty"`  // the reason for the pause
	PausedAt    time.Time        `json:"paused_at,omitzero"`    // when the pause started
	PausedUntil time.Time        `json:"paused_until,omitzero"` // when the pause expires; zero if indefinite
	StoppedBy   string           `json:"stopped_by,omitempty"`  // the operator who asked the run to stop
	StoppedFor  time.Time        `json:"stopped_for,omitzero"`  // the newer tick whose run asked this run to stop
	Takeover    *Takeover        `json:"takeover,omitempty"`    // the previous holder, after a takeover
	WaitedMS    int64            `json:"waited_ms"`             // time spent waiting for the lock
	WorkedMS    int64            `json:"worked_ms"`             // time spent in the handler
	Requests    int              `json:"requests"`              // DynamoDB requests for the lock
	Counts      map[string]int64 `json:"counts,omitempty"`      // counters reported by the handler
	LogStream   string           `json:"log_stream,omitempty"`  // the run's log stream
	Warning     string           `json:"warning,omitempty"`
	Error       string           `json:"error,omitempty"`
	Skipped     []SkippedItem    `json:"skipped,omitempty"` // the items that this tick has skipped so far
	Ignored     *IgnoredError    `json:"ignored,omitempty"` // set if the handler ignored an error, so the tick may lack work

	Partition     *int `json:"partition,omitempty"`      // set if the run is for one partition
	Partitions    int  `json:"partitions,omitempty"`     // the tick's partition count
	Final         bool `json:"final,omitempty"`          // the run is the final step of a partitioned tick
	PartitionDone bool `json:"partition_done,omitempty"` // the run completed its partition
}

// IgnoredError is an error that does not keep its tick from completing.
type IgnoredError struct {
	Error string `json:"error"` // shortened to about 120 bytes
	// AfterCommit is true if the error occurred after the handler's Commit, and false if its loop failed.
	AfterCommit bool `json:"after_commit,omitempty"`
}

// SkippedItem is an item that a job's loop skipped after a permanent error.
type SkippedItem struct {
	Tick   time.Time `json:"tick,omitzero"`
	Key    string    `json:"key"`
	Reason string    `json:"reason"`
	// Partitions is the partition count of the tick's latest full run, which a retry of the item keeps. It is
	// set only if the job has a final handler.
	Partitions int `json:"partitions,omitempty"`
}

// Takeover describes a previous holder whose lease expired. [LockTakenOver] publishes the same
// data as a separate event.
type Takeover struct {
	Holder        string    `json:"holder,omitempty"`
	Token         int64     `json:"token"`
	UnknownClient bool      `json:"unknown_client,omitempty"` // the former holder was not a solotick job
	Tick          time.Time `json:"tick,omitzero"`
	Started       time.Time `json:"started,omitzero"`
	RequestID     string    `json:"request_id,omitempty"`
	LogStream     string    `json:"log_stream,omitempty"`
}

// LockTakenOver reports that a run took the lock from a holder whose lease expired. The former
// tick, start time, request ID and log stream are absent if UnknownClient is true.
type LockTakenOver struct {
	Header
	FormerHolder    string    `json:"former_holder,omitempty"`
	FormerToken     int64     `json:"former_token"`
	UnknownClient   bool      `json:"unknown_client,omitempty"` // the former holder was not a solotick job
	FormerTick      time.Time `json:"former_tick,omitzero"`
	FormerStarted   time.Time `json:"former_started,omitzero"`
	FormerRequestID string    `json:"former_request_id,omitempty"`
	FormerLogStream string    `json:"former_log_stream,omitempty"`

	Partition *int `json:"partition,omitempty"` // set if the lock belongs to one partition
}

// Control identifies an operator's action on a job.
type Control string

// The actions that an operator can perform on a job.
const (
	ControlPause   Control = "pause"
	ControlResume  Control = "resume"
	ControlStop    Control = "stop"
	ControlRelease Control = "release"
	ControlRun     Control = "run"

	// These actions edit a job's stored progress. The event's Tick is the affected tick.
	ControlSetCursor   Control = "set_cursor"
	ControlClearCursor Control = "clear_cursor"
	ControlSkip        Control = "skip"
	ControlStartFrom   Control = "start_from" // the job has copied another job's progress, up to Tick
	ControlStartAt     Control = "start_at"   // the job processes only the time after Tick, which no run has completed
	ControlMove        Control = "move"       // another job takes over the progress, so this job has no start

	// ControlClose ends the reports of unfinished work without running it. The event's Tick is the newest
	// closed tick.
	ControlClose Control = "close"
)

// ControlChanged reports an operator's action on a job. A manual run produces two events with
// the same ControlID and At. The first records the request, and the second adds the Outcome.
type ControlChanged struct {
	Header
	Control   Control   `json:"control"`
	ControlID string    `json:"control_id,omitempty"` // identifies the pause or manual run
	By        string    `json:"by"`
	Why       string    `json:"why,omitempty"`
	Until     time.Time `json:"until,omitzero"`    // when the pause expires
	Forced    bool      `json:"forced,omitempty"`  // the manual run was forced
	Outcome   string    `json:"outcome,omitempty"` // the manual run's singleton outcome, or "error"
	Error     string    `json:"error,omitempty"`   // why the manual run failed
}

// Gap reports that no run will cover the ticks in (From, To]. Either the ticks exceeded the
// job's catch-up limit or an operator skipped them. If an operator skipped them, Tick equals
// To, and a [ControlChanged] event has the reason.
type Gap struct {
	Header
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// About returns h.
func (h Header) About() Header { return h }

func (RunStarted) detail()     {}
func (RunEnded) detail()       {}
func (LockTakenOver) detail()  {}
func (ControlChanged) detail() {}
func (Gap) detail()            {}

// DetailType returns [TypeRunStarted].
func (RunStarted) DetailType() string { return TypeRunStarted }

// DetailType returns [TypeRunEnded].
func (RunEnded) DetailType() string { return TypeRunEnded }

// DetailType returns [TypeLockTakenOver].
func (LockTakenOver) DetailType() string { return TypeLockTakenOver }

// DetailType returns [TypeControlChanged].
func (ControlChanged) DetailType() string { return TypeControlChanged }

// DetailType returns [TypeGap].
func (Gap) DetailType() string { return TypeGap }
