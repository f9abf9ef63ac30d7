// Package accounttest fakes an AWS account. It extends the emulator of `solotick up` (package
// cloud) with the APIs that discovery and alerts use, and with injected faults. Like AWS, it pages
// listings and throttles requests.
package accounttest

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/dev/playground/cloud"
)

const (
	// FunctionARN is the prefix of every function's ARN.
	FunctionARN = "arn:aws:lambda:us-east-1:000000000000:function:"
	// Stack is the default name of the account's stack.
	Stack = "test"
	// Secret is the value of an environment variable of every function.
	Secret = "s3cr3t-value"
)

// Object is a resource in the format of AWS's responses.
type Object = map[string]any

// Message is a message that was published to SNS.
type Message struct {
	Subject string
	Text    string `json:"default"`
	Chat    string `json:"https"`
}

// Account is a fake account. Access its fields only while no request is in flight, or access its
// resources and metrics in [Account.Edit].
type Account struct {
	Functions, Rules, Schedules map[string]Object // keyed by name; a function alias has the key "function:alias"
	BusRules                    map[string]Object // the rules of any bus but the default one

	Layer      string         // the value of the layer's SSM parameter; empty if it does not exist
	Deny       string         // an API operation that fails with an access error
	Hang       string         // an API operation that never responds
	Quota      map[string]int // requests per second by service; the default is unlimited
	Latency    time.Duration
	ClockAhead time.Duration // added to the time in the Date header of each response

	// Metrics holds the times at which a CloudWatch metric has the value 1, by "NAMESPACE NAME". If it
	// is nil, Next serves CloudWatch.
	Metrics map[string][]time.Time

	// Cloud serves a stack: its manifest, schedules, functions, bus and queues. By default, the
	// manifest is empty, and asynchronous invocations go to OnInvoke.
	Cloud *cloud.Account
	// Drift, if set, changes a job of the manifest before Scheduler reports the job's schedule.
	Drift func(*manifest.Job)
	DB    http.Handler // serves DynamoDB
	Next  http.Handler // serves other operations; the default is Cloud

	// OnInvoke receives each asynchronous invocation of a function that is in the manifest or has the
	// tag solotick:continue. The account denies invocations of other functions. Calls do not overlap.
	OnInvoke func(target string, payload []byte)
	// OnPublish, if set, receives each message instead of Messages.
	OnPublish func(Message)

	// Subscriptions has the state of each address that is subscribed to the topic, such as [Confirmed].
	Subscriptions map[string]string

	Messages  []Message
	Calls     map[string]int // number of requests for each API operation
	Throttled int

	revision int // the timestamp of the last schedule

	invoking sync.Mutex
	mu       sync.Mutex
	failing  map[string]string // error codes by operation
	used     map[string]int    // requests counted against Quota, keyed by service and second
}

// New returns an empty account.
func New() *Account {
	a := &Account{
		Functions: map[string]Object{}, Rules: map[string]Object{}, Schedules: map[string]Object{},
		Calls: map[string]int{}, used: map[string]int{}, failing: map[string]string{}, Subscriptions: map[string]string{},
	}
	a.Cloud = &cloud.Account{Lambda: asyncFunctions{a}, Stack: Stack, Manifest: func() manifest.Manifest { return manifest.Manifest{} }}
	a.Next = a.Cloud
	return a
}

// Large returns an account with 2,000 functions, 400 of them scheduled and 200 of those adopted.
// Other clients use most of its quotas. Requests have latency, so use virtual time.
func Large() *Account {
	a := New()
	a.Latency = 100 * time.Millisecond
	a.Quota = map[string]int{"lambda": 3, "events": 10, "scheduler": 10}
	for i := range 2000 {
		name := fmt.Sprintf("f%04d", i)
		a.Function(name)
		if i%10 == 0 {
			a.Adopted(name)
		}
		switch i % 20 {
		case 0, 1:
			a.Rule(name, "rate(5 minutes)", name, "")
		case 10, 11:
			a.Schedule(name, "cron(0/5 * * * ? *)", name, "")
		}
	}
	return a
}

// Function adds or replaces a function. Each variable is NAME=VALUE.
func (a *Account) Function(name string, variables ...string) Object {
	env := Object{"PASSWORD": Secret}
	for _, v := range variables {
		key, value, _ := strings.Cut(v, "=")
		env[key] = value
	}
	unqualified, _, _ := strings.Cut(name, ":")
	a.Functions[name] = Object{
		"FunctionName": unqualified, "FunctionArn": FunctionARN + name, "Runtime": "python3.13", "Timeout": 30,
		"Role": "arn:aws:iam::000000000000:role/" + unqualified, "Environment": Object{"Variables": env},
	}
	return a.Functions[name]
}

// Adopted is like [Account.Function], but adds the layer and the wrapper.
func (a *Account) Adopted(name string, variables ...string) Object {
	f := a.Function(name, append([]string{"AWS_LAMBDA_EXEC_WRAPPER=/opt/solotick"}, variables...)...)
	f["Layers"] = []Object{{"Arn": "arn:aws:lambda:us-east-1:000000000000:layer:solotick:1"}}
	return f
}

// Go adds or replaces a Go function with the given SOLOTICK_SPEC.
func (a *Account) Go(name, spec string, variables ...string) Object {
	f := a.Function(name, append(variables, "SOLOTICK_SPEC="+spec)...)
	f["Runtime"] = "provided.al2023"
	return f
}

// Rule adds a scheduled rule with one target.
func (a *Account) Rule(name, expression, function, input string) Object {
	a.Rules[name] = Object{
		"Name": name, "Arn": "arn:aws:events:us-east-1:000000000000:rule/" + name, "State": "ENABLED",
		"ScheduleExpression": expression, "Targets": []Object{{"Arn": FunctionARN + function, "Input": input}},
	}
	return a.Rules[name]
}

// Schedule adds a schedule to the group "team".
func (a *Account) Schedule(name, expression, function, input string) Object {
	revision := a.NextRevision()
	a.Schedules[name] = Object{
		"Name": name, "GroupName": "team", "Arn": "arn:aws:scheduler:us-east-1:000000000000:schedule/team/" + name, "State": "ENABLED",
		"ScheduleExpression": expression, "Target": Object{"Arn": FunctionARN + function, "Input": input},
		"CreationDate": revision, "LastModificationDate": revision,
	}
	return a.Schedules[name]
}

// NextRevision returns a new value for a schedule's LastModificationDate.
func (a *Account) NextRevision() int {
	a.revision++
	return a.revision
}

// Edit calls edit while no request reads the functions, rules, schedules or metrics. The function must
// not send a request.
func (a *Account) Edit(edit func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	edit()
}
