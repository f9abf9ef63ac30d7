// Package why tells why a job did not run. [Decide] is a pure function from what is
// on record to one reason, one sentence and what to do next; package operator
// collects the facts.
//
// The lock's item is the truth: what it says is completed is completed. The history
// and the dead letters explain the rest, and may have holes. A tick is judged by its
// own runs first, because that is what was asked; if a later run has covered it,
// there is nothing left to do, and the answer says so.
package why

import (
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/toolkit/show"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Facts are what is on record about one due time of a job.
type Facts struct {
	Now   time.Time
	Zone  *time.Location              // in which people read the job's times, beside UTC
	Spec  job.Spec                    // of a job that is only known by its lock: the name
	Typed func(args ...string) string // the command line that runs solotick with these

	Deployed bool   // there is a function to run
	Disabled bool   // its schedule is deployed so that it does not fire
	Logs     string // log group, if known
	Schedule string // the command line that shows the schedule, if there is one
	Start    string // the command line that lets the function start again which nobody may start

	// Tick is the due time in question; zero if none is known. One that is not
	// Due is where the schedule has nothing, or for which there is no schedule.
	Tick time.Time
	Due  bool
	// Before and Next are the due times around a Tick that is not Due; zero: none.
	Before, Next time.Time
	NextTick     time.Time // when the job is due next; zero: never, or nobody knows
	// NextSince is where the interval of the next run begins, if that leaves out what was
	// due after the last completed tick; zero: it covers all.
	NextSince time.Time

	State  control.State
	Runs   []events.Detail        // RunStarted and RunEnded of the tick, newest first
	ByHand *events.ControlChanged // who asked for the newest of the Runs that worked and was run by hand; nil: nobody on record
	Since  []events.Detail        // what was published since the tick, oldest first, if a later one is completed
	Letter *Letter                // the tick, if it lies in a dead-letter queue
	Dead   bool                   // the run that holds the lock is known to have ended: somebody waited for it, or its event lies in a dead-letter queue
	Queues []Queue                // the job's dead-letter queues that are not empty
	Broken *Broken                // nil: the item of the lock is one, or there is none
	Unread []string               // what could not be read, and why

	words show.Wording // set by Decide
}

// Letter is a tick that was given up.
type Letter struct {
	Tick        time.Time `json:"tick,omitzero"`
	Scheduled   bool      `json:"-"`                   // the schedule has sent it, and not somebody's hand
	Undelivered bool      `json:"undelivered"`         // it never reached the function
	Condition   string    `json:"condition,omitempty"` // such as RetriesExhausted
	Tries       int       `json:"tries,omitempty"`
	Error       string    `json:"error,omitempty"` // the last one
	RequestID   string    `json:"request_id,omitempty"`
	At          time.Time `json:"at,omitzero"` // when it was given up
}

// Queue is a dead-letter queue with something in it, which keeps its alarm up.
type Queue struct {
	Ticks  int
	More   bool      // than Ticks, which were read
	Newest time.Time // zero: none of them can be read
	Error  string    // of the newest
	Empty  string    // the command line that empties it
}

// Broken is an item that lies at the lock's key and is no lock.
type Broken struct {
	Why  string // what was found and what was expected
	Show string // the command line that shows the item
}

// Answer is why a job did not run, or that it did.
type Answer struct {
	Job     string    `json:"job" doc:"name"`
	Tick    time.Time `json:"tick,omitzero" doc:"the due time in question"`
	Reason  Reason    `json:"reason" doc:"a code: completed, running, dead_holder, died, queued, paused, skipped, duplicate, covered, expired, stopped, failed, lost, out_of_time, blocked, released, dead_letter, undelivered, just_due, not_due, disabled, no_trace, gap, unknown"`
	Text    string    `json:"text" doc:"the reason in one sentence"`
	Next    string    `json:"next" doc:"what to do"`
	Command Command   `json:"command,omitzero" doc:"what to type for that"`
	Notes   []string  `json:"notes,omitempty" doc:"who ran it by hand, what else stands in the way, and what could not be read"`
	Also    []Step    `json:"also,omitempty" doc:"what else is to be done: each with text and command"`
	Near    []string  `json:"near,omitzero" doc:"with --table, where no lock has that name: those with a similar name; else absent"`
}

// Step is something to do beside what the answer is about.
type Step struct {
	Text    string  `json:"text"`
	Command Command `json:"command"`
}

// Reason is a code for programs. New ones may be added.
type Reason string

// The reasons.
const (
	Completed   Reason = "completed"   // it did run
	Running     Reason = "running"     // it works right now
	DeadHolder  Reason = "dead_holder" // its run died and still holds the lock
	Died        Reason = "died"        // its run began and never ended
	Queued      Reason = "queued"      // it waits on the lock's item for the holder
	Paused      Reason = "paused"      // an operator paused the job
	Skipped     Reason = "skipped"     // another run was at work
	Duplicate   Reason = "duplicate"   // another delivery of the same tick ran
	Covered     Reason = "covered"     // a run of a later tick did its work
	Expired     Reason = "expired"     // it came later than the job's age limit
	Stopped     Reason = "stopped"     // an operator or a newer run stopped it
	Failed      Reason = "failed"      // the work returned an error
	Lost        Reason = "lost"        // the lease ended before the work
	OutOfTime   Reason = "out_of_time" // the time ended before the work
	Blocked     Reason = "blocked"     // no lock, and nobody who proves to hold it
	Released    Reason = "released"    // an operator freed its lock
	DeadLetter  Reason = "dead_letter" // every try failed, and it lies in the dead-letter queue
	Undelivered Reason = "undelivered" // it never reached the function, and lies in the dead-letter queue
	JustDue     Reason = "just_due"    // it was due moments ago
	NotDue      Reason = "not_due"     // the schedule has no such time, or it lies ahead
	Disabled    Reason = "disabled"    // the stack deploys its schedule so that it does not fire
	NoTrace     Reason = "no_trace"    // never delivered, not started, or its event was lost
	Gap         Reason = "gap"         // later runs are done, and none reaches back to it
	Unknown     Reason = "unknown"     // what would tell is not on record, or could not be read
)

// Ran reports whether the tick is done, or somebody is at it.
func (r Reason) Ran() bool { return r == Completed || r == Running || r == Covered }

// Print shows the answer to people: the reason, what to do and what to type, and
// what else there is.
func (a Answer) Print(s show.Screen) {
	step := func(text string, command Command) {
		s.Say(text)
		if command != (Command{}) {
			show.Screen{To: s.To}.Say("  " + command.String()) // never wrapped: it is there to be copied
		}
	}
	s.Say(a.Text)
	step(a.Next, a.Command)
	for _, note := range a.Notes {
		s.Say("Note: " + note)
	}
	for _, more := range a.Also {
		step(more.Text, more.Command)
	}
}
