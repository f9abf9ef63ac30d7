package catalog

import (
	"encoding/json"
	"time"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/function/trigger"
)

// The item of a [Stored] job has a partition key of StoredPrefix and the observer's name, and JSON in StoredAttribute.
const (
	StoredPrefix    = "JOB#"
	StoredAttribute = "job"
)

// Stored is the JSON format in which the installation keeps a long job between discoveries. Fields
// may be added but never changed.
type Stored struct {
	manifest.Job
	Trigger          *trigger.Source  `json:"trigger,omitempty"` // nil only in an invalid item
	Entry            overdue.JobEntry `json:"entry"`
	Deployed         time.Time        `json:"deployed,omitzero"`
	Modified         time.Time        `json:"modified,omitzero"`
	MayIgnoreWrapper bool             `json:"may_ignore_wrapper,omitempty"`
}

// Stored is the inverse of [FromStored].
func (j Job) Stored() Stored {
	return Stored{
		Job: j.Job, Trigger: &j.Trigger, Entry: j.Entry(),
		Deployed: j.Deployed, Modified: j.Modified, MayIgnoreWrapper: j.MayIgnoreWrapper,
	}
}

// maxStored leaves room for the keys in a DynamoDB item of 400 KB.
const maxStored = 399 << 10

// storable reports whether the result of [Job.Stored] fits in an item. Only a schedule's input can
// be too long.
func (j Job) storable() bool {
	text, _ := json.Marshal(j.Stored())
	return len(text) <= maxStored
}

// FromStored describes a job that an earlier discovery found. The Trigger of s must not be nil.
func FromStored(s Stored) Job {
	j := FromManifest(s.Job)
	j.Origin = Installation
	j.Trigger = *s.Trigger
	j.Deployed = s.Deployed
	j.Modified = s.Modified
	j.MayIgnoreWrapper = s.MayIgnoreWrapper
	j.Label = s.Entry.Label
	j.Problem = s.Entry.Problem
	return j
}
