// Package alert notifies an SNS topic when a job's health changes. It keeps the last reported
// state of each job in the lock table, so it needs no per-job AWS resources.
//
// A change is stored after it is published. A crash can repeat a message but does not lose it.
package alert

import (
	"cmp"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/solotick/solotick/internal/overdue"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// State is a job's health.
type State string

// The health states of a job. Alerts report a change to Healthy as "recovered".
const (
	Healthy     State = ""
	Failing     State = "failing"
	Overdue     State = "overdue"
	Disappeared State = "disappeared"
)

// String returns the state as it appears in alerts, such as "recovered" for Healthy.
func (s State) String() string { return cmp.Or(string(s), "recovered") }

// heartbeatGrace allows for clock skew before a holder counts as dead.
const heartbeatGrace = time.Minute

// Record is a job and its last reported health. Fields may be added but never changed.
type Record struct {
	Job    overdue.Job `json:"job"`
	State  State       `json:"state,omitempty"`
	Reason string      `json:"reason,omitempty"`
	// LastRun is when the job's last run ended, and LastTick is its last completed tick. Both
	// are in Unix milliseconds and are recorded whenever State changes.
	LastRun  int64 `json:"last_run,omitempty"`
	LastTick int64 `json:"last_tick,omitempty"`
}

// Name returns the job's name for messages and commands.
func (r Record) Name() string { return cmp.Or(r.Job.Label, r.Job.Name) }

// Observation is the result of polling a job.
type Observation struct {
	Lock   control.State
	Missed time.Time // the overdue tick, if any
}

// Next returns r updated with the job's health in o. A job that is Failing stays Failing if it
// also misses a tick. A job becomes Healthy again only by completing a run, not by being
// paused or rescheduled.
func (r Record) Next(o Observation, now time.Time) Record {
	last := cmp.Or(o.Lock.Prev, &control.Record{})
	next := Record{Job: r.Job, LastRun: max(last.Ended.UnixMilli(), 0), LastTick: max(o.Lock.Tick.UnixMilli(), 0)}
	// A job with FinishWithin may have completed one tick and started the next since the last
	// poll. Its last outcome is then Continued, so also check whether the completed tick has
	// advanced.
	progressed := last.Outcome == string(singleton.Continued) && next.LastTick > r.LastTick
	completed := progressed || last.Outcome == string(singleton.Completed) && next.LastRun != r.LastRun
	switch reason := failure(o.Lock, now); {
	case o.Lock.Rests && o.Lock.Paused != nil:
		return r
	case reason != "":
		next.State, next.Reason = Failing, reason
	case !o.Missed.IsZero() && (r.State != Failing || completed):
		next.State, next.Reason = Overdue, fmt.Sprintf("tick %s did not complete in time", formatTime(o.Missed))
	case completed:
		next.Reason = "a run succeeded at " + formatTime(last.Ended)
	default:
		return r
	}
	if next.State == r.State {
		return r
	}
	return next
}

// failure describes why the latest run of a lock failed. It returns "" if that run did not fail.
func failure(s control.State, now time.Time) string {
	for _, p := range s.Partitions {
		if reason := failure(p.State, now); reason != "" && p.Status == control.PartitionFailed {
			return fmt.Sprintf("partition %d: %s", p.Index, reason)
		}
	}
	switch last := s.Prev; {
	case s.Rests && s.Paused == nil:
		return "its pause record is invalid"
	case s.Held() && !s.Renewed.IsZero() && now.Sub(s.Renewed) > s.Lease+heartbeatGrace:
		return "a run crashed or timed out; its last heartbeat was at " + formatTime(s.Renewed)
	case last == nil:
	case last.Ended.IsZero():
		return fmt.Sprintf("the run that started at %s crashed or timed out", formatTime(last.Started))
	case singleton.Outcome(last.Outcome).Err():
		return fmt.Sprintf("the run that started at %s ended with outcome %s: %s", formatTime(last.Started), last.Outcome, excerpt(last.Err))
	}
	return ""
}

// excerpt appends "..." to an error that the lock item may have truncated.
func excerpt(text string) string {
	const storedBytes = 120
	if len(text) > storedBytes-utf8.UTFMax {
		return text + "..."
	}
	return text
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
