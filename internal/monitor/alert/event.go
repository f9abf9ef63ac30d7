package alert

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/solotick/solotick/internal/base/cut"
	"github.com/solotick/solotick/internal/base/shell"
)

// EventType is the detail type of every [Event].
const EventType = "Job Alert"

// The actions of an [Event]. The first two have the names that PagerDuty uses.
const (
	Trigger = "trigger" // opens the job's incident, or adds to it
	Resolve = "resolve"
	Notice  = "notice" // neither opens nor resolves an incident
)

// maxSummary is in bytes. It leaves room within PagerDuty's limit of 1,024 characters.
const maxSummary = 900

// Event is the detail of the EventBridge event for one job's change. Every field is always present,
// because an input transformer omits a missing one. Fields may be added but never changed.
type Event struct {
	Action   string    `json:"action"`
	Key      string    `json:"key"` // the same in all events of a job
	Job      string    `json:"job"`
	Function string    `json:"function"` // unqualified; empty if unknown
	Account  string    `json:"account"`
	Region   string    `json:"region"`
	State    string    `json:"state"`
	Cause    string    `json:"cause"`
	Tag      string    `json:"tag"` // the value of the function's tag; empty if it has none
	At       time.Time `json:"at"`  // when the observer found the change
	// Command, Summary and Runbook can be inserted into a JSON string without escaping.
	Command string `json:"command"`
	Summary string `json:"summary"`
	Runbook string `json:"runbook"` // URL of the alert's section in the manual
}

// Home returns an ARN in the observer's account and Region, or the zero ARN for a local topic. It prefers the
// observer's own ARN, because the topic may belong to another account.
func (t Topic) Home(ctx context.Context) arn.ARN {
	var ownARN string // empty outside Lambda
	if invocation, _ := lambdacontext.FromContext(ctx); invocation != nil {
		ownARN = invocation.InvokedFunctionArn
	}
	home, _ := arn.Parse(cmp.Or(ownARN, t.ARN)) // zero for a local topic
	return home
}

// Origin is what all events of one observer share.
type Origin struct {
	Topic Topic
	Home  arn.ARN
	Scope string // as in [Store]
}

// event returns the event for a record's alert, without the tag. Its Summary is "HEADLINE: REASON". The headline
// is shortened to a quarter of maxSummary, and the reason to the rest.
func (o Origin) event(r Record, action, function string, at time.Time) Event {
	_, reason := r.Change()
	lockHash := sha256.Sum256([]byte(o.Scope + "\n" + r.Job.Name)) // a lock's name can exceed a pager's limit
	jsonSafe := func(line string) string { return strings.Map(inJSONString, line) }
	shortHeadline := cut.Middle(plainText(r.headline()), maxSummary/4)
	shortReason := cut.Middle(plainText(reason), maxSummary*3/4-len(": "))
	return Event{
		Action:   action,
		Key:      fmt.Sprintf("solotick/%s/%s/%x", o.Home.AccountID, o.Home.Region, lockHash[:16]),
		Job:      r.Name(),
		Function: function,
		Account:  o.Home.AccountID,
		Region:   o.Home.Region,
		State:    r.kind().event,
		Cause:    cut.Middle(reason, 2*maxLine),
		At:       at.UTC().Truncate(time.Millisecond),
		Command:  o.Topic.command(r, jsonSafe),
		Summary:  shortHeadline + ": " + shortReason,
		Runbook:  r.runbook(),
	}
}

// inJSONString is a [strings.Map] function for the characters that a JSON string cannot contain
// unescaped. It drops a double quote, and replaces the others.
func inJSONString(r rune) rune {
	switch {
	case r == '"':
		return -1
	case r == '\\':
		return '/'
	case shell.Hidden(r):
		return ' '
	}
	return r
}

// plainText makes text safe for an input transformer, which does not escape values. It removes all
// quotes, and replaces angle brackets, which mark the transformer's variables.
//
// For example, `item "a" is <nil>` becomes `item a is (nil)`.
func plainText(text string) string {
	text = strings.ReplaceAll(text, `\"`, `"`) // otherwise the backslash would become a slash
	text = strings.Map(inJSONString, text)
	return strings.NewReplacer("'", "", "`", "", "<", "(", ">", ")").Replace(text)
}
