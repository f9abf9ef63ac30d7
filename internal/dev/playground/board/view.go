package board

import (
	"slices"
	"time"

	"github.com/solotick/solotick/internal/dev/logline"
)

// View is the state of the board, with the runs and lines that have changed since the revision
// that was asked for. All times are Unix milliseconds, 0 for none.
type View struct {
	Name         string        `json:"name"` // of the repository
	Revision     int64         `json:"revision"`
	Now          int64         `json:"now"`
	Speed        float64       `json:"speed"` // of the schedules
	Jobs         []Job         `json:"jobs"`
	Environments []Environment `json:"environments"`
	Runs         []Run         `json:"runs"`
	Lines        []Line        `json:"lines"`
	Counts       Counts        `json:"counts"`
	Tour         *Tour         `json:"tour,omitempty"`
	TourJob      string        `json:"tourJob,omitempty"` // the job for the guided tour
	Notes        []string      `json:"notes,omitempty"`   // warnings
	Broken       string        `json:"broken,omitempty"`  // why the last change could not be built
}

// Job is a job with its lock, as the lock's item says.
type Job struct {
	Name     string  `json:"name"`
	About    string  `json:"about"`    // what it does, in a few words
	Language string  `json:"language"` // of a function that is no Go program
	Schedule string  `json:"schedule"` // as EventBridge reads it
	TimeZone string  `json:"timeZone"` // that it is read in; "": UTC
	Next     int64   `json:"next"`     // when its schedule fires next; 0: never
	Trouble  string  `json:"trouble"`  // why its schedule is not played
	Log      string  `json:"log"`      // the file with what its runs log; "": there is none
	Lease    int64   `json:"lease"`    // in milliseconds
	Token    int64   `json:"token"`    // the newest
	Done     int64   `json:"done"`     // the last completed tick
	Cursor   string  `json:"cursor"`   // where the run of a tick that is not completed goes on
	Holder   *Holder `json:"holder,omitempty"`
	Paused   *Paused `json:"paused,omitempty"`
	// Last is the newest run that has ended, and Missed the newest that ended
	// without completing its tick, if no run has completed one since.
	Last   *Ended `json:"last,omitempty"`
	Missed *Ended `json:"missed,omitempty"`

	removed bool
	commits int // the most transactions of a run
}

// Holder is who holds a lock.
type Holder struct {
	Environment string `json:"environment"` // "" for one that is not of this playground
	Label       string `json:"label"`
	Since       int64  `json:"since"`
	Renewed     int64  `json:"renewed"`
	Until       int64  `json:"until"` // when the lease ends if it is not renewed again
}

// Paused says who has paused a job.
type Paused struct {
	By  string `json:"by"`
	Why string `json:"why"`
	At  int64  `json:"at"`
}

// Ended is how a run has ended.
type Ended struct {
	Run     int64  `json:"run"`
	Tick    int64  `json:"tick"`
	At      int64  `json:"at"`
	Outcome string `json:"outcome"`
	Look    Look   `json:"look"`
	Why     string `json:"why"`
}

// Environment is a process of a function.
type Environment struct {
	ID     string `json:"id"`
	Job    string `json:"job"`
	Number string `json:"number"`
	PID    int    `json:"pid"`
	Busy   bool   `json:"busy"`   // it runs an invocation
	Frozen bool   `json:"frozen"` // by hand
	Held   bool   `json:"held"`   // by a debugger: its job's time stands still
	Cut    bool   `json:"cut"`    // off from DynamoDB
	Gone   int64  `json:"gone"`   // when its process ended
	Played bool   `json:"played"` // its runs are of dates that are played
}

// Run is one delivery of a tick. It waits for the lock from Invoked to Acquired,
// and works from there to Ended.
type Run struct {
	ID          int64  `json:"id"`
	Name        string `json:"name"` // in the job's log file: the start of Lambda's id of the delivery, with a number for a retry
	Job         string `json:"job"`
	Environment string `json:"environment"`
	Attempt     int    `json:"attempt"` // above 1 it is Lambda's retry
	Tick        int64  `json:"tick"`
	Began       int64  `json:"began"` // with a new process, before Invoked
	Invoked     int64  `json:"invoked"`
	Acquired    int64  `json:"acquired"`
	Ended       int64  `json:"ended"`
	Token       int64  `json:"token"`
	TookOver    int64  `json:"tookOver"` // the token of the holder before, which had not released the lock
	Outcome     string `json:"outcome"`
	Look        Look   `json:"look"`
	Why         string `json:"why"`
	Spans       []Span `json:"spans"`
	Marks       []Mark `json:"marks"`
	Played      bool   `json:"played"` // its tick is of a date that is played, as if that were now

	// Not for the page:
	Request string          `json:"-"` // Lambda's id of the delivery, the same for each attempt
	Caller  string          `json:"-"` // the name of its process at the endpoint
	Handed  time.Time       `json:"-"` // when its process got the tick
	Result  *logline.Result `json:"-"` // that it has logged; nil: none

	revision int64
	commits  int // transactions that were applied
	details  *details
}

// clone is a copy that does not change with the run.
func (r Run) clone() Run {
	r.Spans, r.Marks = slices.Clone(r.Spans), slices.Clone(r.Marks)
	return r
}

// Span is a time in which a run was "frozen", "cut" (off from DynamoDB) or "debugged".
type Span struct {
	Kind string `json:"kind"`
	From int64  `json:"from"`
	To   int64  `json:"to"` // 0: still
}

// Mark is something that a run did: "renewed", "wrote", "sent" (a write that has not
// arrived) or "refused" (a stale write).
type Mark struct {
	Kind string `json:"kind"`
	At   int64  `json:"at"`
	Text string `json:"text"`
}

// Line is a line in the log of what happened.
type Line struct {
	ID          int64  `json:"id"`
	At          int64  `json:"at"`
	Job         string `json:"job"`
	Environment string `json:"environment"`
	Kind        string `json:"kind"` // "", "done", "refused", "trouble" or "you", for what was done on the page
	Text        string `json:"text"`

	revision int64
}

// Counts are totals since the beginning.
type Counts struct {
	Runs    int `json:"runs"`
	Writes  int `json:"writes"`  // to the jobs' own tables
	Refused int `json:"refused"` // stale writes
	Events  int `json:"events"`  // in the history
}

// Tour is how far the guided tour is.
type Tour struct {
	Job     string   `json:"job"`
	Steps   []string `json:"steps"`
	Step    int      `json:"step"`              // from 0; len(Steps): it is over
	Trouble string   `json:"trouble,omitempty"` // why it did not finish
}

// Over reports whether the tour has finished or failed.
func (t *Tour) Over() bool { return t.Trouble != "" || t.Step >= len(t.Steps) }

// HasMark reports whether a run has a mark of a kind.
func (r Run) HasMark(kind string) bool {
	return slices.ContainsFunc(r.Marks, func(m Mark) bool { return m.Kind == kind })
}

// Thawed reports whether a run was frozen and no longer is, because it was thawed or
// has ended.
func (r Run) Thawed() bool {
	return slices.ContainsFunc(r.Spans, func(s Span) bool { return s.Kind == "frozen" && s.To != 0 })
}
