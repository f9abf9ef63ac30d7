package canary

import (
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/function/trigger"
	"github.com/solotick/solotick/internal/monitor/sample"
)

// The last parts of the canary's names. Package sample has more.
const (
	stackPart = "stack"
	queuePart = "alerts"

	rulePart          = "rule"           // invokes sample.Ticks every minute
	schedulePart      = "schedule"       // likewise, with Scheduler's default event
	scheduleInputPart = "schedule-input" // likewise, with the tick in its input
	// idlePart is a rule that never fires. It makes the other Go samples jobs, and the canary sends its
	// events.
	idlePart = "idle"
)

const (
	alias = "live" // of sample.Long
	x86   = "x86_64"
	arm   = "arm64"
)

const (
	pythonCode = `import platform
import solotick

def handler(event: object, context: object) -> dict[str, object]:
    return {"sample_token": solotick.current().token, "machine": platform.machine()}
`
	nodeCode = `const { machine } = require("node:os");
const { current } = require("solotick");

exports.handler = async () => ({ sample_token: Number((await current()).token), machine: machine() });
`
)

// layerSample is a function that uses the layer and a client.
type layerSample struct{ language, runtime, code, architecture string }

func layerSamples() (all []layerSample) {
	for _, architecture := range []string{x86, arm} {
		all = append(all,
			layerSample{language: "python", runtime: "python3.13", code: pythonCode, architecture: architecture},
			layerSample{language: "node", runtime: "nodejs24.x", code: nodeCode, architecture: architecture},
		)
	}
	return all
}

func (s layerSample) part() string { return s.language + "-" + s.architecture }

// goSample is a function that runs the observer's executable.
type goSample struct{ part, spec string }

func goSamples() []goSample {
	const long = `{"finishWithin": "1h"}`
	return []goSample{
		{part: sample.Ticks, spec: "{}"},
		{part: sample.Long, spec: long},
		{part: sample.Untagged, spec: long},
		{part: sample.Killed, spec: `{"lease": "6s"}`},
	}
}

// names derives the names of a canary's resources and locks.
type names struct {
	id      string
	account arn.ARN // without service and resource
}

func newNames(id, observerARN string) (names, error) {
	account, err := arn.Parse(observerARN)
	if err != nil {
		return names{}, fmt.Errorf("invalid ARN %q of the observer: %w", observerARN, err)
	}
	return names{id: id, account: account}, nil
}

func (n names) name(part string) string { return installation.CanaryName(n.id, part) }

func (n names) arn(service, resource string) string {
	a := n.account
	a.Service = service
	a.Resource = resource
	return a.String()
}

func (n names) functionARN(part string) string { return n.arn("lambda", "function:"+n.name(part)) }

// job is a function with one of its triggers.
type job struct {
	target string // the function's ARN, with any alias
	source trigger.Source
}

// ticking returns the job of a trigger that fires every minute.
func (n names) ticking(part string) job {
	j := job{target: n.functionARN(sample.Ticks), source: trigger.Source{ARN: n.arn("scheduler", "schedule/default/"+n.name(part))}}
	switch part {
	case rulePart:
		j.source.ARN = n.arn("events", "rule/"+n.name(part))
	case scheduleInputPart:
		j.source.Input = events.ScheduleInput
	}
	return j
}

// idle returns the job of a Go sample whose ticks the canary sends.
func (n names) idle(part string) job {
	j := job{target: n.functionARN(part), source: trigger.Source{ARN: n.arn("events", "rule/"+n.name(idlePart))}}
	if part == sample.Long {
		j.target += ":" + alias
	}
	return j
}

func (j job) lock() string {
	var config trigger.Config
	event, _ := config.Predict(j.source)
	return config.LockName(j.target, event.Trigger)
}

// allLocks returns each lock that a sample can take, once.
func (n names) allLocks() (locks []string) {
	for _, s := range layerSamples() {
		locks = append(locks, n.functionARN(s.part()))
	}
	for _, s := range goSamples() { // includes the lock of scheduleInputPart
		locks = append(locks, n.functionARN(s.part))
	}
	for _, j := range []job{n.ticking(rulePart), n.ticking(schedulePart), n.idle(sample.Long), n.idle(sample.Untagged), n.idle(sample.Killed)} {
		locks = append(locks, j.lock())
	}
	return locks
}
