package events

import "time"

// Source is the source of every event that solotick publishes. No rule of ours
// that starts a job may match it, or jobs would start each other for ever.
const Source = "solotick"

// SchemaVersion is the version in every detail. It rises when a field is added.
// A field never changes its meaning and is never removed: a new meaning is a new
// detail-type, so that a consumer may ignore what it does not know.
const SchemaVersion = 3

// The detail-types of the events that solotick publishes. They are the wire
// form, which rules match, and cannot change.
const (
	TypeRunStarted     = "run started"
	TypeRunEnded       = "run ended"
	TypeLockTakenOver  = "lock taken over"
	TypeControlChanged = "control changed"
	TypeGap            = "gap"
)

// Detail is one of [RunStarted], [RunEnded], [LockTakenOver], [ControlChanged]
// and [Gap]: what an event says, without the envelope that EventBridge puts
// around it.
type Detail interface {
	// DetailType returns the detail-type of the event.
	DetailType() string
	// About returns what every detail has.
	About() Header
	detail() // there are no others
}

// Header is what every detail has. Fields that do not apply are absent.
type Header struct {
	Version   int       `json:"version"`              // SchemaVersion; EncodeDetail sets it
	Job       string    `json:"job"`                  // name of the job and of its lock
	Tick      time.Time `json:"tick,omitzero"`        // the due time; absent for a manual run without one
	Token     int64     `json:"token,omitempty"`      // the fencing token, where there was a lease
	Holder    string    `json:"holder,omitempty"`     // label of the process that the event is about
	RequestID string    `json:"request_id,omitempty"` // Lambda's; a retry has the same one
	RunID     string    `json:"run_id,omitempty"`     // one for each run, a retry's is another
	At        time.Time `json:"at"`                   // when it happened, by the clock of who says so
}

// RunStarted says that a run acquired its job's lock and begins to work.
type RunStarted struct {
	Header
	Began      time.Time `json:"began"`                 // when the run began to contend; the same in both events of a run
	TickSource Kind      `json:"tick_source,omitempty"` // who asked for the run
	Attempt    int       `json:"attempt,omitempty"`     // Scheduler's count of deliveries, where it counts
	Forced     bool      `json:"forced,omitempty"`      // a done tick is run again
	Since      time.Time `json:"since,omitzero"`        // the interval of the run is (since, tick]
	RunsTick   time.Time `json:"runs_tick,omitzero"`    // the tick that is run, if another than the one that was due
	Queued     bool      `json:"queued,omitempty"`      // the tick had waited for the run before it
	LogStream  string    `json:"log_stream,omitempty"`  // where the run's log is
}

// RunEnded says how a run ended, also one that never had the lock.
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
	Marked      bool             `json:"marked"`                // the lock's item is known to say that the tick is done
	Committed   bool             `json:"committed,omitempty"`   // Commit completed the tick; Error is then what came after it
	HeldBy      string           `json:"held_by,omitempty"`     // label of the other holder, for a run that met one
	HeldSince   time.Time        `json:"held_since,omitzero"`   // when that holder began, by its clock
	DoneTick    time.Time        `json:"done_tick,omitzero"`    // the newest tick that was done already
	PausedBy    string           `json:"paused_by,omitempty"`   // who paused the job, for a run that was refused by that
	PausedWhy   string           `json:"paused_why,omitempty"`  // what for
	PausedAt    time.Time        `json:"paused_at,omitzero"`    // when
	PausedUntil time.Time        `json:"paused_until,omitzero"` // absent: until somebody resumes the job
	StoppedBy   string           `json:"stopped_by,omitempty"`  // the operator who asked the run to stop
	StoppedFor  time.Time        `json:"stopped_for,omitzero"`  // the newer tick whose run asked it to stop
	Takeover    *Takeover        `json:"takeover,omitempty"`    // the dead holder that the lock was taken over from
	WaitedMS    int64            `json:"waited_ms"`             // until the lock was acquired or given up
	WorkedMS    int64            `json:"worked_ms"`             // in the work
	Requests    int              `json:"requests"`              // sent to DynamoDB for the lock
	Counts      map[string]int64 `json:"counts,omitempty"`      // what the job counted
	LogStream   string           `json:"log_stream,omitempty"`  // where the run's log is
	Warning     string           `json:"warning,omitempty"`
	Error       string           `json:"error,omitempty"`
}

// Takeover describes a holder that had been silent for its whole lease, in the
// [RunEnded] of the run that took its lock over. [LockTakenOver] says the same as
// an event of its own.
type Takeover struct {
	Holder        string    `json:"holder,omitempty"`
	Token         int64     `json:"token"`
	UnknownClient bool      `json:"unknown_client,omitempty"` // it was no run, so it left no record
	Tick          time.Time `json:"tick,omitzero"`
	Started       time.Time `json:"started,omitzero"`
	RequestID     string    `json:"request_id,omitempty"`
	LogStream     string    `json:"log_stream,omitempty"`
}

// LockTakenOver says that a run took the lock from a holder that had been silent
// for its whole lease. What comes after FormerToken is from the record that the
// dead run left, and absent where another client held the lock.
type LockTakenOver struct {
	Header
	FormerHolder    string    `json:"former_holder,omitempty"`
	FormerToken     int64     `json:"former_token"`
	UnknownClient   bool      `json:"unknown_client,omitempty"` // it was no run, so it left no record
	FormerTick      time.Time `json:"former_tick,omitzero"`
	FormerStarted   time.Time `json:"former_started,omitzero"`
	FormerRequestID string    `json:"former_request_id,omitempty"`
	FormerLogStream string    `json:"former_log_stream,omitempty"`
}

// Control names what an operator did to a job.
type Control string

// The controls of a job.
const (
	ControlPause   Control = "pause"
	ControlResume  Control = "resume"
	ControlStop    Control = "stop"
	ControlRelease Control = "release"
	ControlRun     Control = "run"

	// These controls edit a job's progress. The event's Tick is the affected tick.
	ControlSetCursor   Control = "set_cursor"
	ControlClearCursor Control = "clear_cursor"
	ControlSkip        Control = "skip"
	ControlStartFrom   Control = "start_from"
)

// ControlChanged says that an operator changed a control of a job, or ran it by hand. Of a
// run there are two, with the same ControlID and the same At: one when it was asked for, and
// one with its Outcome, which has everything that the first one has.
type ControlChanged struct {
	Header
	Control   Control   `json:"control"`
	ControlID string    `json:"control_id,omitempty"` // of the pause that was set or lifted, or of the run
	By        string    `json:"by"`
	Why       string    `json:"why,omitempty"`
	Until     time.Time `json:"until,omitzero"`    // when a pause ends by itself
	Forced    bool      `json:"forced,omitempty"`  // of a run: its tick was to be run although it is done
	Outcome   string    `json:"outcome,omitempty"` // of a run that has ended: one of package singleton's, or error
	Error     string    `json:"error,omitempty"`   // of a run: why it failed
}

// Gap says that no run has covered the ticks in (From, To], and none will: the
// job's limit for catching up cut them off, or an operator skipped them. For a skip,
// Tick equals To, and a [ControlChanged] event has the reason.
type Gap struct {
	Header
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// About returns what every detail has.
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
