// Package check verifies a deployed stack with real AWS requests, without changing job state.
//
// [ReadStack] reads the stack's configuration, and [Stack.Run] runs the checks in [All]. Each
// result is held, broken or not tried. Package permission lists the required permissions.
//
// # Temporary resources
//
// The checks create lock table items, a scratch table and one-time schedules, and delete them
// afterward. The names are fixed and a lock allows one run per stack at a time, so the next
// run cleans up after a crash.
package check

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/internal/base/awserr"
)

// Check verifies one property of a deployment.
type Check struct {
	Name    string // stable identifier
	Promise string // short description of the property
	// Exactly one of Stack and Job is set. Stack runs once, and Job runs once per job.
	Stack func(context.Context, *Stack) Finding
	Job   func(context.Context, *Stack, *InspectedJob) Finding
	// Applies selects the jobs to check. If it is nil, all jobs are checked.
	Applies func(*InspectedJob) bool
}

// All returns the checks in report order.
func All() []Check {
	return []Check{
		{Name: "versions", Promise: "the CLI and stack versions are compatible", Stack: checkVersions},
		{Name: "table", Promise: "the lock table has the expected keys and TTL, and no replicas", Stack: checkTable},
		{Name: "acquire", Promise: "one write acquires an exclusive lock and issues a fencing token", Stack: withScratchItems(checkAcquire)},
		{Name: "held-check", Promise: "a transaction commits only while its lock is held", Stack: withScratchItems(checkLeaseCondition)},
		{Name: "replay", Promise: "a retried transaction is applied once", Stack: withScratchItems(checkReplay)},
		{Name: "two-tables", Promise: "a role limited to its own lock can run a transaction across two tables", Stack: withScratchItems(checkTwoTables)},
		{Name: "lock-role", Promise: "the job's role has the required permissions", Job: checkLockRole},
		{Name: "least-role", Promise: "the job's role has no excess access to locks", Job: checkLeastRole},
		{Name: "schedule", Promise: "the schedule matches the job's settings", Job: checkSchedule, Applies: hasTrigger},
		{Name: "dead-letters", Promise: "failed and undelivered ticks go to dead-letter queues", Job: checkDeadLetters},
		{Name: "continues", Promise: "the observer function can reinvoke a job that sets FinishWithin", Job: checkContinues, Applies: hasFinishWithin},
		{Name: "function", Promise: "the function matches the stack, starts, and skips a completed tick", Job: checkFunction},
		{Name: "fires", Promise: "the schedule's role can invoke the function", Job: checkFires, Applies: hasTrigger},
		{Name: "thaw", Promise: "the function works after Lambda freezes and thaws it", Job: checkThaw},
		{Name: "alarms", Promise: "the alarms are evaluated, and alerts and alarms reach a subscriber", Stack: checkAlarms},
	}
}

// The results of a check.
const (
	Held     = "held"
	Broken   = "broken"
	NotTried = "not_tried"
)

// Finding is the result of a check. Its JSON field names are stable.
type Finding struct {
	Check    string `json:"check" doc:"name of the check"`
	Promise  string `json:"promise" doc:"property that the check verifies"`
	Job      string `json:"job,omitempty" doc:"job name; absent for stack checks"`
	Result   string `json:"result" doc:"held (passed), broken (failed) or not_tried (skipped)"`
	Seen     string `json:"seen,omitempty" doc:"observed state, if the check passed"`
	Expected string `json:"expected,omitempty" doc:"expected state, if the check failed"`
	Got      string `json:"got,omitempty" doc:"actual state, if the check failed"`
	Reason   string `json:"reason,omitempty" doc:"why the check was skipped"`
	Remedy   string `json:"remedy,omitempty" doc:"with --canary, what to do about a check that failed or was skipped"`

	Transient bool `json:"transient,omitempty" doc:"true if throttling or another transient error prevented the check"`
}

// Text summarizes the finding in one sentence.
func (f Finding) Text() string {
	switch f.Result {
	case Held:
		return f.Seen
	case Broken:
		return "expected " + f.Expected + "; got " + f.Got
	default:
		return f.Reason
	}
}

