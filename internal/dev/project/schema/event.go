package schema

import (
	"strings"
	"time"

	"github.com/solotick/solotick/internal/function/trigger"
)

const (
	account = "000000000000"
	region  = "us-east-1"
)

// Event returns the payload that AWS sends to the function for a tick.
func (t Trigger) Event(due time.Time) ([]byte, error) {
	if t.InputErr != nil {
		return nil, t.InputErr
	}
	return t.Source().Event(due)
}

// Source returns the trigger's input and its ARN in the emulated AWS account.
func (t Trigger) Source() trigger.Source {
	if t.Observer {
		return trigger.Source{}
	}
	return trigger.Source{ARN: t.arn(), Input: t.Input, Paths: t.Paths}
}

func (t Trigger) arn() string {
	if t.Scheduler {
		return "arn:aws:scheduler:" + region + ":" + account + ":schedule/default/" + t.Resource
	}
	return "arn:aws:events:" + region + ":" + account + ":rule/" + t.Resource
}

// Fields returns the fields of the trigger's input, which can be merged into a tick event. It
// reports true only if the trigger has no input or the input is a constant JSON object.
func (t Trigger) Fields() (fields map[string]any, ok bool) {
	isObject := t.Input == "" || strings.HasPrefix(strings.TrimSpace(t.Input), "{")
	return ownFields(t.Input), isObject && t.Paths == nil && t.InputErr == nil
}
