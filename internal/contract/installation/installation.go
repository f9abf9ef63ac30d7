// Package installation names the resources that `solotick install` creates in an account and
// Region. Users' templates refer to these names, so they never change.
package installation

// Resource names.
const (
	Name     = "solotick" // the stack, lock table, event bus and layer
	Observer = "solotick-observer"
)

// The observer may invoke only a function that has this tag.
const (
	ContinueTag      = "solotick:continue"
	ContinueTagValue = "true"
)

// Parameter Store entries. Each holds an ARN.
const (
	LayerParameter  = "/solotick/layer" // the current layer version
	PolicyParameter = "/solotick/policy"
	TopicParameter  = "/solotick/topic"
)

// The observer's environment variables.
const (
	// LayerVariable makes the observer search the account for functions that use the solotick
	// layer. Its value is the layer's ARN without a version.
	LayerVariable = "SOLOTICK_DISCOVER_LAYER"
	// TopicVariable enables alerts. Its value is the ARN of an SNS topic.
	TopicVariable = "SOLOTICK_ALERT_TOPIC"
	// EmailVariable lists the addresses that the observer subscribes to that topic again, separated by spaces.
	EmailVariable = "SOLOTICK_ALERT_EMAIL"
	// CommandVariable holds the prefix of the commands that alerts suggest, such as "solotick
	// --stack shop".
	CommandVariable = "SOLOTICK_COMMAND"
)

// The observer logs the message TableFailure if the lock table fails its requests. The CloudWatch
// metric TableMetric in Namespace counts those lines, and raises an alarm.
const (
	TableFailure = "lock table unavailable"
	TableMetric  = "TableFailures"
	Namespace    = "Solotick/" + Name
)

// Policy returns the name of the managed policy. IAM is global, so the name includes the Region.
func Policy(region string) string { return Name + "-" + region }

// ProbeVariable names the environment variable that turns the observer's executable into a
// probe, which tests its own IAM permissions instead of monitoring jobs. The value is the name
// of a temporary table that stands for a job's own data.
const ProbeVariable = "SOLOTICK_PROBE_TABLE"

// Actions in a [Probe] that a job can run without.
const (
	ProbeTransaction = "TransactWriteItems" // updates the lock and writes to a second table
	ProbeEvents      = "PutEvents"          // attempted only if the lock can be updated
)

// ProbePublish is the only action in the [Probe] of a topic.
const ProbePublish = "Publish"

// Probe lists the actions that the probe function (see [ProbeVariable]) could perform
// on one partition key. The function takes a JSON array of keys and returns one Probe for
// each. If a key is the ARN of an SNS topic, the function publishes a test message instead.
type Probe struct {
	Allowed []string `json:"allowed"` // IAM actions
	Denied  []string `json:"denied"`
	Reason  string   `json:"reason,omitempty"` // AWS's error for the lock's update or for the message
}
