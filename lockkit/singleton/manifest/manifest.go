// Package manifest is what a deployed stack says about itself: where its lock
// table, functions and queues are. The stack writes it to parameters, and the
// operator's commands read it, so that nobody types a physical name. Standard
// library and a job's settings only.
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

// Manifest is what the parameters say together, and the JSON in each of them. Fields
// are added, never changed.
type Manifest struct {
	Table Table  `json:"table"`
	Bus   string `json:"bus"` // name of the event bus, or its ARN if it is in another account; empty if none
	Jobs  []Job  `json:"jobs"`
	// Version is that of solotick's module which the stack was made with; "": one in a
	// folder, or one that did not say.
	Version string `json:"version,omitempty"`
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
	Logs        string   `json:"logs"`        // name of the log group; "": nobody knows
	Failed      string   `json:"failed"`      // URL of the queue with ticks that failed at every try
	Undelivered string   `json:"undelivered"` // URL of the queue with ticks that did not reach Lambda

	// Window is how long after its due time a tick may be delivered, where the schedule is
	// flexible.
	Window time.Duration `json:"window,omitempty"`
	// Language is that of a function which is no Go program, such as Python.
	Language string `json:"language,omitempty"`
	// Event is a JSON object with what such a function finds in each event beside the tick, as
	// a map[string]any; nil: nothing.
	Event any `json:"event,omitempty"`
	// Disabled: the schedule is deployed so that it does not fire.
	Disabled bool `json:"disabled,omitempty"`
}

// Input returns an event that tells a tick, with what the job's function finds there beside
// it.
func (j Job) Input(tick []byte) ([]byte, error) {
	own, _ := j.Event.(map[string]any)
	if len(own) == 0 {
		return tick, nil
	}
	event := map[string]any{}
	if err := json.Unmarshal(tick, &event); err != nil {
		return nil, err
	}
	if len(event) == 0 { // by hand and without a tick: one field must say that it is such an event
		event["force"] = false
	}
	for name, value := range own {
		switch name {
		case "tick", "execution_id", "attempt", "force", "since":
			return nil, fmt.Errorf("the function's event has a field %q of its own, which tells what to run: give it another name", name)
		}
		event[name] = value
	}
	var out bytes.Buffer
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false) // EventBridge Scheduler would not find its keywords
	if err := enc.Encode(event); err != nil {
		return nil, fmt.Errorf("the function's own event has no JSON form: %w", err)
	}
	return bytes.TrimSpace(out.Bytes()), nil
}

// Root is the path above the parameters of all stacks.
const Root = "/solotick"

// Path is the path above the parameters of a stack in the Parameter Store.
func Path(stack string) string { return Root + "/" + stack + "/jobs" }

const (
	freeSize     = 4096 // bytes in a standard-tier parameter
	perParameter = 2    // jobs that fit in freeSize with the longest names and no Event
)

// escapeBraces hides double braces, which Parameter Store rejects. In JSON they can open only
// inside a string. Dynamic references are kept because CloudFormation resolves them first.
var escapeBraces = strings.NewReplacer("{{resolve:", "{{resolve:", "{{", `\u007b\u007b`)

// Parameter is one of those below a stack's Path.
type Parameter struct{ Name, Value string }

// Parameters spreads the manifest over as many parameters as it needs, one at least.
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
			if value = escapeBraces.Replace(string(raw)); n <= 1 || len(value) <= freeSize {
				break
			}
		}
		jobs = jobs[len(m.Jobs):]
		all = append(all, Parameter{fmt.Sprintf("%s/%02d", Path(stack), len(all)+1), value})
	}
	return all, nil
}

// Read puts together what the parameters of a stack say, in whatever order they come.
func Read(all []Parameter) (Manifest, error) {
	if len(all) == 0 {
		return Manifest{}, errors.New("manifest: there are no parameters")
	}
	var m Manifest
	for _, p := range slices.SortedFunc(slices.Values(all), func(a, b Parameter) int { return cmp.Compare(a.Name, b.Name) }) {
		var part Manifest
		if err := json.Unmarshal([]byte(p.Value), &part); err != nil || part.Table.Name == "" {
			return Manifest{}, fmt.Errorf("manifest: the parameter %s is not what a stack writes: deploy the stack again", p.Name)
		}
		part.Jobs = append(m.Jobs, part.Jobs...)
		m = part
	}
	return m, nil
}
