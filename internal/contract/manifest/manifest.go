// Package manifest describes a deployed stack's lock table, functions and queues. The stack
// stores its manifest in Parameter Store. The CLI reads it, so that operators do not need
// physical resource names. The package imports only the standard library and package job.
package manifest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Manifest describes a stack. Each parameter holds a JSON Manifest with a subset of the jobs.
// Fields may be added but never changed.
type Manifest struct {
	Table Table  `json:"table"`
	Bus   string `json:"bus"` // name of the event bus, or its ARN if it is in another account; empty if none
	Jobs  []Job  `json:"jobs"`
	// Version is the solotick version that built the stack. It is empty for a local checkout or
	// if unknown.
	Version string `json:"version,omitempty"`
	// Alerts is the name of the observer that publishes the jobs' alerts as events. It is empty
	// unless the stack calls NewMonitoring.
	Alerts string `json:"alerts,omitempty"`
	// Topic is the ARN of the SNS topic that receives the alerts, or empty if it is unknown.
	Topic string `json:"topic,omitempty"`
	// Retention is how long the history is kept. Only `solotick up` sets it, because the local
	// retention depends on --speed.
	Retention time.Duration `json:"retention,omitempty"`
}

// Table names the lock table and its attributes.
type Table struct {
	Name         string `json:"name"`
	PartitionKey string `json:"pk"`
	SortKey      string `json:"sk,omitempty"`
	TTLAttribute string `json:"ttl,omitempty"`
}

// Job is one deployed job.
type Job struct {
	Spec        job.Spec `json:"spec"`
	Function    string   `json:"function"`    // name of the Lambda function
	Schedule    string   `json:"schedule"`    // name of the schedule
	Logs        string   `json:"logs"`        // name of the log group; empty if unknown
	Failed      string   `json:"failed"`      // URL of the queue for ticks that failed every attempt
	Undelivered string   `json:"undelivered"` // URL of the queue for ticks that did not reach Lambda

	// Window is the schedule's flexible time window: the maximum delay of a delivery.
	Window time.Duration `json:"window,omitempty"`
	// Language is the function's language, such as Python. It is empty for Go.
	Language string `json:"language,omitempty"`
	// Event is nil or a map[string]any of custom fields to add to each event of a non-Go
	// function.
	Event any `json:"event,omitempty"`
	// Disabled reports whether the schedule is deployed in the disabled state.
	Disabled bool `json:"disabled,omitempty"`
	// Observer is the name of the function that invokes the job again. It is empty unless the
	// job has FinishWithin.
	Observer string `json:"observer,omitempty"`
	// ObserverRule is the ARN of the rule that sends events to Observer, and ObserverSchedule is
	// the name of Observer's schedule.
	ObserverRule     string `json:"observer_rule,omitempty"`
	ObserverSchedule string `json:"observer_schedule,omitempty"`
	// NoMetrics reports that an observer sends the job's alerts. The name is stored; do not change it.
	NoMetrics bool `json:"no_metrics,omitempty"`
	// AlertAfter is the value of SOLOTICK_ALERT_AFTER: the age at which an uncompleted tick pages. It is
	// zero if the default rule applies.
	AlertAfter time.Duration `json:"alert_after,omitempty"`
	// Invalid says why the job's settings keep it from running. Only `solotick up` sets it, because
	// a deployment rejects such settings.
	Invalid string `json:"invalid,omitempty"`
}

// Input merges the fields of j.Event into a JSON tick event.
func (j Job) Input(tick []byte) ([]byte, error) {
	own, _ := j.Event.(map[string]any)
	if len(own) == 0 {
		return tick, nil
	}

	event := map[string]any{}
	if err := json.Unmarshal(tick, &event); err != nil {
		return nil, err
	}
	if len(event) == 0 { // a manual run needs one known field to be recognized as a tick event
		event["force"] = false
	}

	for name, value := range own {
		switch name {
		case "tick", "execution_id", "attempt", "force", "since", "solotick_continue", "solotick_rerun":
			return nil, fmt.Errorf("event field %q is reserved: give it another name", name)
		}
		event[name] = value
	}

	var out bytes.Buffer
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false) // escaping would hide EventBridge Scheduler's <...> placeholders
	if err := enc.Encode(event); err != nil {
		return nil, fmt.Errorf("encode the function's event as JSON: %w", err)
	}
	return bytes.TrimSpace(out.Bytes()), nil
}

// Root is the Parameter Store path that contains all stacks.
const Root = "/solotick"

// Path returns the Parameter Store path of a stack's parameters.
func Path(stack string) string { return Root + "/" + stack + "/jobs" }

const (
	freeSize     = 4096 // bytes in a standard-tier parameter
	perParameter = 2    // number of jobs that always fit in freeSize, if they set no Event
)

// escapeBraces escapes "{{", which Parameter Store rejects. In JSON, that sequence occurs only
// inside strings, where Unicode escapes are equivalent. Dynamic references are kept because
// CloudFormation resolves them first.
var escapeBraces = strings.NewReplacer("{{resolve:", "{{resolve:", "{{", `\u007b\u007b`)

// Parameter is a Parameter Store entry under a stack's Path.
type Parameter struct{ Name, Value string }

// Parameters splits the manifest into one or more parameters.
func (m Manifest) Parameters(stack string) ([]Parameter, error) {
	var all []Parameter
	for jobs := m.Jobs; len(all) == 0 || len(jobs) > 0; {
		var value string
		for n := min(perParameter, len(jobs)); ; n-- {
			m.Jobs = jobs[:n]
			raw, err := json.Marshal(m)
			if err != nil {
				return nil, fmt.Errorf("manifest: %w", err)
			}
			value = escapeBraces.Replace(string(raw))
			if n <= 1 || len(value) <= freeSize {
				break
			}
		}
		jobs = jobs[len(m.Jobs):]
		all = append(all, Parameter{fmt.Sprintf("%s/%02d", Path(stack), len(all)+1), value})
	}
	return all, nil
}

// Read assembles a manifest from a stack's parameters, which may be in any order.
func Read(all []Parameter) (Manifest, error) {
	if len(all) == 0 {
		return Manifest{}, errors.New("manifest: there are no parameters")
	}
	var m Manifest
	for _, p := range slices.SortedFunc(slices.Values(all), func(a, b Parameter) int { return cmp.Compare(a.Name, b.Name) }) {
		var part Manifest
		if err := json.Unmarshal([]byte(p.Value), &part); err != nil || part.Table.Name == "" {
			return Manifest{}, fmt.Errorf("manifest: parameter %s is not a valid manifest: deploy the stack again", p.Name)
		}
		part.Jobs = append(m.Jobs, part.Jobs...)
		m = part
	}
	return m, nil
}
