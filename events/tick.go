package events

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// Kind identifies what triggered a run.
type Kind string

// The kinds of input that [Decode] accepts.
const (
	KindSchedule     Kind = "schedule"     // EventBridge Scheduler, with ScheduleInput
	KindRule         Kind = "rule"         // an EventBridge rule with a schedule expression
	KindContinuation Kind = "continuation" // the observer, resuming an unfinished tick
	KindManual       Kind = "manual"       // a manual invocation
)

// MaxAhead is how far in the future [Decode] and [Tick.Check] accept a tick, to allow for
// clock skew. The limit exists because completing a future tick would make all earlier ticks
// appear completed. Even within the limit, a run does not start before the tick is due by
// DynamoDB's clock.
const MaxAhead = 5 * time.Minute

// ScheduleInput is the target input for an EventBridge Scheduler schedule. Scheduler
// substitutes the keywords in angle brackets on each delivery. Substitution fails if a JSON
// encoder escapes "<".
const ScheduleInput = `{"tick":"<aws.scheduler.scheduled-time>","execution_id":"<aws.scheduler.execution-id>","attempt":"<aws.scheduler.attempt-number>"}`

// maxID is the maximum length of a delivery ID.
const maxID = 256

// The event field and the maximum length of [Tick.Rerun].
const (
	rerunField = "solotick_rerun"
	maxRerun   = 64
)

// Tick is one delivery of a job's scheduled time. The zero value is a manual run without a
// tick.
type Tick struct {
	// Time is when the job was due, in UTC and whole milliseconds. It is zero for a manual run
	// without a tick. Such a run neither reads nor changes the job's progress.
	Time time.Time
	// Source is what triggered the run. Empty means KindManual.
	Source Kind
	// ID is Scheduler's execution ID or the rule's event ID, and is empty for a manual run. Two
	// deliveries of the same tick can have different IDs.
	ID string
	// Attempt is Scheduler's delivery attempt, starting at 1. It is 0 for rules and manual runs.
	// Lambda's asynchronous retries do not increase it.
	Attempt int
	// Force runs a tick even if it or a newer tick has completed. It is valid only for manual
	// runs.
	Force bool
	// Since sets the start of the interval when a completed tick is forced. If it is zero, the
	// start is derived from the job's settings.
	Since time.Time
	// Rerun identifies a forced rerun that takes several invocations. It is optional, requires
	// Force, and has at most 64 bytes. A run with the ID of the job's latest rerun resumes that
	// rerun, or is a duplicate if the rerun has finished this tick or started a newer one. Any
	// other ID starts the rerun from its first page, and one more write records that before the
	// handler runs. IDs that begin with "resend-" are reserved for the solotick command.
	Rerun string
	// Partitioned is true if the event resumes only one partition of an unfinished tick.
	// Partition is then the index of that partition, starting at 0.
	Partitioned bool
	Partition   int
}

// retriesSkipped reports whether the rerun handles only skipped items. The prefix is
// itemloop.RetryPrefix, which this package must not import.
func (t Tick) retriesSkipped() bool { return strings.HasPrefix(t.Rerun, "resend-skipped-") }

// Manual reports whether the run was requested manually.
func (t Tick) Manual() bool { return t.Source == KindManual || t.Source == "" }