// withNote appends a note to the finding's text, and keeps its result.
func (f Finding) withNote(note string) Finding {
	switch f.Result {
	case Held:
		f.Seen += "; " + note
	case Broken:
		f.Got += "; " + note
	default:
		f.Reason += "; " + note
	}
	return f
}

func held(format string, args ...any) Finding {
	return Finding{Result: Held, Seen: fmt.Sprintf(format, args...)}
}

func broken(expected, got string) Finding {
	return Finding{Result: Broken, Expected: expected, Got: got}
}

func notTried(format string, args ...any) Finding {
	return Finding{Result: NotTried, Reason: fmt.Sprintf(format, args...)}
}

// requestFailed returns the finding for a request that was denied or failed.
func requestFailed(err error, action string) Finding {
	switch {
	case isDenied(err):
		// Include AWS's message, because the denied action may be on a KMS key instead.
		return notTried("access denied: %s: %s", action, causeOf(err))
	case errors.Is(err, errNoSchedule):
		return notTried("the job has no schedule")
	case isPlayground(err):
		return notTried("`solotick up` does not emulate %s: check a deployed stack", action)
	}
	f := notTried("%s failed: %s", action, causeOf(err))
	f.Transient = retry.IsErrorRetryables(retry.DefaultRetryables).IsErrorRetryable(err).Bool()
	return f
}

// readFailed returns the finding for a resource that is missing or could not be read.
func readFailed(part string, err error, action string) Finding {
	if isMissing(err) {
		return broken(part, "not found")
	}
	return requestFailed(err, action)
}

func isDenied(err error) bool {
	code := awserr.Code(err)
	return strings.HasPrefix(code, "AccessDenied") || code == "UnauthorizedOperation"
}

// isPlayground reports whether `solotick up` rejected an operation that it does not emulate.
func isPlayground(err error) bool { return awserr.HasCode(err, awserr.NotEmulated) }

// isMissing reports whether err means that a resource does not exist.
func isMissing(err error) bool {
	code := awserr.Code(err)
	return strings.HasPrefix(code, "ResourceNotFound") || strings.HasPrefix(code, "NoSuchEntity") || strings.HasSuffix(code, "NonExistentQueue") || code == "QueueDoesNotExist"
}

// causeOf returns the API error or root cause, without the SDK's wrapping.
func causeOf(err error) string {
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		return api.ErrorCode() + ": " + api.ErrorMessage()
	}
	for {
		inner := errors.Unwrap(err)
		if inner == nil {
			return err.Error()
		}
		err = inner
	}
}

// differences collects the expected and actual values of the settings that a check found to be
// wrong.
type differences struct{ expected, got []string }

func (d *differences) add(expected, got string) {
	d.expected = append(d.expected, expected)
	d.got = append(d.got, got)
}

// compare records a mismatch if the values differ.
func (d *differences) compare(what, expected, got string) {
	if expected != got {
		d.add(what+" "+orNone(expected), orNone(got))
	}
}

func orNone(value string) string {
	if value == "" {
		return "none"
	}
	return value
}

// or returns a failed finding that lists the recorded mismatches. If there are no mismatches, it
// returns the other finding.
func (d *differences) or(other Finding) Finding {
	if len(d.expected) == 0 {
		return other
	}
	return broken(strings.Join(d.expected, ", "), strings.Join(d.got, ", "))
}

// Report holds all findings. Its JSON field names are stable. Account IDs are redacted, but
// function errors are otherwise included verbatim.
type Report struct {
	Stack    string    `json:"stack" doc:"name of the stack"`
	Region   string    `json:"region" doc:"Region of the stack"`
	Version  string    `json:"version" doc:"CLI version"`
	Began    time.Time `json:"began" doc:"start time"`
	Held     int       `json:"held" doc:"number of checks that passed"`
	Broken   int       `json:"broken" doc:"number of checks that failed"`
	NotTried int       `json:"not_tried" doc:"number of checks that were skipped"`
	Findings []Finding `json:"findings" doc:"one entry per check and job, see below"`
}

// Add adds a finding to the report and updates the totals.
func (r *Report) Add(f Finding) {
	switch f.Result {
	case Held:
		r.Held++
	case Broken:
		r.Broken++
	default:
		r.NotTried++
	}
	r.Findings = append(r.Findings, f)
}
