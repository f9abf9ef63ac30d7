// Package check proves, in the account that a stack is deployed to, that it does what
// solotick promises: on the real services, with real requests, without changing anything
// of the jobs.
//
// [ReadStack] reads the stack's settings, and [Stack.Run] tries the promises. Each is a [Check]
// in the list [All]. It ends as held, with what was seen; as broken, with what was expected and
// what came; or as not tried, with the reason. What it may need to do is in package permission.
//
// # What it makes, and removes
//
// Items of the lock table under names of their own, which expire where the table has a
// time to live; a table for transactions over two; and schedules that fire once and then
// delete themselves. All have fixed names, and only one check works on a stack at a time,
// which a lock sees to. So a run that was killed leaves what the next one removes.
package check

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/internal/toolkit/local"
)

// Check is a promise and how it is tried.
type Check struct {
	Name    string // for programs: it stays
	Promise string // what holds, in a few words
	// Stack tries it once for the stack, Job once for each job; one of them is nil.
	Stack func(context.Context, *Stack) Finding
	Job   func(context.Context, *Stack, *Job) Finding
}

// All returns the checks in the order in which they are told.
func All() []Check {
	return []Check{
		{Name: "versions", Promise: "this program and the stack fit each other", Stack: checkVersions},
		{Name: "table", Promise: "the lock table has its keys, its time to live and one Region", Stack: checkTable},
		{Name: "acquire", Promise: "one write takes a lock, from nobody else, and makes its token", Stack: onOwnItems(checkAcquire)},
		{Name: "held-check", Promise: "a transaction commits only while its lock is held", Stack: onOwnItems(checkHeldCheck)},
		{Name: "replay", Promise: "a transaction that is sent again is applied once", Stack: onOwnItems(checkReplay)},
		{Name: "two-tables", Promise: "a role that is limited to its lock can write to two tables at once", Stack: onOwnItems(checkTwoTables)},
		{Name: "lock-role", Promise: "the job's role may do what its lock needs", Job: checkLockRole},
		{Name: "least-role", Promise: "it may do nothing else with locks", Job: checkLeastRole},
		{Name: "schedule", Promise: "the schedule is on, and is the job's", Job: checkSchedule},
		{Name: "dead-letters", Promise: "what fails at every try is kept", Job: checkDeadLetters},
		{Name: "function", Promise: "the function starts, and does not run a tick that is done", Job: checkFunction},
		{Name: "fires", Promise: "a schedule with the role of the job's starts the function", Job: checkFires},
		{Name: "thaw", Promise: "a process that stood still between two runs works on", Job: checkThaw},
		{Name: "filters", Promise: "the log's metric filters find what runs log", Job: checkFilters},
		{Name: "metric", Promise: "what a run logged is counted", Job: checkMetric},
		{Name: "alarms", Promise: "the alarms on the stack's metrics are evaluated", Stack: checkAlarms},
	}
}

// The results of a check.
const (
	Held     = "held"
	Broken   = "broken"
	NotTried = "not_tried"
)

// Finding is the result of a check, for programs: field names stay.
type Finding struct {
	Check    string `json:"check" doc:"name of the promise"`
	Promise  string `json:"promise" doc:"what should hold"`
	Job      string `json:"job,omitempty" doc:"the job that it is about; absent: the stack"`
	Result   string `json:"result" doc:"held, broken or not_tried"`
	Seen     string `json:"seen,omitempty" doc:"what shows that it holds"`
	Expected string `json:"expected,omitempty" doc:"of what is broken"`
	Got      string `json:"got,omitempty" doc:"what came in the place of that"`
	Reason   string `json:"reason,omitempty" doc:"why it was not tried"`
}

// Text says what was found, in one sentence.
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

func held(format string, args ...any) Finding {
	return Finding{Result: Held, Seen: fmt.Sprintf(format, args...)}
}

func broken(expected, got string) Finding {
	return Finding{Result: Broken, Expected: expected, Got: got}
}

func notTried(format string, args ...any) Finding {
	return Finding{Result: NotTried, Reason: fmt.Sprintf(format, args...)}
}

// unanswered is the finding of a check whose request had no answer that tells anything:
// a permission is missing, or the service failed.
func unanswered(err error, action string) Finding {
	switch {
	case isDenied(err):
		return notTried("not allowed: %s", action)
	case errors.Is(err, errNoSchedule):
		return notTried("no schedule starts the job: it runs when somebody delivers a tick")
	case isPlayground(err):
		return notTried("`solotick up` does not play %s: a deployed stack can be asked", action)
	}
	return notTried("%s failed: %s", action, causeOf(err))
}

// unread is the finding for a part of the stack that could not be read: it is missing, or the
// request had no answer.
func unread(part string, err error, action string) Finding {
	if isMissing(err) {
		return broken(part, "none of that name")
	}
	return unanswered(err, action)
}

func isDenied(err error) bool {
	api, ok := errors.AsType[smithy.APIError](err)
	return ok && (strings.HasPrefix(api.ErrorCode(), "AccessDenied") || api.ErrorCode() == "UnauthorizedOperation")
}

// isPlayground reports whether a playground was asked for something that it does not play.
func isPlayground(err error) bool {
	api, ok := errors.AsType[smithy.APIError](err)
	return ok && api.ErrorCode() == local.NotEmulated
}

// isMissing reports whether a service says that something does not exist.
func isMissing(err error) bool {
	api, ok := errors.AsType[smithy.APIError](err)
	if !ok {
		return false
	}
	code := api.ErrorCode()
	return strings.HasPrefix(code, "ResourceNotFound") || strings.HasPrefix(code, "NoSuchEntity") || strings.HasSuffix(code, "NonExistentQueue") || code == "QueueDoesNotExist"
}

// causeOf is what a person needs of the SDK's chain of errors.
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

// differences are those between what is expected and what is there, gathered for one line.
type differences struct{ expected, got []string }

func (d *differences) add(expected, got string) {
	d.expected, d.got = append(d.expected, expected), append(d.got, got)
}

// compare adds a value that is not the expected one.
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

// or returns what is broken, and otherwise the other finding.
func (d *differences) or(other Finding) Finding {
	if len(d.expected) == 0 {
		return other
	}
	return broken(strings.Join(d.expected, ", "), strings.Join(d.got, ", "))
}

// Report is all that was found, for programs and for an issue: field names stay. It names
// no account, and has the errors of functions as they were.
type Report struct {
	Stack    string    `json:"stack" doc:"name of the stack"`
	Region   string    `json:"region" doc:"where it is"`
	Version  string    `json:"version" doc:"of this program"`
	Began    time.Time `json:"began" doc:"when the check began"`
	Held     int       `json:"held" doc:"how many promises held"`
	Broken   int       `json:"broken" doc:"how many are broken"`
	NotTried int       `json:"not_tried" doc:"how many were not tried"`
	Findings []Finding `json:"findings" doc:"one for each promise and job, see below"`
}

// Add counts a finding.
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