// Check validates a tick that did not come from [Decode]. It returns an [InputError] if the
// kind is unknown or a required time is missing. The time must be in whole milliseconds, after
// the Unix epoch, and at most [MaxAhead] after now.
func (t Tick) Check(now time.Time) error {
	if err := t.checkPartition(); err != nil {
		return err
	}

	switch t.Source {
	case KindSchedule, KindRule, KindContinuation:
		if t.Time.IsZero() {
			return &InputError{Got: fmt.Sprintf("a tick of kind %q without a time", t.Source), Want: "the time the job was due", Fix: "set Time"}
		}
		if t.Force {
			return &InputError{Got: fmt.Sprintf("a forced tick of kind %q", t.Source), Want: "force on manual runs only", Fix: "invoke the job manually to force a tick"}
		}
	case KindManual, "":
		if t.Time.IsZero() && t.Force {
			return &InputError{Got: `"force" is set without a tick`, Want: "the tick to run again", Fix: `add a tick, as in {"tick": "2026-12-01T02:00:00Z", "force": true}; without force, {} runs the job without a tick`}
		}
	default:
		return &InputError{Got: fmt.Sprintf("a tick of kind %s", quote(string(t.Source))), Want: fmt.Sprintf("%q, %q or %q", KindSchedule, KindRule, KindManual), Fix: "set Source"}
	}

	if t.Rerun != "" && (!t.Force || len(t.Rerun) > maxRerun || !utf8.ValidString(t.Rerun)) {
		return &InputError{Got: "the rerun ID " + quote(t.Rerun), Want: fmt.Sprintf("at most %d bytes of UTF-8, and only in a forced run", maxRerun), Fix: "correct or omit " + rerunField}
	}

	if !t.Since.IsZero() {
		if !t.Force {
			return &InputError{Got: `"since" is set without "force"`, Want: `"since" only in a forced run, because other runs start at the last completed tick`, Fix: `omit "since", or add "force": true`}
		}
		if !t.Since.Before(t.Time) {
			return &InputError{
				Got:  fmt.Sprintf("since is %s and the tick is %s", t.Since.UTC().Format(time.RFC3339Nano), t.Time.UTC().Format(time.RFC3339Nano)),
				Want: "a time before the tick", Fix: "set since to the start of the run's interval",
			}
		}
		if err := checkTime("since", t.Since, now); err != nil {
			return err
		}
	}

	if t.Time.IsZero() {
		return nil
	}
	return checkTime("the tick", t.Time, now)
}

func checkTime(what string, at, now time.Time) error {
	bad := &InputError{Got: what + " is " + at.UTC().Format(time.RFC3339Nano)}
	switch {
	case at.UnixMilli() <= 0:
		bad.Want = "a time after 1970-01-01T00:00:00Z"
		bad.Fix = "use the job's due time; if this is the console's sample event, edit its time"
	case at.Nanosecond()%int(time.Millisecond) != 0:
		bad.Want = "whole milliseconds"
		bad.Fix = "truncate the time to milliseconds"
	case at.Sub(now) > MaxAhead:
		bad.Got += " and now is " + now.UTC().Format(time.RFC3339)
		bad.Want = fmt.Sprintf("a time at most %s after now, because completing a future tick would skip all earlier ticks", MaxAhead)
		bad.Fix = "use the job's due time, and check the time zone and the local clock"
	default:
		return nil
	}
	return bad
}

// Encode returns the input that the tick's source would send. [Decode] accepts the result if it
// gets the same now argument. Encode omits fields that Decode ignores or that the source does
// not send, such as a manual tick's ID. It returns an error if the tick fails [Tick.Check].
func Encode(t Tick, now time.Time) ([]byte, error) {
	if err := t.Check(now); err != nil {
		return nil, err
	}

	form := map[string]any{}
	at := t.Time.UTC().Format(time.RFC3339Nano)
	switch t.Source {
	case KindSchedule:
		form["tick"] = at
		form["execution_id"] = t.ID
		form["attempt"] = strconv.Itoa(t.Attempt)
	case KindContinuation:
		form["tick"] = at
		form[ContinuationField] = t.continuationMarker()
	case KindRule:
		form["source"], form["detail-type"] = "aws.events", "Scheduled Event"
		form["time"] = at
		form["id"] = t.ID
	default:
		if !t.Time.IsZero() {
			form["tick"] = at
		}
		if t.Force && !t.retriesSkipped() { // a retry of skipped items implies force
			form["force"] = true
		}
		if !t.Since.IsZero() {
			form["since"] = t.Since.UTC().Format(time.RFC3339Nano)
		}
		if t.Rerun != "" {
			form[rerunField] = t.Rerun
		}
	}

	var out bytes.Buffer
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(form); err != nil {
		return nil, err
	}
	line := bytes.TrimSuffix(out.Bytes(), []byte("\n"))

	// Decode the result to detect a missing ID or attempt number, which Check does not validate.
	if _, err := Decode(line, now); err != nil {
		return nil, err
	}

	return line, nil
}
